"""Users, roles, passwords and lockout."""

from functools import partial
from typing import Any

import pytest

from bridge.engine import ReturnCode, Role
from bridge.engine.model import passwords
from bridge.engine.model.passwords import PasswordHash
from bridge.engine.operations import login
from engine.operations.guessing import CU, guess
from support.engine.approvers import log_in_as
from support.engine.samples import import_secret, in_threads, new_aes, new_pair, refused, run_after
from support.users import PASSWORDS, log_in, set_old_password

ADMIN = Role.ADMIN


@pytest.fixture(autouse=True)
def empty_password_cache(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(passwords, "_cached_passwords", {})


def test_the_right_password_logs_in(hsm):
    session = hsm.open_session()
    with refused(ReturnCode.USER_NOT_LOGGED_IN, "HSM_USER"):
        session.find({})
    session.login(CU, "ALICE", PASSWORDS["alice"])  # names are not case-sensitive
    assert session.find({}) == []
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN, "'alice'"):
        session.login(CU, "alice", PASSWORDS["alice"])
    session.logout()
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        session.logout()
    session.login(CU, "bob", PASSWORDS["bob"])


@pytest.mark.parametrize(
    "password", [b"", b"alice-passwor", b"alice-passwords", b"Alice-password", b"\xff\xfe", b"a" * 10_000]
)
def test_wrong_password_is_refused(hsm, password):
    with refused(ReturnCode.PIN_INCORRECT):
        hsm.open_session().login(CU, "alice", password)


def test_an_unknown_user_and_a_wrong_role_look_like_a_wrong_password(hsm):
    def message(role: Role, name: str) -> str:
        with refused(ReturnCode.PIN_INCORRECT) as refusal:
            hsm.open_session().login(role, name, b"wrong-password")
        return refusal.message.replace(repr(name.lower()), "…").replace(role.value, "…")

    for name in ("nobody", "", "a" * 1000, "\x00", "\ud800", "alice ", "' OR 1=1 --"):
        assert message(CU, name) == message(CU, "alice")
        log_in(hsm, "alice")
    assert message(ADMIN, "alice") == message(ADMIN, "admin")
    with refused(ReturnCode.PIN_INCORRECT):
        hsm.open_session().login(ADMIN, "alice", PASSWORDS["alice"])
    with refused(ReturnCode.PIN_INCORRECT):
        hsm.open_session().login(CU, "admin", PASSWORDS["admin"])


def test_five_wrong_passwords_lock_the_account(hsm, admin):
    guess(hsm, 4)
    log_in(hsm, "alice").logout()  # a right password resets the count
    guess(hsm, 5)
    with refused(ReturnCode.PIN_LOCKED, "'alice'", "admin"):
        hsm.open_session().login(CU, "alice", b"wrong-password")
    with refused(ReturnCode.PIN_LOCKED):
        log_in(hsm, "alice")
    log_in(hsm, "bob")
    assert [(user.locked, user.failures) for user in admin.users() if user.name == "alice"] == [(True, 5)]
    admin.change_password(CU, "alice", b"a-new-password")
    with refused(ReturnCode.PIN_INCORRECT):
        log_in(hsm, "alice")
    hsm.open_session().login(CU, "alice", b"a-new-password")


def test_lock_survives_a_restart(open_hsm):
    guess(open_hsm(), 3)
    guess(open_hsm(), 2)
    with refused(ReturnCode.PIN_LOCKED):
        log_in(open_hsm(), "alice")


def test_a_session_stays_logged_in_when_its_account_is_locked(hsm, session):
    guess(hsm, 5)
    with refused(ReturnCode.PIN_LOCKED):
        hsm.open_session().login(CU, "alice", b"wrong-password")
    assert session.find({}) == []


def test_right_password_is_refused_if_the_account_locks_during_its_check(hsm, monkeypatch):
    """Otherwise a parallel guesser would gain more than five tries."""
    check = PasswordHash.matches

    def lock_when_right(*arguments: Any) -> bool:
        if right := check(*arguments):
            guess(hsm, 5)
        return right

    monkeypatch.setattr(PasswordHash, "matches", lock_when_right)
    with refused(ReturnCode.PIN_LOCKED):
        log_in(hsm, "alice")


def test_concurrent_wrong_passwords_all_count(hsm):
    codes = in_threads(*[partial(log_in_as, hsm, "alice", b"wrong-password")] * 16)
    assert sorted(codes) == [ReturnCode.PIN_INCORRECT] * 5 + [ReturnCode.PIN_LOCKED] * 11


def test_concurrent_right_passwords_do_not_lock(hsm):
    assert in_threads(*[partial(log_in, hsm, "alice")] * 16) == [None] * 16


def test_admin_cannot_create_keys_or_random_bytes(admin):
    """tests/matrix proves that an admin cannot use existing keys."""
    for operation in (new_aes, new_pair, lambda s: import_secret(s, bytes(16)), lambda s: s.random(1)):
        with refused(ReturnCode.USER_TYPE_INVALID, "'admin'", "crypto user"):
            operation(admin)


def test_crypto_user_changes_only_own_password(hsm, session):
    for role, name in ((CU, "bob"), (ADMIN, "admin"), (ADMIN, "alice")):
        with refused(ReturnCode.ACTION_PROHIBITED, "'alice'"):
            session.change_password(role, name, b"a-new-password")
    log_in(hsm, "bob")
    log_in(hsm, "admin")
    handle = new_aes(session, TOKEN=True)
    session.change_password(CU, "Alice", b"a-new-password")
    assert log_in_as(hsm, "alice", b"a-new-password").find({}) == [handle]
    with refused(ReturnCode.PIN_INCORRECT):
        log_in(hsm, "alice")


@pytest.mark.parametrize(
    ("password", "code"),
    [
        (b"", ReturnCode.PIN_LEN_RANGE),
        (b"7-chars", ReturnCode.PIN_LEN_RANGE),
        (b"x" * 33, ReturnCode.PIN_LEN_RANGE),
        ("ä".encode() * 7, ReturnCode.PIN_LEN_RANGE),
        (b"\xff" * 10, ReturnCode.PIN_INVALID),
    ],
)
def test_passwords_have_8_to_32_characters(admin, password, code):
    with refused(code):
        admin.change_password(CU, "alice", password)
    admin.change_password(CU, "alice", b"8-chars.")
    admin.change_password(CU, "alice", "ä".encode() * 32)


def test_a_new_password_has_no_colon_and_an_old_one_may(hsm, admin):
    with refused(ReturnCode.PIN_INVALID, "has no colon") as refusal:
        admin.change_password(CU, "alice", b"pass:word")
    assert "pass:word" not in refusal.message
    set_old_password(hsm, b"pass:word")
    hsm.open_session().login(CU, "alice", b"pass:word")


@pytest.mark.parametrize("end", [b"", b"\n", b"\r", b"\r\n"], ids=repr)
def test_byte_order_mark_and_line_break_are_not_part_of_a_password(hsm, admin, end):
    admin.change_password(CU, "alice", b"new-password" + end)
    admin.create_user(CU, "carol", b"8-chars." + end)
    with refused(ReturnCode.PIN_LEN_RANGE, "has 7"):
        admin.create_user(CU, "dora", b"7-chars" + end)
    for given in (b"", b"\n", b"\r", b"\r\n"):
        hsm.open_session().login(CU, "alice", b"new-password" + given)
        hsm.open_session().login(CU, "carol", b"8-chars." + given)
    hsm.open_session().login(CU, "\ufeffcarol", b"\xef\xbb\xbf8-chars." + end)
    set_old_password(hsm, b"old-password" + end)
    hsm.open_session().login(CU, "alice", b"old-password" + end)
    if end in (b"", b"\n"):
        hsm.open_session().login(CU, "alice", b"old-password")
    assert hsm.user(CU, "alice").failures == 0


@pytest.mark.parametrize("password", ["pässwörd", "ÄÖÜß-àéîõ", "€uro™zeichen", "naïve “quotes”"])
def test_password_logs_in_only_in_the_form_in_which_it_was_set(hsm, password):
    """A program that misreads UTF-8 as Latin-1 sets, and sends, another password."""
    right = password.encode()
    misread = right.decode("latin-1").encode()
    for stored, other in ((right, misread), (misread, right)):
        set_old_password(hsm, stored)
        hsm.open_session().login(CU, "alice", stored)
        hsm.open_session().login(CU, "alice", stored + b"\n")
        with refused(ReturnCode.PIN_INCORRECT, "Wrong password"):
            hsm.open_session().login(CU, "alice", other)


@pytest.mark.parametrize("name", ["alice", "nobody"])
def test_password_in_a_code_page_is_named_and_not_counted(hsm, name):
    set_old_password(hsm, "pässwörd".encode())

    with refused(ReturnCode.PIN_INCORRECT, "not text in UTF-8"):
        hsm.open_session().login(CU, name, "pässwörd".encode("cp1252"))

    assert hsm.user(CU, "alice").failures == 0


@pytest.fixture
def hashed(monkeypatch: pytest.MonkeyPatch) -> list[bytes]:
    """The passwords that get the slow hash from now on."""
    seen = []
    derive = passwords._derive
    monkeypatch.setattr(passwords, "_derive", lambda password, *rest: seen.append(password) or derive(password, *rest))
    return seen


@pytest.mark.parametrize("name", ["alice", "nobody"])
def test_wrong_password_costs_two_hashes_whether_or_not_the_user_exists(hsm, hashed, name):
    guess(hsm, 1, name)
    assert hashed == [b"wrong-password", b"wrong-password\n"]


def test_right_password_is_hashed_once_until_it_changes(hsm, hashed):
    for _ in range(20):
        log_in(hsm, "alice").close()
    assert hashed == [PASSWORDS["alice"]]
    guess(hsm, 1)
    assert hashed[1:] == [b"wrong-password", b"wrong-password\n"]
    log_in(hsm, "admin").change_password(CU, "alice", b"a-new-password")
    with refused(ReturnCode.PIN_INCORRECT):
        log_in(hsm, "alice")


def test_password_change_requires_a_valid_and_existing_name(admin):
    with refused(ReturnCode.ARGUMENTS_BAD, "'carol'"):
        admin.change_password(CU, "carol", b"a-new-password")
    for name in ("", "a b", "a" * 32, "ü", "../x", "a\n", "\ud800"):
        with refused(ReturnCode.ARGUMENTS_BAD, "1 to 31", f"{name!r} has"):
            admin.change_password(CU, name, b"a-new-password")


def test_hsm_is_initialized_only_once(hsm):
    with refused(ReturnCode.ACTION_PROHIBITED):
        hsm.initialize(b"other-password", "carol", b"other-password")
    log_in(hsm, "admin")


def test_password_that_changes_during_its_check_is_refused(hsm, admin, monkeypatch):
    session = hsm.open_session()
    run_after(monkeypatch, login, "authenticate", lambda: admin.change_password(CU, "alice", b"a-new-password"))
    with refused(ReturnCode.PIN_INCORRECT):
        session.login(CU, "alice", PASSWORDS["alice"])
    assert not session.logged_in
    session.login(CU, "alice", b"a-new-password")


def test_session_that_cannot_log_in_cannot_guess_passwords(session):
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN):
        session.login(CU, "bob", b"wrong-password")

    session.close()
    assert session.user_name == ""
    with refused(ReturnCode.SESSION_CLOSED):
        session.login(CU, "bob", b"wrong-password")
    with refused(ReturnCode.SESSION_CLOSED):
        session.mfa_token()


def test_right_password_of_a_locked_account_costs_as_much_as_a_wrong_one(hsm, hashed):
    guess(hsm, 5)
    hashed.clear()
    with refused(ReturnCode.PIN_LOCKED, "an admin unlocks"):
        log_in(hsm, "alice")
    assert len(hashed) == 2
