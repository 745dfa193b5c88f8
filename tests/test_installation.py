"""The command that adds an extra's packages, for each way to install hsmbridge."""

import shlex
import sys
import tomllib
from pathlib import Path

import pytest

from bridge import installation
from bridge.installation import command_to_add

PIP = [sys.executable, "-m", "pip", "install"]


def packages_of(extra: str) -> list[str]:
    """Return the packages that the command adds."""
    return [word for word in shlex.split(command_to_add(extra)) if "<" in word]


def test_all_packages_of_each_extra_are_named():
    project = tomllib.loads((Path(__file__).parents[1] / "pyproject.toml").read_text())["project"]
    for extra in ("aws", "jks", "plot"):
        wanted = [line.partition(">=")[0] for line in project["optional-dependencies"][extra]]
        assert [package.partition("<")[0] for package in packages_of(extra)] == wanted


@pytest.mark.parametrize(
    ("files", "modules", "command"),
    [
        ([], ["pip"], PIP),
        ([], [], ["uv", "pip", "install", "--python", sys.executable]),
        (["pipx_metadata.json"], ["pip"], ["pipx", "inject", "hsmbridge"]),
        (["pipx_metadata.json"], [], ["pipx", "inject", "hsmbridge"]),
        (["lib/EXTERNALLY-MANAGED"], ["pip"], [*PIP, "--break-system-packages"]),
    ],
    ids=["pip", "uv", "pipx", "pipx with uv", "the system's Python"],
)
def test_the_command_suits_the_environment(tmp_path, monkeypatch, files, modules, command):
    prefix = tmp_path / "hsmbridge"
    (prefix / "lib").mkdir(parents=True)
    for file in files:
        (prefix / file).touch()
    monkeypatch.setattr(sys, "prefix", str(prefix))
    monkeypatch.setattr(sys, "base_prefix", str(prefix))
    monkeypatch.setattr(installation, "get_path", lambda _: str(prefix / "lib"))
    monkeypatch.setattr(installation, "find_spec", lambda name: name if name in modules else None)
    assert shlex.split(command_to_add("plot")) == [*command, *packages_of("plot")]
