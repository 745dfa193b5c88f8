"""Drills: inject a fault into a cluster between the calls of a running program."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from threading import Timer

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.cluster.drill_faults import MARK, Plan, drill_lock, edit_plan, locked_account
from bridge.cluster.fault_settings import order, set_faults
from bridge.engine import HsmError, ReturnCode
from bridge.engine.limits import MAX_FAILED_LOGINS

DRILLS = {
    "lose-hsm": "While an HSM was lost",
    "replace-hsm": "While an HSM was lost and came back at a new address",
    "throttle": "While the HSMs were throttled",
    "refuse-login": "While logins were refused",
}
FAULT_TIMEOUT = 30.0  # The fault ends after a call has run this many seconds, so that endless retries finish.

_CALLS = 3
_MAX_THROTTLED = 50  # operations of one kind; each costs the pauses of the retries


@dataclass
class Outcome:
    """The result of a drill.

    ``succeeded`` counts calls during the fault, and ``logins`` the refused logins. ``recovered`` is whether the program
    worked again afterwards, and ``seconds`` is the time of all calls until then. ``locked`` is whether a real HSM
    would have locked an account, from which no program recovers. ``skipped`` operations were not throttled.
    """

    drill: str
    calls: int = 0
    succeeded: int = 0
    errors: list[Exception] = field(default_factory=list)
    recovered: bool = False
    seconds: float = 0.0
    logins: int = 0
    locked: bool = False
    skipped: int = 0

    @property
    def survived(self) -> bool:
        """Whether all calls returned."""
        return not self.errors

    def __repr__(self) -> str:
        text = f"{DRILLS[self.drill]}, {self.succeeded} of {self.calls} calls succeeded"
        if self.logins:
            text += f" and {self.logins} logins were tried"
        if self.locked:
            text += ", which locks the account"

        if self.recovered:
            text += f"; afterwards the program worked ({self.seconds:.2f} s in all)."
        else:
            text += f"; afterwards the program did not work again ({self.seconds:.2f} s in all)."

        if self.skipped:
            text += f" {self.skipped} operations were left out: give the drill a shorter call."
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

    with drill_lock(cluster.home):
        try:
            return _Drill(cluster, Outcome(name), program, patience).run()
        finally:
            order(cluster)


@dataclass
class _Drill:
    cluster: Cluster
    outcome: Outcome
    program: Callable[[], object]
    patience: float

    def run(self) -> Outcome:
        name = self.outcome.drill
        if name == "refuse-login":
            # No call comes first: a program that has logged in does not do so again.
            self.outcome.logins = sum(self._round(Plan(refuses_logins=True), _CALLS).refused_logins.values())
            has_met = self.outcome.logins > 0
        else:
            self._begin(Plan())
            self.program()
            has_met = self._throttle(self._plan()) if name == "throttle" else self._lose_hsms(self._plan())

        if max(self._plan().refused_logins.values(), default=0) >= MAX_FAILED_LOGINS:
            self.outcome.locked = True
            self.outcome.errors = self.outcome.errors or [locked_account()]
        else:
            self.outcome.recovered = any(self._call(lambda: None) for _ in range(_CALLS))

        # An HSM that is lost counts nothing, so look at the calls after the fault too.
        if not has_met and not (name.endswith("-hsm") and self._plan().tries):
            missed = "did not log in" if name == "refuse-login" else "did not use the HSM"
            raise AssertionError(
                f"The program never met the drill {name}: it {missed}. Give the drill a call that does."
            )
        return self.outcome

    def _throttle(self, usual: Plan) -> bool:
        """Throttle each operation of the usual call in a call of its own; return whether one was met."""
        has_met = False
        for operation, tries in usual.tries.items():
            self.outcome.skipped += max(0, sum(tries.values()) - _MAX_THROTTLED)
            for after in range(min(sum(tries.values()), _MAX_THROTTLED)):
                if not self._round(Plan(operation, after, threads=len(tries)), 1).victims:
                    break
                has_met = True

        self._round(Plan(), _CALLS - self.outcome.calls)
        return has_met

    def _lose_hsms(self, usual: Plan) -> bool:
        """Lose each HSM in turn, because a session key can be on any of them; return whether that was met."""
        identifiers = [hsm_lifecycle.membership_of(each).identifier for each in self.cluster.refreshed_hsms()]
        plans = [self._round(Plan(), _CALLS, lost) for lost in identifiers]
        return any(plan.tries for plan in plans) or bool(usual.tries and self.outcome.errors)

    def _round(self, plan: Plan, calls: int, lost: str = "") -> Plan:
        """Call the program during a fault, and return what it has done."""
        self._begin(plan)
        if lost:
            set_faults(self.cluster, replace(MARK, unreachable=True), lost)

        with ExitStack() as fault:
            fault.callback(self._end_fault, lost)
            for _ in range(calls):
                self.outcome.succeeded += self._call(fault.close)
                self.outcome.calls += 1
        return self._plan()

    def _begin(self, plan: Plan) -> None:
        with edit_plan(self.cluster.home) as stored:
            vars(stored).update(vars(plan))
        # Each time, because that also ends the clients' caches of searches, which AWS's client lacks.
        set_faults(self.cluster, MARK)

    def _end_fault(self, lost: str) -> None:
        with edit_plan(self.cluster.home) as plan:
            plan.throttled = ""
            plan.refuses_logins = False
        if lost:
            set_faults(self.cluster, MARK)
        if self.outcome.drill == "replace-hsm":
            hsm_lifecycle.renew(self.cluster, lost)
            set_faults(self.cluster, MARK)

    def _plan(self) -> Plan:
        with edit_plan(self.cluster.home) as plan:
            return plan

    def _call(self, end_fault: Callable[[], None]) -> bool:
        """Call the program, end the fault if that takes too long, and return whether it succeeded."""
        timer = Timer(self.patience, end_fault)
        timer.start()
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
            timer.cancel()
            timer.join()
        return True
