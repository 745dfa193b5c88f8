"""A small model of users, keys, quorums and sessions, and a state machine that compares an HSM with it."""

import itertools
import shutil
import tempfile
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path

from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule

from bridge.cluster import Cluster
from bridge.engine import Attribute, Hsm, HsmError, MechanismType, ReturnCode, Role, Session, SessionRules
from bridge.engine.limits import MAX_FAILED_LOGINS
from bridge.engine.model.quorum import Approval, KeyQuorum, Service
from bridge.store import open_home
from support.engine.approvers import approval, register
from support.users import PASSWORDS

ADMIN = Role.ADMIN
CRYPTO_USER = Role.CRYPTO_USER
NAMES = ("admin", "officer", "alice", "bob", "carol")
ADMINS = frozenset({"admin", "officer"})
CRYPTO_USERS = frozenset({"alice", "bob"})
ROLES = (ADMIN, CRYPTO_USER)
PASSWORDS_GIVEN = ("first-password", "second-password")
SESSIONS = range(4)
"""Two in each of two HSMs that have one home open, as two processes would."""

SALTS = itertools.count()
"""Each password that is set gets a new hash, even if it is the same as before."""

RULES = SessionRules(min_hsms=1)

Account = tuple[Role, str]
Code = ReturnCode | None
number = st.sampled_from(SESSIONS)
account = st.tuples(st.sampled_from(ROLES), st.sampled_from(NAMES))
password = st.sampled_from(PASSWORDS_GIVEN)
signers = st.sampled_from((ADMINS, CRYPTO_USERS)) | st.frozensets(st.sampled_from(NAMES), max_size=3)
service = st.sampled_from((Service.USER, Service.QUORUM, Service.CLUSTER))


@dataclass
class User:
    password: str
    failures: int = 0
    registered: bool = False
    salt: int = field(default_factory=lambda: next(SALTS))


@dataclass
class Key:
    owner: str
    shared: set[str]
    quorum: bool

    @property
    def users(self) -> set[str]:
        return {self.owner, *self.shared}


@dataclass
class Seat:
    session: Session
    account: Account | None = None
    salt: int | None = None  # of the password at the login


class UsersMachine(RuleBasedStateMachine):
    """Admins and crypto users, in any order of commands."""

    def __init__(self, pristine: Path) -> None:
        super().__init__()
        self.folder = Path(tempfile.mkdtemp())
        shutil.copytree(pristine, self.folder / "home")
        self.hsms = [self.open(self.folder / "home") for _ in range(2)]
        self.seats = [Seat(self.hsms[each % 2].open_session(RULES)) for each in SESSIONS]
        self.users: dict[Account, User] = {
            (ADMIN if name == "admin" else CRYPTO_USER, name): User(secret.decode())
            for name, secret in PASSWORDS.items()
        }
        self.keys: dict[int, Key] = {}
        self.values = {Service.USER: 1, Service.QUORUM: 1, Service.CLUSTER: 1}

    def open(self, home: Path) -> Hsm | Cluster:
        """Open the home as one process does."""
        return open_home(home)

    def teardown(self) -> None:
        for hsm in self.hsms:
            hsm.close()
        shutil.rmtree(self.folder)

    @initialize(with_quorums=st.booleans())
    def begin(self, with_quorums: bool) -> None:
        """Log four approvers in. Random commands alone rarely get past the login, and hardly ever reach a quorum."""
        self.log_in(0, (ADMIN, "admin"), right=True)
        self.create(0, (ADMIN, "officer"), PASSWORDS_GIVEN[0], signers=frozenset())
        self.log_in(1, (CRYPTO_USER, "alice"), right=True)
        self.log_in(2, (CRYPTO_USER, "bob"), right=True)
        self.log_in(3, (ADMIN, "officer"), right=True)
        for each in SESSIONS:
            self.register(each)

        if with_quorums:
            self.set_value(0, Service.QUORUM, 2, ADMINS)
            self.set_value(0, Service.USER, 2, ADMINS)
        self.generate(1, frozenset({"bob"}), with_quorums)

    def check(self, expected: Code, call: Callable[[], object]) -> bool:
        """Make a call, compare its code with the expected one, and return whether it succeeded."""
        got = None
        message = ""
        try:
            call()
        except HsmError as error:
            got = error.code
            message = error.message
        assert got is expected, message
        return got is None

    def current_account(self, seat: Seat) -> Account | None:
        """Return the account that is logged in, if it still exists."""
        return seat.account if seat.account in self.users else None

    def admin_only(self, seat: Seat) -> Code:
        who = self.current_account(seat)
        if who is None:
            return ReturnCode.USER_NOT_LOGGED_IN
        return None if who[0] is ADMIN else ReturnCode.ACTION_PROHIBITED

    def logged_in_code(self, seat: Seat, account: Account) -> Code:
        """Return the refusal for a user who is logged in to another session."""
        others = (other.account for other in self.seats if other is not seat)
        return ReturnCode.USER_ALREADY_LOGGED_IN if account in others else None

    @rule(number=number, account=account, right=st.integers(0, 5), wrong=password)
    def log_in(self, number: int, account: Account, right: int, wrong: str = "") -> None:
        seat = self.seats[number]
        user = self.users.get(account)
        given = user.password if user is not None and right else wrong
        expected: Code = None
        if seat.account is not None:
            expected = ReturnCode.USER_ALREADY_LOGGED_IN
        elif user is None:
            expected = ReturnCode.PIN_INCORRECT
        elif user.failures >= MAX_FAILED_LOGINS:
            expected = ReturnCode.PIN_LOCKED
        elif given != user.password:
            user.failures += 1
            expected = ReturnCode.PIN_INCORRECT
        else:
            user.failures = 0
        if self.check(expected, lambda: seat.session.login(*account, given.encode())):
            seat.account = account
            seat.salt = user.salt

    @rule(number=number)
    def log_out(self, number: int) -> None:
        seat = self.seats[number]
        expected = ReturnCode.USER_NOT_LOGGED_IN if seat.account is None else None
        if self.check(expected, seat.session.logout):
            seat.account = None

    @rule(number=number, account=account, password=password, signers=signers)
    def create(self, number: int, account: Account, password: str, signers: frozenset[str]) -> None:
        seat = self.seats[number]
        expected = self.admin_only(seat) or (ReturnCode.ARGUMENTS_BAD if account in self.users else None)
        given, expected = self.approve(number, Service.USER, signers, expected)
        if self.check(expected, lambda: seat.session.create_user(*account, password.encode(), given)):
            self.users[account] = User(password)

    def is_needed_to_approve(self, account: Account) -> bool:
        role, name = account
        if role is ADMIN:
            return max(self.values.values()) >= sum(each is ADMIN for each, _ in self.users)
        return any(key.quorum and key.shared == {name} for key in self.keys.values())

    @rule(number=number, account=account, signers=signers)
    def delete(self, number: int, account: Account, signers: frozenset[str]) -> None:
        seat = self.seats[number]
        expected = self.admin_only(seat)
        if expected is None and account not in self.users:
            expected = ReturnCode.ARGUMENTS_BAD
        owns = account[0] is CRYPTO_USER and any(key.owner == account[1] for key in self.keys.values())
        if expected is None and (account == seat.account or owns or self.is_needed_to_approve(account)):
            expected = ReturnCode.ACTION_PROHIBITED
        given, expected = self.approve(number, Service.USER, signers, expected)
        expected = expected or self.logged_in_code(seat, account)
        if self.check(expected, lambda: seat.session.delete_user(*account, given)):
            del self.users[account]
            for key in self.keys.values() if account[0] is CRYPTO_USER else ():
                key.shared.discard(account[1])

    @rule(number=number, account=account, password=password, signers=signers)
    def change_password(self, number: int, account: Account, password: str, signers: frozenset[str]) -> None:
        seat = self.seats[number]
        own = account == self.current_account(seat)
        expected = None if own else self.admin_only(seat)
        if expected is None and account not in self.users:
            expected = ReturnCode.ARGUMENTS_BAD
        given = None
        if not own:
            given, expected = self.approve(number, Service.USER, signers, expected)
        expected = expected or self.logged_in_code(seat, account)
        if self.check(expected, lambda: seat.session.change_password(*account, password.encode(), given)):
            self.users[account] = User(password, registered=self.users[account].registered)

    @rule(number=number)
    def register(self, number: int) -> None:
        seat = self.seats[number]
        who = self.current_account(seat)
        if who is None:
            self.check(ReturnCode.USER_NOT_LOGGED_IN, lambda: register(seat.session, "nobody"))
        else:
            register(seat.session, who[1])
            self.users[who].registered = True

    @rule(number=number, service=service, value=st.integers(1, 4), signers=signers)
    def set_value(self, number: int, service: Service, value: int, signers: frozenset[str]) -> None:
        seat = self.seats[number]
        expected = self.admin_only(seat)
        admins = sum(role is ADMIN for role, _ in self.users)
        after = {**self.values, service: value}
        if expected is None and (value > admins or after[Service.QUORUM] < max(after.values())):
            expected = ReturnCode.ATTRIBUTE_VALUE_INVALID
        given, expected = self.approve(number, Service.QUORUM, signers, expected)
        if self.check(expected, lambda: seat.session.set_quorum_value(service, value, given)):
            self.values = after

    def approve(
        self, number: int, service: Service, signers: Iterable[str], expected: Code
    ) -> tuple[Approval | None, Code]:
        """Get an approval if the seat is an admin's; return it with the expected code."""
        seat = self.seats[number]
        signers = frozenset(signers)
        who = self.current_account(seat)
        if who is None or who[0] is not ADMIN or not signers:
            required = ReturnCode.QUORUM_REQUIRED if self.values[service] > 1 else None
            return None, expected or required
        data = seat.session.generate_token(service)
        outcome = self.approval_code(
            signers, self.values[service], {name for role, name in self.users if role is ADMIN}, ADMIN
        )
        return approval(data, *sorted(signers)), expected or (outcome if self.values[service] > 1 else None)

    def approval_code(self, signers: frozenset[str], required: int, approvers: set[str], role: Role) -> Code:
        able = {name for name in approvers if self.users[role, name].registered}
        return None if signers <= able and len(signers) >= required else ReturnCode.QUORUM_FAILED

    @rule(number=number, shared=st.frozensets(st.sampled_from(NAMES), max_size=2), quorum=st.booleans())
    def generate(self, number: int, shared: frozenset[str], quorum: bool) -> None:
        seat = self.seats[number]
        who = self.current_account(seat)
        expected: Code = None
        if who is None:
            expected = ReturnCode.USER_NOT_LOGGED_IN
        elif who[0] is ADMIN:
            expected = ReturnCode.USER_TYPE_INVALID
        elif any((CRYPTO_USER, name) not in self.users or name == who[1] for name in shared):
            expected = ReturnCode.ARGUMENTS_BAD
        elif quorum and not shared:
            expected = ReturnCode.ATTRIBUTE_VALUE_INVALID
        made: list[int] = []
        template = {Attribute.TOKEN: True, Attribute.VALUE_LEN: 32}
        values = KeyQuorum(2, 2) if quorum else KeyQuorum()
        done = self.check(
            expected,
            lambda: made.append(seat.session.generate_key(MechanismType.AES_KEY_GEN, template, sorted(shared), values)),
        )
        if done and who is not None:
            self.keys[made[0]] = Key(who[1], set(shared), quorum)

    def key(self, draw: int) -> int:
        return sorted(self.keys)[draw % len(self.keys)] if self.keys else 0x7FFF_FFFF

    def visibility_code(self, seat: Seat, handle: int) -> Code:
        """Return the refusal for a caller who cannot see the key."""
        who = self.current_account(seat)
        if who is None:
            return ReturnCode.USER_NOT_LOGGED_IN
        if who[0] is ADMIN:
            return ReturnCode.USER_TYPE_INVALID
        key = self.keys.get(handle)
        return None if key is not None and who[1] in key.users else ReturnCode.OBJECT_HANDLE_INVALID

    def ownership_code(self, seat: Seat, handle: int) -> Code:
        expected = self.visibility_code(seat, handle)
        if expected is None and (CRYPTO_USER, self.keys[handle].owner) != seat.account:
            return ReturnCode.ACTION_PROHIBITED
        return expected

    def approve_key(
        self, seat: Seat, service: Service, handle: int, signers: frozenset[str], expected: Code
    ) -> tuple[Approval | None, Code]:
        key = self.keys.get(handle)
        if key is None or not key.quorum or self.visibility_code(seat, handle) is not None:
            return None, expected
        if not signers:
            return None, expected or ReturnCode.QUORUM_REQUIRED
        data = seat.session.generate_token(service, handle)
        return approval(data, *sorted(signers)), expected or self.approval_code(signers, 2, key.users, CRYPTO_USER)

    @rule(number=number, draw=st.integers(0, 50), name=st.sampled_from(NAMES), signers=signers)
    def share(self, number: int, draw: int, name: str, signers: frozenset[str]) -> None:
        seat = self.seats[number]
        handle = self.key(draw)
        expected = self.ownership_code(seat, handle)
        if expected is None and ((CRYPTO_USER, name) not in self.users or name in self.keys[handle].users):
            expected = ReturnCode.ARGUMENTS_BAD
        given, expected = self.approve_key(seat, Service.KEY_MANAGEMENT, handle, signers, expected)
        if self.check(expected, lambda: seat.session.share(handle, name, given)):
            self.keys[handle].shared.add(name)

    @rule(number=number, draw=st.integers(0, 50), name=st.sampled_from(NAMES), signers=signers)
    def unshare(self, number: int, draw: int, name: str, signers: frozenset[str]) -> None:
        seat = self.seats[number]
        handle = self.key(draw)
        expected = self.ownership_code(seat, handle)
        if expected is None and name not in self.keys[handle].shared:
            expected = ReturnCode.ARGUMENTS_BAD
        if expected is None and self.keys[handle].quorum and len(self.keys[handle].users) <= 2:
            expected = ReturnCode.ATTRIBUTE_VALUE_INVALID
        given, expected = self.approve_key(seat, Service.KEY_MANAGEMENT, handle, signers, expected)
        if self.check(expected, lambda: seat.session.unshare(handle, name, given)):
            self.keys[handle].shared.remove(name)

    @rule(number=number, draw=st.integers(0, 50), signers=signers)
    def sign(self, number: int, draw: int, signers: frozenset[str]) -> None:
        seat = self.seats[number]
        handle = self.key(draw)
        expected = self.visibility_code(seat, handle)
        given, expected = self.approve_key(seat, Service.KEY_USAGE, handle, signers, expected)
        self.check(expected, lambda: seat.session.sign(handle, MechanismType.AES_CMAC, b"data", None, given))

    @rule(number=number, draw=st.integers(0, 50))
    def destroy(self, number: int, draw: int) -> None:
        seat = self.seats[number]
        handle = self.key(draw)
        if self.check(self.ownership_code(seat, handle), lambda: seat.session.destroy(handle)):
            del self.keys[handle]

    @rule(which=st.integers(0, 1))
    def restart(self, which: int) -> None:
        self.hsms[which].close()
        self.hsms[which] = self.open(self.folder / "home")
        for each in SESSIONS:
            if each % 2 == which:
                self.seats[each] = Seat(self.hsms[which].open_session(RULES))

    @invariant()
    def every_process_has_the_same_state(self) -> None:
        for seat in self.seats[:2]:
            listed = {
                (user.role, user.name): (user.failures, user.quorum)
                for user in seat.session.users()
                if user.role in ROLES
            }
            assert listed == {name: (user.failures, user.registered) for name, user in self.users.items()}
            assert seat.session.quorum_values() == self.values
            who = self.current_account(seat)
            if who is not None and who[0] is CRYPTO_USER:
                assert seat.session.find({}) == sorted(
                    handle for handle, key in self.keys.items() if who[1] in key.users
                )
