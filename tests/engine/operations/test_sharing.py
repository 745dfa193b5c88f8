"""Shared keys, and keys that need approvals."""

from functools import partial

import pytest

from bridge.engine import Attribute, Hsm, KeyType, MechanismType, ReturnCode, Role, Session
from bridge.engine.mechanisms.parameters import CounterKdf, Iv, Oaep
from bridge.engine.model.audit import Opcode
from bridge.engine.model.quorum import Approval, KeyQuorum, Service
from bridge.engine.state.session import SessionState
from bridge.store import read_audit
from support.engine.approvers import PASSWORD, approval, approved, approvers, log_in_as
from support.engine.samples import AES_KEY, P256, ZERO_PAD, Template, new_aes, new_pair, refused, run_after
from support.users import PASSWORDS, log_in

CRYPTO_USER = Role.CRYPTO_USER
TOKEN: Template = {Attribute.TOKEN: True}
ECDSA = MechanismType.ECDSA
DIGEST = bytes(range(32))
BOTH = KeyQuorum(2, 2)


def quorum_pair(session: Session, quorum: KeyQuorum = BOTH) -> int:
    """Make a key pair whose private half alice and bob may use, with the approval of both."""
    public: Template = {Attribute.EC_PARAMS: P256, **TOKEN}
    return session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, public, TOKEN, ["bob"], quorum)[1]


def quorum_aes(session: Session) -> int:
    return session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32, **TOKEN}, ["bob"], BOTH)


@pytest.fixture
def alice(hsm: Hsm) -> Session:
    """A session of alice; she, bob and carol have registered keys."""
    return approvers(hsm, CRYPTO_USER, "alice", "bob", "carol")["alice"]


def to_use(session: Session, key: int) -> Approval:
    return approved(session, Service.KEY_USAGE, "alice", "bob", key=key)


def to_manage(session: Session, key: int) -> Approval:
    return approved(session, Service.KEY_MANAGEMENT, "alice", "bob", key=key)


def test_shared_key_is_visible_until_it_is_unshared(session, bob, open_hsm):
    key = new_aes(session, TOKEN=True)
    there = log_in(open_hsm(), "bob")
    session.share(key, "BOB")
    assert bob.info(key).shared_with == session.info(key).shared_with == {"bob"}
    assert bob.find({}) == there.find({}) == [key]
    session.unshare(key, "bob")
    for each in (bob, there):
        assert each.find({}) == []
        with refused(ReturnCode.OBJECT_HANDLE_INVALID):
            each.info(key)


def test_invalid_shares_are_refused(session, bob):
    public, private = new_pair(session, TOKEN=True)
    with refused(ReturnCode.ACTION_PROHIBITED, "public key"):
        session.share(public, "bob")
    with refused(ReturnCode.ACTION_PROHIBITED, "session key"):
        session.share(new_aes(session), "bob")
    with refused(ReturnCode.ARGUMENTS_BAD, "'nobody'"):
        session.share(private, "nobody")
    with refused(ReturnCode.ARGUMENTS_BAD, "not the owner"):
        session.share(private, "alice")
    session.share(private, "bob")
    with refused(ReturnCode.ARGUMENTS_BAD, "already"):
        session.share(private, "bob")
    with refused(ReturnCode.ARGUMENTS_BAD, "not shared"):
        session.unshare(private, "alice")
    with refused(ReturnCode.OBJECT_HANDLE_INVALID):
        bob.share(new_aes(session, TOKEN=True), "alice")


def test_key_can_be_shared_at_generation(session, bob):
    template = {Attribute.VALUE_LEN: 16, **TOKEN}
    key = session.generate_key(MechanismType.AES_KEY_GEN, template, ["bob"])
    assert bob.find({}) == [key]
    before = session.find({})
    for bad in (["nobody"], ["alice"], ["bob", "bob"]):
        with refused(ReturnCode.ARGUMENTS_BAD):
            session.generate_key(MechanismType.AES_KEY_GEN, template, bad)
    with refused(ReturnCode.ACTION_PROHIBITED, "session key"):
        session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 16}, ["bob"])
    assert session.find({}) == before


@pytest.mark.parametrize(
    ("quorum", "text"),
    [
        (KeyQuorum(0, 2), "must be set to a value greater than 1"),
        (KeyQuorum(2, 0), "must be set to a value greater than 1"),
        (KeyQuorum(1, 1), "must be set to a value greater than 1"),
        (KeyQuorum(3, 2), "Invalid quorum value provided."),
        (KeyQuorum(2, 3), "Invalid quorum value provided."),
        (KeyQuorum(9, 9), "Invalid quorum value provided."),
        (KeyQuorum(-2, -2), "must be set to a value greater than 1"),
    ],
)
def test_invalid_quorum_values_are_refused(session, bob, quorum, text):
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, text):
        quorum_pair(session, quorum)
    assert session.find({}) == []


def test_a_quorum_key_signs_with_approval_only(alice, bob):
    key = quorum_pair(alice)
    assert alice.info(key).quorum == bob.info(key).quorum == BOTH
    for each in (alice, bob):
        with refused(ReturnCode.QUORUM_REQUIRED, "Quorum approval is required for this operation"):
            each.sign(key, ECDSA, DIGEST)
    (public,) = alice.find({Attribute.CLASS: 2})
    for each in (alice, bob):
        given = to_use(each, key)
        alice.verify(public, ECDSA, DIGEST, each.sign(key, ECDSA, DIGEST, None, given))
        with refused(ReturnCode.QUORUM_FAILED, "Invalid username-signature pair"):
            each.sign(key, ECDSA, DIGEST, None, given)


def test_failed_signature_does_not_consume_the_approval(alice):
    key = quorum_pair(alice)
    given = to_use(alice, key)
    with refused(ReturnCode.DATA_LEN_RANGE):
        alice.sign(key, ECDSA, bytes(65), None, given)
    with refused(ReturnCode.KEY_TYPE_INCONSISTENT):
        alice.sign(key, MechanismType.RSA_PKCS, DIGEST, None, given)
    alice.sign(key, ECDSA, DIGEST, None, given)


def test_only_users_of_the_key_can_approve(alice, hsm):
    key = quorum_pair(alice)
    approvers(hsm, Role.ADMIN, "admin")
    for stranger in ("carol", "admin"):
        given = approval(alice.generate_token(Service.KEY_USAGE, key), "alice", stranger)
        with refused(ReturnCode.QUORUM_FAILED, "Invalid username-signature pair"):
            alice.sign(key, ECDSA, DIGEST, None, given)
    alice.sign(key, ECDSA, DIGEST, None, to_use(alice, key))


def test_approval_for_another_service_key_or_login_is_refused(alice, bob):
    key = quorum_pair(alice)
    other = quorum_pair(alice)
    for given, text in (
        (to_manage(alice, key), "for the service key-management"),
        (to_use(alice, other), "for the key"),
        (to_use(bob, key), "another login session"),
        (approved(alice, Service.KEY_USAGE, "alice", key=key), "Too few quorum approvals: currently 1 approvals"),
    ):
        with refused(ReturnCode.QUORUM_FAILED, text):
            alice.sign(key, ECDSA, DIGEST, None, given)


def test_wrapping_sharing_and_changing_need_approval(alice):
    key = quorum_aes(alice)
    plain = new_aes(alice)
    wrapped = alice.wrap(key, ZERO_PAD, plain, None, None, to_manage(alice, key))
    for manage in (
        partial(alice.wrap, plain, ZERO_PAD, key, None),
        partial(alice.wrap, key, ZERO_PAD, plain, None, None),
        partial(alice.unwrap, key, ZERO_PAD, wrapped, AES_KEY, None),
        partial(alice.set_attributes, key, {Attribute.LABEL: "new"}),
        partial(alice.share, key, "carol"),
        partial(alice.unshare, key, "carol"),
    ):
        with refused(ReturnCode.QUORUM_REQUIRED):
            manage(None)
        manage(to_manage(alice, key))
    assert alice.attributes(key)[Attribute.LABEL] == "new"


def test_wrap_needs_an_approval_for_each_key(alice):
    key = quorum_aes(alice)
    kek = quorum_aes(alice)
    of_key = to_manage(alice, key)
    of_kek = to_manage(alice, kek)
    for swapped in ((of_kek, of_key), (of_key, None), (None, of_kek)):
        with refused(ReturnCode.QUORUM_FAILED if None not in swapped else ReturnCode.QUORUM_REQUIRED):
            alice.wrap(kek, ZERO_PAD, key, None, *swapped)
    assert alice.wrap(kek, ZERO_PAD, key, None, of_key, of_kek)


def test_unsharing_below_the_quorum_is_refused(alice):
    key = quorum_aes(alice)
    given = to_manage(alice, key)
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "Invalid quorum value provided."):
        alice.unshare(key, "bob", given)
    alice.share(key, "carol", given)


def test_token_requires_a_visible_key_with_quorum_values(alice, hsm):
    carol = log_in_as(hsm, "carol", PASSWORD)
    key = quorum_pair(alice)
    plain = new_aes(alice, TOKEN=True)
    with refused(ReturnCode.KEY_FUNCTION_NOT_PERMITTED, "needs no approval"):
        alice.generate_token(Service.KEY_USAGE, plain)
    with refused(ReturnCode.OBJECT_HANDLE_INVALID):
        carol.generate_token(Service.KEY_USAGE, key)
    with refused(ReturnCode.ARGUMENTS_BAD, "needs a key"):
        alice.generate_token(Service.KEY_USAGE)
    with refused(ReturnCode.ARGUMENTS_BAD, "no key"):
        alice.generate_token(Service.REGISTRATION, key)


def test_quorum_key_is_not_exported_in_clear(session, admin):
    admin.configure(clear_extraction=True)
    key = quorum_aes(session)
    with refused(ReturnCode.QUORUM_REQUIRED, "Quorum approval is required for this operation"):
        session.export(key)
    assert session.export(new_aes(session))


def test_raw_rsa_cannot_bypass_the_signing_quorum(session, bob):
    """Raw decryption of a padded digest is a signature."""
    template = {Attribute.MODULUS_BITS: 2048, **TOKEN}
    public, private = session.generate_key_pair(MechanismType.RSA_PKCS_KEY_PAIR_GEN, template, TOKEN, ["bob"], BOTH)
    padded = b"\x00\x01" + b"\xff" * 202 + b"\x00" + bytes(51)
    for each in (session, bob):
        for _ in range(2):
            with refused(ReturnCode.QUORUM_REQUIRED, "RSA_PKCS_OAEP"):
                each.decrypt(private, MechanismType.RSA_X_509, padded)
    oaep = Oaep(MechanismType.SHA256, MechanismType.SHA256)
    ciphertext = bob.encrypt(public, MechanismType.RSA_PKCS_OAEP, DIGEST, oaep)
    assert bob.decrypt(private, MechanismType.RSA_PKCS_OAEP, ciphertext, oaep) == DIGEST


def test_encryption_and_derivation_cannot_bypass_the_signing_quorum(session, bob):
    """A CMAC is the last block of a CBC encryption, and what the counter KDF derives."""
    template: Template = {Attribute.VALUE_LEN: 32, Attribute.DERIVE: True, **TOKEN}
    key = session.generate_key(MechanismType.AES_KEY_GEN, template, ["bob"], BOTH)
    derived: Template = {Attribute.KEY_TYPE: KeyType.AES, Attribute.VALUE_LEN: 32}
    for use in (
        lambda: bob.encrypt(key, MechanismType.AES_ECB, DIGEST),
        lambda: bob.decrypt(key, MechanismType.AES_CBC, DIGEST, Iv(bytes(16))),
        lambda: session.derive(key, MechanismType.SP800_108_COUNTER_KDF, derived, CounterKdf(32, b"a", b"b")),
    ):
        with refused(ReturnCode.QUORUM_REQUIRED, "SIGN false"):
            use()
    only = session.generate_key(MechanismType.AES_KEY_GEN, {**template, Attribute.SIGN: False}, ["bob"], BOTH)
    ciphertext = bob.encrypt(only, MechanismType.AES_ECB, DIGEST)
    assert bob.decrypt(only, MechanismType.AES_ECB, ciphertext) == DIGEST


def test_refused_unwrap_does_not_consume_the_approval(alice, home):
    kek = quorum_aes(alice)
    wrapped = alice.wrap(kek, ZERO_PAD, new_aes(alice), None, None, to_manage(alice, kek))
    unwrap = partial(alice.unwrap, kek, ZERO_PAD, wrapped)
    given = to_manage(alice, kek)
    before = alice.find({})
    with refused(ReturnCode.KEY_SIZE_RANGE):
        unwrap({**AES_KEY, Attribute.KEY_TYPE: KeyType.DES3}, None, given)
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID):
        unwrap({**AES_KEY, Attribute.LABEL: "x" * 1000}, None, given)
    assert alice.find({}) == before
    records = len(list(read_audit(home)))
    assert unwrap(AES_KEY | TOKEN, None, given) in alice.find({})
    assert [record.event.opcode for record in read_audit(home, records)] == [Opcode.UNWRAP_KEY]
    with refused(ReturnCode.QUORUM_FAILED):
        unwrap(AES_KEY, None, given)
    assert alice.attributes(unwrap(AES_KEY, None, to_manage(alice, kek)))[Attribute.TOKEN] is False


def test_user_needed_for_a_keys_quorum_cannot_be_deleted(admin, bob, session):
    key = quorum_aes(session)
    bob.logout()
    with refused(ReturnCode.ACTION_PROHIBITED, "2 approvals", f"0x{key:016x}"):
        admin.delete_user(CRYPTO_USER, "bob")
    assert session.info(key).shared_with == {"bob"}
    session.destroy(key)  # needs no approval
    admin.delete_user(CRYPTO_USER, "bob")


def test_key_is_not_added_if_its_owner_is_deleted_meanwhile(admin, bob, hsm, monkeypatch):
    run_after(monkeypatch, SessionState, "put", bob.logout, partial(admin.delete_user, CRYPTO_USER, "bob"))
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        new_aes(bob, TOKEN=True)
    assert hsm.all() == []


def test_key_is_not_added_if_a_shared_user_is_deleted_meanwhile(admin, session, monkeypatch):
    run_after(monkeypatch, SessionState, "put", partial(admin.delete_user, CRYPTO_USER, "bob"))
    with refused(ReturnCode.ARGUMENTS_BAD, "'bob'", "any more"):
        session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32, **TOKEN}, ["bob"])
    assert session.find({}) == []


def shared_aes(session: Session, names: list[str], quorum: KeyQuorum) -> int:
    return session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32, **TOKEN}, names, quorum)


def test_use_and_management_have_their_own_quorum_values(alice):
    key = shared_aes(alice, ["bob", "carol"], KeyQuorum(manage=3, use=2))

    assert alice.sign(key, MechanismType.AES_CMAC, DIGEST, None, to_use(alice, key))
    with refused(ReturnCode.QUORUM_FAILED, "3 approvals required"):
        alice.set_attributes(key, {Attribute.LABEL: "new"}, to_manage(alice, key))


def test_token_is_found_by_its_service_and_key(alice):
    other = quorum_aes(alice)
    key = shared_aes(alice, ["bob", "carol"], KeyQuorum(manage=3, use=2))
    alice.generate_token(Service.KEY_MANAGEMENT, other)
    alice.generate_token(Service.KEY_USAGE, key)
    alice.generate_token(Service.KEY_MANAGEMENT, key)

    token = alice.token(Service.KEY_MANAGEMENT, key)
    assert token.key == key
    assert token.required == 3

    alice.destroy(key)
    assert alice.token(Service.KEY_MANAGEMENT, key).required == 0


def test_key_needs_at_most_8_approvals_however_many_users_it_has(admin, session):
    names = [f"user{number}" for number in range(8)]
    for name in names:
        admin.create_user(CRYPTO_USER, name, PASSWORD)

    assert shared_aes(session, names, KeyQuorum(8, 8))
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "is 2 to 8"):
        shared_aes(session, names, KeyQuorum(9, 2))


def test_shared_user_is_deleted_if_just_enough_approvers_remain(admin, session):
    admin.create_user(CRYPTO_USER, "carol", PASSWORD)
    key = shared_aes(session, ["bob", "carol"], BOTH)

    admin.delete_user(CRYPTO_USER, "carol")
    assert session.info(key).shared_with == {"bob"}


def test_key_that_cannot_sign_encrypts_without_approvals(session):
    template = {Attribute.VALUE_LEN: 32, Attribute.SIGN: False, **TOKEN}
    key = session.generate_key(MechanismType.AES_KEY_GEN, template, ["bob"], BOTH)
    assert session.encrypt(key, MechanismType.AES_ECB, DIGEST)


def test_approved_unwrap_of_a_session_key_stores_nothing(alice):
    kek = quorum_aes(alice)
    wrapped = alice.wrap(kek, ZERO_PAD, new_aes(alice), None, None, to_manage(alice, kek))
    key = alice.unwrap(kek, ZERO_PAD, wrapped, AES_KEY, None, to_manage(alice, kek))
    assert key in alice.find({})

    alice.logout()
    alice.login(CRYPTO_USER, "alice", PASSWORDS["alice"])
    assert alice.find({}) == [kek]


def test_approved_unwrap_of_a_token_key_is_one_transaction(alice, hsm, home):
    kek = quorum_aes(alice)
    wrapped = alice.wrap(kek, ZERO_PAD, new_aes(alice), None, None, to_manage(alice, kek))
    given = to_manage(alice, kek)
    generation = hsm.generation

    key = alice.unwrap(kek, ZERO_PAD, wrapped, AES_KEY | TOKEN, None, given)

    assert hsm.generation == generation + 1
    *_, last = read_audit(home)
    assert last.event.key == key


def test_approved_unwraps_go_on_when_the_reserved_handles_run_out(alice, hsm, home, monkeypatch):
    """Handles are reserved in a transaction of their own, which cannot begin within that of the approval."""
    kek = quorum_aes(alice)
    wrapped = alice.wrap(kek, ZERO_PAD, new_aes(alice), None, None, to_manage(alice, kek))
    last = hsm.next_handle()
    monkeypatch.setattr(hsm, "_free_handles", iter([last]))

    assert alice.unwrap(kek, ZERO_PAD, wrapped, AES_KEY, None, to_manage(alice, kek)) == last
    assert alice.unwrap(kek, ZERO_PAD, wrapped, AES_KEY, None, to_manage(alice, kek)) > last
