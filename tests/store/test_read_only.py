"""Homes that can only be read: what only reads works, and everything else is refused."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest
from mounting import mount_namespace

PRELUDE = """
import os, shutil, subprocess, sys, time
from contextlib import contextmanager
from pathlib import Path
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Role
from bridge.server.daemon import Service, serve_in_background
from bridge.server.home_lock import is_served
from bridge.store import open_home, read_only
from bridge.store.audit_reading import read_audit, verify_audit

home = Path(sys.argv[1])
AES = {Attribute.VALUE_LEN: 16, Attribute.ENCRYPT: True}

def log_in(hsm):
    session = hsm.open_session()
    session.login(Role.CRYPTO_USER, "alice", b"alice-password")
    return session

def mount(*options):
    subprocess.run(["mount", *options, str(home)], check=True)

def refused(work, *arguments):
    try:
        work(*arguments)
    except HsmError as error:
        return error
    raise AssertionError("it was not refused")

hsm = open_home(home)
session = log_in(hsm)
key = session.generate_key(MechanismType.AES_KEY_GEN, {**AES, Attribute.TOKEN: True, Attribute.LABEL: "kept"})
"""

READ_ONLY = """
mount("--bind", str(home))
mount("-o", "remount,ro,bind")
"""


def run(home: Path, program: str) -> None:
    """Run a program that may mount; needs root or user namespaces."""
    command = [*mount_namespace(), sys.executable, "-c", PRELUDE + program + "\nprint('done')", str(home)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout.strip()) == (0, "done"), done.stdout + done.stderr


def test_what_only_reads_works(home: Path) -> None:
    run(
        home,
        """
hsm.close()
(home / "serve.lock").touch()
files = sorted(home.iterdir())
"""
        + READ_ONLY
        + """
before = verify_audit(home, lambda: None)
assert before == len(list(read_audit(home))) > 3
hsm = open_home(home)
error = refused(hsm.open_session().login, Role.CRYPTO_USER, "alice", b"wrong-password")
assert error.code is ReturnCode.PIN_INCORRECT, error.message
session = log_in(hsm)
assert session.find({}) == [key]
assert session.encrypt(key, MechanismType.AES_ECB, bytes(16))
for work in (
    lambda: session.destroy(key),
    lambda: session.set_attributes(key, {Attribute.LABEL: "other"}),
    lambda: session.generate_key(MechanismType.AES_KEY_GEN, AES),
):
    error = refused(work)
    assert error.code is ReturnCode.TOKEN_WRITE_PROTECTED and "read-only" in error.message, error.message
session.close()
hsm.close()
assert not is_served(home)
assert verify_audit(home, lambda: None) == before
assert "`hsmbridge java`" in refused(serve_in_background, home, Service(1), lambda: None).message
assert sorted(home.iterdir()) == files
""",
    )


def test_a_cluster(home: Path) -> None:
    run(
        home,
        """
from bridge.cluster import Cluster, backup, members
members.add(Cluster(home))
hsm.close()
"""
        + READ_ONLY
        + """
cluster = Cluster(home)
session = log_in(cluster)
assert session.find({}) == [key]
assert session.encrypt(key, MechanismType.AES_ECB, bytes(16))
assert len(members.members(cluster)) == 2
for work in (lambda: members.add(cluster), lambda: members.stop(cluster, "127.0.1.1"), lambda: session.destroy(key)):
    error = refused(work)
    assert error.code is ReturnCode.TOKEN_WRITE_PROTECTED and "read-only" in error.message, error.message
backup.restore(backup.take(cluster), home.parent / "clone", None, lambda *_: None)
assert log_in(Cluster(home.parent / "clone")).encrypt(key, MechanismType.AES_ECB, bytes(16))
""",
    )


def test_what_must_be_recorded_is_refused(home: Path) -> None:
    run(
        home,
        """
admin = hsm.open_session()
admin.login(Role.ADMIN, "admin", b"admin-password")
admin.configure(audit_crypto=True)
hsm.close()
"""
        + READ_ONLY
        + """
session = log_in(open_home(home))
assert refused(session.encrypt, key, MechanismType.AES_ECB, bytes(16)).code is ReturnCode.TOKEN_WRITE_PROTECTED
""",
    )


def test_wrong_passwords_count_until_a_right_one(home: Path) -> None:
    run(
        home,
        "hsm.close()"
        + READ_ONLY
        + """
hsm = open_home(home)
for _ in range(2):
    log_in(hsm).close()
    for _ in range(4):
        assert refused(hsm.open_session().login, Role.CRYPTO_USER, "alice", b"wrong").code is ReturnCode.PIN_INCORRECT
refused(hsm.open_session().login, Role.CRYPTO_USER, "alice", b"wrong")
assert refused(log_in, hsm).code is ReturnCode.PIN_LOCKED
""",
    )


def test_others_may_write_it_meanwhile(home: Path) -> None:
    """As the host of a container does that has the home mounted read-only."""
    run(
        home,
        """
inside = home.parent / "inside"
inside.mkdir()
hsm.close()
subprocess.run(["mount", "--bind", str(home), str(inside)], check=True)
subprocess.run(["mount", "-o", "remount,ro,bind", str(inside)], check=True)
length = verify_audit(inside, lambda: None)
pauses = iter([lambda: log_in(open_home(home))])
assert next(read_audit(inside, length, pause=lambda: next(pauses)())).sequence == length
reading = log_in(open_home(inside))
assert reading.find({}) == [key]
for _ in range(3):
    hsm = open_home(home)
    session = log_in(hsm)
    made = [session.generate_key(MechanismType.AES_KEY_GEN, {**AES, Attribute.TOKEN: True}) for _ in range(2)]
    assert set(made) < set(reading.find({}))
    session.destroy(made[0])
    assert made[0] not in reading.find({})
    hsm.close()
    assert reading.encrypt(made[1], MechanismType.AES_ECB, bytes(16))
assert verify_audit(inside, lambda: None)
""",
    )


def test_what_is_written_in_the_same_tick_of_the_clock_is_seen(home: Path) -> None:
    run(
        home,
        """
hsm.close()
copy = home.parent / "read-only"
copy.mkdir()
subprocess.run(["mount", "--bind", str(home), str(copy)], check=True)
subprocess.run(["mount", "-o", "remount,ro,bind", str(copy)], check=True)
now = time.time_ns() + 10**11
read_only._stamp = lambda _files: ((1, 1, now),)
reading = log_in(open_home(copy))
assert reading.find({}) == [key]
log_in(open_home(home)).destroy(key)
assert reading.find({}) == []
""",
    )


@pytest.mark.parametrize("index", [True, False])
def test_a_log_that_was_left_behind_is_read_or_named(home: Path, index: bool) -> None:
    """A process that was killed has left its last changes in the log."""
    run(
        home,
        f"""
copy = home.parent / "copy"
shutil.copytree(home, copy)
hsm.close()
home = copy
if not {index}:
    (home / "hsm.db-shm").unlink()
"""
        + READ_ONLY
        + f"""
if {index}:
    assert log_in(open_home(home)).find({{}}) == [key]
    assert verify_audit(home, lambda: None)
else:
    for work in (open_home, lambda home: verify_audit(home, lambda: None), lambda home: list(read_audit(home))):
        error = refused(work, home)
        assert error.code is ReturnCode.TOKEN_WRITE_PROTECTED and "hsm.db-wal" in error.message, error.message
""",
    )


def test_a_half_copied_key_does_not_count_where_nobody_can_finish_it(home: Path) -> None:
    run(
        home,
        """
from bridge.cluster import Cluster, members
from bridge.engine import SessionRules

hsm.close()
cluster = Cluster(home)
members.add(cluster)
session = cluster.open_session(SessionRules(local=True))
session.login(Role.CRYPTO_USER, "alice", b"alice-password")
session.generate_key(MechanismType.AES_KEY_GEN, {**AES, Attribute.TOKEN: True})
cluster.close()
"""
        + READ_ONLY
        + """
assert log_in(Cluster(home)).find({}) == [key]
""",
    )
