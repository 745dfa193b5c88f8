"""The tools start from an archive of their classes, and work the same without one."""

import os
import shutil
import subprocess
import sys
import zipfile
from functools import partial
from pathlib import Path

import pytest

from bridge.jvm import class_archive, find_jdk, jar_path
from bridge.jvm.class_archive import ARCHIVE, archive_for
from support.jvm.tools import EC_PAIR, SECRETS, STORE, STOREPASS
from support.waiting import PATIENCE, until


@pytest.fixture
def cache(tmp_path, monkeypatch) -> Path:
    folder = tmp_path / "caché of alice"
    monkeypatch.setenv("HSMBRIDGE_CACHE", str(folder))
    monkeypatch.delenv("JAVA_TOOL_OPTIONS", raising=False)
    monkeypatch.delenv("_JAVA_OPTIONS", raising=False)
    return folder


def with_cache(tools, cache):
    return tools.changed(HSMBRIDGE_CACHE=str(cache), JAVA_TOOL_OPTIONS=None, _JAVA_OPTIONS=None)


def keytool(tools, *arguments, code=0):
    return tools.hosted("keytool", *arguments, *STORE, code=code, quick=False)


def mapped_files(tools) -> str:
    """Return what keytool has mapped while it asks for a password. A JVM unmaps an archive that does not fit."""
    command = [sys.executable, "-m", "bridge.cli", "keytool", "-list", *STORE[:-2]]
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen(command, cwd=tools.folder, env=tools.environment, **pipes) as process:
        assert process.stderr.read(1)
        mapped = Path(f"/proc/{process.pid}/maps").read_text()
        process.communicate(f"{STOREPASS}\n".encode(), timeout=PATIENCE)
    assert process.returncode == 0
    return mapped


def test_the_life_of_an_archive(any_tools, cache):
    tools = with_cache(any_tools, cache)
    keytool(tools, *EC_PAIR)
    (folder,) = (cache / "classes").iterdir()
    keytool(tools, "-list", "-alias", "missing", code=1)
    assert [file.suffix for file in folder.iterdir()] == [".classes"]

    unused, used, foreign = (folder.with_name(name) for name in (f"keytool-{0:016}", f"jarsigner-{0:016}", "mine"))
    for each in (unused, used, foreign):
        each.mkdir()
    for each in (unused, foreign):
        os.utime(each, (0, 0))

    without_archive = keytool(tools, "-list")
    archive = folder / ARCHIVE
    until(archive.exists, "the archive is made")
    assert set(folder.parent.iterdir()) == {folder, used, foreign}
    assert [path.stat().st_mode & 0o077 for path in (folder.parent, folder, archive)] == [0, 0, 0]

    content = archive.read_bytes()
    assert b"io/hsmbridge/spi/HsmKeyStoreSpi" in content
    assert [secret for secret in SECRETS if secret.encode() in content] == []
    assert str(archive) in mapped_files(tools)
    assert keytool(tools, "-list") == without_archive
    assert keytool(tools, "-J-Xmx40g", "-list") == without_archive  # too large for the archive's short pointers

    half = len(content) // 2
    for damaged in (b"", content[:half], content[:half].ljust(len(content), b"\xff")):
        archive.write_bytes(damaged)
        assert keytool(tools, "-list") == without_archive


def test_jarsigner_gets_an_archive_and_removes_an_unfinished_one(tools, cache):
    keytool(tools, *EC_PAIR)
    with zipfile.ZipFile(tools.folder / "small.jar", "w") as jar:
        jar.writestr("entry", "text")
    sign = partial(with_cache(tools, cache).hosted, "jarsigner", *STORE, "small.jar", "new", quick=False)
    sign()
    (folder,) = cache.glob("classes/jarsigner-*")
    (folder / "killed.draft").touch()

    sign()

    until((folder / ARCHIVE).exists, "the archive is made")
    assert list(folder.glob("*.draft")) == []


def test_runs_with_the_same_process_number_have_lists_of_their_own(cache):
    first = archive_for("keytool", find_jdk(), [])
    second = archive_for("keytool", find_jdk(), [])
    assert first.listing != second.listing


def test_a_tool_works_if_the_cache_cannot_be_made(tools, cache):
    cache.write_text("a file")
    output = keytool(with_cache(tools, cache), *EC_PAIR)
    assert "cach" not in output
    assert list(tools.keys()) == ["new"]


def test_a_list_that_cannot_be_written_is_not_asked_for(cache):
    archive = archive_for("keytool", find_jdk(), [])
    shutil.rmtree(cache)
    assert archive.jvm_options() == []


@pytest.mark.parametrize(("below", "mode"), [("classes", 0o750), (".", 0o777), ("..", 0o777)])
def test_no_archive_comes_from_where_others_have_rights(cache, below, mode):
    assert archive_for("keytool", find_jdk(), [])
    (cache / below).chmod(mode)
    assert archive_for("keytool", find_jdk(), []) is None


@pytest.mark.parametrize("name", ["a:b", "%p", "\udcff"])
def test_no_archive_is_at_a_path_that_the_jvm_would_misread(cache, monkeypatch, name):
    monkeypatch.setenv("HSMBRIDGE_CACHE", str(cache / name))
    assert archive_for("keytool", find_jdk(), []) is None


@pytest.mark.parametrize("option", ["-Xshare:off", "-XX:SharedArchiveFile=own.jsa", "--patch-module=a=b"])
def test_the_users_own_options_come_first(cache, monkeypatch, option):
    assert archive_for("keytool", find_jdk(), ["-Duser.language=en"])
    assert archive_for("keytool", find_jdk(), [option]) is None
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", f"-Da=b {option}")
    assert archive_for("keytool", find_jdk(), []) is None


def test_another_jar_of_the_same_size_and_time_gets_another_archive(cache, monkeypatch, tmp_path):
    jar = tmp_path / "hsmbridge.jar"
    monkeypatch.setattr(class_archive, "jar_path", lambda: jar)
    folders = []
    for end in (b"1", b"1", b"2"):
        jar.write_bytes(jar_path().read_bytes() + end)
        os.utime(jar, (0, 0))
        folders.append(archive_for("keytool", find_jdk(), []).listing.parent)
    assert folders[0] == folders[1] != folders[2]
