"""Fixtures for the tests of AWS's API: shared servers, and accounts inside the test process."""

import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from aws.console.visitor import Visitor, logged_in
from aws.kms.calls import encrypt, new_key
from bridge.ca.certificates import private_pem
from support.aws.account import Account
from support.aws.container import Container
from support.aws.customer import Customer
from support.aws.served import Served
from support.aws.xks_proxy import Running
from support.cli.command import run
from support.engine.samples import software_rsa
from support.waiting import PATIENCE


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
def _patient_services() -> Iterator[None]:
    """Keep a slow machine from reaching the time limits of the services in this process."""
    with (
        patch("bridge.aws.console.audit_log._SEARCH_SECONDS", PATIENCE),
        patch("bridge.aws.kms.key_store_connections._LOCK_TIMEOUT", 2 * PATIENCE),
        patch("bridge.aws.kms.xks_client._TIMEOUT", PATIENCE),
    ):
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
def account(region: Customer, kms: Any) -> Customer:
    """The shared account with a resource of each kind. Tables of calls use its ``names`` as placeholders."""
    tags = [{"Key": "team", "Value": "blue"}]
    ec2 = region.client("ec2")
    names = region.names
    names |= {"CLUSTER": region.active_cluster(), "EMPTY": region.new_cluster(TagList=tags)}
    (backup,) = region.backups()
    (hsm,) = region.described(names["CLUSTER"])["Hsms"]
    names |= {"BACKUP": backup["BackupId"], "ARN": backup["BackupArn"], "HSM": hsm["HsmId"]}
    vpc = ec2.create_vpc(CidrBlock="10.0.0.0/16", TagSpecifications=[{"ResourceType": "vpc", "Tags": tags}])
    names["VPC"] = vpc["Vpc"]["VpcId"]
    names["SUBNET"] = ec2.create_subnet(VpcId=names["VPC"], CidrBlock="10.0.1.0/24")["Subnet"]["SubnetId"]
    names["KEY"] = new_key(kms, Tags=[{"TagKey": "team", "TagValue": "blue"}])
    names["PAIR"] = new_key(kms, "ECC_NIST_P256", "SIGN_VERIFY")
    names["KEM"] = new_key(kms, "ML_KEM_768", "ENCAPSULATE_DECAPSULATE")
    names["BLOB"] = encrypt(kms, names["KEY"])
    kms.create_alias(AliasName="alias/key", TargetKeyId=names["KEY"])
    return region


@pytest.fixture(scope="module")
def proxy(pristine_home: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Running]:
    """An external key store proxy with the key ``orders``, in a new home."""
    running = Running(shutil.copytree(pristine_home, tmp_path_factory.mktemp("xks") / "home"))
    running.add_key("orders")
    yield running
    run(running.home, {}, "xks", "--stop")


@pytest.fixture(scope="module")
def container(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Container]:
    """A container's server after its first start."""
    with Container(tmp_path_factory.mktemp("first") / "home", "--test-credentials") as server:
        yield server
