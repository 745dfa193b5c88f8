"""Drills: inject a fault into a cluster while a test calls its program."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from threading import Timer

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.cluster.drill_faults import MARK, Plan, drill_lock, edit_plan, locked_account
from bridge.cluster.fault_settings import order, set_faults
from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.observations import DRILL, Observation
from bridge.engine.limits import MAX_FAILED_LOGINS
from bridge.testing.restarts import restarted

DRILLS = {
    "lose-hsm": "While an HSM was lost",
    "replace-hsm": "While an HSM was lost and came back at a new address",
    "throttle": "While the HSMs were throttled",
    "refuse-login": "While logins were refused",
    "restart": "After a restart, which ends all session keys",
}
FAULT_TIMEOUT = 30.0  # The fault ends after a call has run this many seconds, so that endless retries finish.

_CALLS = 3
_MAX_OPERATIONS = 50  # of one kind; each costs a call, and a throttled one the pauses of the retries
_SECONDS_BETWEEN_CALLS = 0.1  # while a program pauses
_REFUSING_SHARE = 0.1  # of the patience: logins are refused until the program has tried none for so long


@dataclass
class Outcome:
    """The result of a drill.

    ``succeeded`` counts calls during the fault, and ``logins`` the refused logins. ``recovered`` is whether the program
    worked again afterwards, and ``seconds`` is the time of calls and pauses until then. ``locked`` is whether a real
    HSM would have locked an account, from which no program recovers. ``skipped`` operations met no fault.
    ``interrupted`` calls failed when they lost their session keys midway. ``gave_up`` is whether the program retried a
    refused login, and stopped before the lock. That counts as recovered: a shorter fault would have let it in.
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
    interrupted: int = 0
    gave_up: bool = False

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

        if self.gave_up:
            text += f"; then the program stopped trying, which protects its account ({self.seconds:.2f} s in all)."
        elif self.recovered:
            text += f"; afterwards the program worked ({self.seconds:.2f} s in all)."
        else:
            text += f"; afterwards the program did not work again ({self.seconds:.2f} s in all)."

        if self.logins and not self.recovered and not self.locked:
            text += " If it pauses for longer, give the drill more patience."
        if self.interrupted:
            text += " The HSM took a session key along in the middle of a call: begin anew, and make the key again."
        if self.skipped:
            text += f" {self.skipped} operations were left out: give the drill a shorter call."
        if self.errors:
            first = self.errors[0]
            text += f" The first exception: {str(first) or repr(first)}"
        return text


def drill(cluster: Cluster, name: str, program: Callable[[], object], patience: float = FAULT_TIMEOUT) -> Outcome:
    """Call a program before, during and after a fault. The fault is always removed at the end.

    The program's own AssertionErrors propagate, and so does any exception before the fault. ``restart`` comes before
    each call, so its program includes the start-up code. No process ends, so a PKCS#11 library stays initialised: call
    ``C_Finalize`` before another ``C_Initialize``.

    Java runs the same drills. The Javadoc of ``io.hsmbridge.testing.Drill`` has their timing, and what they can miss.

    Args:
        name: a key of ``DRILLS``.
        patience: the fault ends when one call has run this many seconds. ``refuse-login`` also waits so long for the
            program to work again, after it has refused logins until the program paused for a tenth of that time.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for an unknown drill.
        AssertionError: if the program never met the fault.
    """
    if name not in DRILLS:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no drill {name!r}; there are {', '.join(DRILLS)}.")

    with drill_lock(cluster.home):
        try:
            outcome = _Drill(cluster, Outcome(name), program, patience).run()
        finally:
            order(cluster)

    cluster.observations.add(Observation(DRILL, name))
    return outcome


@dataclass
class _Drill:
    cluster: Cluster
    outcome: Outcome
    program: Callable[[], object]
    patience: float

    def run(self) -> Outcome:
        name = self.outcome.drill
        if name == "restart":
            has_met = self._restart()
        elif name == "refuse-login":
            has_met = self._refuse_logins()
        elif name == "throttle":
            has_met = self._throttle(self._usual_call())
        else:
            has_met = self._lose_hsms(self._usual_call())

        if not has_met:
            missed = "did not log in" if name == "refuse-login" else "did not use the HSM"
            raise AssertionError(
                f"The program never met the drill {name}: it {missed}. Give the drill a call that does."
            )
        return self.outcome

    def _usual_call(self) -> Plan:
        """Call the program without a fault, and return what it has done."""
        self._begin(Plan())
        self.program()
        return self._plan()

    def _restart(self) -> bool:
        """Restart the program before each call; return whether it has used the HSM, or failed."""
        has_used_hsm = False
        for _ in range(_CALLS):
            errors = len(self.outcome.errors)
            with restarted(self.cluster):
                has_used_hsm |= bool(self._round(Plan(), 1).tries)
            self.outcome.recovered = len(self.outcome.errors) == errors
        return has_used_hsm or not self.outcome.survived

    def _refuse_logins(self) -> bool:
        """Refuse logins until the program locks its account or pauses, and wait for it; return whether it tried one."""
        outcome = self.outcome
        # No call comes first: a program that has logged in does not do so again.
        with self._fault(Plan(refuses_logins=True)) as call:
            for _ in range(_CALLS):
                call()
            first_refusals = self._plan().most_refusals
            if first_refusals or outcome.errors:
                self._call_while_it_logs_in(call)

        refused = self._plan()
        outcome.logins = sum(refused.refused_logins.values())
        if refused.most_refusals >= MAX_FAILED_LOGINS:
            outcome.locked = True
            outcome.errors = outcome.errors or [locked_account()]
        elif outcome.logins:
            self._recover(self.patience)
            has_retried = refused.most_refusals > max(first_refusals, 1)
            has_stopped = self._plan().tries["login"] == refused.tries["login"]
            outcome.gave_up = has_retried and has_stopped and not outcome.recovered
            outcome.recovered |= outcome.gave_up
        return outcome.logins > 0

    def _call_while_it_logs_in(self, call: Callable[[], None]) -> None:
        def tries_again(before: Plan) -> bool:
            call()
            return self._plan().refused_logins != before.refused_logins

        while (plan := self._plan()).refuses_logins and plan.most_refusals < MAX_FAILED_LOGINS:
            if not self._repeat_until(partial(tries_again, plan), self.patience * _REFUSING_SHARE):
                return

    def _throttle(self, usual: Plan) -> bool:
        """Throttle each operation of the usual call in a call of its own; return whether one was met."""
        has_met = False
        for operation, tries in usual.tries.items():
            self.outcome.skipped += max(0, sum(tries.values()) - _MAX_OPERATIONS)
            for after in range(min(sum(tries.values()), _MAX_OPERATIONS)):
                if not self._round(Plan(operation, after, threads=len(tries)), 1).victims:
                    break
                has_met = True

        self._round(Plan(), _CALLS - self.outcome.calls)
        self._recover()
        return has_met

    def _lose_hsms(self, usual: Plan) -> bool:
        """Lose each HSM in turn, because a session key can be on any of them; return whether that was met."""
        was_interrupted = self._interrupt(usual)
        identifiers = [hsm_lifecycle.membership_of(each).identifier for each in self.cluster.refreshed_hsms()]
        plans = [self._round(Plan(), _CALLS, lost) for lost in identifiers]
        self._recover()

        # An HSM that is lost counts nothing, so look at the calls after the fault too.
        has_used_hsm = any(plan.tries for plan in [*plans, self._plan()])
        return was_interrupted or has_used_hsm or bool(usual.tries and self.outcome.errors)

    def _interrupt(self, usual: Plan) -> bool:
        """Lose the session keys before each use of one, in a call of its own; return whether that was met."""
        self.outcome.skipped = max(0, usual.session_key_uses - _MAX_OPERATIONS)
        has_met = False
        for use in range(1, min(usual.session_key_uses, _MAX_OPERATIONS) + 1):
            if self._round(Plan(interrupted_use=use), 1).session_key_uses < use:
                break
            has_met = True
            self.outcome.interrupted = len(self.outcome.errors)
        return has_met

    def _recover(self, seconds: float = 0.0) -> None:
        """Call the program after the fault until it works: a few times, and then for so many seconds."""
        works = partial(self._call, lambda: None)
        self.outcome.recovered = any(works() for _ in range(_CALLS - 1)) or self._repeat_until(works, seconds)

    def _repeat_until(self, attempt: Callable[[], bool], seconds: float) -> bool:
        """Return whether an attempt succeeds. The last one begins after the time is over."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            if attempt():
                return True
            time.sleep(_SECONDS_BETWEEN_CALLS)
            self.outcome.seconds += _SECONDS_BETWEEN_CALLS
        return attempt()

    def _round(self, plan: Plan, calls: int, lost: str = "") -> Plan:
        """Call the program during a fault, and return what it has done."""
        with self._fault(plan, lost) as call:
            for _ in range(calls):
                call()
        return self._plan()

    @contextmanager
    def _fault(self, plan: Plan, lost: str = "") -> Iterator[Callable[[], None]]:
        """Inject a fault for the block, and yield a function that calls the program and counts the call."""
        self._begin(plan)
        if lost:
            set_faults(self.cluster, replace(MARK, unreachable=True), lost)

        def call() -> None:
            self.outcome.succeeded += self._call(fault.close)
            self.outcome.calls += 1

        with ExitStack() as fault:
            fault.callback(self._end_fault, lost)
            yield call

    def _begin(self, plan: Plan) -> None:
        with edit_plan(self.cluster.home) as stored:
            vars(stored).update(vars(plan))
        # Each time, because that also ends the clients' caches of searches, which AWS's client lacks.
        set_faults(self.cluster, MARK)

    def _end_fault(self, lost: str) -> None:
        with edit_plan(self.cluster.home) as plan:
            plan.throttled = ""
            plan.interrupted_use = 0
            plan.refuses_logins = False
        if lost:
            set_faults(self.cluster, MARK)
        if lost and self.outcome.drill == "replace-hsm":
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
