"""Drills: inject a fault into a cluster while a test calls its program."""

from __future__ import annotations

import math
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
from bridge.system import real_time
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
_PAUSES_IN_PATIENCE = 10  # logins are refused until the program has tried none for a tenth of the patience


@dataclass
class Outcome:
    """The result of a drill.

    ``succeeded`` counts calls during the fault, and ``logins`` the refused logins. ``recovered`` is whether the program
    worked again afterwards, and ``seconds`` is the time of calls and pauses until then. ``skipped`` operations met no
    fault. ``interrupted`` calls failed when they lost their session keys midway.

    ``refuse-login`` asks only whether a real HSM would have ``locked`` an account, so each other program has
    ``recovered``. That includes one that ``gave_up``, and tried no login after the fault, and one that logged in but
    ``stayed_broken``. ``advice`` says which pause or which patience was missing.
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
    stayed_broken: bool = False
    advice: str = ""

    @property
    def survived(self) -> bool:
        """Whether all calls returned."""
        return not self.errors

    def __repr__(self) -> str:
        if self.logins:
            logins = "1 login" if self.logins == 1 else f"{self.logins} logins"
            calls = "1 call" if self.calls == 1 else f"{self.calls} calls"
            text = f"{DRILLS[self.drill]}, the program tried {logins} in {calls}"
        else:
            text = f"{DRILLS[self.drill]}, {self.succeeded} of {self.calls} calls succeeded"

        if self.locked:
            text += ", which locks the account"
        elif self.gave_up:
            text += "; then the program stopped trying, which protects its account"
        elif self.stayed_broken:
            text += "; the program paused, which protects its account, but it did not work again"
        elif self.recovered:
            text += "; afterwards the program worked"
        else:
            text += "; afterwards the program did not work again"
        text += f" ({self.seconds:.2f} s in all)."

        if self.advice:
            text += f" {self.advice}"
        if self.interrupted:
            text += " The HSM took a session key along in the middle of a call: begin anew, and make the key again."
        if self.skipped:
            text += f" {self.skipped} operations were left out: give the drill a shorter call."
        if self.errors:
            first = self.errors[0]
            text += f" The first exception: {str(first) or repr(first)}"
        return text


def drill(
    cluster: Cluster,
    name: str,
    program: Callable[[], object],
    patience: float = FAULT_TIMEOUT,
    spelling: str = 'drill("refuse-login", call, patience={})',
) -> Outcome:
    """Call a program before, during and after a fault. The fault is always removed at the end.

    The program's own AssertionErrors propagate, and so does any exception before the fault. ``restart`` comes before
    each call, so its program includes the start-up code. No process ends, so a PKCS#11 library stays initialised: call
    ``C_Finalize`` before another ``C_Initialize``.

    Java runs the same drills. The Javadoc of ``io.hsmbridge.testing.Drill`` has their timing, and what they can miss.

    Args:
        name: a key of ``DRILLS``.
        patience: the fault ends when one call has run this many seconds. ``refuse-login`` refuses logins until the
            program pauses for a tenth of that time, and then waits up to the whole time for it to work again.
        spelling: for advice, how the caller runs ``refuse-login`` with a patience of ``{}`` seconds.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for an unknown drill.
        AssertionError: if the program never met the fault.
    """
    if name not in DRILLS:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no drill {name!r}; there are {', '.join(DRILLS)}.")

    with drill_lock(cluster.home):
        try:
            outcome = _Drill(cluster, Outcome(name), program, patience, spelling).run()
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
    spelling: str

    def run(self) -> Outcome:
        name = self.outcome.drill
        if name == "restart":
            has_met = self._restart()
        elif name == "refuse-login":
            return self._refuse_logins()
        elif name == "throttle":
            has_met = self._throttle(self._usual_call())
        else:
            has_met = self._lose_hsms(self._usual_call())

        if not has_met:
            raise AssertionError(self._never_met("use the HSM"))
        return self.outcome

    def _never_met(self, missed: str) -> str:
        name = self.outcome.drill
        return f"The program never met the drill {name}: it did not {missed}. Give the drill a call that does."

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

    @property
    def _pause(self) -> float:
        """The seconds without a login that protect an account."""
        return self.patience / _PAUSES_IN_PATIENCE

    def _refuse_logins(self) -> Outcome:
        """Refuse logins until the program locks an account or pauses."""
        # No call comes first: a program that has logged in does not do so again.
        with self._fault(Plan(refuses_logins=True, pause=self._pause)) as call:
            has_returned = self._call_while_refused(call)

        outcome = self.outcome
        plan = self._plan()
        outcome.logins = plan.refusals
        outcome.locked = plan.most_refusals >= MAX_FAILED_LOGINS
        outcome.recovered = not outcome.locked

        if not outcome.logins:
            later = f"To wait longer for a login, {self._more_patience(max(self.patience, FAULT_TIMEOUT))}"
            raise AssertionError(f"{self._never_met('log in')} {later}")
        if outcome.locked:
            outcome.errors = outcome.errors or [locked_account()]
            outcome.advice = self._advice_on_lock(plan)
        # The test may go on to use its program. Only time tells one that has given up from one that pauses.
        elif not (has_returned and plan.has_admitted) and not self._works_again(self.patience):
            outcome.stayed_broken = self._plan().has_admitted
            outcome.gave_up = not outcome.stayed_broken
            outcome.advice = (
                f"To wait longer than {self.patience:g} s for it to work, {self._more_patience(self.patience)}"
            )
        return outcome

    def _call_while_refused(self, call: Callable[[], bool]) -> bool:
        """Call the program until it pauses or locks an account; return whether the last call succeeded."""
        has_returned = False

        def tries_login() -> bool:
            nonlocal has_returned
            before = self._plan().refusals
            has_returned = call()
            return self._plan().refusals > before

        def has_begun() -> bool:
            return tries_login() or bool(self._plan().refusals) or not self._plan().refuses_logins

        if not any(has_begun() for _ in range(_CALLS)) and not self._repeat_until(has_begun, self._wait_for_login()):
            return has_returned

        while (plan := self._plan()).is_refusing() and plan.most_refusals < MAX_FAILED_LOGINS:
            if not tries_login():
                # With little patience, the drill's own sleep would count as the program's pause.
                self._sleep(min(_SECONDS_BETWEEN_CALLS, self._pause / 2))
        return has_returned

    def _wait_for_login(self) -> float:
        """Return the seconds within which the first login must come."""
        # Less patience is the advice for short pauses, and must not make the drill miss the program.
        seconds = max(self.patience, FAULT_TIMEOUT)
        # A program whose calls succeed has usually logged in before the drill, and that mistake must show soon.
        return seconds if self.outcome.errors else seconds / _PAUSES_IN_PATIENCE

    def _advice_on_lock(self, plan: Plan) -> str:
        locked = [user for user, refusals in plan.refused_logins.items() if refusals >= MAX_FAILED_LOGINS]
        longest = min(plan.longest_pauses[user] for user in locked)
        advice = (
            f"Before the fifth login, the program must stop, or pause for {self._pause:g} s, a tenth of the drill's "
            f"patience. Its longest pause until then was {math.floor(longest * 10) / 10:g} s."
        )

        # Half, because the measured pause includes the time of the calls, which differs from run to run.
        enough = math.floor(longest / 2 * _PAUSES_IN_PATIENCE)
        if enough:
            advice += f" If that is enough in production, give the drill less patience: {self.spelling.format(enough)}."
        return advice

    def _more_patience(self, present: float) -> str:
        return f"give the drill more patience, as in {self.spelling.format(math.ceil(2 * present))}."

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
        self.outcome.recovered = self._works_again()
        return has_met

    def _lose_hsms(self, usual: Plan) -> bool:
        """Lose each HSM in turn, because a session key can be on any of them; return whether that was met."""
        was_interrupted = self._interrupt(usual)
        identifiers = [hsm_lifecycle.membership_of(each).identifier for each in self.cluster.refreshed_hsms()]
        plans = [self._round(Plan(), _CALLS, lost) for lost in identifiers]
        self.outcome.recovered = self._works_again()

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

    def _works_again(self, seconds: float = 0.0) -> bool:
        """Call the program after the fault until it works: a few times, and then for so many seconds."""
        works = partial(self._call, lambda: None)
        return any(works() for _ in range(_CALLS - 1)) or self._repeat_until(works, seconds)

    def _repeat_until(self, attempt: Callable[[], bool], seconds: float) -> bool:
        """Return whether an attempt succeeds. The last one begins after the time is over."""
        deadline = real_time.monotonic() + seconds
        while real_time.monotonic() < deadline:
            if attempt():
                return True
            self._sleep(_SECONDS_BETWEEN_CALLS)
        return attempt()

    def _sleep(self, seconds: float) -> None:
        real_time.sleep(seconds)
        self.outcome.seconds += seconds

    def _round(self, plan: Plan, calls: int, lost: str = "") -> Plan:
        """Call the program during a fault, and return what it has done."""
        with self._fault(plan, lost) as call:
            for _ in range(calls):
                call()
        return self._plan()

    @contextmanager
    def _fault(self, plan: Plan, lost: str = "") -> Iterator[Callable[[], bool]]:
        """Inject a fault for the block, and yield a function that counts a call and returns whether it succeeded."""
        self._begin(plan)
        if lost:
            set_faults(self.cluster, replace(MARK, unreachable=True), lost)

        def call() -> bool:
            has_returned = self._call(fault.close)
            self.outcome.succeeded += has_returned
            self.outcome.calls += 1
            return has_returned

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
        began = real_time.monotonic()

        try:
            self.program()
        except AssertionError:
            raise
        except Exception as error:
            self.outcome.errors.append(error)
            return False
        finally:
            self.outcome.seconds += real_time.monotonic() - began
            timer.cancel()
            timer.join()
        return True
