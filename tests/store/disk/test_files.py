"""Replace files and create folders atomically."""

import errno
import fcntl
import os
import stat
from contextlib import suppress
from pathlib import Path
from unittest.mock import Mock

import pytest

from bridge.store.disk import private_files
from bridge.store.disk.private_files import draft_beside, draft_folder, replace_file
from support.needs import needs

OLD = b"old"
NEW = b"new and longer"


@pytest.fixture
def path(tmp_path: Path) -> Path:
    path = tmp_path / "file"
    path.write_bytes(OLD)
    path.chmod(0o664)
    return path


def mode(path: Path) -> int:
    return stat.S_IMODE(path.stat().st_mode)


@pytest.mark.parametrize(("private", "expected"), [(True, 0o600), (False, 0o664)])
def test_a_file_keeps_its_mode_unless_it_is_private(path, private, expected):
    replace_file(path, NEW, private=private)
    assert path.read_bytes() == NEW
    assert mode(path) == expected
    assert [each.name for each in path.parent.iterdir()] == ["file"]


@needs("root")
def test_a_file_keeps_its_owner(path):
    os.chown(path, 1234, 2345)
    replace_file(path, NEW)
    assert path.stat().st_uid == 1234
    assert path.stat().st_gid == 2345


@pytest.mark.parametrize("content", [NEW, b""])
def test_file_that_cannot_be_replaced_is_overwritten_in_place(path, content, monkeypatch):
    monkeypatch.setattr(private_files, "write_new", Mock(side_effect=OSError(errno.EROFS, "the folder is read-only")))
    before = path.stat().st_ino
    replace_file(path, content)
    assert path.read_bytes() == content
    assert mode(path) == 0o600
    assert path.stat().st_ino == before
    with pytest.raises(OSError, match="read-only"):
        replace_file(path.with_name("new"), content)


def test_failed_write_keeps_the_old_file(path, monkeypatch):
    monkeypatch.setattr(os, "fsync", Mock(side_effect=OSError(errno.ENOSPC, "full")))
    with pytest.raises(OSError, match="full"):
        replace_file(path, NEW)
    assert path.read_bytes() == OLD
    assert [each.name for each in path.parent.iterdir()] == ["file"]


def test_only_drafts_of_killed_processes_are_removed(tmp_path):
    others = [tmp_path / name for name in (".hsmbridge-20261221", ".hsmbridge-unfinished-business", ".home")]
    left = tmp_path / f".hsmbridge-unfinished-{'0f' * 8}"
    for folder in (*others, left):
        folder.mkdir()
        (folder / "file").touch()
    draft_beside(left).touch()
    with draft_folder(tmp_path / "one") as one:
        assert not left.exists()
        (one / "file").touch()
        with draft_folder(tmp_path / "two") as two:
            assert {*tmp_path.iterdir()} == {*others, one, two}
            two.rename(tmp_path / "two")
    assert (tmp_path / "two").is_dir()


def test_the_search_for_abandoned_drafts_leaves_the_lock_of_a_new_draft_to_its_owner(tmp_path, monkeypatch):
    not_yet_locked = tmp_path / f".hsmbridge-unfinished-{'0f' * 8}"
    not_yet_locked.mkdir()
    locked = []
    flock = fcntl.flock

    def recording_flock(descriptor, operation):
        locked.append(os.fstat(descriptor).st_ino)
        flock(descriptor, operation)

    monkeypatch.setattr(fcntl, "flock", recording_flock)
    with draft_folder(tmp_path / "home") as own:
        assert own.stat().st_ino in locked
        assert not_yet_locked.stat().st_ino not in locked


def test_an_old_empty_draft_is_removed(tmp_path):
    left = tmp_path / f".hsmbridge-unfinished-{'0f' * 8}"
    left.mkdir()
    os.utime(left, (0, 0))

    with draft_folder(tmp_path / "home"):
        assert not left.exists()


def test_draft_is_removed_after_an_error(tmp_path):
    with suppress(ZeroDivisionError), draft_folder(tmp_path / "one") as one:
        (one / "file").touch()
        raise ZeroDivisionError
    assert not [*tmp_path.iterdir()]
