"""Fixtures for the tests of AWS's API: shared servers, and accounts inside the test process."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest
from engine.keys import software_rsa

from aws.account import Account
from aws.container import Container
from aws.customer import Customer
from aws.served import Served
from aws.visitor import Visitor, logged_in
from bridge.ca.certificates import private_pem


@pytest.fixture(scope="session")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    """A server in a home without an HSM, which tests share."""
    with Served(tmp_path_factory.mktemp("aws") / "home") as server:
        yield server


@pytest.fixture(scope="module", autouse=True)
def _stored_cluster_keys() -> Iterator[None]:
    """Give new clusters a stored RSA key, which saves a tenth of a second each."""
    with patch("bridge.aws.cloudhsm.state_transitions.new_key", lambda: private_pem(software_rsa())):
        yield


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
    """An account that the tests of a module share. No test depends on another's resources."""
    return Customer(tmp_path_factory.mktemp("region"))


@pytest.fixture(scope="module")
def kms(region: Customer) -> Any:
    """Its administrator's client."""
    return region.client("kms")


@pytest.fixture(scope="module")
def container(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Container]:
    """A container's server after its first start."""
    with Container(tmp_path_factory.mktemp("first") / "home", "--test-credentials") as server:
        yield server
