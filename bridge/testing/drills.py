"""Drills: something goes wrong with a cluster between the calls of a running program."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, field

from bridge.cluster import Cluster, members
from bridge.cluster.faults import Order, counted, order
from bridge.engine import HsmError, ReturnCode

DRILLS = {
    "lose-hsm": "While an HSM was lost",
    "replace-hsm": "While an HSM was lost and came back at a new address",
    "throttle": "While the HSMs were throttled",
    "refuse-login": "While logins were refused",
}
PATIENCE = 30.0
"""After how many seconds of one call the fault ends, so that a program that tries for ever comes to an end."""

_CALLS = 3
_WATCHED: Order = {"fail": "all", "percent": 0}
"""Nothing fails, but the HSMs count what they do."""
_FAULTS: dict[str, Order] = {
    # One refusal more than AWS's client hides by trying again.
    "throttle": {"busy": True, "times": 4},
    "refuse-login": {"fail": "login", "code": ReturnCode.PIN_INCORRECT.name},
}


@dataclass
class Outcome:
    """What a program did in a drill.

    Attributes:
        calls: how often it was called during the fault.
        succeeded: how many of those calls returned.
        errors: the exceptions that it raised, during the fault and after it.
        recovered: whether it worked again afterwards.
        seconds: how long its calls took, from the fault until it worked again.
        logins: how many logins were refused in the drill ``refuse-login``.
    """

    drill: str
    calls: int = 0
    succeeded: int = 0
    errors: list[Exception] = field(default_factory=list)
    recovered: bool = False
    seconds: float = 0.0
    logins: int = 0

    @property
    def survived(self) -> bool:
        """Whether all calls returned."""
        return not self.errors

    def __repr__(self) -> str:
        logins = f" and {self.logins} logins were tried" if self.logins else ""
        first = f" The first exception: {str(self.errors[0]) or repr(self.errors[0])}" if self.errors else ""
        return (
            f"{DRILLS[self.drill]}, {self.succeeded} of {self.calls} calls succeeded{logins}; afterwards the program "
            f"{'worked' if self.recovered else 'did not work again'} ({self.seconds:.2f} s in all).{first}"
        )


def drill(cluster: Cluster, name: str, program: Callable[[], object], patience: float = PATIENCE) -> Outcome:
    """Call a program before, during and after a fault; in the end no fault is left, whatever the program does.

    Raises:
        AssertionError: if the program never met the fault. The program's own are passed on, as is all that it raises
            before the fault.
        HsmError: ``ARGUMENTS_BAD`` if there is no such drill.
    """
    if name not in DRILLS:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no drill {name!r}; there are {', '.join(DRILLS)}.")
    run = _Run(cluster, program, patience, Outcome(name))
    try:
        # A program that has logged in does not do so again.
        if name != "refuse-login":
            order(cluster, **_WATCHED)
            program()
        # Each in turn, because nobody can choose the HSM on which a session key lives.
        for hsm in [""] if name in _FAULTS else [members.named(each).identifier for each in cluster.now()]:
            run.during_fault(hsm)
        order(cluster, **_WATCHED)
        run.outcome.recovered = any(run.call() for _ in range(_CALLS))
        # An HSM that is lost counts nothing.
        met = run.operations or (name not in _FAULTS and (counted(cluster) or (run.used and run.outcome.errors)))
    finally:
        order(cluster)
    if not met:
        missed = "did not log in" if name == "refuse-login" else "did not use the HSM"
        raise AssertionError(f"The program never met the drill {name}: it {missed}. Give the drill a call that does.")
    run.outcome.logins = run.operations if name == "refuse-login" else 0
    return run.outcome


@dataclass
class _Run:
    """A drill under way; it knows whether the program used an HSM before a fault, and how often during them."""

    cluster: Cluster
    program: Callable[[], object]
    patience: float
    outcome: Outcome
    used: bool = False
    operations: int = 0

    def during_fault(self, hsm: str) -> None:
        """Call the program while an HSM is lost, or without one while all have the drill's fault."""
        self.used |= counted(self.cluster) > 0
        order(self.cluster, **_FAULTS.get(self.outcome.drill, _WATCHED))
        if hsm:
            members.stop(self.cluster, hsm)
        with ExitStack() as fault:
            fault.callback(self._mend, hsm)
            for _ in range(_CALLS):
                timer = threading.Timer(self.patience, fault.close)
                timer.start()
                try:
                    self.outcome.calls += 1
                    self.outcome.succeeded += self.call()
                finally:
                    timer.cancel()
                    timer.join()

    def _mend(self, hsm: str) -> None:
        self.operations += counted(self.cluster)
        if hsm:
            members.start(self.cluster, hsm)
        if self.outcome.drill == "replace-hsm":
            members.renew(self.cluster, hsm)
        order(self.cluster, **_WATCHED)

    def call(self) -> bool:
        """Call the program, and tell whether it returned."""
        began = time.monotonic()
        try:
            self.program()
        except AssertionError:
            raise
        except Exception as error:
            self.outcome.errors.append(error)
            return False
        finally:
            self.outcome.seconds += time.monotonic() - began
        return True
