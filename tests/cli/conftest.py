"""Fixtures for the tests of the command line."""

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.engine import Session
from cli.cloudhsm_cli.shapes import Tutorial
from support.cli.command import ADMIN, ALICE, Cli
from support.cli.dialogue import dialogue
from support.cli.importer import Importer
from support.users import PASSWORDS


@pytest.fixture
def importer(home: Path, session: Session, stock: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Importer:
    monkeypatch.chdir(shutil.copytree(stock, tmp_path / "work"))
    return Importer(home, session)


@pytest.fixture
def cli(home: Path) -> Cli:
    """The command, with the passwords of alice and the admin in its variables."""
    return Cli(home, {**ALICE, **ADMIN})


@pytest.fixture
def alice(home: Path) -> Iterator[Tutorial]:
    """An interactive session with alice logged in."""
    with dialogue(home) as cli:
        tutorial = Tutorial(cli)
        tutorial.log_in("alice", "crypto-user", PASSWORDS["alice"].decode())
        yield tutorial
