"""The faults of a drill, which end with its process.

The HSMs only have the mark :data:`MARK`. What fails is in a file of the home, and applies while the drill holds a lock.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any

from bridge.cluster.hsm_group import HsmGroup
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.cluster.key_sync import synchronise
from bridge.engine import HsmError, ReturnCode
from bridge.engine.errors import NO_FINDING
from bridge.engine.findings.callers import CALLER
from bridge.engine.limits import MAX_FAILED_LOGINS
from bridge.engine.state.membership import NO_FAULTS, Faults, Power
from bridge.engine.state.session import KeyEnd, SessionState
from bridge.store.disk.errors import translate_errors
from bridge.system import real_time
from bridge.system.files import OWNER_ONLY

MARK = Faults(order=1, fail="drill")

_TRIES = 4  # one more than AWS's client hides with retries (user guide, "java-lib-configs-retry")
_PLAN = "drill"
_LOCK = "drill.lock"


@dataclass
class Plan:
    """What fails in one round of a drill, and what the program has done in it.

    Attributes:
        throttled: the name of the operation that is throttled, if any.
        after: the number of such operations that pass before, in all threads together.
        threads: how many threads are throttled at most: the first, and those that come while it is.
        pause: an account's logins are refused until it has had none for so many seconds.
        interrupted_use: the use of a session key, counted from 1, before which its HSM is lost; 0 for none.
        session_key_uses: the number of operations that have used one.
        client_keys: the handles of software keys that a client has imported by itself, for one operation.
        tries: by operation and thread, how often it was tried.
        victims: by thread, how often it was throttled.
        refused_logins: by user.
        last_refusals: by user, the time of the last one. All processes of a machine share the monotonic clock.
        longest_pauses: by user, the most seconds between two refusals before the lock.
    """

    throttled: str = ""
    after: int = 0
    threads: int = 0
    refuses_logins: bool = False
    pause: float = 0.0
    interrupted_use: int = 0
    session_key_uses: int = 0
    client_keys: list[int] = field(default_factory=list)
    tries: dict[str, dict[str, int]] = field(default_factory=dict)
    victims: dict[str, int] = field(default_factory=dict)
    refused_logins: dict[str, int] = field(default_factory=dict)
    last_refusals: dict[str, float] = field(default_factory=dict)
    longest_pauses: dict[str, float] = field(default_factory=dict)

    @property
    def refusals(self) -> int:
        """The refused logins of all accounts."""
        return sum(self.refused_logins.values())

    @property
    def has_admitted(self) -> bool:
        """Whether a login has come that the drill did not refuse."""
        return sum(self.tries.get("login", {}).values()) > self.refusals

    @property
    def most_refusals(self) -> int:
        """The refused logins of the account that is closest to being locked."""
        return max(self.refused_logins.values(), default=0)

    def check(self, operation: str, thread: str) -> None:
        """Count an operation.

        Raises:
            HsmError: ``DEVICE_BUSY`` if it is throttled.
        """
        tries = self.tries.setdefault(operation, {})
        tries[thread] = tries.get(thread, 0) + 1
        if operation != self.throttled or sum(tries.values()) <= self.after:
            return

        # Later threads are spared, because a retry may run in one.
        if len(self.victims) < self.threads and _TRIES not in self.victims.values():
            self.victims.setdefault(thread, 0)
        if self.victims.get(thread, _TRIES) < _TRIES:
            self.victims[thread] += 1
            raise HsmError(ReturnCode.DEVICE_BUSY, f"The drill has throttled the operation {operation}.")

    def interrupts(self, operation: str, session_keys: set[int]) -> bool:
        """Count an operation's use of session keys, and return whether their HSM is lost before it."""
        # A key that is being destroyed has done its work. How AWS's client treats software keys is not documented.
        if operation == "destroy" or session_keys.issubset(self.client_keys):
            return False

        self.session_key_uses += 1
        return self.session_key_uses == self.interrupted_use

    def is_refusing(self, user: str | None = None) -> bool:
        """Return whether a user's login would be refused now; by default, whether anybody's would."""
        if not self.refuses_logins or not self.last_refusals:
            return self.refuses_logins

        # Each account has its own pause, which begins with its first refusal.
        last = max(self.last_refusals.values()) if user is None else self.last_refusals.get(user)
        return last is None or real_time.monotonic() - last < self.pause

    def check_login(self, user: str) -> None:
        """Count a login that comes without a pause.

        Raises:
            HsmError: for such a login, the refusal that a real HSM has for a wrong password.
        """
        if not self.is_refusing(user):
            return

        now = real_time.monotonic()
        pause = now - self.last_refusals.get(user, now)
        self.last_refusals[user] = now
        self.refused_logins[user] = self.refused_logins.get(user, 0) + 1
        if self.refused_logins[user] > MAX_FAILED_LOGINS:
            raise locked_account()

        self.longest_pauses[user] = max(pause, self.longest_pauses.get(user, 0.0))
        raise HsmError(ReturnCode.PIN_INCORRECT, "The drill refuses each password.")


def locked_account() -> HsmError:
    """Return the consequence of too many refused logins. A drill locks no account for good."""
    message = f"The account is locked after {MAX_FAILED_LOGINS} wrong passwords: do not retry a refused login."
    return HsmError(ReturnCode.PIN_LOCKED, message, finding=NO_FINDING)


def drill_lock(home: Path) -> InterProcessLock:
    """Return the lock that a running drill holds."""
    with translate_errors(home):
        (home / _LOCK).touch(OWNER_ONLY)
    return InterProcessLock(home / _LOCK)


@contextmanager
def edit_plan(home: Path) -> Iterator[Plan]:
    """Yield the home's plan, and save it even if the block raises."""
    path = home / _PLAN
    with translate_errors(home):
        path.touch(OWNER_ONLY)
        # One line is overwritten: truncating the file would make some file systems wait for the disk.
        with InterProcessLock(path), path.open("r+", encoding="ascii") as file:
            plan = Plan(**json.loads(file.readline() or "{}"))
            try:
                yield plan
            finally:
                file.seek(0)
                file.write(f"{json.dumps(asdict(plan))}\n")


def _is_marked(hsms: HsmGroup) -> bool:
    return any(hsm.membership.faults.fail == MARK.fail for hsm in hsms.all() if hsm.membership.power is Power.ON)


def cause_of_loss(hsms: HsmGroup) -> KeyEnd:
    """Return why the session keys of an unreachable HSM end."""
    return KeyEnd.DRILL if _is_marked(hsms) else KeyEnd.LOST_HSM


def end_abandoned_drill(hsms: HsmGroup) -> None:
    """If the process of a drill has ended, remove its marks, which brings a lost HSM back."""
    if not _is_marked(hsms):
        return

    with suppress(HsmError), drill_lock(hsms.home).if_free(), hsms.exclusive_access():
        running = [hsm for hsm in hsms.all() if hsm.membership.power is Power.ON]
        synchronise(running)
        for hsm in running:
            with hsm.transaction(local=True) as transaction:
                membership = hsm.membership
                faults = NO_FAULTS if membership.faults.fail == MARK.fail else membership.faults
                transaction.put(replace(membership, faults=faults, revision=membership.revision + 1))


def _session_keys_among(arguments: Iterable[object], session: SessionState) -> set[int]:
    return {each for each in arguments if type(each) is int and session.get(each) is not None}


def _lose_session_keys(session: SessionState) -> None:
    """Destroy all of them: a program cannot choose the HSM of a session key, so one HSM may have had them all."""
    for key in session.all():
        session.remove(key.handle, KeyEnd.DRILL)
    session.program.forget_requests()


def with_drill(hsms: HsmGroup, session: SessionState, name: str, operation: Callable[..., Any]) -> Callable[..., Any]:
    """Add the faults of a running drill to an operation of a session with the whole cluster."""

    def call(*arguments: Any, **keywords: Any) -> Any:
        if not _is_marked(hsms):
            return operation(*arguments, **keywords)

        with edit_plan(hsms.home) as plan:
            plan.check(name, f"{session.number} {CALLER.thread}")
            if name == "login" and plan.refuses_logins:
                role, user, *_ = arguments
                # People type passwords as names, so the file gets only the numbers of real users.
                known = hsms.first().find_user(role, user.lower())
                plan.check_login(str(known.number) if known else "")
            if plan.interrupts(name, _session_keys_among([*arguments, *keywords.values()], session)):
                _lose_session_keys(session)

        result = operation(*arguments, **keywords)
        if name == "import_for_use":
            with edit_plan(hsms.home) as plan:
                plan.client_keys.append(result)
        return result

    return call
