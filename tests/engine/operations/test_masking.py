"""Replicating keys between clones, which are copies of one home."""

import base64
from dataclasses import replace

import pytest

from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ReturnCode, Role, Session
from bridge.engine.model.audit import LogType, Opcode
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.model.quorum import KeyQuorum, Service
from bridge.engine.model.users import Actor
from bridge.engine.operations.session_rules import SessionRules
from bridge.store import read_audit
from support.engine.approvers import approved, log_in_as, register
from support.engine.calls import GIVEN_FLAGS, PRIVATE, PUBLIC, SECRET, new_key, parameter_of, perform, prepare, uses
from support.engine.samples import ZERO_PAD, code_of, flipped, import_secret, new_aes, new_pair, refused
from support.users import PASSWORDS, log_in

CRYPTO_USER = Role.CRYPTO_USER
ADMIN = Role.ADMIN
CAROL = b"carols-password"
VALUE = bytes.fromhex("a1b2c3d4e5f60718293a4b5c6d7e8f90a1b2c3d4e5f60718293a4b5c6d7e8f91")


def description(session: Session, handle: int) -> object:
    """Return the description of a key without its handle."""
    return session.info(handle)._replace(handle=0)


def test_only_clones_share_a_lineage(hsm, clone, stranger):
    assert hsm.open_session().lineage == clone.open_session().lineage != stranger.open_session().lineage
    assert len(hsm.open_session().lineage) == 16


@pytest.mark.parametrize("key_type", [KeyType.RSA, KeyType.EC, KeyType.EC_EDWARDS, KeyType.ML_DSA])
def test_unextractable_private_key_is_replicated_and_signs(session, there, key_type):
    given = {Attribute.TOKEN: True, Attribute.EXTRACTABLE: False, Attribute.LABEL: "signer", Attribute.ID: b"\1"}
    private = new_key(session, key_type, PRIVATE, given)
    copy = there.insert_masked(session.extract_masked(private))
    assert description(there, copy) == description(session, private)
    with refused(ReturnCode.KEY_UNEXTRACTABLE):
        there.wrap(new_aes(there), ZERO_PAD, copy)
    use = next(use for use in uses() if (use.operation, use.key_type) == ("sign", key_type))
    signature = prepare(there, use)(copy, {})
    public = new_key(session, key_type, PUBLIC)
    perform(session, use._replace(operation="verify"), public, parameter_of(use.mechanism), signature)


def test_shares_and_quorum_values_are_replicated(hsm, clone, session, there):
    register(log_in(clone, "alice"), "alice")
    register(log_in(clone, "bob"), "bob")
    template = {Attribute.VALUE_LEN: 32, Attribute.TOKEN: True}
    key = session.generate_key(MechanismType.GENERIC_SECRET_KEY_GEN, template, ["bob"], KeyQuorum(2, 2))
    # Replicating needs an admin, and no approval.
    blob = session.extract_masked(key)
    with refused(ReturnCode.ACTION_PROHIBITED, "quorum values", "admin"):
        there.insert_masked(blob)
    copy = log_in(clone, "admin").insert_masked(blob)
    info = there.info(copy)
    assert info.owner == "alice"
    assert info.shared_with == frozenset({"bob"})
    assert info.quorum == KeyQuorum(2, 2)
    with refused(ReturnCode.QUORUM_REQUIRED):
        there.sign(copy, MechanismType.SHA256_HMAC, b"data")
    given = approved(there, Service.KEY_USAGE, "alice", "bob", key=copy)
    assert there.sign(copy, MechanismType.SHA256_HMAC, b"data", None, given)
    assert copy in log_in(clone, "bob").find({})


@pytest.mark.parametrize("key_type", [KeyType.AES, KeyType.GENERIC_SECRET, KeyType.DES3])
@pytest.mark.parametrize(("value", "name"), [(True, "alice"), (False, "admin")])
def test_replicated_secret_key_is_equal_except_for_its_handle(hsm, clone, session, key_type, value, name):
    given = {**dict.fromkeys(GIVEN_FLAGS, value), Attribute.LABEL: "\0ä🔑" * 42, Attribute.ID: b"\0\xff"}
    key = new_key(session, key_type, SECRET, {**given, Attribute.TOKEN: True})
    if value:
        session.share(key, "bob")
    copy = log_in(clone, name).insert_masked(log_in(hsm, name).extract_masked(key))
    assert clone.get(copy) == replace(hsm.get(key), handle=copy)


def test_destroyed_key_can_be_inserted_again(session):
    key = new_aes(session, TOKEN=True)
    blob = session.extract_masked(key)
    session.destroy(key)
    assert session.insert_masked(blob) != key


def test_each_clone_allocates_its_own_handles(session, there):
    mine = [new_aes(there, TOKEN=True) for _ in range(3)]
    keys = [new_aes(session, TOKEN=True) for _ in range(3)]
    assert mine == keys
    copies = [there.insert_masked(session.extract_masked(key)) for key in keys]
    assert len({*mine, *copies, new_aes(there, TOKEN=True)}) == 7
    for copy in copies:
        there.destroy(copy)
    assert set(there.find({})).isdisjoint(copies)


def test_only_the_owner_and_admins_replicate_a_key(hsm, clone, session, bob):
    admin = log_in(hsm, "admin")
    shared = new_aes(session, TOKEN=True, LABEL="shared")
    own = new_aes(session, TOKEN=True, LABEL="own")
    session.share(shared, "bob")
    public, _ = new_pair(session, TOKEN=True)
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        hsm.open_session().extract_masked(own)
    for handle in (shared, public):
        with refused(ReturnCode.ACTION_PROHIBITED, "Only its owner, crypto user 'alice', and admins"):
            bob.extract_masked(handle)
    for handle in (own, 1):
        with refused(ReturnCode.OBJECT_HANDLE_INVALID):
            bob.extract_masked(handle)
    blob = session.extract_masked(own)
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        clone.open_session().insert_masked(blob)
    with refused(ReturnCode.ACTION_PROHIBITED, "Only its owner, crypto user 'alice', and admins"):
        log_in(clone, "bob").insert_masked(blob)
    assert not clone.all()
    assert log_in(clone, "admin").insert_masked(admin.extract_masked(shared))
    assert log_in(clone, "alice").insert_masked(admin.extract_masked(own))
    assert log_in(clone, "admin").insert_masked(session.extract_masked(public))


def test_session_key_cannot_be_replicated(session):
    with refused(ReturnCode.ACTION_PROHIBITED, "session key", "token"):
        session.extract_masked(new_aes(session))


def test_unrelated_hsm_refuses_masked_objects(stranger, session, admin):
    key = session.extract_masked(new_aes(session, TOKEN=True))
    user = admin.extract_masked_user(CRYPTO_USER, "bob")
    for name in ("alice", "admin"):
        with refused(ReturnCode.ACTION_PROHIBITED, "clone of this one"):
            log_in(stranger, name).insert_masked(key)
    with refused(ReturnCode.ACTION_PROHIBITED, "clone of this one"):
        log_in(stranger, "admin").insert_masked_user(user)
    assert not stranger.all()


def test_owner_and_shared_users_must_exist_in_the_clone(hsm, clone, session, admin, there):
    for name in ("carol", "dave"):
        admin.create_user(CRYPTO_USER, name, CAROL)
    # An admin of that name is another user.
    log_in(clone, "admin").create_user(ADMIN, "carol", CAROL)
    shared = new_aes(session, TOKEN=True, LABEL="shared")
    for name in ("bob", "carol", "dave"):
        session.share(shared, name)
    blob = session.extract_masked(shared)
    with refused(ReturnCode.ARGUMENTS_BAD, "'carol'", "'dave'", "with whom it is shared", "user replicate") as refusal:
        there.insert_masked(blob)
    assert "'bob'" not in refusal.message
    owned = admin.extract_masked(new_aes(log_in_as(hsm, "carol", CAROL), TOKEN=True))
    with refused(ReturnCode.ARGUMENTS_BAD, "its owner, crypto user 'carol'", "user replicate"):
        log_in(clone, "admin").insert_masked(owned)
    assert not clone.all()
    for name in ("carol", "dave"):
        log_in(clone, "admin").insert_masked_user(admin.extract_masked_user(CRYPTO_USER, name))
    assert there.info(there.insert_masked(blob)).shared_with == {"bob", "carol", "dave"}
    assert log_in(clone, "admin").insert_masked(owned)


def test_duplicate_key_is_refused(session, there):
    key = import_secret(session, VALUE, LABEL="k", TOKEN=True)
    blob = session.extract_masked(key)
    copy = there.insert_masked(blob)
    for each, handle in ((there, copy), (session, key)):
        with refused(ReturnCode.ACTION_PROHIBITED, "already", f"0x{handle:016x}"):
            each.insert_masked(blob)
    # The value identifies a duplicate, not the label.
    session.set_attributes(key, {Attribute.LABEL: "another"})
    with refused(ReturnCode.ACTION_PROHIBITED, "already"):
        there.insert_masked(session.extract_masked(key))
    other = import_secret(session, VALUE[::-1], LABEL="k", TOKEN=True)
    there.insert_masked(session.extract_masked(other))
    assert len(there.find({})) == 2


def test_old_masked_copy_cannot_undo_restrictions(session, admin):
    key = import_secret(session, VALUE, LABEL="k", TOKEN=True, WRAP=True)
    admin.set_attributes(key, {Attribute.TRUSTED: True})
    blob = session.extract_masked(key)
    admin.set_attributes(key, {Attribute.TRUSTED: False})
    session.set_attributes(key, {Attribute.EXTRACTABLE: False, Attribute.LABEL: "renamed"})
    for each in (session, admin):
        with refused(ReturnCode.ACTION_PROHIBITED):
            each.insert_masked(blob)
    session.destroy(key)
    with refused(ReturnCode.ACTION_PROHIBITED, "trusted", "admin"):
        session.insert_masked(blob)
    assert session.find({}) == []
    admin.insert_masked(blob)


@pytest.mark.parametrize(
    ("changes", "key_type", "text"),
    [
        ({"mode": Mode.FIPS}, KeyType.EC_EDWARDS, "FIPS mode"),
        ({"hsm_type": HsmType.HSM1_MEDIUM}, KeyType.ML_DSA, "ML-DSA"),
    ],
)
def test_clone_refuses_keys_that_its_mode_or_type_lacks(clone, session, changes, key_type, text):
    with clone.transaction() as transaction:
        transaction.put(replace(clone.settings, **changes))
    there = log_in(clone, "alice")
    with refused(ReturnCode.KEY_TYPE_INCONSISTENT, text):
        there.insert_masked(session.extract_masked(new_key(session, key_type, PRIVATE, {Attribute.TOKEN: True})))
    assert not clone.all()
    assert there.insert_masked(session.extract_masked(new_aes(session, TOKEN=True)))


def test_full_clone_refuses_keys(clone, session, there, monkeypatch):
    monkeypatch.setattr(clone, "_profiles", {clone.profile.hsm_type: replace(clone.profile, keys=1)})
    there.insert_masked(session.extract_masked(new_aes(session, TOKEN=True)))
    with refused(ReturnCode.DEVICE_MEMORY, "at most 1 persistent keys"):
        there.insert_masked(session.extract_masked(new_aes(session, TOKEN=True)))


def test_replication_obeys_the_key_availability_check(clone, session):
    checked = log_in(clone, "alice", SessionRules(min_hsms=2))
    with refused(ReturnCode.FUNCTION_FAILED, "at least 2 HSMs"):
        checked.insert_masked(session.extract_masked(new_aes(session, TOKEN=True)))


def test_malformed_blobs_are_refused(clone, session, there):
    blob = session.extract_masked(new_aes(session, TOKEN=True))
    for each in (b"", b"garbage", flipped(blob), blob[:-1], bytes(len(blob))):
        with refused(ReturnCode.ENCRYPTED_DATA_INVALID, "masked object"):
            there.insert_masked(each)
        with refused(ReturnCode.ENCRYPTED_DATA_INVALID, "masked object"):
            log_in(clone, "admin").insert_masked_user(each)
    assert not clone.all()


def test_masked_key_and_masked_user_are_not_interchangeable(clone, session, admin):
    key = session.extract_masked(new_aes(session, TOKEN=True))
    user = admin.extract_masked_user(CRYPTO_USER, "bob")
    there = log_in(clone, "admin")
    with refused(ReturnCode.ARGUMENTS_BAD, "is a user, where a key"):
        there.insert_masked(user)
    with refused(ReturnCode.ARGUMENTS_BAD, "is a key, where a user"):
        there.insert_masked_user(key)


def test_both_sides_record_replications_and_refusals(home, clone_home, clone, session, admin, there):
    chief = log_in(clone, "admin")
    admin.create_user(CRYPTO_USER, "carol", CAROL)
    key = new_aes(session, TOKEN=True)
    session_key = new_aes(session)
    blob = session.extract_masked(key)
    user = admin.extract_masked_user(CRYPTO_USER, "carol")
    copy = there.insert_masked(blob)
    chief.insert_masked_user(user)
    code_of(lambda: session.extract_masked(session_key))
    code_of(lambda: session.extract_masked_user(CRYPTO_USER, "carol"))
    code_of(lambda: there.insert_masked(blob))
    code_of(lambda: there.insert_masked(b"secret garbage"))
    code_of(lambda: chief.insert_masked_user(user))
    events = [record.event for record in (*list(read_audit(home))[-4:], *list(read_audit(clone_home))[-5:])]
    carol = Actor(CRYPTO_USER, "carol")
    out = Opcode.EXTRACT_MASKED_OBJECT_USER
    into = Opcode.INSERT_MASKED_OBJECT_USER
    assert [(event.opcode, event.actor.name, event.key, event.user, event.response) for event in events] == [
        (out, "alice", key, None, 0),
        (Opcode.EXTRACT_MASKED_USER, "admin", 0, carol, 0),
        (out, "alice", session_key, None, ReturnCode.ACTION_PROHIBITED),
        (Opcode.EXTRACT_MASKED_USER, "alice", 0, carol, ReturnCode.ACTION_PROHIBITED),
        (into, "alice", copy, None, 0),
        (Opcode.INSERT_MASKED_USER, "admin", 0, carol, 0),
        (into, "alice", 0, None, ReturnCode.ACTION_PROHIBITED),
        (into, "alice", 0, None, ReturnCode.ENCRYPTED_DATA_INVALID),
        (Opcode.INSERT_MASKED_USER, "admin", 0, carol, ReturnCode.ARGUMENTS_BAD),
    ]
    for event in events:
        assert event.opcode.log_type is (LogType.MGMT_USER_DETAILS_LOG if event.user else LogType.MGMT_KEY_DETAILS_LOG)


def test_no_secret_is_in_blobs_messages_and_logs(home, clone_home, hsm, clone, session, admin, there):
    key = import_secret(session, VALUE, LABEL="unmistakable", TOKEN=True, EXTRACTABLE=False)
    admin.create_user(CRYPTO_USER, "carol", CAROL)
    blobs = session.extract_masked(key), admin.extract_masked_user(CRYPTO_USER, "carol")
    there.insert_masked(blobs[0])
    messages = []
    for attempt in (
        lambda: there.insert_masked(blobs[0]),
        lambda: log_in(clone, "bob").insert_masked(blobs[0]),
        lambda: log_in(clone, "admin").insert_masked(blobs[1]),
        lambda: log_in(clone, "admin").insert_masked_user(blobs[0]),
        *(lambda at=at: there.insert_masked(blobs[0][:at] + VALUE + blobs[0][at:]) for at in (0, 30)),
    ):
        with pytest.raises(HsmError) as caught:
            attempt()
        messages.append(caught.value.message)
    logs = [repr(record) for folder in (home, clone_home) for record in read_audit(folder)]
    shown = "\n".join([*messages, *logs, repr(session), repr(hsm.masker), repr(clone)]).encode()
    content = b"".join([shown, *blobs])
    for secret in (VALUE, CAROL, *PASSWORDS.values()):
        for form in (secret, secret.hex().encode(), base64.b64encode(secret)[:-4], repr(secret)[2:-1].encode()):
            assert form not in content
    assert b"unmistakable" not in b"".join(blobs)


@pytest.mark.parametrize(("owner", "key_type"), [("bob", KeyType.AES), ("alice", KeyType.GENERIC_SECRET)])
def test_same_value_with_another_owner_or_type_is_no_duplicate(session, clone, there, owner, key_type):
    import_secret(log_in(clone, owner), VALUE, key_type, TOKEN=True)
    blob = session.extract_masked(import_secret(session, VALUE, TOKEN=True))
    assert there.insert_masked(blob) in there.find({})


def test_local_session_keeps_the_handle(session, clone):
    new_aes(session)  # uses up the handle that the clone would give
    key = new_aes(session, TOKEN=True)
    local = log_in(clone, "alice", SessionRules(local=True))
    assert local.insert_masked(session.extract_masked(key)) == key
