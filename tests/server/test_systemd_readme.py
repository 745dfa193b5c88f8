"""The commands of examples/systemd/README.md, with a temporary folder as the root of the file system.

hsmbridge's commands and the copies really run. Commands that install software, change users or talk to systemd are
replaced by shell functions. test_systemd.py checks the units themselves.
"""

import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from support.cli.command import ADMIN
from support.docs.pages import Block, block
from support.examples.terminal import Terminal, terminal_for
from support.waiting import until

pytestmark = pytest.mark.programs

STAND_INS = """
pipx() { :; }
python3() { :; }
useradd() { :; }
systemctl() { :; }
journalctl() { :; }
install() { command install -d "${@: -3}"; }
runuser() { "${@:4}"; }
"""


@pytest.fixture
def terminal(pristine_home: Path, short: Path) -> Iterator[Terminal]:
    """A terminal at the root of a machine that has hsmbridge in /opt, and no home yet."""
    programs = short / "opt/hsmbridge/bin"
    programs.mkdir(parents=True)
    (programs / "hsmbridge").symlink_to(Path(sys.executable).with_name("hsmbridge"))
    (programs / "pip").symlink_to(shutil.which("true"))
    (short / "etc/systemd/system").mkdir(parents=True)

    with terminal_for(pristine_home, short, "systemd") as opened:
        opened.environment |= {**ADMIN, "HOME": str(short)}
        opened.types("unset HSMBRIDGE_HOME XDG_DATA_HOME")
        yield opened


def below(root: Path, text: str) -> str:
    return re.sub(r"/(opt|etc|var)/", rf"{root}\g<0>", text)


def follow(terminal: Terminal, commands: Block) -> str:
    return terminal.types(STAND_INS + below(terminal.folder, commands.text))


def setting(root: Path, unit: Block, name: str) -> str:
    return re.findall(f"(?m)^{name}=(.*)", below(root, unit.text))[-1]


def test_a_user_gets_the_units_and_their_home(terminal, short):
    follow(terminal, block("systemd-user"))

    assert (short / ".local/share/hsmbridge/hsm.db").exists()
    assert (short / ".config/systemd/user/hsmbridge.socket").exists()


def test_a_machine_gets_a_daemon_with_tls_and_metrics(terminal, short):
    follow(terminal, block("systemd-machine"))
    follow(terminal, block("systemd-certificates"))

    home = short / "var/lib/hsmbridge"
    daemon = setting(short, block("systemd-port"), "ExecStart").replace("--listen 2223", "--listen 0")
    metrics = block("systemd-metrics")

    with terminal.serves(daemon, "", HSMBRIDGE_HOME=str(home)):
        until((home / "serve.json").exists, "the daemon serves")
        status = follow(terminal, block("systemd-status"))
        terminal.types(f"{setting(short, metrics, 'Environment')} {setting(short, metrics, 'ExecStart')}")

    assert (short / "etc/systemd/system/hsmbridge.socket").exists()
    assert re.search(r"TLS +127\.0\.0\.1:", status)
    assert "\nhsmbridge_up 1" in (short / "hsmbridge.prom").read_text()
