"""HSMs that come, fail, come back and go, while programs use the cluster or are killed."""

from __future__ import annotations

import shutil
import sqlite3
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import NoReturn

import pytest
from conftest import PASSWORDS, log_in
from engine.approvers import approval, approvers
from engine.keys import new_aes, refused

from bridge.cluster import Cluster, faults, members
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Role, Session, SessionRules
from bridge.engine.audit import Entry
from bridge.engine.quorum import Service
from bridge.engine.session_state import SessionState
from bridge.store import HomePresence
from bridge.store.database import _DATABASES
from bridge.store.hsm_folders import hsm_folders
from bridge.store.sql_storage import SqlStorage

Switch = Callable[[Cluster, str], object]


@pytest.fixture
def cluster(home: Path) -> Iterator[Cluster]:
    """A cluster of one HSM."""
    with closing(Cluster(home)) as cluster:
        yield cluster


@pytest.fixture
def other(home: Path) -> Iterator[Cluster]:
    """The same as another process has it."""
    with closing(Cluster(home)) as cluster:
        yield cluster


def add(cluster: Cluster) -> str:
    return members.add(cluster).identifier


def first(cluster: Cluster) -> str:
    return members.membership_of(cluster.first()).identifier


def label(session: Session, key: int) -> set[object]:
    """Return the label of a key at each HSM."""
    return {session.attributes(key)[Attribute.LABEL] for _ in range(4)}


def test_an_hsm_that_cannot_be_added_changes_nothing(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_: object) -> NoReturn:
        raise HsmError(ReturnCode.DEVICE_MEMORY, "The disk is full.")

    alice = log_in(cluster, "alice")
    monkeypatch.setattr(members, "add_hsm", fail)
    with refused(ReturnCode.DEVICE_MEMORY):
        add(cluster)
    key = new_aes(alice, TOKEN=True)
    assert alice.find({}) == [key]


def test_an_hsm_whose_cluster_cannot_record_it_is_gone(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_: object) -> NoReturn:
        raise sqlite3.OperationalError("disk full")

    monkeypatch.setattr(SqlStorage, "_finish", fail)
    with pytest.raises((HsmError, sqlite3.OperationalError)):
        add(cluster)
    monkeypatch.undo()
    assert len(hsm_folders(cluster.home)) == 1
    assert len(members.members(cluster)) == 1


@pytest.fixture
def disturbed(cluster: Cluster, other: Cluster, monkeypatch: pytest.MonkeyPatch) -> Callable[[], None]:
    """Have another process add an HSM when the next change begins, which knows of one HSM."""
    hsm = cluster.first()
    begin = hsm._changing

    def late(entry: Entry | None) -> object:
        monkeypatch.undo()
        add(other)
        return begin(entry)

    return lambda: monkeypatch.setattr(hsm, "_changing", late)


def test_a_key_that_is_made_while_an_hsm_comes_is_there_too(
    cluster: Cluster, other: Cluster, disturbed: Callable[[], None]
) -> None:
    alice = log_in(cluster, "alice")
    disturbed()
    key = new_aes(alice, TOKEN=True)
    assert [hsm.versions() for hsm in other.reachable_hsms()] == [{key: 0}] * 2


def test_a_user_who_is_made_while_an_hsm_comes_is_there_too(cluster: Cluster, disturbed: Callable[[], None]) -> None:
    admin = log_in(cluster, "admin")
    disturbed()
    admin.create_user(Role.CRYPTO_USER, "carol", b"carols-password")
    assert len(cluster.reachable_hsms()) == 2
    assert admin.partial_users() == []


def test_a_user_who_waits_until_a_third_hsm_is_there_is_on_it_too(
    cluster: Cluster, other: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    add(cluster)
    admin = log_in(cluster, "admin")
    begin = type(cluster.lock).__enter__

    def late(lock: InterProcessLock) -> None:
        monkeypatch.undo()
        add(other)
        begin(lock)

    monkeypatch.setattr(type(cluster.lock), "__enter__", late)
    admin.create_user(Role.CRYPTO_USER, "carol", b"carols-password")
    assert len(cluster.reachable_hsms()) == 3
    assert admin.partial_users() == []


def test_an_hsm_that_comes_while_another_process_opens_the_cluster_is_seen(
    home: Path, other: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    def before_it_came(folder: Path) -> Sequence[Path]:
        monkeypatch.undo()
        found = hsm_folders(folder)
        add(other)
        return found

    monkeypatch.setattr("bridge.cluster.hsm_group.hsm_folders", before_it_came)
    with closing(Cluster(home)) as cluster:
        assert len(cluster.reachable_hsms()) == 2


def test_numbers_are_not_given_again(cluster: Cluster) -> None:
    assert [members.remove(cluster, add(cluster)).number for _ in range(2)] == [1, 2]


def test_each_process_that_manages_a_cluster_knows_what_others_did(cluster: Cluster, other: Cluster) -> None:
    added = [members.add(each) for each in (cluster, other, cluster)]
    assert [hsm.number for hsm in added] == [1, 2, 3]
    members.stop(other, added[0].identifier)
    members.remove(cluster, added[1].identifier)
    members.start(other, added[0].identifier)
    assert [hsm.membership.number for hsm in members.members(other)] == [0, 1, 3]


def test_a_password_that_one_hsm_missed_opens_no_other(cluster: Cluster) -> None:
    one, two = first(cluster), add(cluster)
    members.stop(cluster, two)
    log_in(cluster, "admin").change_password(Role.CRYPTO_USER, "alice", b"new-password")
    members.stop(cluster, one)
    members.start(cluster, two)
    old = log_in(cluster, "alice")
    members.start(cluster, one)
    assert old.find({}) == []
    members.stop(cluster, two)
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        old.find({})


def test_who_changes_a_password_hears_of_an_hsm_that_fails(cluster: Cluster, caplog: pytest.LogCaptureFixture) -> None:
    """There, the old one goes on to open."""
    two, admin = add(cluster), log_in(cluster, "admin")
    faults.order(cluster, two, fail="all", code="DEVICE_ERROR")
    admin.change_password(Role.CRYPTO_USER, "alice", b"new-password")
    assert "An HSM of the cluster did not do what the others did. The operation change_password failed" in caplog.text


def test_a_new_session_asks_hsms_that_came_since(cluster: Cluster, other: Cluster) -> None:
    add(cluster)
    assert len(other.open_session().hsms()) == 2


def test_a_login_asks_hsms_that_came_since(cluster: Cluster, other: Cluster) -> None:
    two = add(cluster)
    members.stop(cluster, two)
    admin = log_in(cluster, "admin")
    admin.delete_user(Role.CRYPTO_USER, "bob")
    members.start(cluster, two)
    assert log_in(other, "bob").user_name == "bob"
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN, "logged in to another session"):
        admin.delete_user(Role.CRYPTO_USER, "bob")


def test_a_login_goes_on_at_a_new_hsm(cluster: Cluster) -> None:
    alice = log_in(cluster, "alice")
    add(cluster)
    members.stop(cluster, first(cluster))
    assert alice.find({}) == []


@pytest.mark.parametrize(
    ("stop", "start"), [(members.stop, members.start), (partial(faults.order, unreachable=True), faults.order)]
)
def test_a_token_that_was_used_while_an_hsm_was_away_is_used_up(cluster: Cluster, stop: Switch, start: Switch) -> None:
    two, admin = add(cluster), log_in(cluster, "admin")
    admin.generate_token(Service.REGISTRATION)
    stop(cluster, two)
    admin.delete_tokens()
    kept = admin.generate_token(Service.USER)
    start(cluster, two)
    assert [[token.approval_data for token in hsm.tokens()] for hsm in cluster.reachable_hsms()] == [[kept], [kept]]


def test_a_new_hsm_knows_the_tokens_that_are_being_approved(cluster: Cluster) -> None:
    log_in(cluster, "admin").generate_token(Service.USER)
    add(cluster)
    one, two = cluster.reachable_hsms()
    assert one.tokens() == two.tokens() != []


def test_approvals_count_once_also_where_an_hsm_refuses(cluster: Cluster) -> None:
    two, admin = add(cluster), log_in(cluster, "admin")
    members.stop(cluster, two)
    admin.create_user(Role.CRYPTO_USER, "carol", b"carols-password")
    members.start(cluster, two)
    approvers(cluster, Role.ADMIN, "one", "two")
    admin.set_quorum_value(Service.QUORUM, 2)
    admin.set_quorum_value(Service.USER, 2, approval(admin.generate_token(Service.QUORUM), "one", "two"))

    given = approval(admin.generate_token(Service.USER), "one", "two")
    admin.create_user(Role.CRYPTO_USER, "carol", b"carols-password", given)
    assert admin.partial_users() == []
    with refused(ReturnCode.QUORUM_FAILED, "it was used"):
        admin.create_user(Role.CRYPTO_USER, "dave", b"daves-password", given)


def test_the_last_change_of_a_key_counts_whichever_hsms_were_away(cluster: Cluster) -> None:
    one, two, alice = first(cluster), add(cluster), log_in(cluster, "alice")
    key = new_aes(alice, TOKEN=True)
    members.stop(cluster, two)
    alice.set_attributes(key, {Attribute.LABEL: "first"})
    members.stop(cluster, one)
    members.start(cluster, two)
    alice.set_attributes(key, {Attribute.LABEL: "second"})
    members.start(cluster, one)
    assert label(alice, key) == {"second"}


def test_an_hsm_with_the_only_new_copy_of_a_key_stays(cluster: Cluster) -> None:
    two, alice = add(cluster), log_in(cluster, "alice")
    key = new_aes(alice, TOKEN=True)
    members.stop(cluster, two)
    alice.set_attributes(key, {Attribute.LABEL: "new"})
    with refused(ReturnCode.ACTION_PROHIBITED, "only copy"):
        members.remove(cluster, first(cluster))


def test_a_destroyed_key_does_not_come_back(cluster: Cluster) -> None:
    one, two, away, alice = first(cluster), add(cluster), add(cluster), log_in(cluster, "alice")
    key = new_aes(alice, TOKEN=True)
    members.stop(cluster, away)
    alice.destroy(key)
    add(cluster)
    members.remove(cluster, one)
    members.remove(cluster, two)
    members.start(cluster, away)
    assert alice.find({}) == []


@pytest.mark.parametrize("connected", [True, False])
def test_who_uses_an_hsm_that_is_removed_goes_on_with_the_others(
    cluster: Cluster, other: Cluster, monkeypatch: pytest.MonkeyPatch, connected: bool
) -> None:
    two = add(cluster)
    alice = other.open_session(SessionRules(min_hsms=1))
    alice.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    assert [new_aes(alice, TOKEN=True) for _ in range(4)]
    if not connected:
        for database in _DATABASES:
            database.disconnect()
    # It has not looked at the cluster since.
    monkeypatch.setattr(other, "reachable_hsms", lambda: other.running)
    members.remove(cluster, two)
    assert [new_aes(alice, TOKEN=True) for _ in range(4)]


def test_nothing_stays_of_a_removed_hsm(cluster: Cluster, home: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    two = add(cluster)
    with monkeypatch.context() as patch:
        patch.setattr(members, "remove_files", lambda _: 1 / 0)  # as if the process was killed
        with pytest.raises(ZeroDivisionError):
            members.remove(cluster, two)
    assert len(members.members(cluster)) == 1
    assert list((home / "hsms").iterdir()) == []
    with refused(ReturnCode.ARGUMENTS_BAD):
        members.remove(cluster, two)


def test_a_session_key_on_an_hsm_that_another_worker_does_not_know_yet_stays(
    cluster: Cluster, other: Cluster, home: Path
) -> None:
    state = SessionState(HomePresence(home))
    alice, at_other = cluster.open_session(state=state), other.open_session(state=state)
    add(cluster)
    alice.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    keys = [new_aes(alice) for _ in range(2)]
    assert at_other.find({}) == sorted(keys)


def test_a_new_key_is_used_at_once_by_another_process(cluster: Cluster, other: Cluster) -> None:
    add(cluster)
    here, there = log_in(cluster, "alice"), log_in(other, "alice")
    there.sign(new_aes(here, TOKEN=True), MechanismType.AES_CMAC, b"data")
    key = new_aes(here, TOKEN=True)
    assert there.info(key).handle == key
    assert there.partial_keys([key]) == []


def test_a_key_that_too_few_hsms_take_is_not_made(cluster: Cluster) -> None:
    """Programs could not use it. An HSM that misses the owner, or is full, does not take it."""
    two = add(cluster)
    members.stop(cluster, two)
    log_in(cluster, "admin").create_user(Role.CRYPTO_USER, "carol", b"carols-password")
    members.start(cluster, two)
    carol = cluster.open_session()
    carol.login(Role.CRYPTO_USER, "carol", b"carols-password")
    with refused(ReturnCode.FUNCTION_FAILED, "at least 2 HSMs", "`hsmbridge user list`"):
        new_aes(carol, TOKEN=True)
    alice = log_in(cluster, "alice")
    new_aes(alice, TOKEN=True)
    faults.order(cluster, two, full=True)
    with refused(ReturnCode.FUNCTION_FAILED, "at least 2 HSMs"):
        new_aes(alice, TOKEN=True)


def test_a_user_whom_one_hsm_misses_is_made_there_with_the_same_password(cluster: Cluster) -> None:
    two = add(cluster)
    admin = log_in(cluster, "admin")
    members.stop(cluster, two)
    admin.create_user(Role.CRYPTO_USER, "carol", b"carol-password")
    members.start(cluster, two)
    assert admin.partial_users() == ["crypto-user carol"]
    admin.create_user(Role.CRYPTO_USER, "dave", b"daves-password")
    with refused(ReturnCode.ARGUMENTS_BAD, "with another password"):
        admin.create_user(Role.CRYPTO_USER, "Carol", b"other-password")
    assert admin.partial_users() == ["crypto-user carol"]
    admin.create_user(Role.CRYPTO_USER, "Carol", b"carol-password")
    assert admin.partial_users() == []
    for _ in range(4):
        cluster.open_session().login(Role.CRYPTO_USER, "carol", b"carol-password")


def test_users_of_whom_hsms_know_different_things(cluster: Cluster) -> None:
    two, admin = add(cluster), log_in(cluster, "admin")
    assert admin.unequal_users() == {}
    members.stop(cluster, two)
    for _ in range(5):
        with pytest.raises(HsmError):
            cluster.open_session().login(Role.CRYPTO_USER, "alice", b"wrong-password")
    members.start(cluster, two)
    assert admin.unequal_users() == {"crypto-user alice": ["locked"]}


def test_a_program_goes_on_with_its_key_when_one_of_two_hsms_fails(cluster: Cluster) -> None:
    """With AWS the check is made when a key is created or looked up."""
    two = add(cluster)
    alice = log_in(cluster, "alice")
    key = new_aes(alice, TOKEN=True)
    members.stop(cluster, two)
    assert alice.sign(key, MechanismType.AES_CMAC, b"data")
    with refused(ReturnCode.FUNCTION_FAILED, "availability requirements"):
        alice.find({})


def test_a_damaged_hsm_is_left_out_with_one_warning(
    cluster: Cluster, home: Path, caplog: pytest.LogCaptureFixture
) -> None:
    two = add(cluster)
    cluster.close()
    (home / "hsms" / two / "hsm.db").write_bytes(b"no database")
    with closing(Cluster(home)) as later:
        assert len(later.reachable_hsms()) == 1
        later.invalidate()
        assert len(later.reachable_hsms()) == 1
    (warning,) = caplog.records
    assert two in warning.getMessage()


def test_a_copy_that_somebody_made_of_an_hsm_is_none(
    cluster: Cluster, home: Path, caplog: pytest.LogCaptureFixture
) -> None:
    two = add(cluster)
    cluster.close()
    shutil.copytree(home / "hsms" / two, home / "hsms" / "backup")
    with closing(Cluster(home)) as later:
        assert len(later.reachable_hsms()) == 2
    assert f"it is a copy of {two}" in caplog.text
