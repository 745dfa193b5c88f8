"""When a login holds: on other HSMs of a cluster, and after a change of its user."""

from dataclasses import replace

import pytest

from bridge.engine import Role, User
from bridge.engine.limits import MAX_FAILED_LOGINS
from bridge.engine.model.users import Actor, new_user, same_login

ADMITTING_HSM = 1
OTHER_HSM = 2


@pytest.fixture
def user() -> User:
    return new_user(Role.CRYPTO_USER, "alice", b"a-password")


@pytest.fixture
def actor(user: User) -> Actor:
    return Actor(user.role, user.name).with_login("login", {ADMITTING_HSM: user})


def test_login_holds_on_another_hsm_only_with_the_same_password(actor, user):
    assert actor.is_admitted_by(OTHER_HSM, user)
    assert not actor.is_admitted_by(OTHER_HSM, new_user(user.role, user.name, b"another-password"))


def test_login_of_a_locked_account_holds_only_where_it_was_admitted(actor, user):
    locked = replace(user, failures=MAX_FAILED_LOGINS)
    assert actor.is_admitted_by(ADMITTING_HSM, locked)
    assert not actor.is_admitted_by(OTHER_HSM, locked)


def test_login_that_names_no_hsms_is_for_the_one_that_asks(user):
    assert Actor(user.role, user.name, "login").is_admitted_by(OTHER_HSM, user)


def test_check_of_credentials_is_void_once_any_of_them_has_changed(user):
    assert same_login(replace(user, failures=1), user)

    assert not same_login(new_user(user.role, user.name, b"another-password"), user)
    assert not same_login(replace(user, mfa=True), user)
    assert not same_login(replace(user, approver_key=b"another key"), user)
    assert not same_login(None, user)
