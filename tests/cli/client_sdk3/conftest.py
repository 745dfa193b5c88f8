"""A cluster of two HSMs, and a fixture that runs scripts with ``cloudhsm_mgmt_util``."""

import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from bridge.cluster.hsm_lifecycle import add
from bridge.engine import Role
from support.cli.command import run
from support.users import PASSWORDS

Tool = Callable[..., str]
"""Runs ``cloudhsm_mgmt_util`` with lines as a script, and returns what it printed after it had connected."""


@pytest.fixture(scope="session")
def pristine_pair(pristine_home: Path, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A home with two HSMs, where bob has a user number too. Copy it, never open it."""
    home = tmp_path_factory.mktemp("pair") / "home"
    shutil.copytree(pristine_home, home)
    cluster = Cluster(home)
    admin = cluster.open_session()
    admin.login(Role.ADMIN, "admin", PASSWORDS["admin"])
    admin.delete_user(Role.CRYPTO_USER, "bob")
    admin.create_user(Role.CRYPTO_USER, "bob", PASSWORDS["bob"])
    admin.close()
    add(cluster)
    cluster.close()
    return home


@pytest.fixture
def pair(pristine_pair: Path, tmp_path: Path) -> Path:
    """A home with two HSMs for one test."""
    return Path(shutil.copytree(pristine_pair, tmp_path / "pair"))


@pytest.fixture
def manage(pair: Path) -> Tool:
    """The tool on that home."""

    def script(*lines: str, config: Path | None = None, home: Path = pair) -> str:
        arguments = [] if config is None else [config]
        result = run(home, {}, "cloudhsm_mgmt_util", *arguments, stdin="".join(f"{line}\n" for line in lines).encode())
        assert result.exit_code == 0, result.output
        connected, _, output = result.stdout.partition("aws-cloudhsm>")
        assert "Connected to server" in connected
        return output

    return script
