"""Secret files that others can read: their owner makes them private, and a Kubernetes Secret is accepted."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from bridge.aws.core.records import Records
from bridge.aws.http.server_files import CREDENTIALS, DATABASE, aws_folder
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine import ReturnCode
from bridge.store import open_home
from bridge.store.disk.private_files import require_private
from store.disk.modes import mode, mount_with_fs_group
from support.engine.samples import refused
from support.jvm.probe import short_copy


def write_secret(path: Path, mode: int = 0o600) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("secret")
    path.chmod(mode)
    return path


def open_to_others(folder: Path) -> list[Path]:
    return [path for path in (folder, *folder.rglob("*")) if not path.is_symlink() and mode(path) & 0o2077]


def test_whole_home_becomes_private_with_one_warning(home, caplog):
    for name in ("env.sh", "certs/clients/web/client.key", "xks/credentials/A.json"):
        write_secret(home / name)
    mount_with_fs_group(home)
    with InterProcessLock(home):  # as while another process changes the cluster
        open_home(home).close()
    open_home(home).close()
    assert open_to_others(home) == []
    (message,) = caplog.messages
    assert "master.key had mode 0660" in message
    assert f"only its owner has access to {home}." in message


@pytest.mark.parametrize("first", ["aws", "cluster"])
def test_aws_folder_and_its_clusters_are_fixed_together(home, tmp_path, caplog, first):
    top = tmp_path / "top"
    Records(aws_folder(top) / DATABASE).close()
    write_secret(aws_folder(top) / CREDENTIALS)
    (top / "clusters").mkdir()
    cluster = home.rename(top / "clusters/cluster-one")
    mount_with_fs_group(top)
    (Records(aws_folder(top) / DATABASE) if first == "aws" else open_home(cluster)).close()
    assert open_to_others(top) == []
    assert len(caplog.messages) == 1


def test_foreign_files_and_link_targets_keep_their_modes(tmp_path):
    top = tmp_path / "top"
    Records(aws_folder(top) / DATABASE).close()
    beside = write_secret(top / "notes.txt")
    outside = write_secret(tmp_path / "outside/file", 0o644)
    (aws_folder(top) / "folder").symlink_to(outside.parent)
    (aws_folder(top) / "file").symlink_to(outside)
    mount_with_fs_group(top)
    Records(aws_folder(top) / DATABASE).close()
    assert open_to_others(top) == [top, beside]
    assert mode(outside) == 0o644


def test_home_with_a_linked_master_key_is_fixed(home, tmp_path):
    (home / "master.key").symlink_to((home / "master.key").rename(tmp_path / "key"))
    mount_with_fs_group(home)
    open_home(home).close()
    assert open_to_others(home) == []


@pytest.mark.parametrize("before", [0o440, 0o640, 0o604, 0o660, 0o620, 0o610, 0o666, 0o777], ids=oct)
def test_file_outside_a_home_is_fixed_alone(tmp_path, caplog, before):
    key = write_secret(tmp_path / "aws/client.key", before)
    beside = write_secret(tmp_path / "aws/client.crt", 0o644)
    (tmp_path / "link").symlink_to(key)
    for _ in range(2):
        require_private(tmp_path / "link")
    assert mode(key) == before & 0o700
    assert mode(beside) == 0o644
    (message,) = caplog.messages
    assert f"had mode {before:04o}" in message


def test_other_file_in_a_home_is_fixed_alone(home):
    key, notes = (write_secret(home / name, 0o644) for name in ("backup.key", "notes"))
    require_private(key)
    assert mode(key) == 0o600
    assert mode(notes) == 0o644


def test_only_regular_files_are_fixed(tmp_path):
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    pipe.chmod(0o666)
    with refused(ReturnCode.TOKEN_NOT_PRESENT, "mode 0666"):
        require_private(pipe)
    assert mode(pipe) == 0o666


@pytest.fixture
def _as_another_user(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: os.getuid() + 1)


@pytest.mark.usefixtures("_as_another_user")
@pytest.mark.parametrize("file_mode", [0o440, 0o640], ids=oct)
def test_another_users_file_may_be_read_by_its_group(tmp_path, caplog, file_mode):
    key = write_secret(tmp_path / "client.key", file_mode)
    require_private(key)
    assert mode(key) == file_mode
    assert caplog.messages == []


@pytest.mark.usefixtures("_as_another_user")
@pytest.mark.parametrize("file_mode", [0o444, 0o644, 0o660, 0o602], ids=oct)
def test_another_users_file_is_refused_if_it_is_more_open(tmp_path, file_mode):
    key = write_secret(tmp_path / "client.key", file_mode)
    with refused(ReturnCode.TOKEN_NOT_PRESENT, f"mode {file_mode:04o}", "as its owner", "defaultMode 0440"):
        require_private(key)
    assert mode(key) == file_mode


def test_daemon_started_on_demand_logs_the_warning(pristine_home):
    with short_copy(pristine_home) as home:
        mount_with_fs_group(home)
        command = [sys.executable, "-m", "bridge.cli", "serve", "--on-demand"]
        subprocess.run(command, env={**os.environ, "HSMBRIDGE_HOME": str(home)}, check=True)
        assert (home / "serve.log").read_text().count("had mode 0660") == 1
