"""Files are private, binary and replaceable on every system."""

import errno
import logging
import os
import threading
from contextlib import closing

import pytest

from bridge.cluster import Cluster
from bridge.engine import HsmError, ReturnCode
from bridge.locate.default_hsm import platform_home
from bridge.store import create_home
from bridge.store.disk.private_files import make_folder, replace_file, write_new
from bridge.system import files, users
from bridge.text import file_bytes
from platforms import writer

NOT_TEXT = b"\n\r\n\x1a\0\xff"


def new_home(home):
    create_home(home, admin_password=b"password-of-admin", user=writer.USER, password=writer.PASSWORD)


@pytest.fixture
def used_home(folder):
    new_home(folder / "home")
    with closing(Cluster(folder / "home")) as cluster:
        writer.log_in(cluster).find({})
        yield folder / "home"


def test_a_file_keeps_its_bytes(folder):
    write_new(folder / "file", NOT_TEXT)

    assert (folder / "file").stat().st_size == len(NOT_TEXT)
    assert file_bytes(folder / "file") == NOT_TEXT


def test_a_new_folder_and_its_new_parent_belong_to_this_user_alone(folder):
    make_folder(folder / "parent/child")
    new = [folder / "parent", folder / "parent/child"]

    assert [users.access_of_others(each) for each in new] == ["", ""]
    assert {users.owner_name(each) for each in new} == {users.user_name()}


def test_a_private_folder_is_created_only_once(folder):
    files.make_private_folder(folder / "private")
    files.make_private_folder(folder / "private", exist_ok=True)

    with pytest.raises(FileExistsError):
        files.make_private_folder(folder / "private")


def test_a_folder_is_refused_as_a_folder(folder):
    with pytest.raises(IsADirectoryError):
        file_bytes(folder)


def test_a_file_is_replaced_once_its_reader_has_closed_it(folder):
    (folder / "file").write_bytes(b"old")
    (folder / "draft").write_bytes(b"new")

    with (folder / "file").open("rb") as reader:
        closer = threading.Timer(0.1, reader.close)
        closer.start()
        files.replace(folder / "draft", folder / "file")
        closer.join()
    assert (folder / "file").read_bytes() == b"new"


def test_a_folder_with_entries_is_not_replaced(folder):
    (folder / "draft").mkdir()
    (folder / "target/entry").mkdir(parents=True)

    with pytest.raises(OSError, match="target") as refusal:
        files.replace(folder / "draft", folder / "target")
    assert refusal.value.errno in (errno.ENOTEMPTY, errno.EEXIST)


def test_an_open_file_can_be_removed_and_its_name_used_again(folder):
    path = folder / "file"
    with open(files.open_file(path, os.O_RDWR | os.O_CREAT), "r+b") as old:
        assert not files.is_removed(old.fileno(), path)
        files.remove_open_file(path)
        write_new(path, b"new")

        assert files.is_removed(old.fileno(), path)


def test_a_home_can_be_made_in_the_empty_working_folder(folder):
    (folder / "empty").mkdir()
    os.chdir(folder / "empty")
    new_home(folder / "empty")

    assert (folder / "empty/master.key").is_file()
    assert users.access_of_others(folder / "empty") == ""


@pytest.mark.windows
def test_the_default_home_is_among_the_users_local_data(folder):
    assert platform_home() == folder / "local/hsmbridge"


def test_no_other_user_has_a_right_to_a_home_or_its_secrets(used_home):
    parts = [used_home, used_home / "master.key", used_home / "hsm.db", used_home / "logins"]

    assert [users.access_of_others(part) for part in parts] == [""] * len(parts)


@pytest.mark.second_user
def test_another_user_can_read_nothing_of_a_home(as_second_user, used_home):
    parts = [part for part in used_home.rglob("*") if part.is_file()]
    assert used_home / "hsm.db-wal" in parts

    readable = []
    with as_second_user():
        for part in parts:
            try:
                part.open("rb").close()
                readable.append(part)
            except PermissionError:
                continue
    assert readable == []


@pytest.mark.second_user
def test_another_user_cannot_open_a_home(as_second_user, used_home):
    with as_second_user(), pytest.raises(HsmError, match="Run this as its owner") as refusal:
        Cluster(used_home)
    assert refusal.value.code is ReturnCode.TOKEN_NOT_PRESENT


@pytest.mark.second_user
def test_a_secret_that_replaces_a_readable_file_is_private(folder, as_second_user):
    (folder / "key").write_bytes(b"old")
    replace_file(folder / "key", b"secret")

    with as_second_user(), pytest.raises(PermissionError):
        (folder / "key").read_bytes()


@pytest.mark.second_user
def test_a_copy_of_a_home_that_others_can_read_becomes_private(folder, as_second_user, caplog):
    new_home(folder / "home")
    (folder / "copy").mkdir()
    for file in (folder / "home").iterdir():
        (folder / "copy" / file.name).write_bytes(file.read_bytes())

    with caplog.at_level(logging.WARNING):
        Cluster(folder / "copy").close()

    assert "too open for a secret" in caplog.text
    with as_second_user(), pytest.raises(PermissionError):
        (folder / "copy/master.key").read_bytes()
