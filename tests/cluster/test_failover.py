"""Programs that run while HSMs fail and come back."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from conftest import PASSWORDS, log_in
from engine.keys import new_aes, refused

from bridge.cluster import Cluster, faults, members
from bridge.cluster.session import ClusterSession
from bridge.engine import ReturnCode, Role, Session, users
from bridge.engine.session_state import SessionState
from bridge.store import HomePresence


def test_the_only_hsm_comes_back(home: Path) -> None:
    with closing(Cluster(home)) as cluster, closing(Cluster(home)) as owner:
        session = cluster.open_session()
        members.stop(owner, "0")
        for _ in range(2):
            with refused(ReturnCode.DEVICE_REMOVED):
                session.hsm_info()
        members.start(owner, "0")
        assert session.hsm_info()


@pytest.mark.parametrize("use", [lambda session, key: session.attributes(key), lambda session, _: session.random(1)])
def test_a_program_that_only_uses_keys_goes_to_the_hsms_that_came_since(
    home: Path, use: Callable[[Session, int], object]
) -> None:
    with closing(Cluster(home)) as cluster, closing(Cluster(home)) as owner:
        alice = log_in(cluster, "alice")
        key = new_aes(alice, TOKEN=True)
        use(alice, key)
        members.add(owner)
        members.stop(owner, "0")
        assert use(alice, key)


def test_a_thread_that_saw_the_hsms_earlier_disturbs_no_other(home: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with closing(Cluster(home)) as cluster:
        session: Any = log_in(cluster, "alice")
        session.random(1)
        earlier = {"_sessions": session._sessions, "_known_hsms": session._known_hsms}
        monkeypatch.setattr(ClusterSession, "_drop_lost_keys", lambda session, _: vars(session).update(earlier))
        cluster.invalidate()
        assert session._open_sessions() != earlier["_sessions"]


def test_a_session_ends_while_no_hsm_can_be_reached(home: Path) -> None:
    with closing(Cluster(home)) as cluster, closing(Cluster(home)) as owner:
        alice = log_in(cluster, "alice")
        members.stop(owner, "0")
        alice.close()
        members.start(owner, "0")
        log_in(owner, "admin").change_password(Role.CRYPTO_USER, "alice", b"new-password")


def test_a_wrong_password_is_hashed_once_for_all_hsms(home: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    hashes, argon2 = [], users.Argon2id

    def counted(**options: Any) -> object:
        hashes.append(options)
        return argon2(**options)

    def guess() -> int:
        hashes.clear()
        with refused(ReturnCode.PIN_INCORRECT):
            cluster.open_session().login(Role.CRYPTO_USER, "alice", b"wrong-password")
        return len(hashes)

    with closing(Cluster(home)) as cluster:
        monkeypatch.setattr(users, "Argon2id", counted)
        at_one = guess()
        members.add(cluster)
        assert guess() == at_one > 0


def test_a_second_factor_is_good_for_one_login_if_an_hsm_does_not_ask_for_it(home: Path) -> None:
    with closing(Cluster(home)) as cluster:
        members.add(cluster)
        faults.order(cluster, "1", fail="login")
        state = SessionState(HomePresence(home))
        session = cluster.open_session(state=state)
        session.mfa_token()
        session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
        assert state.challenge(None) is None


def test_an_hsm_that_goes_is_not_asked_again(home: Path) -> None:
    """The first HSM stops while a session knows it; the neighbour's home has the same password."""
    shutil.copytree(home, home / "clusters/blue")
    with closing(Cluster(home)) as cluster, closing(Cluster(home)) as owner:
        members.add(cluster)
        admin, alice = log_in(cluster, "admin"), cluster.open_session()
        assert (admin.settings, len(alice.hsms())) == (owner.settings, 2)
        members.stop(owner, "0")
        assert admin.settings == owner.settings
        members.start(owner, "0")
        alice.hsm_info()
        members.stop(owner, "0")
        alice.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
        members.start(owner, "0")
        admin.hsm_info()
        members.stop(owner, "1")
        admin.create_user(Role.CRYPTO_USER, "carol", b"carols-password\n")
        members.start(owner, "1")
        assert admin.partial_users() == ["crypto-user carol"]
        admin.create_user(Role.CRYPTO_USER, "carol", b"carols-password\n")
        assert admin.partial_users() == []


def test_a_login_goes_on_if_the_first_hsm_stops_while_others_check_the_password(
    home: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with closing(Cluster(home)) as cluster, closing(Cluster(home)) as owner:
        members.add(cluster)
        admit, asked = Session.admit, list[Session]()

        def admit_and_stop(session: Session, *arguments: Any) -> object:
            user = admit(session, *arguments)
            asked.append(session)
            if len(asked) == 2:
                members.stop(owner, "0")
            return user

        monkeypatch.setattr(Session, "admit", admit_and_stop)
        alice = log_in(cluster, "alice")
        assert new_aes(alice)


def test_no_password_is_wrong_where_no_hsm_can_check_it(home: Path) -> None:
    shutil.copytree(home, home / "clusters/blue")
    with closing(Cluster(home)) as cluster:
        members.stop(cluster, "0")
        with refused(ReturnCode.DEVICE_REMOVED):
            log_in(cluster, "alice")
