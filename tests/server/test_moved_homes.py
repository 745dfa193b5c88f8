"""A daemon whose home is gone exits by itself, because it can no longer be reached or stopped."""

import logging
import shutil
from pathlib import Path

import pytest

from bridge.server.log_rotation import SharedFile
from support.cli.command import process
from support.server.daemon import is_alive, with_constants
from support.waiting import PATIENCE, until

pytestmark = pytest.mark.programs


def move(home: Path) -> None:
    home.rename(home.with_name("moved"))


def replace_by_a_copy(home: Path) -> None:
    move(home)
    shutil.copytree(home.with_name("moved"), home, ignore=shutil.ignore_patterns("engine.sock"))


def replace_the_database(home: Path) -> None:
    shutil.copy2(home / "hsm.db", home / "copy")
    (home / "copy").replace(home / "hsm.db")


@pytest.mark.parametrize("trouble", [shutil.rmtree, move, replace_by_a_copy, replace_the_database])
def test_the_daemon_exits(pristine_home, trouble):
    constants = "supervisor._CHECK_SECONDS, supervisor._MAX_IDLE_CHECKS = 0.1, 60"
    with with_constants(pristine_home, constants=constants) as daemon:
        pids = daemon.pids()
        with daemon.errors.open() as errors, daemon.alice():
            trouble(daemon.home)
            assert daemon.process.wait(PATIENCE) == 0, errors.read()
            log = errors.read()
        daemon.process = None
        until(lambda: not any(map(is_alive, pids)), "its workers end")
        assert "the home was removed or moved, or another one is in its place" in log
        assert "Traceback" not in log
        if daemon.home.exists():
            assert process(daemon.home, {}, "status").returncode == 3
            daemon.start()
            daemon.assert_serves()
        else:
            ran = process(daemon.home, {}, "serve")
            assert ran.returncode == 1
            assert "There is no HSM in" in ran.stderr


def test_the_log_stays_with_a_moved_home(tmp_path):
    home = tmp_path / "home"
    home.mkdir()
    log = SharedFile(home / "serve.log")
    move(home)
    log.emit(logging.makeLogRecord({"msg": "gone"}))
    log.close()
    assert (tmp_path / "moved" / "serve.log").read_text() == "gone\n"
    assert not home.exists()
