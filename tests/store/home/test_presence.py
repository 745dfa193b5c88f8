"""Logins as other processes see them; tests/engine has the rule within one process."""

import os
import signal
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import pytest

from bridge.engine import ReturnCode, Role, Session
from bridge.store.home.presence import LOGINS
from store.processes import Process, processes
from support.engine.samples import code_of, refused
from support.server.daemon import is_alive
from support.users import PASSWORDS, log_in
from support.waiting import until

BUSY = ReturnCode.USER_ALREADY_LOGGED_IN
ALICE = Role.CRYPTO_USER, "alice", PASSWORDS["alice"]
CHANGE = "change_password", "alice", "alice-password"

FORKER = """
import json, os, sys
from pathlib import Path
from bridge.engine import HsmError, Role
from bridge.store import open_home

ALICE = Role.CRYPTO_USER, "alice", b"alice-password"
hsm = open_home(Path(sys.argv[1]))
session = hsm.open_session()
session.login(*ALICE)
commands = {"login": lambda: session.login(*ALICE), "change": lambda: session.change_password(*ALICE)}
commands |= {"logout": session.logout, "close": hsm.close, "pid": os.getpid, "exit": lambda: os._exit(0)}
reader, writer = os.pipe()
is_parent = os.fork()
for line in sys.stdin if is_parent else os.fdopen(reader):
    who, command = json.loads(line)
    if is_parent and who == "child":
        os.write(writer, line.encode())
        continue
    try:
        print(json.dumps({"ok": commands[command]()}), flush=True)
    except HsmError as error:
        print(json.dumps({"error": error.code.name, "message": error.message}), flush=True)
"""


@pytest.fixture
def forked(home: Path) -> Iterator[Process]:
    """A process that logged alice in and forked."""
    process = Process("-c", FORKER, str(home))
    child = process("child", "pid")
    yield process
    with suppress(ProcessLookupError):
        os.kill(child, signal.SIGKILL)
    process.kill()


def is_logged_in(admin: Session) -> bool:
    """Return whether alice is logged in to another session, which blocks a change of her password."""
    return {BUSY: True, None: False}[code_of(lambda: admin.change_password(*ALICE))]


def open_locks(home: Path) -> list[str]:
    targets = (Path(os.path.realpath(descriptor)) for descriptor in Path("/proc/self/fd").iterdir())
    return sorted(target.name for target in targets if target.parent == home / LOGINS)


@pytest.mark.parametrize("end", [lambda process: process("logout"), Process.kill], ids=["logout", "kill"])
def test_login_of_another_process_counts_until_it_ends(home, admin, end):
    with processes(home, 2) as both:
        for process in both:
            assert is_logged_in(admin)
            end(process)
        assert not is_logged_in(admin)


def test_check_keeps_the_login_although_it_drops_the_lock_briefly(home, session):
    with processes(home, 1) as (other,):
        for _ in range(3):
            assert code_of(lambda: session.change_password(*ALICE)) is code_of(lambda: other(*CHANGE)) is BUSY
        other("logout")
        session.change_password(*ALICE)
        other("login", "admin", "admin-password")
        with refused(BUSY):
            other(*CHANGE)
        session.close()
        other(*CHANGE)


def test_process_holds_one_lock_per_user_and_only_while_logged_in(hsm, home):
    sessions = [log_in(hsm, "alice") for _ in range(20)] + [log_in(hsm, "bob")]
    assert open_locks(home) == ["crypto-user.alice", "crypto-user.bob"]
    for session in sessions[1:] * 2:
        session.close()
    assert open_locks(home) == ["crypto-user.alice"]
    hsm.close()
    assert open_locks(home) == []


def test_concurrent_logins_and_logouts_lose_no_login(hsm, admin, session):
    with ThreadPoolExecutor(4) as pool:
        for future in [pool.submit(lambda: log_in(hsm, "alice").close()) for _ in range(40)]:
            assert is_logged_in(admin)
            future.result()
    session.logout()
    assert not is_logged_in(admin)


@pytest.mark.parametrize("put", [Path.touch, lambda folder: folder.symlink_to("/nowhere")], ids=["file", "link"])
def test_login_is_refused_if_its_lock_cannot_be_created(hsm, home, put):
    put(home / LOGINS)
    session = hsm.open_session()
    with refused(ReturnCode.TOKEN_NOT_PRESENT, str(home)):
        session.login(*ALICE)
    (home / LOGINS).unlink()
    session.login(*ALICE)


@pytest.mark.parametrize("exits", [False, True])
def test_fork_stays_logged_in_when_its_parent_logs_out_or_exits(forked, admin, exits):
    child = forked("child", "pid")
    if exits:
        forked.begin("parent", "exit")
        forked.process.wait()
    else:
        forked("parent", "logout")
    assert is_logged_in(admin)
    os.kill(child, signal.SIGKILL)
    until(lambda: not is_alive(child), "the fork ends")
    assert not is_logged_in(admin)


@pytest.mark.parametrize("end", ["logout", "close", "exit"])
def test_fork_does_not_end_the_login_of_its_parent(forked, admin, end):
    child = forked("child", "pid")
    forked.begin("child", end)
    until(lambda: not is_alive(child), "the fork ends") if end == "exit" else forked.end()
    assert is_logged_in(admin)
    forked("parent", "change")
    forked("parent", "logout")
    assert not is_logged_in(admin)


def test_new_login_in_a_fork_is_separate(forked, admin):
    forked("child", "logout")
    forked("child", "login")
    assert code_of(lambda: forked("parent", "change")) is code_of(lambda: forked("child", "change")) is BUSY
    forked("parent", "logout")
    assert is_logged_in(admin)
    forked("child", "change")
    forked("child", "logout")
    assert not is_logged_in(admin)
