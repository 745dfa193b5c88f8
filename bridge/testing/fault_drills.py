"""Drills: inject a fault into a cluster between the calls of a running program."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, field
from threading import Timer

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.cluster.fault_settings import Order, count_operations, order
from bridge.engine import HsmError, ReturnCode

DRILLS = {
    "lose-hsm": "While an HSM was lost",
    "replace-hsm": "While an HSM was lost and came back at a new address",
    "throttle": "While the HSMs were throttled",
    "refuse-login": "While logins were refused",
}
FAULT_TIMEOUT = 30.0  # The fault ends after a call has run this many seconds, so that endless retries finish.

_CALLS = 3
_COUNT_ONLY: Order = {"fail": "all", "percent": 0}  # Nothing fails, but the HSMs count operations.
_FAULTS: dict[str, Order] = {
    # One failure more than AWS's client hides with retries.
    "throttle": {"busy": True, "times": 4},
    "refuse-login": {"fail": "login", "code": ReturnCode.PIN_INCORRECT.name},
}


@dataclass
class Outcome:
    """The result of a drill.

    ``succeeded`` counts calls during the fault, and ``logins`` the refused logins. ``recovered`` is whether the program
    worked again afterwards, and ``seconds`` is the time of all calls until then.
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
        text = f"{DRILLS[self.drill]}, {self.succeeded} of {self.calls} calls succeeded"
        if self.logins:
            text += f" and {self.logins} logins were tried"

        if self.recovered:
            text += f"; afterwards the program worked ({self.seconds:.2f} s in all)."
        else:
            text += f"; afterwards the program did not work again ({self.seconds:.2f} s in all)."

        if self.errors:
            first = self.errors[0]
            text += f" The first exception: {str(first) or repr(first)}"
        return text


def drill(cluster: Cluster, name: str, program: Callable[[], object], patience: float = FAULT_TIMEOUT) -> Outcome:
    """Call a program before, during and after a fault. The fault is always removed at the end.

    The program's own AssertionErrors propagate, and so does any exception before the fault.

    Args:
        name: a key of ``DRILLS``.
        patience: the fault ends when one call has run this many seconds.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for an unknown drill.
        AssertionError: if the program never met the fault.
    """
    if name not in DRILLS:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no drill {name!r}; there are {', '.join(DRILLS)}.")

    outcome = Outcome(name)
    fault = ExitStack()
    used = list[int]()
    logs_in = name == "refuse-login"

    def end_fault(lost: str) -> None:
        used.append(count_operations(cluster))
        if lost:
            hsm_lifecycle.start(cluster, lost)
        if name == "replace-hsm":
            hsm_lifecycle.renew(cluster, lost)
        order(cluster, **_COUNT_ONLY)

    try:
        order(cluster, **_COUNT_ONLY)
        # A program that has logged in does not do so again.
        if not logs_in:
            program()
        used_before = count_operations(cluster)

        for lost in _hsms_to_lose(cluster, name):
            order(cluster, **_FAULTS.get(name, _COUNT_ONLY))
            if lost:
                hsm_lifecycle.stop(cluster, lost)
            with fault:
                fault.callback(end_fault, lost)
                for _ in range(_CALLS):
                    if _call(program, outcome, Timer(patience, fault.close)):
                        outcome.succeeded += 1
                    outcome.calls += 1

        for _ in range(_CALLS):
            if _call(program, outcome, Timer(patience, fault.close)):
                outcome.recovered = True
                break

        met = any(used)
        if not met and name not in _FAULTS:
            # An HSM that is lost counts nothing, so look at the calls after and before the fault.
            met = bool(count_operations(cluster) or (used_before and outcome.errors))
    finally:
        order(cluster)

    if not met:
        missed = "did not log in" if logs_in else "did not use the HSM"
        raise AssertionError(f"The program never met the drill {name}: it {missed}. Give the drill a call that does.")
    if logs_in:
        outcome.logins = sum(used)
    return outcome


def _hsms_to_lose(cluster: Cluster, name: str) -> list[str]:
    """Return the HSM that each round of a drill loses. A drill that loses none has one round, with an empty text."""
    if name in _FAULTS:
        return [""]
    # Lose each HSM in turn, because a session key can be on any of them.
    return [hsm_lifecycle.membership_of(each).identifier for each in cluster.refreshed_hsms()]


def _call(program: Callable[[], object], outcome: Outcome, timer: Timer) -> bool:
    """Call the program while the timer runs, and return whether it succeeded."""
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
