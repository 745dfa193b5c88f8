"""One server for the tests of AWS's interfaces, and accounts without one."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from aws.account import Account
from aws.container import Container
from aws.customer import Customer
from aws.served import Served
from aws.visitor import Visitor, logged_in


@pytest.fixture(scope="session")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    """A server in a home without an HSM, which tests share."""
    server = Served(tmp_path_factory.mktemp("aws") / "home")
    yield server
    server.run("--stop")


@pytest.fixture(scope="module", autouse=True)
def _closed_accounts() -> Iterator[None]:
    yield
    while Account.opened:
        Account.opened.pop().close()


@pytest.fixture
def customer(tmp_path: Path) -> Customer:
    """An account without clusters."""
    return Customer(tmp_path)


@pytest.fixture
def visitor(customer: Customer) -> Visitor:
    """The account's administrator at the console."""
    return logged_in(customer)


@pytest.fixture(scope="module")
def region(tmp_path_factory: pytest.TempPathFactory) -> Customer:
    """An account whose KMS keys the tests of a module make; none needs that of another."""
    return Customer(tmp_path_factory.mktemp("region"))


@pytest.fixture(scope="module")
def kms(region: Customer) -> Any:
    """Its administrator's client."""
    return region.client("kms")


@pytest.fixture(scope="module")
def container(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Container]:
    """A container's server after its first start."""
    made = Container(tmp_path_factory.mktemp("first") / "home", "--test-credentials")
    yield made
    made.run("--stop")
