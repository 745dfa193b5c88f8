"""What keeps AWS from connecting a key store: the state of ``kmsuser`` on each HSM, the network, and haste."""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import replace

import pytest

from aws.kms.calls import refused
from aws.kms.key_store import PASSWORD, KeyStore, set_password
from aws.strict import recording, refused_if
from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import Role
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.model.settings import MtlsEnforcement
from support.aws.account import REGION, code_of
from support.aws.customer import Customer, session_in
from support.cli.command import run
from support.docs.messages import quoted

OFF, ON, LIMITS = Strictness


@pytest.fixture
def store(customer: Customer) -> KeyStore:
    return KeyStore(customer)


@contextmanager
def one_hsm_stopped(store: KeyStore) -> Iterator[None]:
    hsm = store.customer.described(store.cluster)["Hsms"][0]["HsmId"]
    with closing(Cluster(store.home)) as cluster:
        hsm_lifecycle.stop(cluster, hsm)
        yield
        hsm_lifecycle.start(cluster, hsm)


def test_kmsuser_must_be_on_every_hsm(store):
    with one_hsm_stopped(store), session_in(store.home, "admin") as admin:
        admin.delete_user(Role.CRYPTO_USER, "kmsuser")
    assert store.connect() == quoted("USER_NOT_FOUND").text

    store.disconnect()
    with session_in(store.home, "admin") as admin:
        admin.create_user(Role.CRYPTO_USER, "kmsuser", PASSWORD.encode())
    assert store.connect() == "CONNECTED"


def test_kmsuser_with_another_password_on_one_hsm_is_named(store):
    with one_hsm_stopped(store):
        set_password(store.home, "anotherPassword")
    with recording(store.customer, LIMITS) as rows:
        assert store.connect() == "CONNECTED"
        assert rows() == {("kmsuser-differs", "ConnectCustomKeyStore"): 1}

    with recording(store.customer, LIMITS) as rows:
        store.reset_password()
        assert store.connect() == "CONNECTED"
        assert rows() == {}


def test_password_with_special_characters_is_named(store):
    with recording(store.customer, LIMITS) as rows:
        store.update(KeyStorePassword="only4letters")
        assert rows() == {}
        store.update(KeyStorePassword="with-a-hyphen")
        assert rows() == {("kmsuser-password", "UpdateCustomKeyStore"): 1}


@pytest.mark.parametrize("strictness", [OFF, ON])
def test_cluster_must_not_enforce_mutual_tls(store, strictness):
    with closing(Cluster(store.home)) as cluster:
        for hsm in cluster.all():
            with hsm.transaction(local=True) as transaction:
                transaction.put(replace(hsm.settings, mtls_enforcement=MtlsEnforcement.CLUSTER))

    with recording(store.customer, strictness) as rows:
        with refused_if(strictness is ON, "CloudHsmClusterInvalidConfigurationException", "key-store-with-mtls"):
            assert store.connect() == "CONNECTED"
        assert rows() == {("key-store-with-mtls", "ConnectCustomKeyStore"): 1}


def test_every_subnet_of_the_cluster_must_exist(store):
    customer = store.customer
    ec2 = customer.client("ec2")
    (hsm,) = (each for each in customer.described(store.cluster)["Hsms"] if each["AvailabilityZone"] == f"{REGION}b")
    assert store.connect() == "CONNECTED"
    customer.cloudhsm.delete_hsm(ClusterId=store.cluster, HsmId=hsm["HsmId"])
    assert len(customer.described(store.cluster)["Hsms"]) == 1
    assert code_of(ec2.delete_subnet, SubnetId=hsm["SubnetId"]) == "DependencyViolation"

    store.disconnect()
    ec2.delete_subnet(SubnetId=hsm["SubnetId"])
    assert store.connect() == quoted("SUBNET_NOT_FOUND").text


def test_the_cluster_must_exist(store):
    customer = store.customer
    for hsm in customer.described(store.cluster)["Hsms"]:
        customer.cloudhsm.delete_hsm(ClusterId=store.cluster, HsmId=hsm["HsmId"])
    assert customer.described(store.cluster)["Hsms"] == []

    customer.cloudhsm.delete_cluster(ClusterId=store.cluster)
    assert customer.described(store.cluster)["State"] == "DELETED"

    assert store.connect() == quoted("CLUSTER_NOT_FOUND").text


def test_a_fault_of_the_hsms_fails_the_connection_until_it_is_cleared(store):
    def connect_after_fault(*options: str) -> str:
        assert run(store.home, {}, "fault", *options).exit_code == 0
        code = store.connect()
        store.disconnect()
        return code

    assert connect_after_fault("--fail", "login", "--code", "DEVICE_REMOVED") == quoted("NETWORK_ERRORS").text
    assert connect_after_fault("--fail", "login") == quoted("INTERNAL_ERROR").text
    assert connect_after_fault("--clear") == "CONNECTED"


@pytest.mark.parametrize(
    ("method", "params", "operation"),
    [
        ("connect_custom_key_store", {}, "ConnectCustomKeyStore"),
        ("update_custom_key_store", {"KeyStorePassword": PASSWORD}, "UpdateCustomKeyStore"),
        ("delete_custom_key_store", {}, "DeleteCustomKeyStore"),
    ],
)
def test_disconnecting_needs_waiting(store, method, params, operation):
    call = getattr(store.client, method)
    assert store.connect() == "CONNECTED"
    with recording(store.customer, LIMITS) as rows:
        store.client.disconnect_custom_key_store(CustomKeyStoreId=store.identifier)
        with refused("CustomKeyStoreInvalidStateException", "disconnect-at-once"):
            call(CustomKeyStoreId=store.identifier, **params)

        assert store.shown()["ConnectionState"] == "DISCONNECTED"
        call(CustomKeyStoreId=store.identifier, **params)
        assert rows() == {("disconnect-at-once", operation): 1}


def test_waiting_for_an_enabled_key_is_waiting_for_its_store(store):
    assert store.connect() == "CONNECTED"
    key = store.new_key()
    store.disconnect()
    with recording(store.customer) as rows:
        store.client.connect_custom_key_store(CustomKeyStoreId=store.identifier)
        assert store.client.describe_key(KeyId=key)["KeyMetadata"]["KeyState"] == "Enabled"
        store.client.encrypt(KeyId=key, Plaintext=b"x")
        assert rows() == {}
