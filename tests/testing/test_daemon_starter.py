"""The daemons of ``hsmbridge temporary``: what they inherit, and when they end."""

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode, Role
from bridge.server.client import RemoteSession, connect
from bridge.server.home_lock import LOCK, is_served
from bridge.server.listeners import SOCKET
from support.engine.samples import refused
from support.needs import needs
from support.server.daemon import open_files
from support.waiting import until

pytestmark = pytest.mark.programs

PROGRAM = """
from bridge.cli import main
from bridge.server import accept_loop
from bridge.testing import network_access

network_access.IDLE_SECONDS = accept_loop._CHECK_SECONDS = 0.01
main()
"""


class Command:
    """``hsmbridge temporary``, whose daemons count as idle at once."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process

    def ask(self, request: str = "") -> dict[str, str]:
        print(request, file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())

    def new_home(self, options: str = "") -> Path:
        return Path(self.ask(options)["home"])


@pytest.fixture
def command(machine) -> Iterator[Command]:
    arguments = [sys.executable, "-c", PROGRAM, "temporary"]
    with subprocess.Popen(arguments, env=machine.environment, stdin=-1, stdout=-1, text=True) as process:
        yield Command(process)


def log_in(hsm: dict[str, str]) -> closing[RemoteSession]:
    session = connect(f"unix:{Path(hsm['home'], SOCKET)}")
    session.login(Role.CRYPTO_USER, hsm["user"], hsm["password"].encode())
    return closing(session)


def daemon_of(home: Path) -> int:
    return int((home / LOCK).read_text())


def starter_of(home: Path) -> int:
    return int(Path(f"/proc/{daemon_of(home)}/stat").read_text().rpartition(") ")[2].split()[1])


def test_each_test_gets_an_unused_hsm_and_earlier_clients_reach_none(command):
    homes = set()
    for _ in range(4):
        hsm = command.ask()
        homes.add(hsm["home"])
        with log_in(hsm) as session:
            assert session.find({}) == []
            session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32, Attribute.TOKEN: True})
            command.ask(Path(hsm["home"]).name)
            assert not Path(hsm["home"]).exists()
            with refused(ReturnCode.DEVICE_REMOVED):
                session.find({})
    assert len(homes) == 4


def test_a_prepared_hsm_is_not_given_out_for_another_shape(command):
    homes = {command.new_home(), command.new_home()}
    other = command.ask("--hsms 2")
    with log_in(other) as session:
        assert len(session.hsms()) == 2
    assert set(Path(other["home"]).parent.glob("hsm-*")) == {*homes, Path(other["home"])}


def test_the_folder_is_removed_after_the_command_is_killed(command):
    hsm = command.ask()
    folder = Path(hsm["home"]).parent
    with log_in(hsm) as session:
        command.process.kill()
        assert command.process.stdout.read() == ""
        until(lambda: not list(folder.parent.iterdir()), "the folder is removed")
        with refused(ReturnCode.DEVICE_REMOVED):
            session.find({})


def test_an_idle_daemon_ends_only_when_nobody_can_remove_it(command, machine):
    home = command.new_home()
    time.sleep(0.2)
    assert is_served(home)

    os.kill(starter_of(home), signal.SIGKILL)
    command.process.kill()

    until(lambda: not is_served(home), "the daemon ends")
    subprocess.run(["hsmbridge", "temporary"], env=machine.environment, stdin=subprocess.DEVNULL, check=True)
    assert list(machine.temporary.iterdir()) == []


def test_a_killed_starter_is_replaced(command):
    home = command.new_home("--hsms 2")
    os.kill(starter_of(home), signal.SIGKILL)

    assert command.ask(home.name) == {}
    assert is_served(command.new_home())


@needs("ptrace")
def test_a_daemon_has_only_its_own_files_open(command):
    first = command.new_home()
    command.ask(f"{first.name} --busy")
    second = command.new_home("--hsms 2")

    opened = open_files(daemon_of(second))

    assert [path for path in opened if not path.startswith((str(second), "socket:", os.devnull))] == []
