"""Sessions and logins while HSMs fail and come back."""

import shutil
from unittest.mock import Mock

import pytest

from bridge.cluster import fault_settings, hsm_lifecycle
from bridge.cluster.session import ClusterSession
from bridge.engine import ReturnCode, Role, Session
from bridge.engine.model import passwords
from bridge.engine.state.session import SessionState
from support.engine.samples import new_aes, refused
from support.tampering import guess_password
from support.users import PASSWORDS, log_in


def test_session_works_again_when_the_only_hsm_comes_back(cluster, other):
    session = cluster.open_session()
    hsm_lifecycle.stop(other, "0")
    for _ in range(2):
        with refused(ReturnCode.DEVICE_REMOVED):
            session.hsm_info()
    hsm_lifecycle.start(other, "0")
    assert session.hsm_info()


@pytest.mark.parametrize("use", [lambda session, key: session.attributes(key), lambda session, _: session.random(1)])
def test_fast_path_fails_over_to_an_hsm_that_was_added_later(cluster, other, use):
    alice = log_in(cluster, "alice")
    key = new_aes(alice, TOKEN=True)
    use(alice, key)
    hsm_lifecycle.add(other)
    hsm_lifecycle.stop(other, "0")
    assert use(alice, key)


def test_thread_with_an_older_list_of_hsms_disturbs_no_other(cluster, monkeypatch):
    session = log_in(cluster, "alice")
    session.random(1)
    earlier = {"_sessions": session._sessions, "_known_hsms": session._known_hsms}
    monkeypatch.setattr(ClusterSession, "_drop_lost_keys", lambda session, _: vars(session).update(earlier))
    cluster.invalidate()
    assert session._open_sessions() != earlier["_sessions"]


def test_close_ends_the_login_while_no_hsm_is_reachable(cluster, other):
    alice = log_in(cluster, "alice")
    hsm_lifecycle.stop(other, "0")
    alice.close()
    hsm_lifecycle.start(other, "0")
    log_in(other, "admin").change_password(Role.CRYPTO_USER, "alice", b"new-password")


def test_password_is_hashed_once_per_call_for_all_hsms(cluster, monkeypatch):
    admin = log_in(cluster, "admin")
    argon2 = Mock(wraps=passwords.Argon2id)
    monkeypatch.setattr(passwords, "Argon2id", argon2)
    for _ in range(3):
        argon2.reset_mock()
        guess_password(cluster)
        assert argon2.call_count == 2  # with and without a line break
        admin.change_password(Role.CRYPTO_USER, "alice", b"new-password")
        assert argon2.call_count == 3
        hsm_lifecycle.add(cluster)


def test_challenge_is_used_up_even_if_an_hsm_fails_before_checking_it(cluster, second):
    fault_settings.order(cluster, second, fail="login")
    state = SessionState(cluster.presence)
    session = cluster.open_session(state=state)
    session.mfa_token()
    session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    assert state.challenge(None) is None


def test_session_does_not_use_an_hsm_that_has_stopped(home, pristine_home, cluster, other):
    """Another home has the same passwords, so the login checks them before it tries."""
    shutil.copytree(pristine_home, home / "clusters/blue")
    hsm_lifecycle.add(cluster)
    admin = log_in(cluster, "admin")
    alice = cluster.open_session()
    assert admin.settings == other.settings
    assert len(alice.hsms()) == 2
    hsm_lifecycle.stop(other, "0")
    assert admin.settings == other.settings
    hsm_lifecycle.start(other, "0")
    alice.hsm_info()
    hsm_lifecycle.stop(other, "0")
    alice.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    hsm_lifecycle.start(other, "0")
    admin.hsm_info()
    hsm_lifecycle.stop(other, "1")
    admin.create_user(Role.CRYPTO_USER, "carol", b"carols-password\n")
    hsm_lifecycle.start(other, "1")
    assert admin.partial_users() == ["crypto-user carol"]
    admin.create_user(Role.CRYPTO_USER, "carol", b"carols-password\n")
    assert admin.partial_users() == []


def test_login_survives_a_stop_of_the_first_hsm_during_the_checks(cluster, other, second, monkeypatch):
    admit = Session.admit

    def admit_and_stop(session: Session, *arguments: object) -> object:
        user = admit(session, *arguments)
        if session._hsm.membership.identifier == second:
            hsm_lifecycle.stop(other, "0")
        return user

    monkeypatch.setattr(Session, "admit", admit_and_stop)
    assert new_aes(log_in(cluster, "alice"))


def test_login_without_a_reachable_hsm_does_not_blame_the_password(home, pristine_home, cluster):
    shutil.copytree(pristine_home, home / "clusters/blue")
    hsm_lifecycle.stop(cluster, "0")
    with refused(ReturnCode.DEVICE_REMOVED):
        log_in(cluster, "alice")
