"""Files that other programs made, once for all tests (copy them before changing them), and a session to script."""

from __future__ import annotations

import importlib.util
from collections.abc import Iterator
from pathlib import Path

import pytest
from conftest import PASSWORDS
from once import make_once

from cli.dialogue import dialogue
from cli.shapes import Tutorial
from cli.stock import make_keystores, make_openssl_files


@pytest.fixture(scope="session")
def keystores(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folder of :func:`cli.stock.make_keystores`."""
    return make_once(tmp_path_factory, "keystores", make_keystores)


@pytest.fixture(scope="session")
def openssl_files(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folder of :func:`cli.stock.make_openssl_files`."""
    return make_once(tmp_path_factory, "openssl", make_openssl_files)


@pytest.fixture
def alice(home: Path) -> Iterator[Tutorial]:
    """A session, through a pipe, that alice has logged in to."""
    with dialogue(home) as cli:
        tutorial = Tutorial(cli)
        tutorial.log_in("alice", "crypto-user", PASSWORDS["alice"].decode())
        yield tutorial


@pytest.fixture(params=["pyjks", "jdk"])
def reader(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """What reads JKS and JCEKS files: pyjks, or the JDK as where pyjks is not installed."""
    if request.param == "jdk":
        find = importlib.util.find_spec
        monkeypatch.setattr(importlib.util, "find_spec", lambda name, *of: None if name == "jks" else find(name, *of))
