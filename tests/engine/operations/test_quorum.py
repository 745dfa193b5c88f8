"""Quorum authentication of admins: values, tokens and approvals."""

import hashlib
import struct
from contextlib import closing
from functools import partial

import pytest

from bridge.engine import Hsm, ReturnCode, Role, Session
from bridge.engine.limits import MAX_TOKENS
from bridge.engine.model.quorum import Approval, Service, Signature, Timeouts, approval_of
from bridge.store import open_home
from support.engine.approvers import (
    PASSWORD,
    approval,
    approved,
    approvers,
    key_of,
    log_in_as,
    pem,
    register,
    set_mfa,
    signed,
    signed_by_openssl,
)
from support.engine.samples import refused
from support.users import PASSWORDS
from support.waiting import PATIENCE

ADMIN = Role.ADMIN
CRYPTO_USER = Role.CRYPTO_USER
NAMES = ("admin", "officer1", "officer2")


@pytest.fixture
def officers(hsm: Hsm) -> dict[str, Session]:
    """Three admins, each logged in and with a registered key."""
    return approvers(hsm, ADMIN, *NAMES)


@pytest.fixture
def two(officers: dict[str, Session]) -> Session:
    """The first of three admins; two approvals are needed for quorum values and for users."""
    session = officers["admin"]
    session.set_quorum_value(Service.QUORUM, 2)
    session.set_quorum_value(Service.USER, 2, officers_approve(session, Service.QUORUM))
    return session


def officers_approve(session: Session, service: Service = Service.USER) -> Approval:
    return approved(session, service, "officer1", "officer2")


def create(session: Session, name: str, given: Approval | None) -> None:
    session.create_user(CRYPTO_USER, name, PASSWORD, given)


def names(session: Session) -> set[str]:
    return {user.name for user in session.users()}


def test_invalid_quorum_values_are_refused(officers):
    session = officers["admin"]
    for value in (-1, 0, 9):
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "Invalid quorum value provided."):
            session.set_quorum_value(Service.QUORUM, value)
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "Invalid quorum value provided.", "set it first"):
        session.set_quorum_value(Service.USER, 2)
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "Invalid quorum value provided.", "3 admins"):
        session.set_quorum_value(Service.QUORUM, 4)
    session.set_quorum_value(Service.QUORUM, 2)
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "Invalid quorum value provided."):
        session.set_quorum_value(Service.USER, 3, approved(session, Service.QUORUM, *NAMES))
    for service in (Service.REGISTRATION, Service.KEY_USAGE, Service.KEY_MANAGEMENT):
        with refused(ReturnCode.ARGUMENTS_BAD, service.value):
            session.set_quorum_value(service, 2)
    assert session.quorum_values() == {Service.USER: 1, Service.QUORUM: 2, Service.CLUSTER: 1}


def test_value_of_the_quorum_service_stays_the_largest(two):
    two.set_quorum_value(Service.QUORUM, 3, officers_approve(two, Service.QUORUM))
    two.set_quorum_value(Service.USER, 3, approved(two, Service.QUORUM, *NAMES))
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "Invalid quorum value provided."):
        two.set_quorum_value(Service.QUORUM, 2, approved(two, Service.QUORUM, *NAMES))


def test_a_quorum_is_switched_off_with_approval(two):
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "no other may be larger"):
        two.set_quorum_value(Service.QUORUM, 1, officers_approve(two, Service.QUORUM))
    with refused(ReturnCode.QUORUM_REQUIRED):
        two.set_quorum_value(Service.USER, 1)
    for service in (Service.USER, Service.QUORUM):
        two.set_quorum_value(service, 1, officers_approve(two, Service.QUORUM))
    assert set(two.quorum_values().values()) == {1}
    create(two, "carol", None)


def test_tokens_end_with_their_login(two):
    two.generate_token(Service.USER)
    two.logout()
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        two.tokens()
    two.login(ADMIN, "admin", PASSWORDS["admin"])
    assert two.tokens() == []
    with refused(ReturnCode.ARGUMENTS_BAD, "no token"):
        two.token(Service.USER)


def test_nothing_needs_approval_at_first(hsm):
    assert hsm.open_session().quorum_values() == {Service.USER: 1, Service.QUORUM: 1, Service.CLUSTER: 1}


def test_changes_of_other_users_need_approval(two, officers):
    officers["officer2"].logout()
    for change in (
        partial(create, two, "carol"),
        partial(two.change_password, CRYPTO_USER, "carol", b"another-password"),
        partial(two.change_password, ADMIN, "officer2", PASSWORD),
        partial(set_mfa, two, "bob", PASSWORD),
        partial(two.delete_user, CRYPTO_USER, "carol"),
    ):
        with refused(ReturnCode.QUORUM_REQUIRED):
            change(None)
        change(officers_approve(two))
    assert [(user.name, user.mfa) for user in two.users() if user.name in ("bob", "carol")] == [("bob", True)]
    two.change_password(ADMIN, "admin", PASSWORD)  # the own password needs no approval


def test_admin_needed_for_the_quorum_cannot_be_deleted(two, officers):
    for name in ("officer1", "officer2"):
        officers[name].logout()
    two.delete_user(ADMIN, "officer1", officers_approve(two))
    with refused(ReturnCode.ACTION_PROHIBITED, "Without the admin 'officer2'"):
        two.delete_user(ADMIN, "officer2", approval(two.generate_token(Service.USER), "admin", "officer2"))


def test_the_requester_may_sign_and_openssl_signs_as_in_the_user_guide(two, tmp_path):
    data = two.generate_token(Service.USER)
    digest = hashlib.sha256(data).digest()
    given = tuple(
        Signature(name, role, signed_by_openssl(tmp_path, key_of(name.lower()), digest))
        for name, role in (("admin", None), ("OFFICER2", ADMIN))
    )
    create(two, "carol", Approval(data, given))
    assert "carol" in names(two)


def test_approval_data_has_the_layout_of_aws(hsm, officers):
    version, service, number, key, nonce, name, created, zero = struct.unpack(
        ">HHIQ16s32sQQ", officers["officer1"].generate_token(Service.USER)
    )
    assert version == 1
    assert service == 3
    assert key == 0
    assert name.rstrip(b"\0") == b"officer1"
    assert zero == 0
    assert abs(created - hsm.now_ms() // 1000) < PATIENCE
    assert number != 0
    assert nonce != bytes(16)


def test_token_is_consumed_only_by_a_successful_operation(two):
    given = officers_approve(two)
    with refused(ReturnCode.ARGUMENTS_BAD):
        create(two, "alice", given)
    create(two, "carol", given)
    with refused(ReturnCode.QUORUM_FAILED, "Invalid username-signature pair for quorum authorization"):
        create(two, "dave", given)
    assert "dave" not in names(two)


def test_too_few_approvals_are_refused(two):
    data = two.generate_token(Service.USER)
    with refused(ReturnCode.QUORUM_FAILED, "No token signatures provided"):
        create(two, "carol", Approval(data))
    text = "Too few quorum approvals: currently 1 approvals, but 2 approvals required"
    for signers in (["officer1"], ["officer1", "officer1"]):
        with refused(ReturnCode.QUORUM_FAILED, text):
            create(two, "carol", approval(data, *signers))
    create(two, "carol", approval(data, "officer1", "officer2"))


def test_invalid_signatures_are_refused(two, hsm, session):
    register(session, "alice")
    data = two.generate_token(Service.USER)
    digest = hashlib.sha256(data).digest()
    good = Signature("officer1", None, signed(key_of("officer1"), digest))
    for bad in (
        Signature("alice", None, signed(key_of("alice"), digest)),
        Signature("alice", CRYPTO_USER, signed(key_of("alice"), digest)),
        Signature("officer2", CRYPTO_USER, signed(key_of("officer2"), digest)),
        Signature("officer2", None, signed(key_of("bob"), digest)),
        Signature("officer2", None, signed(key_of("officer2"), bytes(32))),
        Signature("officer2", None, b""),
        Signature("nobody", None, signed(key_of("bob"), digest)),
    ):
        with refused(ReturnCode.QUORUM_FAILED, "Invalid username-signature pair for quorum authorization"):
            create(two, "carol", Approval(data, (good, bad)))
    assert "carol" not in names(two)


def test_admin_without_a_key_cannot_approve(two):
    given = officers_approve(two)
    two.create_user(ADMIN, "bob", PASSWORD, given)
    with refused(ReturnCode.QUORUM_FAILED, "Invalid username-signature pair"):
        create(two, "carol", approval(two.generate_token(Service.USER), "officer1", "bob"))


def test_token_of_another_login_is_refused(two, officers, hsm):
    given = approval(officers["officer1"].generate_token(Service.USER), "officer1", "officer2")
    with refused(ReturnCode.QUORUM_FAILED, "Quorum Failed", "another login session"):
        create(two, "carol", given)
    officers["officer1"].logout()
    officers["officer1"].login(ADMIN, "officer1", PASSWORD)
    with refused(ReturnCode.QUORUM_FAILED, "Quorum Failed", "another login session"):
        create(officers["officer1"], "carol", given)


def test_token_for_another_service_is_refused(two):
    for service in (Service.QUORUM, Service.CLUSTER, Service.REGISTRATION):
        given = officers_approve(two, service)
        with refused(ReturnCode.QUORUM_FAILED, "Quorum Failed", f"for the service {service}"):
            create(two, "carol", given)


def test_a_new_token_replaces_the_old_one(two, officers):
    old = officers_approve(two)
    others = approval(officers["officer1"].generate_token(Service.USER), "admin", "officer2")
    new = officers_approve(two)
    with refused(ReturnCode.QUORUM_FAILED, "Invalid username-signature pair"):
        create(two, "carol", old)
    create(two, "carol", new)
    create(officers["officer1"], "dave", others)


def test_tokens_are_listed_and_deleted(two, officers):
    mine = two.generate_token(Service.USER)
    officers["officer1"].generate_token(Service.USER)
    (first, second) = two.tokens()
    assert first[:-1] == (ADMIN, "admin", Service.USER, None, 2, 0)
    assert 590 < first.expires_in <= 600
    assert second.name == "officer1"
    assert two.delete_tokens() == 1
    with refused(ReturnCode.QUORUM_FAILED):
        create(two, "carol", approval(mine, "officer1", "officer2"))
    assert two.delete_tokens(everybodys=True) == 1
    assert two.tokens() == []


def test_crypto_user_sees_and_deletes_only_own_tokens(two, session):
    two.generate_token(Service.USER)
    session.generate_token(Service.REGISTRATION)
    assert [token.name for token in session.tokens()] == ["alice"]
    with refused(ReturnCode.ACTION_PROHIBITED, "Only an admin"):
        session.delete_tokens(everybodys=True)
    for service in (Service.USER, Service.QUORUM, Service.CLUSTER):
        with refused(ReturnCode.ACTION_PROHIBITED, "made by a user with the role admin"):
            session.generate_token(service)


def test_a_token_expires(home):
    now = [1_700_000_000.0]
    with closing(open_home(home, clock=lambda: now[0])) as hsm:
        session = approvers(hsm, ADMIN, *NAMES)["admin"]
        session.set_quorum_value(Service.QUORUM, 2)
        assert session.set_timeouts(60) == hsm.open_session().timeouts() == Timeouts(60, 600)
        for seconds, works in ((60, True), (61, False), (-1, False)):
            given = officers_approve(session, Service.QUORUM)
            now[0] += seconds
            if works:
                session.set_quorum_value(Service.CLUSTER, 2, given)
                assert session.tokens() == []
            else:
                with refused(ReturnCode.QUORUM_FAILED, "Quorum Failed", "expired"):
                    session.set_quorum_value(Service.CLUSTER, 2, given)


@pytest.mark.parametrize("seconds", [-1, 0, 86_401, 10**9])
def test_timeout_out_of_range_is_refused(admin, seconds):
    for given in ({"generated": seconds}, {"approved": seconds}):
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "1 to 86400 seconds"):
            admin.set_timeouts(**given)
    assert admin.timeouts() == Timeouts(600, 600)


def test_tokens_beyond_the_limit_are_refused(admin, session, bob, monkeypatch):
    assert MAX_TOKENS == 1024
    monkeypatch.setattr("bridge.engine.operations.quorum.MAX_TOKENS", 2)
    admin.generate_token(Service.USER)
    session.generate_token(Service.REGISTRATION)
    session.generate_token(Service.REGISTRATION)  # in place of the last one
    with refused(ReturnCode.DEVICE_MEMORY, "quorum token-sign delete"):
        bob.generate_token(Service.REGISTRATION)


def test_a_key_is_registered_with_proof_of_possession(session, hsm):
    data = session.generate_token(Service.REGISTRATION)
    digest = hashlib.sha256(data).digest()
    with refused(ReturnCode.QUORUM_FAILED, "InvalidQuorumSignature"):
        session.register_approver_key(pem(key_of("alice")), data, signed(key_of("bob"), digest))
    session.register_approver_key(pem(key_of("alice")), data, signed(key_of("alice"), digest))
    assert [user.quorum for user in hsm.open_session().users() if user.name == "alice"] == [True]
    with refused(ReturnCode.QUORUM_FAILED):
        session.register_approver_key(pem(key_of("alice")), data, signed(key_of("alice"), digest))


def test_the_second_factor_is_not_replaced_by_a_registration(session):
    set_mfa(session, "alice", PASSWORD)
    register(session, "alice")  # the same key
    data = session.generate_token(Service.REGISTRATION)
    proof = signed(key_of("bob"), hashlib.sha256(data).digest())
    with refused(ReturnCode.ACTION_PROHIBITED, "second factor"):
        session.register_approver_key(pem(key_of("bob")), data, proof)


def test_another_process_sees_values_and_tokens_but_cannot_use_them(two, open_hsm):
    other = log_in_as(open_hsm(), "officer1", PASSWORD, ADMIN)
    data = two.generate_token(Service.USER)
    assert other.quorum_values()[Service.USER] == 2
    assert [token.name for token in other.tokens()] == ["admin"]
    with refused(ReturnCode.QUORUM_REQUIRED):
        create(other, "carol", None)
    with refused(ReturnCode.QUORUM_FAILED, "another login session"):
        create(other, "carol", approval(data, "officer1", "officer2"))
    create(other, "carol", approval(other.generate_token(Service.USER), "admin", "officer2"))
    assert "carol" in names(two)


def test_token_returns_only_the_callers_token(two, officers):
    two.generate_token(Service.USER)
    other = officers["officer1"]
    with refused(ReturnCode.ARGUMENTS_BAD, "officer1", "no token for user"):
        other.token(Service.USER)
    other.generate_token(Service.USER)
    token = other.token(Service.USER)
    assert token.name == "officer1"
    assert token.service == Service.USER
    assert token.key is None
    assert token.required == 2


def test_approvals_from_doors_are_parsed_or_refused():
    given = [("bob", None, b"one"), ("carol", "crypto-user", b"two"), ("admin", "admin", b"three")]
    roles = (None, CRYPTO_USER, ADMIN)
    signatures = tuple(Signature(name, role, data) for (name, _, data), role in zip(given, roles, strict=True))
    assert approval_of(b"data", given) == Approval(b"data", signatures)
    for wrong in (None, "bob", (), ("bob", None), ("bob", "nobody", b""), ("bob", None, "text"), (b"bob", None, b"")):
        with refused(ReturnCode.ARGUMENTS_BAD, "A signature is"):
            approval_of(b"data", [wrong])


def test_crypto_user_sets_neither_quorum_values_nor_timeouts(officers, session):
    with refused(ReturnCode.ACTION_PROHIBITED, "Only an admin sets quorum values"):
        session.set_quorum_value(Service.QUORUM, 2)
    with refused(ReturnCode.ACTION_PROHIBITED, "Only an admin sets the timeouts"):
        session.set_timeouts(60)


def test_quorum_value_is_2_to_8_however_many_admins_there_are(admin):
    for number in range(8):
        admin.create_user(ADMIN, f"officer{number}", PASSWORD)

    for value in (0, 9):
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "is 2 to 8"):
            admin.set_quorum_value(Service.QUORUM, value)
    admin.set_quorum_value(Service.QUORUM, 8)
    assert admin.quorum_values()[Service.QUORUM] == 8


def test_each_timeout_is_set_alone_up_to_its_limits(admin):
    assert admin.set_timeouts(generated=1) == Timeouts(1, 600)
    assert admin.set_timeouts(approved=86_400) == Timeouts(1, 86_400)


@pytest.mark.parametrize(("age", "listed", "stored"), [(599, 2, 2), (600, 1, 2), (601, 1, 1)])
def test_expired_token_is_not_listed_and_makes_room(hsm, admin, monkeypatch, age, listed, stored):
    monkeypatch.setattr(hsm, "now_ms", lambda: 0)
    admin.generate_token(Service.USER)

    monkeypatch.setattr(hsm, "now_ms", lambda: age * 1000)
    admin.generate_token(Service.QUORUM)

    assert len(admin.tokens()) == listed
    assert len(hsm.tokens()) == stored


def test_new_token_does_not_take_the_number_of_another(hsm, admin, monkeypatch):
    numbers = iter([7, 7, 8])
    monkeypatch.setattr("secrets.randbits", lambda _: next(numbers))
    admin.generate_token(Service.USER)
    admin.generate_token(Service.QUORUM)
    assert sorted(token.number for token in hsm.tokens()) == [7, 8]


def test_crypto_user_deletes_own_tokens(hsm, session, bob):
    session.generate_token(Service.REGISTRATION)
    bob.generate_token(Service.REGISTRATION)

    assert session.delete_tokens() == 1
    assert [token.name for token in hsm.tokens()] == ["bob"]


def test_tokens_are_deleted_with_their_user(hsm, admin, session, bob):
    session.generate_token(Service.REGISTRATION)
    bob.generate_token(Service.REGISTRATION)
    bob.close()

    admin.delete_user(CRYPTO_USER, "bob")
    assert [token.name for token in hsm.tokens()] == ["alice"]


@pytest.mark.parametrize("deregister", [False, True])
def test_approvers_key_survives_a_new_password_unless_it_is_deregistered(session, deregister):
    register(session, "alice")
    user = session.change_password(CRYPTO_USER, "alice", PASSWORD, deregister_quorum=deregister)
    assert user.quorum is not deregister


def test_tokens_stay_when_a_namesake_in_the_other_role_is_deleted(admin, session):
    session.generate_token(Service.REGISTRATION)
    admin.create_user(ADMIN, "alice", PASSWORD)
    admin.delete_user(ADMIN, "alice")
    assert len(session.tokens()) == 1
