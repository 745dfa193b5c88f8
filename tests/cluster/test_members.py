"""Add, stop, start and remove HSMs while programs use the cluster or are killed."""

import shutil
import sqlite3
from collections.abc import Callable, Sequence
from contextlib import closing
from functools import partial
from pathlib import Path
from unittest.mock import Mock

import pytest

from bridge.cluster import Cluster, fault_settings, hsm_lifecycle
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Role, Session, SessionRules
from bridge.engine.model.quorum import Service
from bridge.engine.state.session import SessionState
from bridge.store import HomePresence
from bridge.store.database.database import _DATABASES
from bridge.store.database.storage import SqlStorage
from bridge.store.home.hsms import hsm_folders
from support.engine.approvers import approval, approvers
from support.engine.samples import new_aes, refused
from support.tampering import guess_password
from support.users import PASSWORDS, log_in

CAROL = Role.CRYPTO_USER, "carol", b"carols-password"
Switch = Callable[[Cluster, str], object]


def add(cluster: Cluster) -> str:
    return hsm_lifecycle.add(cluster).identifier


def create_carol_on_the_first_hsm(cluster: Cluster, second: str, admin: Session) -> None:
    hsm_lifecycle.stop(cluster, second)
    admin.create_user(*CAROL)
    hsm_lifecycle.start(cluster, second)


def test_failed_add_changes_nothing(cluster, monkeypatch):
    alice = log_in(cluster, "alice")
    monkeypatch.setattr(
        hsm_lifecycle, "add_hsm", Mock(side_effect=HsmError(ReturnCode.DEVICE_MEMORY, "The disk is full."))
    )
    with refused(ReturnCode.DEVICE_MEMORY):
        add(cluster)
    key = new_aes(alice, TOKEN=True)
    assert alice.find({}) == [key]


def test_new_hsm_is_deleted_if_the_cluster_cannot_record_it(cluster, monkeypatch):
    monkeypatch.setattr(SqlStorage, "_finish", Mock(side_effect=sqlite3.OperationalError("disk full")))
    with pytest.raises((HsmError, sqlite3.OperationalError)):
        add(cluster)
    monkeypatch.undo()
    assert len(hsm_folders(cluster.home)) == 1
    assert len(hsm_lifecycle.members(cluster)) == 1


@pytest.mark.parametrize("user", ["alice", "admin"])
def test_key_or_user_created_during_an_add_reaches_the_new_hsm(cluster, other, monkeypatch, user):
    session = log_in(cluster, user)
    begin = SqlStorage.transaction

    def add_and_begin(storage: SqlStorage) -> object:
        monkeypatch.undo()
        add(other)
        return begin(storage)

    monkeypatch.setattr(SqlStorage, "transaction", add_and_begin)
    if user == "admin":
        session.create_user(*CAROL)
        assert [hsm.has_user(Role.CRYPTO_USER, "carol") for hsm in other.refreshed_hsms()] == [True] * 2
    else:
        key = new_aes(session, TOKEN=True)
        assert [hsm.versions() for hsm in other.reachable_hsms()] == [{key: 0}] * 2


def test_user_created_while_waiting_for_an_add_reaches_the_new_hsm(cluster, other, monkeypatch):
    add(cluster)
    admin = log_in(cluster, "admin")
    begin = type(cluster.lock).__enter__

    def add_and_lock(lock: InterProcessLock) -> None:
        monkeypatch.undo()
        add(other)
        begin(lock)

    monkeypatch.setattr(type(cluster.lock), "__enter__", add_and_lock)
    admin.create_user(*CAROL)
    assert len(cluster.reachable_hsms()) == 3
    assert admin.partial_users() == []


def test_hsm_added_while_the_cluster_is_being_opened_is_found(home, other, monkeypatch):
    def list_then_add(folder: Path) -> Sequence[Path]:
        monkeypatch.undo()
        found = hsm_folders(folder)
        add(other)
        return found

    monkeypatch.setattr("bridge.cluster.hsm_group.hsm_folders", list_then_add)
    with closing(Cluster(home)) as cluster:
        assert len(cluster.reachable_hsms()) == 2


def test_numbers_of_removed_hsms_are_not_reused(cluster):
    assert [hsm_lifecycle.remove(cluster, add(cluster)).number for _ in range(2)] == [1, 2]


def test_managing_processes_see_each_others_changes(cluster, other):
    added = [hsm_lifecycle.add(each) for each in (cluster, other, cluster)]
    assert [hsm.number for hsm in added] == [1, 2, 3]
    hsm_lifecycle.stop(other, added[0].identifier)
    hsm_lifecycle.remove(cluster, added[1].identifier)
    hsm_lifecycle.start(other, added[0].identifier)
    assert [hsm.membership.number for hsm in hsm_lifecycle.members(other)] == [0, 1, 3]


def test_old_password_on_one_hsm_gives_no_access_to_another(cluster):
    one = "0"
    two = add(cluster)
    hsm_lifecycle.stop(cluster, two)
    log_in(cluster, "admin").change_password(Role.CRYPTO_USER, "alice", b"new-password")
    hsm_lifecycle.stop(cluster, one)
    hsm_lifecycle.start(cluster, two)
    old = log_in(cluster, "alice")
    hsm_lifecycle.start(cluster, one)
    assert old.find({}) == []
    hsm_lifecycle.stop(cluster, two)
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        old.find({})


def test_failure_of_one_hsm_to_change_a_password_is_logged(cluster, caplog):
    """The old password still works there."""
    two = add(cluster)
    admin = log_in(cluster, "admin")
    fault_settings.order(cluster, two, fail="all", code="DEVICE_ERROR")
    admin.change_password(Role.CRYPTO_USER, "alice", b"new-password")
    assert "An HSM of the cluster did not do what the others did. The operation change_password failed" in caplog.text


def test_new_session_uses_hsms_that_were_added(cluster, other):
    add(cluster)
    assert len(other.open_session().hsms()) == 2


def test_login_uses_hsms_that_were_started(cluster, other):
    two = add(cluster)
    hsm_lifecycle.stop(cluster, two)
    admin = log_in(cluster, "admin")
    admin.delete_user(Role.CRYPTO_USER, "bob")
    hsm_lifecycle.start(cluster, two)
    assert log_in(other, "bob").user_name == "bob"
    with refused(ReturnCode.USER_ALREADY_LOGGED_IN, "logged in to another session"):
        admin.delete_user(Role.CRYPTO_USER, "bob")


@pytest.mark.parametrize(
    ("stop", "start"),
    [
        (hsm_lifecycle.stop, hsm_lifecycle.start),
        (partial(fault_settings.order, unreachable=True), fault_settings.order),
    ],
)
def test_returning_hsm_gets_the_current_tokens(cluster, stop, start):
    two = add(cluster)
    admin = log_in(cluster, "admin")
    admin.generate_token(Service.REGISTRATION)
    stop(cluster, two)
    admin.delete_tokens()
    kept = admin.generate_token(Service.USER)
    start(cluster, two)
    assert [[token.approval_data for token in hsm.tokens()] for hsm in cluster.reachable_hsms()] == [[kept], [kept]]


def test_new_hsm_gets_the_current_tokens(cluster):
    log_in(cluster, "admin").generate_token(Service.USER)
    add(cluster)
    one, two = cluster.reachable_hsms()
    assert one.tokens() == two.tokens() != []


def test_approval_is_used_up_on_an_hsm_that_refused_too(cluster):
    two = add(cluster)
    admin = log_in(cluster, "admin")
    create_carol_on_the_first_hsm(cluster, two, admin)
    approvers(cluster, Role.ADMIN, "one", "two")
    admin.set_quorum_value(Service.QUORUM, 2)
    admin.set_quorum_value(Service.USER, 2, approval(admin.generate_token(Service.QUORUM), "one", "two"))

    given = approval(admin.generate_token(Service.USER), "one", "two")
    admin.create_user(*CAROL, given)
    assert admin.partial_users() == []
    with refused(ReturnCode.QUORUM_FAILED, "it was used"):
        admin.create_user(Role.CRYPTO_USER, "dave", b"daves-password", given)


def test_last_change_of_a_key_wins(cluster):
    one = "0"
    two = add(cluster)
    alice = log_in(cluster, "alice")
    key = new_aes(alice, TOKEN=True)
    hsm_lifecycle.stop(cluster, two)
    alice.set_attributes(key, {Attribute.LABEL: "first"})
    hsm_lifecycle.stop(cluster, one)
    hsm_lifecycle.start(cluster, two)
    alice.set_attributes(key, {Attribute.LABEL: "second"})
    hsm_lifecycle.start(cluster, one)
    assert {alice.attributes(key)[Attribute.LABEL] for _ in range(4)} == {"second"}


def test_hsm_with_the_only_current_copy_of_a_key_cannot_be_removed(cluster):
    two = add(cluster)
    alice = log_in(cluster, "alice")
    key = new_aes(alice, TOKEN=True)
    hsm_lifecycle.stop(cluster, two)
    alice.set_attributes(key, {Attribute.LABEL: "new"})
    with refused(ReturnCode.ACTION_PROHIBITED, "only copy"):
        hsm_lifecycle.remove(cluster, "0")


def test_a_destroyed_key_does_not_come_back(cluster):
    one = "0"
    two = add(cluster)
    away = add(cluster)
    alice = log_in(cluster, "alice")
    key = new_aes(alice, TOKEN=True)
    hsm_lifecycle.stop(cluster, away)
    alice.destroy(key)
    add(cluster)
    hsm_lifecycle.remove(cluster, one)
    hsm_lifecycle.remove(cluster, two)
    hsm_lifecycle.start(cluster, away)
    assert alice.find({}) == []


@pytest.mark.parametrize("connected", [True, False])
def test_session_fails_over_from_a_removed_hsm(cluster, other, monkeypatch, connected):
    two = add(cluster)
    alice = other.open_session(SessionRules(min_hsms=1))
    alice.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    assert [new_aes(alice, TOKEN=True) for _ in range(4)]
    if not connected:
        for database in _DATABASES:
            database.disconnect()
    # The session has not noticed the removal.
    monkeypatch.setattr(other, "reachable_hsms", lambda: other.running)
    hsm_lifecycle.remove(cluster, two)
    assert [new_aes(alice, TOKEN=True) for _ in range(4)]


def test_files_of_an_interrupted_removal_are_deleted_later(cluster, home, monkeypatch, second):
    with monkeypatch.context() as patch:
        patch.setattr(hsm_lifecycle, "remove_files", lambda _: 1 / 0)  # as if the process was killed
        with pytest.raises(ZeroDivisionError):
            hsm_lifecycle.remove(cluster, second)
    assert len(hsm_lifecycle.members(cluster)) == 1
    assert list((home / "hsms").iterdir()) == []
    with refused(ReturnCode.ARGUMENTS_BAD):
        hsm_lifecycle.remove(cluster, second)


def test_session_key_on_a_new_hsm_survives_another_workers_call(cluster, other, home):
    state = SessionState(HomePresence(home))
    alice = cluster.open_session(state=state)
    at_other = other.open_session(state=state)
    add(cluster)
    alice.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    keys = [new_aes(alice) for _ in range(2)]
    assert at_other.find({}) == sorted(keys)


def test_a_new_key_is_used_at_once_by_another_process(cluster, other):
    add(cluster)
    here = log_in(cluster, "alice")
    there = log_in(other, "alice")
    there.sign(new_aes(here, TOKEN=True), MechanismType.AES_CMAC, b"data")
    key = new_aes(here, TOKEN=True)
    assert there.info(key).handle == key
    assert there.partial_keys([key]) == []


def test_key_is_not_created_if_too_few_hsms_accept_it(cluster):
    """An HSM does not accept a key if it lacks the owner, or is full."""
    two = add(cluster)
    create_carol_on_the_first_hsm(cluster, two, log_in(cluster, "admin"))
    carol = cluster.open_session()
    carol.login(*CAROL)
    with refused(ReturnCode.FUNCTION_FAILED, "at least 2 HSMs", "`hsmbridge user list`"):
        new_aes(carol, TOKEN=True)
    alice = log_in(cluster, "alice")
    new_aes(alice, TOKEN=True)
    fault_settings.order(cluster, two, full=True)
    with refused(ReturnCode.FUNCTION_FAILED, "at least 2 HSMs"):
        new_aes(alice, TOKEN=True)


def test_missing_user_is_added_only_with_the_same_password(cluster):
    two = add(cluster)
    admin = log_in(cluster, "admin")
    create_carol_on_the_first_hsm(cluster, two, admin)
    assert admin.partial_users() == ["crypto-user carol"]
    admin.create_user(Role.CRYPTO_USER, "dave", b"daves-password")
    with refused(ReturnCode.ARGUMENTS_BAD, "with another password"):
        admin.create_user(Role.CRYPTO_USER, "Carol", b"other-password")
    assert admin.partial_users() == ["crypto-user carol"]
    admin.create_user(Role.CRYPTO_USER, "Carol", b"carols-password")
    assert admin.partial_users() == []
    for _ in range(4):
        cluster.open_session().login(*CAROL)


def test_differences_between_copies_of_a_user_are_reported(cluster):
    two = add(cluster)
    admin = log_in(cluster, "admin")
    assert admin.unequal_users() == {}
    hsm_lifecycle.stop(cluster, two)
    guess_password(cluster, 5)
    hsm_lifecycle.start(cluster, two)
    assert admin.unequal_users() == {"crypto-user alice": ["locked"]}


def test_key_in_use_keeps_working_when_one_of_two_hsms_fails(cluster, second):
    """AWS checks availability only when a key is created or looked up."""
    alice = log_in(cluster, "alice")
    key = new_aes(alice, TOKEN=True)
    hsm_lifecycle.stop(cluster, second)
    assert alice.sign(key, MechanismType.AES_CMAC, b"data")
    with refused(ReturnCode.FUNCTION_FAILED, "availability requirements"):
        alice.find({})


def test_a_damaged_hsm_is_left_out_with_one_warning(cluster, home, caplog, second):
    cluster.close()
    (home / "hsms" / second / "hsm.db").write_bytes(b"no database")
    with closing(Cluster(home)) as later:
        assert len(later.reachable_hsms()) == 1
        later.invalidate()
        assert len(later.reachable_hsms()) == 1
    (warning,) = caplog.records
    assert second in warning.getMessage()


def test_copied_folder_of_an_hsm_is_left_out(cluster, home, caplog, second):
    cluster.close()
    shutil.copytree(home / "hsms" / second, home / "hsms" / "backup")
    with closing(Cluster(home)) as later:
        assert len(later.reachable_hsms()) == 2
    assert f"it is a copy of {second}" in caplog.text
