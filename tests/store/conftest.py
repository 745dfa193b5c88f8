"""A home with keys, and threads that switch often."""

import shutil
import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from support.tampering import Stock, stock


@pytest.fixture(scope="session")
def pristine_stock(pristine_home: Path, tmp_path_factory: pytest.TempPathFactory) -> Stock:
    return stock(shutil.copytree(pristine_home, tmp_path_factory.mktemp("stock") / "home"))


@pytest.fixture
def stocked(pristine_stock: Stock, tmp_path: Path) -> Stock:
    return replace(pristine_stock, home=shutil.copytree(pristine_stock.home, tmp_path / "stocked"))


@pytest.fixture
def fast_thread_switches() -> Iterator[None]:
    before = sys.getswitchinterval()
    sys.setswitchinterval(1e-6)
    yield
    sys.setswitchinterval(before)
