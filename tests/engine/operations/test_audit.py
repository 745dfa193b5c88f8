"""The events and details in the audit log."""

import itertools
from collections.abc import Callable
from pathlib import Path

import pytest

from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Role, Session
from bridge.engine.model.audit import CommandType, Event, LogType, Opcode, Record
from bridge.engine.model.objects import Certificate
from bridge.engine.model.users import Actor
from bridge.store import open_home, read_audit, verify_audit
from support.engine.samples import AES_KEY, NO_PAD, code_of, import_secret, in_threads, new_aes, new_pair, refused
from support.users import PASSWORDS, log_in

ALICE = Actor(Role.CRYPTO_USER, "alice")
BOB = Actor(Role.CRYPTO_USER, "bob")
ADMIN = Actor(Role.ADMIN, "admin")


class Log:
    """Reads the new records of a home's log."""

    def __init__(self, home: Path) -> None:
        self._home = home
        self.next = 0
        self.new()

    def records(self) -> list[Record]:
        found = list(read_audit(self._home, self.next))
        assert [record.sequence for record in found] == list(range(self.next, self.next + len(found)))
        self.next += len(found)
        return found

    def new(self) -> list[Event]:
        return [record.event for record in self.records()]

    def one(self) -> Event:
        (event,) = self.new()
        return event


@pytest.fixture
def log(home: Path, session: Session) -> Log:
    """The log, read up to the login of alice."""
    return Log(home)


def fields(event: Event) -> tuple[object, ...]:
    return event.opcode, event.actor, event.key, event.public_key, event.by, event.user, event.response


def test_log_begins_with_the_first_users(pristine_home):
    begun = [(record.event.opcode, record.event.user) for record in read_audit(pristine_home)]
    assert begun == [
        (Opcode.INIT_TOKEN, None),
        (Opcode.CREATE_CO, ADMIN),
        (Opcode.CREATE_APPLIANCE_USER, Actor(Role.APPLIANCE_USER, "app_user")),
        (Opcode.CREATE_USER, ALICE),
        (Opcode.INIT_DONE, None),
    ]


def test_sharing_names_the_other_user_only_if_that_user_exists(session, log):
    handle = new_aes(session, TOKEN=True)
    log.new()

    session.share(handle, "BOB")
    session.unshare(handle, "bob")
    with refused(ReturnCode.ARGUMENTS_BAD):
        session.share(handle, "a-password")

    assert [(event.actor, event.key, event.user) for event in log.new()] == [
        (ALICE, handle, BOB),
        (ALICE, handle, BOB),
        (ALICE, handle, None),
    ]


def test_new_certificate_is_named_by_its_handle(session, log):
    handle = session.put_certificate(Certificate(0, b"value", b"subject"))

    assert fields(log.one()) == (Opcode.CREATE_OBJECT, ALICE, handle, 0, 0, None, 0)


def test_login_logout_and_close_are_recorded_once(hsm, home):
    log = Log(home)
    session = hsm.open_session()
    session.login(Role.CRYPTO_USER, "ALICE", PASSWORDS["alice"])
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN):
        session.login(Role.CRYPTO_USER, "bob", PASSWORDS["bob"])
    session.logout()
    session.close()
    session.close()
    events = log.new()
    assert [fields(event) for event in events] == [
        (Opcode.LOGIN, None, 0, 0, 0, ALICE, 0),
        (Opcode.LOGIN, ALICE, 0, 0, 0, BOB, ReturnCode.USER_ALREADY_LOGGED_IN),
        (Opcode.LOGOUT, ALICE, 0, 0, 0, None, 0),
        (Opcode.CLOSE_SESSION, None, 0, 0, 0, None, 0),
    ]
    (number,) = {event.session for event in events}
    assert 0 <= number < 1 << 32
    assert log_in(hsm, "alice")._context.session.number != number


@pytest.mark.parametrize(
    ("role", "name", "user"),
    [
        (Role.CRYPTO_USER, "alice", ALICE),
        (Role.CRYPTO_USER, "Bob", BOB),
        (Role.ADMIN, "admin", ADMIN),
        (Role.ADMIN, "alice", None),
        (Role.CRYPTO_USER, "my-password-by-mistake", None),
        (Role.CRYPTO_USER, "\ud800", None),
    ],
)
def test_refused_login_names_only_existing_users(hsm, home, role, name, user):
    log = Log(home)
    with refused(ReturnCode.PIN_INCORRECT):
        hsm.open_session().login(role, name, b"wrong-password")
    assert fields(log.one()) == (Opcode.LOGIN, None, 0, 0, 0, user, ReturnCode.PIN_INCORRECT)


def test_lockout_and_unlock_are_recorded(hsm, log, admin):
    log.new()
    for code in [ReturnCode.PIN_INCORRECT] * 5 + [ReturnCode.PIN_LOCKED]:
        with refused(code):
            hsm.open_session().login(Role.CRYPTO_USER, "bob", b"wrong-password")
        assert fields(log.one()) == (Opcode.LOGIN, None, 0, 0, 0, BOB, code)
    admin.change_password(Role.CRYPTO_USER, "bob", b"a-new-password")
    assert fields(log.one()) == (Opcode.CHANGE_PSWD, ADMIN, 0, 0, 0, BOB, 0)


def test_key_operations_are_recorded_with_their_handles(hsm, session, log):
    for token in (False, True):
        public, private = new_pair(session, TOKEN=token)
        assert fields(log.one()) == (Opcode.GENERATE_KEY_PAIR, ALICE, private, public, 0, None, 0)
        aes = new_aes(session, TOKEN=token)
        assert fields(log.one()) == (Opcode.GENERATE_KEY, ALICE, aes, 0, 0, None, 0)
        imported = import_secret(session, bytes(16), TOKEN=token)
        assert fields(log.one()) == (Opcode.CREATE_OBJECT, ALICE, imported, 0, 0, None, 0)
        wrapped = session.wrap(aes, NO_PAD, imported)
        assert fields(log.one()) == (Opcode.WRAP_KEY, ALICE, imported, 0, aes, None, 0)
        unwrapped = session.unwrap(aes, NO_PAD, wrapped, {**AES_KEY, Attribute.TOKEN: token})
        assert fields(log.one()) == (Opcode.UNWRAP_KEY, ALICE, unwrapped, 0, aes, None, 0)
        session.set_attributes(aes, {Attribute.LABEL: "renamed"})
        assert fields(log.one()) == (Opcode.MODIFY_OBJECT, ALICE, aes, 0, 0, None, 0)
        session.set_attributes(public, {Attribute.LABEL: "renamed"})
        assert fields(log.one()) == (Opcode.MODIFY_OBJECT, ALICE, 0, public, 0, None, 0)
        session.destroy(aes)
        destroyed = Opcode.TOMBSTONE_OBJECT if token else Opcode.DESTROY_OBJECT
        assert fields(log.one()) == (destroyed, ALICE, aes, 0, 0, None, 0)
        with refused(ReturnCode.OBJECT_HANDLE_INVALID):
            session.destroy(aes)
        assert fields(log.one()) == (Opcode.TOMBSTONE_OBJECT, ALICE, aes, 0, 0, None, ReturnCode.OBJECT_HANDLE_INVALID)
    kept = new_aes(session)
    session.set_attributes(kept, {Attribute.TOKEN: True})
    assert [event.opcode for event in log.new()] == [Opcode.GENERATE_KEY, Opcode.MODIFY_OBJECT]


def test_each_imported_key_has_its_own_record(session, log):
    templates = [{Attribute.VALUE: bytes([number]) * 16, Attribute.TOKEN: number > 1} for number in range(1, 4)]
    handles = session.import_keys(templates)
    assert [(event.opcode, event.key) for event in log.new()] == [(Opcode.CREATE_OBJECT, key) for key in handles]
    with refused(ReturnCode.KEY_SIZE_RANGE):
        session.import_keys([*templates, {Attribute.VALUE: bytes(5)}])
    assert fields(log.one()) == (Opcode.CREATE_OBJECT, ALICE, 0, 0, 0, None, ReturnCode.KEY_SIZE_RANGE)


def test_export_of_a_private_key_is_recorded(hsm, session, log):
    public, private = new_pair(session)
    log.new()
    session.export(public)
    with refused(ReturnCode.KEY_UNEXTRACTABLE):
        session.export(private)
    hsm.configure(clear_extraction=True)
    session.export(private)
    assert [fields(event) for event in log.new()] == [
        (Opcode.NIST_AES_WRAP, ALICE, private, 0, 0, None, ReturnCode.KEY_UNEXTRACTABLE),
        (Opcode.NIST_AES_WRAP, ALICE, private, 0, 0, None, 0),
    ]


def test_changes_of_settings_are_recorded(session, admin, log):
    log.new()
    admin.configure(implicit_import=False)
    with refused(ReturnCode.ACTION_PROHIBITED):
        session.configure(implicit_import=True)
    with refused(ReturnCode.ACTION_PROHIBITED):
        session.import_for_use({Attribute.VALUE: bytes(16)})
    assert [(event.opcode, event.actor, event.response) for event in log.new()] == [
        (Opcode.CONFIGURE, ADMIN, 0),
        (Opcode.CONFIGURE, ALICE, ReturnCode.ACTION_PROHIBITED),
        (Opcode.CREATE_OBJECT, ALICE, ReturnCode.ACTION_PROHIBITED),
    ]


def test_key_uses_are_recorded_only_if_enabled(session, admin, log):
    public, private = new_pair(session, TOKEN=True)
    aes = new_aes(session, TOKEN=True)
    log.new()

    def use() -> None:
        signature = session.sign(private, MechanismType.ECDSA, bytes(32))
        session.verify(public, MechanismType.ECDSA, bytes(32), signature)
        with refused(ReturnCode.SIGNATURE_INVALID):
            session.verify(public, MechanismType.ECDSA, bytes(31) + b"x", signature)
        session.decrypt(aes, MechanismType.AES_ECB, session.encrypt(aes, MechanismType.AES_ECB, bytes(16)))
        session.random(8)

    use()
    session.find({})
    session.attributes(aes)
    assert log.new() == []
    admin.configure(audit_crypto=True)
    log.new()
    use()
    assert [(event.opcode, event.key, event.response) for event in log.new()] == [
        (Opcode.SIGN, private, 0),
        (Opcode.VERIFY, public, 0),
        (Opcode.VERIFY, public, ReturnCode.SIGNATURE_INVALID),
        (Opcode.ENCRYPT, aes, 0),
        (Opcode.DECRYPT, aes, 0),
        (Opcode.GENERATE_RANDOM, 0, 0),
    ]
    admin.configure(audit_crypto=False)
    log.new()
    use()
    assert log.new() == []


def operations(session: Session) -> dict[Opcode, list[Callable[[], object]]]:
    return {
        Opcode.LOGOUT: [session.logout],
        Opcode.GET_MFA_TOKEN: [session.mfa_token],
        Opcode.CHANGE_PSWD: [lambda: session.change_password(Role.ADMIN, "admin", b"a-new-password")],
        Opcode.CONFIGURE: [lambda: session.configure(implicit_import=True)],
        Opcode.GENERATE_KEY: [
            lambda: new_aes(session),
            lambda: session.check_generation(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32}),
        ],
        Opcode.GENERATE_KEY_PAIR: [lambda: new_pair(session)],
        Opcode.CREATE_OBJECT: [
            lambda: session.import_keys([{Attribute.VALUE: bytes(16)}]),
            lambda: session.import_for_use({Attribute.VALUE: bytes(16)}),
        ],
        Opcode.FIND_OBJECTS: [lambda: session.find({})],
        Opcode.GENERATE_RANDOM: [lambda: session.random(8)],
    }


def operations_on_key(session: Session, handle: int) -> dict[Opcode, list[Callable[[], object]]]:
    return {
        Opcode.GET_ATTRIBUTES: [lambda: session.attributes(handle), lambda: session.info(handle)],
        Opcode.MODIFY_OBJECT: [lambda: session.set_attributes(handle, {Attribute.LABEL: "x"})],
        Opcode.TOMBSTONE_OBJECT: [lambda: session.destroy(handle)],
        Opcode.NIST_AES_WRAP: [lambda: session.export(handle)],
        Opcode.WRAP_KEY: [lambda: session.wrap(handle, NO_PAD, handle)],
        Opcode.UNWRAP_KEY: [lambda: session.unwrap(handle, NO_PAD, bytes(24), AES_KEY)],
        Opcode.DERIVE_KEY: [lambda: session.derive(handle, MechanismType.HKDF_DERIVE, AES_KEY)],
        Opcode.SIGN: [lambda: session.sign(handle, MechanismType.ECDSA, bytes(32))],
        Opcode.VERIFY: [lambda: session.verify(handle, MechanismType.ECDSA, bytes(32), bytes(8))],
        Opcode.ENCRYPT: [lambda: session.encrypt(handle, MechanismType.AES_ECB, bytes(16))],
        Opcode.DECRYPT: [lambda: session.decrypt(handle, MechanismType.AES_ECB, bytes(16))],
    }


@pytest.mark.parametrize("who", ["nobody", "bob", "admin", "closed"])
def test_every_refusal_is_recorded_once(hsm, session, log, who):
    handle = new_aes(session, TOKEN=True)
    stranger = log_in(hsm, who) if who in PASSWORDS else hsm.open_session()
    if who == "closed":
        stranger.close()
    log.new()
    refusals = 0
    for opcode, calls in (operations(stranger) | operations_on_key(stranger, handle)).items():
        if opcode is Opcode.LOGOUT and who in PASSWORDS:
            continue
        for call in calls:
            code = code_of(call)
            events = log.new()
            if code is not None:
                refusals += 1
                ((event_code, response, handles),) = [(e.opcode, e.response, {e.key, e.by}) for e in events]
                assert event_code == opcode
                assert response == code
                assert handle in handles or opcode not in operations_on_key(stranger, handle)
    assert refusals >= (11 if who in PASSWORDS else 21)


def test_unexpected_error_is_recorded_as_general_error(session, log, monkeypatch):
    def broken(*_: object) -> None:
        raise ZeroDivisionError

    monkeypatch.setattr("bridge.engine.operations.new_keys.describe", broken)
    with pytest.raises(ZeroDivisionError):
        new_aes(session)
    assert fields(log.one()) == (Opcode.GENERATE_KEY, ALICE, 0, 0, 0, None, ReturnCode.GENERAL_ERROR)


def test_operation_fails_if_it_cannot_be_recorded(hsm, session, log, monkeypatch):
    own = new_aes(session, LABEL="old")
    token = new_aes(session, TOKEN=True)
    log.new()

    def full(*_: object) -> None:
        raise HsmError(ReturnCode.DEVICE_MEMORY, "The disk is full.")

    fresh = hsm.open_session()
    with monkeypatch.context() as patch:
        patch.setattr(hsm._storage, "audit", full)
        for operation in (
            lambda: fresh.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"]),
            lambda: fresh.login(Role.CRYPTO_USER, "alice", b"wrong-password"),
            lambda: new_aes(session),
            lambda: new_pair(session),
            lambda: session.destroy(own),
            lambda: session.set_attributes(own, {Attribute.LABEL: "new"}),
            lambda: session.wrap(token, NO_PAD, own),
            lambda: session.sign(token, MechanismType.ECDSA, b""),
        ):
            with refused(ReturnCode.DEVICE_MEMORY):
                operation()
    assert not fresh.logged_in
    assert session.find({}) == [own, token]
    assert session.attributes(own)[Attribute.LABEL] == "old"
    assert log.new() == []


def test_records_of_threads_have_no_gaps(hsm, home, log):
    def work() -> None:
        session = log_in(hsm, "alice")
        for token in (True, False) * 5:
            session.destroy(new_aes(session, TOKEN=token))

    assert in_threads(*[work] * 8) == [None] * 8
    by_session = itertools.groupby(sorted(log.new(), key=lambda event: event.session), lambda event: event.session)
    for _, events in by_session:
        assert [event.opcode for event in events] == [
            Opcode.LOGIN,
            *[Opcode.GENERATE_KEY, Opcode.TOMBSTONE_OBJECT, Opcode.GENERATE_KEY, Opcode.DESTROY_OBJECT] * 5,
        ]
    assert verify_audit(home, lambda: None) == log.next


def test_records_have_the_time_and_the_number_of_reboots(home):
    log = Log(home)
    now = 1_784_900_000.123456
    for expected in (3, 4):
        # The pristine home was switched on to be made, and to get its third user.
        first = open_home(home, clock=lambda: now)
        second = open_home(home, clock=lambda: now)
        for hsm in (first, second):
            hsm.open_session().close()
        first.close()
        third = open_home(home, clock=lambda: now)
        third.open_session().close()
        third.close()
        second.close()
        records = log.records()
        assert [(record.reboots, record.event.time) for record in records] == [(expected, 1_784_900_000_123_456)] * 3


def test_opcodes_have_the_log_and_command_types_of_aws():
    assert Opcode.LOGIN.log_type is Opcode.CREATE_USER.log_type is LogType.MGMT_USER_DETAILS_LOG
    assert Opcode.GENERATE_KEY.log_type is Opcode.TOMBSTONE_OBJECT.log_type is LogType.MGMT_KEY_DETAILS_LOG
    assert Opcode.CLOSE_SESSION.log_type is LogType.MINIMAL_LOG_ENTRY
    assert Opcode.SHARE_OBJECT.log_type is LogType.UNKNOWN_LOG_TYPE
    assert Event(Opcode.CERT_AUTH_STORE_CERT, 0).command_type is CommandType.CERT_AUTH_CMD
    assert Event(Opcode.LOGIN, 0).command_type is CommandType.MGMT_CMD


def test_new_users_have_the_opcode_of_their_role(admin, home):
    log = Log(home)
    admin.create_user(Role.ADMIN, "officer", b"a-password")
    admin.create_user(Role.CRYPTO_USER, "carol", b"a-password")
    assert [event.opcode for event in log.new()] == [Opcode.CREATE_CO, Opcode.CREATE_USER]


@pytest.mark.parametrize(("operation", "token"), [("destroy", False), ("destroy", True), ("extract_masked", True)])
def test_public_key_is_recorded_in_its_own_field(session, log, operation, token):
    public, _ = new_pair(session, TOKEN=token)
    log.new()
    getattr(session, operation)(public)
    assert log.one().public_key == public


def test_refused_template_of_a_pair_is_recorded_as_its_generation(session, log):
    with refused(ReturnCode.KEY_SIZE_RANGE):
        session.check_generation(MechanismType.RSA_PKCS_KEY_PAIR_GEN, {Attribute.MODULUS_BITS: 512})
    assert log.one().opcode is Opcode.GENERATE_KEY_PAIR
