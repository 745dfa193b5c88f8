"""Fixtures for the tests of the command line."""

import importlib.util
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from conftest import PASSWORDS

from bridge.engine import Session
from cli.cloudhsm_cli.shapes import Tutorial
from cli.dialogue import dialogue
from support.cli.command import ADMIN, ALICE, Cli
from support.cli.importer import Importer
from support.cli.stock import make_stock
from support.once import make_once


@pytest.fixture(scope="session")
def stock(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The files of :func:`support.cli.stock.make_stock`; copy them before you change them."""
    return make_once(tmp_path_factory, "stock", make_stock)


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


@pytest.fixture(params=["pyjks", "jdk"])
def reader(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Read JKS and JCEKS files with pyjks, or with the JDK as if pyjks were not installed."""
    if request.param == "jdk":
        find = importlib.util.find_spec
        monkeypatch.setattr(importlib.util, "find_spec", lambda name, *of: None if name == "jks" else find(name, *of))
