"""A home on a full disk, which is a small tmpfs; test_mounted_disks.py runs these tests."""

import json
import os
import subprocess
import sys
from contextlib import suppress
from itertools import count
from pathlib import Path

import pytest

from bridge.cluster import Cluster, backups
from bridge.engine import Attribute, ReturnCode, Role
from bridge.store import open_home, read_audit, verify_audit
from bridge.store.home.stored_counts import read_uses
from support.cli.command import ALICE, process, run
from support.engine.samples import code_of, new_aes, refused
from support.tampering import new_home
from support.users import PASSWORDS, log_in


@pytest.fixture
def disk(tmp_path: Path, request: pytest.FixtureRequest) -> Path:
    disk = tmp_path / "disk"
    disk.mkdir()
    subprocess.run(
        ["mount", "-t", "tmpfs", "-o", f"size={getattr(request, 'param', '700k')}", "tmpfs", disk], check=True
    )
    return disk


def fill(disk: Path) -> None:
    with (disk / "ballast").open("wb", buffering=0) as file, suppress(OSError):
        while True:
            file.write(bytes(512))


def disk_is_full(disk: Path):
    return refused(ReturnCode.DEVICE_MEMORY, "full", str(disk))


def test_change_that_does_not_fit_is_refused_and_the_rest_stays(disk):
    session = log_in(open_home(new_home(disk / "home")), "alice")
    labels = {}
    for _ in range(4):
        with disk_is_full(disk):
            for label in map(str, count(len(labels))):
                labels[new_aes(session, TOKEN=True, LABEL=label)] = label
    assert len(labels) > 10
    assert session.find({}) == sorted(labels)
    # Without the source, mount would repeat the old options, with a user id from outside the user namespace.
    subprocess.run(["mount", "-o", "remount,size=4M", "tmpfs", disk], check=True)
    labels[new_aes(session, TOKEN=True, LABEL="again")] = "again"
    for each in (session, log_in(open_home(disk / "home"), "alice")):
        assert {handle: each.attributes(handle)[Attribute.LABEL] for handle in each.find({})} == labels


def test_operation_that_cannot_be_audited_is_refused(disk):
    home = new_home(disk / "home")
    first = log_in(open_home(home), "alice")
    hsm = open_home(home)
    sessions = []
    handle = new_aes(first, TOKEN=True)
    fill(disk)
    assert first.attributes(handle)
    with disk_is_full(disk):
        for _ in range(1000):
            sessions.append(hsm.open_session())
            sessions[-1].login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
    assert not sessions.pop().logged_in
    assert len(list(read_audit(home))) == 7 + len(sessions)
    for call in (
        lambda: log_in(open_home(home), "alice"),
        lambda: first.destroy(handle),
        lambda: first.wrap(handle, 1, handle),
    ) * 3:
        with disk_is_full(disk):
            call()
    (disk / "ballast").unlink()
    new_aes(first, TOKEN=True)
    assert verify_audit(home, lambda: None) == 8 + len(sessions)


@pytest.mark.parametrize("disk", ["4k", "48k"], indirect=True)
def test_home_that_does_not_fit_is_not_created(disk, home):
    taken = backups.take(Cluster(home))
    for create in (new_home, lambda folder: backups.restore(taken, folder, None, lambda *_: None)):
        with disk_is_full(disk):
            create(disk / "home")
        assert list(disk.iterdir()) == []


@pytest.mark.parametrize("disk", ["100k"], indirect=True)
def test_twin_that_does_not_fit_names_its_home_and_leaves_nothing(disk, tmp_path):
    file = tmp_path / "users.json"
    file.write_text('{"username": "alice", "role": "crypto-user"}')
    login = {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password", "HSM_USER": "alice", "HSM_PASSWORD": "a-password"}

    result = run(disk / "new/home", login, "init", "--twin", file)

    assert f"The disk that holds the home {disk}/new/home is full" in result.stderr
    assert list(disk.iterdir()) == []


def test_wrong_passwords_are_counted_in_memory_while_the_disk_is_full(disk):
    hsm = open_home(new_home(disk / "home"))
    fill(disk)
    for _ in range(40):
        assert code_of(lambda: hsm.open_session().login(Role.CRYPTO_USER, "alice", b"wrong-password"))
    (disk / "ballast").unlink()
    with refused(ReturnCode.PIN_LOCKED):
        log_in(hsm, "alice")


@pytest.mark.parametrize("disk", ["4M"], indirect=True)
@pytest.mark.parametrize("free", [100, 300, 1000], ids="{} KiB free".format)
def test_counters_leave_the_last_space_to_the_hsm(disk, free):
    home = new_home(disk / "home")
    fill(disk)
    os.truncate(disk / "ballast", (disk / "ballast").stat().st_size - free * 1024)

    assert run(home, ALICE, "keys").exit_code == 0
    assert [file for file in (home / "uses").iterdir() if file.stat().st_size] == []
    assert "lost-observations" in run(home, {}, "report").stdout

    (disk / "ballast").unlink()
    assert process(home, ALICE, "keys").returncode == 0
    assert read_uses(home)
    assert "lost-observations" not in run(home, {}, "report").stdout


def test_home_is_created_on_a_mount_point(disk):
    """Containers mount a volume at the home's own path."""
    handle = new_aes(log_in(open_home(new_home(disk)), "alice"), TOKEN=True)
    assert log_in(open_home(disk), "alice").find({}) == [handle]
    assert all(path.stat().st_mode & 0o777 == (0o700 if path.is_dir() else 0o600) for path in (disk, *disk.rglob("*")))
    assert list(disk.parent.iterdir()) == [disk]


@pytest.mark.parametrize("disk", ["2M"], indirect=True)
def test_temporary_names_its_full_folder_and_goes_on(disk):
    command = [sys.executable, "-m", "bridge.cli", "temporary"]
    streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen(command, env={**os.environ, "TMPDIR": str(disk)}, **streams) as temporary:

        def ask(request: str) -> dict[str, str]:
            print(request, file=temporary.stdin, flush=True)
            return json.loads(temporary.stdout.readline())

        name = Path(ask("")["home"]).name
        fill(disk)
        errors = [ask(request)["error"] for request in ("", f"{name} endpoint", f"{name} pkcs11")]
        (disk / "ballast").unlink()
        afterwards = [ask(request) for request in ("", f"{name} endpoint", f"{name} pkcs11")]

    assert [error for error in errors if f"{disk} is full" not in error] == []
    assert [answer for answer in afterwards if "error" in answer] == []
