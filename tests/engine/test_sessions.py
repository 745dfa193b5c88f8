"""Session keys, searching, and the end of a session."""

from functools import partial

import pytest

from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Role, SessionRules
from bridge.engine.limits import MAX_DATA_BYTES
from bridge.engine.operations import changes, login, search
from bridge.engine.operations.search import describe_keys
from support.engine.samples import P256, code_of, new_aes, new_pair, refused, run_after
from support.users import PASSWORDS, log_in

ECDSA = MechanismType.ECDSA


def test_session_key_is_visible_only_in_its_session(hsm, session):
    public, private = new_pair(session, LABEL="mine")
    assert session.find({}) == session.find({Attribute.LABEL: "mine"}) == [public, private]
    for other in (log_in(hsm, name) for name in ("alice", "bob", "admin")):
        assert other.find({}) == []
        for handle in (public, private):
            with refused(ReturnCode.OBJECT_HANDLE_INVALID):
                other.attributes(handle)
            expected = ReturnCode.USER_TYPE_INVALID if other.user_name == "admin" else ReturnCode.OBJECT_HANDLE_INVALID
            assert code_of(partial(other.destroy, handle)) is expected
            with refused(ReturnCode.OBJECT_HANDLE_INVALID):
                other.set_attributes(handle, {Attribute.TOKEN: True})
    session.verify(public, ECDSA, bytes(32), session.sign(private, ECDSA, bytes(32)))


def test_labels_are_returned_sorted_and_in_pages(session, bob, monkeypatch):
    new_pair(session, LABEL="pair")
    session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: P256, Attribute.LABEL: "public"}, {})
    for label in ("\U0001f511", "twice", "twice", "", "a"):
        new_aes(session, LABEL=label, TOKEN=True)
    new_aes(bob, LABEL="bob's", TOKEN=True)
    assert session.labels("") == ["a", "pair", "twice", "\U0001f511"]
    assert session.labels("\U0001f511") == []
    assert session.public_labels("pair") == ["public"]
    monkeypatch.setattr(search, "_MAX_LABEL_BYTES", 6)
    assert [session.labels(""), session.labels("pair")] == [["a", "pair"], ["twice"]]


def test_the_revision_changes_with_the_keys(hsm, session):
    other = log_in(hsm, "alice")
    seen = [session.revision()]
    token = new_aes(other, TOKEN=True)
    seen.append(session.revision())
    new_aes(session)
    seen.append(session.revision())
    other.set_attributes(token, {Attribute.LABEL: "new"})
    seen.append(session.revision())
    other.destroy(token)
    seen.append(session.revision())
    assert session.revision() == seen[-1]
    assert len(set(seen)) == len(seen)
    session.logout()
    for question in (session.revision, lambda: session.labels("")):
        with refused(ReturnCode.USER_NOT_LOGGED_IN):
            question()


def test_session_keys_end_with_the_login(session):
    _, private = new_pair(session)
    session.logout()
    session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    assert session.find({}) == []
    with refused(ReturnCode.OBJECT_HANDLE_INVALID, "session ended"):
        session.sign(private, ECDSA, bytes(32))


def test_session_keys_end_with_the_session(open_hsm):
    hsm = open_hsm()
    session = log_in(hsm, "alice")
    handle = new_aes(session)
    token = new_aes(session, TOKEN=True)
    session.close()
    session.close()
    for one in (hsm, open_hsm()):
        again = log_in(one, "alice")
        assert again.find({}) == [token]
        with refused(ReturnCode.OBJECT_HANDLE_INVALID):
            again.attributes(handle)


@pytest.mark.parametrize("logged_in", [False, True])
def test_closed_session_refuses_every_operation(hsm, logged_in):
    session = log_in(hsm, "alice") if logged_in else hsm.open_session()
    session.close()
    for operation in (
        lambda: session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"]),
        session.logout,
        lambda: session.change_password(Role.CRYPTO_USER, "alice", PASSWORDS["alice"]),
        lambda: session.find({}),
        lambda: session.attributes(1),
        lambda: session.set_attributes(1, {}),
        lambda: session.destroy(1),
        lambda: session.sign(1, ECDSA, b""),
        lambda: session.verify(1, ECDSA, b"", b""),
        lambda: new_aes(session),
        lambda: new_pair(session),
        lambda: session.import_keys([]),
    ):
        with refused(ReturnCode.SESSION_CLOSED):
            operation()


def test_session_closed_during_its_login_stays_closed(hsm, monkeypatch):
    session = hsm.open_session()
    run_after(monkeypatch, login, "authenticate", session.close)
    with refused(ReturnCode.SESSION_CLOSED):
        session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    with refused(ReturnCode.SESSION_CLOSED):
        session.find({})


@pytest.mark.parametrize("token", [False, True])
@pytest.mark.parametrize("next_login", [False, True])
def test_key_is_not_added_if_the_login_ends_meanwhile(hsm, session, monkeypatch, token, next_login):
    log_in_bob = partial(session.login, Role.CRYPTO_USER, "bob", PASSWORDS["bob"])
    run_after(monkeypatch, hsm, "next_handle", session.logout, *[log_in_bob] * next_login)
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        new_aes(session, TOKEN=token)
    if not next_login:
        log_in_bob()
    assert session.find({}) == hsm.all() == []


def test_session_key_does_not_become_a_token_key_of_a_deleted_user(admin, bob, monkeypatch):
    handle = new_aes(bob)
    run_after(monkeypatch, changes, "change", bob.logout, partial(admin.delete_user, Role.CRYPTO_USER, "bob"))
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        bob.set_attributes(handle, {Attribute.TOKEN: True})
    assert admin.find({}) == []


def test_session_key_can_become_a_token_key_but_not_back(open_hsm):
    session = log_in(open_hsm(), "alice")
    public, private = new_pair(session, LABEL="kept")
    signature = session.sign(private, ECDSA, bytes(32))
    before = dict(session.attributes(private))
    session.set_attributes(private, {Attribute.TOKEN: True, Attribute.LABEL: "renamed"})
    assert session.attributes(private) == {**before, Attribute.TOKEN: True, Attribute.LABEL: "renamed"}
    with refused(ReturnCode.ATTRIBUTE_READ_ONLY, "token", "false to true"):
        session.set_attributes(private, {Attribute.TOKEN: False})
    session.verify(public, ECDSA, bytes(32), signature)
    other = log_in(open_hsm(), "alice")
    assert other.find({}) == [private]
    assert other.sign(private, ECDSA, bytes(32))
    session.close()
    assert other.find({}) == [private]


def test_each_half_of_a_pair_has_its_own_token_flag(open_hsm):
    session = log_in(open_hsm(), "alice")
    templates = {Attribute.EC_PARAMS: P256, Attribute.TOKEN: False}, {Attribute.TOKEN: True}
    public, private = session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, *templates)
    assert session.find({}) == [public, private]
    assert log_in(open_hsm(), "alice").find({}) == [private]


def test_find_matches_every_attribute_of_the_template(session):
    one = new_aes(session, LABEL="one", ID=b"1")
    two = new_aes(session, 16, LABEL="two", ID=b"1", TOKEN=True)
    assert session.find({Attribute.ID: b"1"}) == [one, two]
    assert session.find({Attribute.ID: b"1", Attribute.TOKEN: True}) == [two]
    assert session.find({Attribute.VALUE_LEN: 32, Attribute.LABEL: "two"}) == []
    assert session.find({Attribute.MODULUS_BITS: 2048}) == []
    assert session.find({Attribute.CLASS: 10**30}) == []
    assert session.find({Attribute.LABEL: ""}) == []


def test_availability_check_refuses_to_create_or_find_token_keys(hsm, session):
    key = new_aes(session, TOKEN=True)
    checked = log_in(hsm, "alice", SessionRules(min_hsms=2))
    with refused(ReturnCode.FUNCTION_FAILED, "at least 2 HSMs", "--disable-key-availability-check"):
        new_aes(checked, TOKEN=True)
    with refused(ReturnCode.FUNCTION_FAILED, "Key does not meet the availability requirements"):
        checked.find({})
    for known in (key, new_aes(checked)):
        assert checked.sign(known, MechanismType.AES_CMAC, b"data")


def test_closed_hsm_refuses_operations(open_hsm):
    hsm = open_hsm()
    session = log_in(hsm, "alice")
    handle = new_aes(session, TOKEN=True)
    hsm.close()
    for operation in (
        lambda: session.attributes(handle),
        lambda: session.find({}),
        lambda: new_aes(session, TOKEN=True),
        lambda: log_in(hsm, "alice"),
    ):
        with pytest.raises(HsmError):
            operation()


def test_random_returns_at_most_one_message(session):
    assert len(session.random(MAX_DATA_BYTES)) == MAX_DATA_BYTES
    for count in (-1, MAX_DATA_BYTES + 1):
        with refused(ReturnCode.ARGUMENTS_BAD, str(count)):
            session.random(count)


def test_session_rules_can_require_unique_labels(hsm):
    session = log_in(hsm, "alice", SessionRules(unique_labels=True))
    new_aes(session, LABEL="taken", TOKEN=True)
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "'taken' is in use"):
        session.set_attributes(new_aes(session, LABEL="taken"), {Attribute.TOKEN: True})


def test_key_is_found_by_all_its_attributes(session):
    key = new_aes(session)
    assert session.find(session.attributes(key)) == [key]


def test_describing_keys_skips_only_those_that_are_gone(session):
    gone = new_aes(session)
    kept = new_aes(session)
    session.destroy(gone)
    assert describe_keys(session, [gone, kept]) == [session.info(kept)]

    session.logout()
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        describe_keys(session, [kept])


def test_login_that_ends_during_its_check_does_not_count(hsm, session, monkeypatch):
    run_after(monkeypatch, hsm, "is_valid_login", session.logout)
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        session.find({})
