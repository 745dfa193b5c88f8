"""Wrong passwords count even while the HSM cannot write, and while other processes change the account."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

import pytest

from bridge.engine import Hsm, HsmError, ReturnCode, Role
from bridge.engine.limits import MAX_FAILED_LOGINS
from bridge.engine.operations import lockout
from engine.operations.guessing import guess
from support.engine.memory import Memory
from support.engine.samples import refused, run_after
from support.users import log_in


@contextmanager
def full_disk() -> Iterator[None]:
    """Make every change of a record fail."""

    def refuse(*_):
        raise HsmError(ReturnCode.DEVICE_MEMORY, "The disk is full.")

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Memory, "put", refuse)
        yield


@pytest.fixture
def read_only(hsm: Hsm) -> Iterator[Hsm]:
    hsm.read_only = True
    with full_disk():
        yield hsm


def test_read_only_hsm_locks_an_account_and_keeps_it_locked(read_only):
    guess(read_only, MAX_FAILED_LOGINS)
    for _ in range(2):
        with refused(ReturnCode.PIN_LOCKED):
            log_in(read_only, "alice")


def test_right_password_starts_the_count_of_a_read_only_hsm_anew(read_only):
    guess(read_only, MAX_FAILED_LOGINS - 1)
    log_in(read_only, "alice")

    guess(read_only, MAX_FAILED_LOGINS)
    with refused(ReturnCode.PIN_LOCKED):
        log_in(read_only, "alice")


def test_wrong_passwords_on_a_full_disk_count_later_and_right_ones_do_not(hsm):
    with full_disk():
        log_in(hsm, "alice")
        with refused(ReturnCode.DEVICE_MEMORY):
            hsm.open_session().login(Role.CRYPTO_USER, "alice", b"wrong-password")
        with refused(ReturnCode.DEVICE_MEMORY):
            log_in(hsm, "alice")

    guess(hsm, 1)
    assert hsm.user(Role.CRYPTO_USER, "alice").failures == 2


def test_right_password_is_refused_if_another_process_locks_the_account_meanwhile(hsm, open_hsm, monkeypatch):
    run_after(monkeypatch, lockout, "password_is_right", partial(guess, open_hsm(), MAX_FAILED_LOGINS))
    with refused(ReturnCode.PIN_LOCKED):
        log_in(hsm, "alice")


def test_user_who_is_deleted_before_a_failure_is_counted_stays_deleted(hsm, admin, monkeypatch):
    run_after(monkeypatch, lockout, "same_login", partial(admin.delete_user, Role.CRYPTO_USER, "bob"))
    guess(hsm, 1, "bob")
    assert hsm.find_user(Role.CRYPTO_USER, "bob") is None


def test_unknown_names_are_not_remembered(hsm):
    guess(hsm, 1, "nobody")
    assert list(hsm.uncounted_failures) == []
