"""Folders that are not a home, or that cannot be used as one."""

import os
import re
import shutil
import sqlite3
import tempfile
from contextlib import closing
from pathlib import Path

import pytest

from bridge.engine import HsmError, ReturnCode
from bridge.store import create_home, default_home, open_home
from bridge.store.database.schema import VERSION
from support import forking
from support.engine.samples import refused
from support.needs import needs
from support.tampering import assert_home_is_refused, execute, new_home, opened
from support.users import log_in
from support.waiting import PATIENCE

FILES = "master.key", "hsm.db", "generation"


def test_missing_or_empty_folder_is_not_a_home(tmp_path):
    for folder in (tmp_path / "none", tmp_path):
        with refused(ReturnCode.TOKEN_NOT_PRESENT, "hsmbridge init", "HSMBRIDGE_HOME", str(folder)):
            open_home(folder)
    assert list(tmp_path.iterdir()) == []


def test_file_in_place_of_the_folder_is_refused_and_kept(tmp_path):
    path = tmp_path / "file"
    path.write_text("content")
    with refused(ReturnCode.TOKEN_NOT_PRESENT):
        open_home(path)
    with refused(ReturnCode.ACTION_PROHIBITED):
        new_home(path)
    assert path.read_text() == "content"


def test_home_is_created_in_a_new_empty_or_linked_folder(tmp_path):
    (tmp_path / "empty").mkdir()
    (tmp_path / "real").mkdir()
    (tmp_path / "link").symlink_to("real")
    for name in ("empty", "new", "deep/down/new", "link"):
        with opened(new_home(tmp_path / name).resolve()) as hsm:
            log_in(hsm, "alice")
    assert {path.name for path in tmp_path.iterdir()} == {"empty", "new", "deep", "real", "link"}


def test_existing_home_is_not_overwritten(home):
    before = {path.name: path.read_bytes() for path in home.iterdir()}
    with refused(ReturnCode.ACTION_PROHIBITED, str(home), "--home"):
        new_home(home)
    assert {path.name: path.read_bytes() for path in home.iterdir()} == before


@pytest.mark.parametrize("wrong", [{"password": b"short"}, {"admin_password": b"short"}, {"user": "a b"}])
def test_invalid_user_leaves_no_files(tmp_path, wrong):
    with pytest.raises(HsmError) as caught:
        create_home(tmp_path / "home", **{"admin_password": b"x" * 8, "user": "alice", "password": b"x" * 8} | wrong)
    assert b"short" not in caught.value.message.encode()
    assert list(tmp_path.iterdir()) == []


def test_home_is_created_beside_a_configuration_file(tmp_path):
    (tmp_path / "cloudhsm-jce.cfg").write_text("{}")
    new_home(tmp_path)
    open_home(tmp_path).close()
    assert (tmp_path / "cloudhsm-jce.cfg").read_text() == "{}"
    assert tmp_path.stat().st_mode & 0o777 == 0o700
    with pytest.raises(HsmError, match="not empty"):
        new_home(tmp_path)


@pytest.mark.parametrize("configured", [False, True])
def test_only_one_of_several_concurrent_creations_succeeds(tmp_path, configured):
    program = (
        "import sys; from pathlib import Path\n"
        "from bridge.engine import HsmError; from bridge.store import create_home\n"
        "secrets = dict(admin_password=b'admin-password', password=b'alice-password')\n"
        "sys.stdin.read()\n"
        "try: create_home(Path(sys.argv[1]), user='alice', **secrets)\n"
        "except HsmError as error: sys.exit(error.code)"
    )
    home = tmp_path / "home"
    if configured:
        home.mkdir()
        (home / "cloudhsm-jce.cfg").write_text("{}")
    closed, starter = os.pipe()
    makers = [forking.start(["-c", program, str(home)], os.environ, stdin=closed, stderr=2) for _ in range(4)]
    os.close(closed)
    os.close(starter)
    assert sorted(process.wait(PATIENCE) for process in makers) == [0, *[ReturnCode.ACTION_PROHIBITED] * 3]
    assert [path.name for path in tmp_path.iterdir()] == ["home"]
    with opened(home) as hsm:
        log_in(hsm, "alice")


@pytest.mark.parametrize("version", [VERSION + 1, VERSION + 7, 10**9])
def test_newer_schema_is_refused(home, version):
    execute(home, "UPDATE schema_version SET version = ?", [version])
    before = execute(home, "SELECT * FROM hsm")
    with refused(ReturnCode.TOKEN_NOT_PRESENT, f"schema version {version}", f"versions up to {VERSION}"):
        open_home(home)
    assert execute(home, "SELECT * FROM hsm") == before


def test_foreign_database_is_refused_and_kept(home):
    (home / "hsm.db").unlink()
    with closing(sqlite3.connect(home / "hsm.db")) as connection, connection:
        connection.execute("CREATE TABLE recipes (name TEXT)")
        connection.execute("INSERT INTO recipes VALUES ('soup')")
    assert_home_is_refused(home)
    assert execute(home, "SELECT * FROM recipes") == [("soup",)]
    assert execute(home, "SELECT name FROM sqlite_master") == [("recipes",)]


@pytest.mark.parametrize("content", [b"", b"text", b"x" * 100_000, b"SQLite format 3\x00" + bytes(1000)], ids=len)
def test_file_that_is_not_a_database_is_refused(home, content):
    """An empty file does not count as a new HSM: its keys would be lost silently."""
    (home / "hsm.db").write_bytes(content)
    assert_home_is_refused(home)


def test_database_that_stays_locked_times_out(home, monkeypatch):
    monkeypatch.setattr("bridge.store.disk.sqlite._WAIT_SECONDS", 0.2)
    with closing(sqlite3.connect(home / "hsm.db")) as connection:
        connection.execute("BEGIN IMMEDIATE")
        with refused(ReturnCode.FUNCTION_FAILED, "another process", str(home)):
            open_home(home)
        connection.rollback()
    open_home(home).close()


AS_NOBODY = """
import os, sys
from pathlib import Path
from bridge.engine import HsmError, Role
from bridge.store import create_home, open_home

if os.geteuid() == 0:
    os.setgroups([]); os.setgid(65534); os.setuid(65534)
home = Path(sys.argv[1])
try:
    if not os.path.lexists(home):
        create_home(home, admin_password=b"admin-password", user="alice", password=b"alice-password")
    session = open_home(home).open_session()
    session.login(Role.CRYPTO_USER, "alice", b"alice-password")
    print(session.find({}))
    session.destroy(1)
except HsmError as error:
    print(error.code.name, error.message)
"""


@needs("ordinary user")
@pytest.mark.parametrize(
    ("modes", "name", "output"),
    [
        ({"home": 0}, "home", "TOKEN_NOT_PRESENT The home PATH cannot be used: Permission denied"),
        *(({f"home/{file}": 0}, "home", "TOKEN_(NOT_PRESENT|WRITE_PROTECTED) .*PATH") for file in FILES),
        ({"home/hsm.db": 0o400, "home/generation": 0o400, "home": 0o500}, "home", r"\[\]\nTOKEN_WRITE_PROTECTED"),
        ({".": 0o555}, "new", "TOKEN_(NOT_PRESENT|WRITE_PROTECTED) .*Permission denied"),
    ],
)
def test_missing_permission_is_reported(home, modes, name, output):
    with tempfile.TemporaryDirectory() as text:  # another user cannot reach pytest's folders
        folder = shutil.copytree(home, Path(text) / "home").parent
        for path in (folder, *folder.rglob("*")) if os.geteuid() == 0 else ():
            os.chown(path, 65534, 65534)
        for each, mode in modes.items():
            (folder / each).chmod(mode)
        done = forking.run(["-c", AS_NOBODY, str(folder / name)], {})
    assert re.match(output, done.stdout.replace(str(folder / name), "PATH")), done
    assert done.stderr == ""


def test_variable_names_the_default_home_unless_it_is_empty(tmp_path, monkeypatch):
    monkeypatch.setenv("HSMBRIDGE_HOME", str(tmp_path))
    assert default_home() == tmp_path
    monkeypatch.setenv("HSMBRIDGE_HOME", "")
    assert default_home().name == "hsmbridge"
    assert default_home().is_absolute()
