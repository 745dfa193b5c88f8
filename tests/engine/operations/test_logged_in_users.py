"""A user who is logged in to another session cannot be deleted or changed."""

from collections.abc import Callable

import pytest

from bridge.engine import ReturnCode, Role, Session
from bridge.engine.model.audit import Opcode
from bridge.engine.model.quorum import Service
from bridge.engine.model.users import Actor
from bridge.store import read_audit
from support.engine.approvers import approved, log_in_as, require_two, set_mfa
from support.engine.samples import refused
from support.users import PASSWORDS, log_in

NEW = b"new-password"
ADMIN = Role.ADMIN
CRYPTO_USER = Role.CRYPTO_USER

Change = Callable[[Session], object]


OWN: dict[Opcode, Change] = {
    Opcode.CHANGE_PSWD: lambda session: session.change_password(CRYPTO_USER, "Alice", NEW),
    Opcode.REGISTER_MFA_KEY: lambda session: set_mfa(session, "alice", PASSWORDS["alice"]),
    Opcode.DEREGISTER_MFA_KEY: lambda session: session.deregister_mfa(CRYPTO_USER, "ALICE"),
}
"""The changes that users make to their own accounts."""

CHANGES: dict[Opcode, Change] = {**OWN, Opcode.DELETE_USER: lambda session: session.delete_user(CRYPTO_USER, "Alice")}
"""The changes that admins make to alice's account."""


@pytest.mark.parametrize("opcode", CHANGES, ids=lambda opcode: opcode.name)
def test_logged_in_user_cannot_be_changed(hsm, open_hsm, admin, home, opcode):
    sessions = [log_in(hsm, "alice"), log_in(open_hsm(), "alice")]
    before = admin.users()
    for session, leave in zip(sessions, (Session.logout, Session.close), strict=True):
        with refused(ReturnCode.USER_ALREADY_LOGGED_IN, "'alice' is logged in to another session", "log out there"):
            CHANGES[opcode](admin)
        *_, last = (record.event for record in read_audit(home))
        assert last.opcode == opcode
        assert last.actor == Actor(ADMIN, "admin")
        assert last.user == Actor(CRYPTO_USER, "alice")
        assert last.response is ReturnCode.USER_ALREADY_LOGGED_IN
        assert admin.users() == before
        assert session.find({}) == []
        leave(session)
    CHANGES[opcode](admin)


@pytest.mark.parametrize("opcode", OWN, ids=lambda opcode: opcode.name)
@pytest.mark.parametrize("same", [True, False], ids=["one HSM", "opened twice"])
def test_callers_own_session_does_not_block_the_change(hsm, open_hsm, opcode, same):
    session = log_in(hsm, "alice")
    other = log_in(hsm if same else open_hsm(), "alice")
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN, "'alice'"):
        OWN[opcode](session)
    other.logout()
    OWN[opcode](session)


def test_logins_of_other_users_and_roles_do_not_block(hsm, admin, bob, session):
    admin.create_user(ADMIN, "alice", NEW)
    admin.change_password(ADMIN, "alice", PASSWORDS["alice"])
    namesake = log_in_as(hsm, "alice", PASSWORDS["alice"], ADMIN)
    session.logout()
    admin.delete_user(CRYPTO_USER, "alice")
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN, "admin 'alice'"):
        admin.delete_user(ADMIN, "alice")
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN, "admin 'admin'"):
        namesake.change_password(ADMIN, "admin", NEW)


def test_unauthorized_caller_does_not_learn_who_is_logged_in(session, bob, hsm):
    for who, code in ((bob, ReturnCode.ACTION_PROHIBITED), (hsm.open_session(), ReturnCode.USER_NOT_LOGGED_IN)):
        for opcode in (Opcode.DELETE_USER, Opcode.CHANGE_PSWD, Opcode.DEREGISTER_MFA_KEY):
            with refused(code) as refusal:
                CHANGES[opcode](who)
            assert "another session" not in refusal.message


def test_refusal_does_not_consume_the_approval(hsm, session):
    admin = require_two(hsm, Service.USER)
    with refused(ReturnCode.QUORUM_REQUIRED):
        admin.delete_user(CRYPTO_USER, "alice")
    given = approved(admin, Service.USER, "admin", "officer")
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN):
        admin.delete_user(CRYPTO_USER, "alice", given)
    session.logout()
    admin.delete_user(CRYPTO_USER, "alice", given)


def test_refused_login_does_not_block(hsm, admin):
    session = hsm.open_session()
    with refused(ReturnCode.PIN_INCORRECT):
        session.login(CRYPTO_USER, "alice", b"wrong-password")
    session.login(CRYPTO_USER, "bob", PASSWORDS["bob"])
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN):
        session.login(CRYPTO_USER, "alice", PASSWORDS["alice"])
    admin.delete_user(CRYPTO_USER, "alice")


def test_closing_the_hsm_ends_its_logins(open_hsm, admin):
    other = open_hsm()
    session = log_in(other, "alice")
    other.close()
    admin.change_password(CRYPTO_USER, "alice", NEW)
    with refused(ReturnCode.SESSION_CLOSED):
        session.logout()
    admin.delete_user(CRYPTO_USER, "alice")
