"""Drills: something goes wrong with a cluster between the calls of a running program."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, field
from threading import Timer

from bridge.cluster import Cluster, members
from bridge.cluster.faults import Order, count_operations, order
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

    It tells how many calls succeeded during the fault, all exceptions of the program, whether it worked again
    afterwards, how long its calls took until then, and how many logins were refused.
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

    Raises ``ARGUMENTS_BAD`` if there is no such drill, and AssertionError if the program never met the fault. The
    program's own AssertionErrors are passed on, as is all that it raises before the fault.
    """
    if name not in DRILLS:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no drill {name!r}; there are {', '.join(DRILLS)}.")
    outcome, fault, used, logs_in = Outcome(name), ExitStack(), list[int](), name == "refuse-login"

    def mend(lost: str) -> None:
        used.append(count_operations(cluster))
        if lost:
            members.start(cluster, lost)
        if name == "replace-hsm":
            members.renew(cluster, lost)
        order(cluster, **_WATCHED)

    try:
        order(cluster, **_WATCHED)
        # A program that has logged in does not do so again.
        if not logs_in:
            program()
        used_before = count_operations(cluster)
        # Each in turn, because nobody can choose the HSM on which a session key lives.
        for lost in (
            [""] if name in _FAULTS else [members.membership_of(each).identifier for each in cluster.refreshed_hsms()]
        ):
            order(cluster, **_FAULTS.get(name, _WATCHED))
            if lost:
                members.stop(cluster, lost)
            with fault:
                fault.callback(mend, lost)
                outcome.succeeded += sum(_call(program, outcome, Timer(patience, fault.close)) for _ in range(_CALLS))
                outcome.calls += _CALLS
        outcome.recovered = any(_call(program, outcome, Timer(patience, fault.close)) for _ in range(_CALLS))
        # An HSM that is lost counts nothing.
        met = any(used) or (name not in _FAULTS and (count_operations(cluster) or (used_before and outcome.errors)))
    finally:
        order(cluster)
    if not met:
        missed = "did not log in" if logs_in else "did not use the HSM"
        raise AssertionError(f"The program never met the drill {name}: it {missed}. Give the drill a call that does.")
    outcome.logins = sum(used) if logs_in else 0
    return outcome


def _call(program: Callable[[], object], outcome: Outcome, timer: Timer) -> bool:
    """Call a program while a timer runs, and tell whether it returned."""
    timer.start()
    began = time.monotonic()
    try:
        program()
    except AssertionError:
        raise
    except Exception as error:
        outcome.errors.append(error)
        return False
    finally:
        outcome.seconds += time.monotonic() - began
        timer.cancel()
        timer.join()
    return True
