"""The manual's ways to install and remove hsmbridge, typed outside the checkout. They build its last commit."""

import os
import shlex
import subprocess
from collections.abc import Sequence
from pathlib import Path

import pytest

from bridge.jvm import find_jdk
from support.docs.pages import block
from support.docs.reader import GO_ON
from support.docs.steps import FIRST_PAGE, FIRST_STEPS, steps
from support.examples.projects import output_of
from support.paths import ROOT

pytestmark = [pytest.mark.soak, pytest.mark.timeout(1800)]

SIGNING = [step.script for step in steps(FIRST_PAGE) if step.block.heading in ("Create an HSM", "Sign a jar")]
DAEMON_RUNS = "[[ $(hsmbridge status) == *'runs (pid'* ]]"


def install_and_sign(folder: Path, *installation: str, afterwards: Sequence[str] = ()) -> str:
    """Return what a new user's terminal shows. The clone is deleted after the installation."""
    clone = folder / "clone"
    subprocess.run(["git", "clone", "--quiet", ROOT, clone], check=True)

    home = folder / "home"
    home.mkdir()
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("PYTHON", "XDG_"))}
    environment |= {
        "HOME": str(home),
        "PATH": f"{find_jdk()}/bin:{os.environ['PATH']}",
        "XDG_CONFIG_HOME": os.environ.get("XDG_CONFIG_HOME", str(Path.home() / ".config")),  # for pip's mirror
    }

    script = [
        *(commands.replace("/path/to/hsmbridge", str(clone)) for commands in installation),
        f"rm -rf {shlex.quote(str(clone))}",
        '[[ $(hsmbridge jar) == "$VIRTUAL_ENV"/* ]]',
        *SIGNING,
        *afterwards,
    ]
    shell = ["bash", "-euc", "\n".join(script)]
    return output_of(subprocess.run(shell, cwd=home, env=environment, capture_output=True, text=True, check=False))


def test_installed_from_a_git_url_it_signs_a_jar(tmp_path):
    assert "jar verified." in install_and_sign(tmp_path, block("install-from-git").text)


def test_installed_from_a_wheel_it_signs_a_jar(tmp_path):
    create, activate, _ = block("install-from-git").text.splitlines()

    assert "jar verified." in install_and_sign(tmp_path, create, activate, block("install-from-wheel").text)


def test_nothing_is_left_after_the_removal(tmp_path):
    save, run = (step.script for step in FIRST_STEPS[-2:])
    with_a_daemon = (GO_ON, save, run, "test -d ~/.cache/hsmbridge", DAEMON_RUNS)
    removal = (
        block("uninstall-stop").text,
        f"if {DAEMON_RUNS}; then exit 1; fi",
        block("uninstall-home").text,
        block("uninstall-command").text,
        block("uninstall-caches").text,
    )

    install_and_sign(tmp_path, block("install-from-git").text, afterwards=(*with_a_daemon, *removal))

    left = [path for path in (tmp_path / "home").rglob("*hsmbridge*") if "pip" not in path.parts]
    assert left == []
