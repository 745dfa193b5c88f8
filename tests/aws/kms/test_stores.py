"""Custom key stores: KMS keys in the customer's own cluster, and changes to that cluster."""

import gc
import json
import os
from collections.abc import Iterator
from contextlib import closing, contextmanager
from typing import Any

import pytest

from aws.kms.calls import connect_store, decrypt, encrypt, metadata, new_key, refused, state
from aws.kms.key_store import PASSWORD, KeyStore, set_password
from bridge.aws.kms.backing_hsms import BackingHsm
from bridge.aws.kms.ciphertexts import context_aad, decode_ciphertext
from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode, Role, Session
from bridge.engine.mechanisms.parameters import Gcm
from support.aws.account import DAY
from support.aws.customer import Authority, Customer, services_of_server
from support.docs.messages import quoted
from support.engine.samples import refused as hsm_refuses
from support.server.daemon import open_files


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> KeyStore:
    return KeyStore(Customer(tmp_path_factory.mktemp("store")))


@pytest.fixture
def store(made: KeyStore) -> KeyStore:
    """The store, connected."""
    if made.shown()["ConnectionState"] != "CONNECTED":
        made.reset_password()
        assert made.connect() == "CONNECTED"
    return made


@contextmanager
def as_kmsuser(store: KeyStore) -> Iterator[Session]:
    """Disconnect the store, reset its password, and log in as its user."""
    store.reset_password()
    with closing(Cluster(store.home)) as cluster:
        session = cluster.open_session()
        session.login(Role.CRYPTO_USER, "kmsuser", PASSWORD.encode())
        yield session


def test_the_key_is_in_the_cluster_and_decrypts_data_keys_there(store):
    client = store.client
    key = store.new_key()
    arn = metadata(client, key)["Arn"]
    data_key = client.generate_data_key(KeyId=key, KeySpec="AES_256", EncryptionContext={"a": "b"})
    with as_kmsuser(store) as session:
        (handle,) = session.find({Attribute.LABEL: arn})
        found = session.info(handle)
        assert found.owner == "kmsuser"
        assert found.attributes[Attribute.VALUE_LEN] == 32
        assert found.attributes[Attribute.EXTRACTABLE] is False
        assert found.attributes[Attribute.SENSITIVE] is True
        sealed = decode_ciphertext(data_key["CiphertextBlob"])
        assert found.attributes[Attribute.ID] == bytes.fromhex(sealed.material)
        parameter = Gcm(b"", context_aad({"a": "b"}))
        opened = session.decrypt(handle, MechanismType.CLOUDHSM_AES_GCM, sealed.sealed, parameter)
        assert opened == data_key["Plaintext"]


def test_keys_in_the_store_encrypt_like_other_keys(store):
    client = store.client
    key = store.new_key()
    shown = metadata(client, key)
    assert shown["Origin"] == "AWS_CLOUDHSM"
    assert shown["CustomKeyStoreId"] == store.identifier
    assert shown["CloudHsmClusterId"] == store.cluster
    blob = encrypt(client, key, EncryptionContext={"a": "b"})
    with refused("InvalidCiphertextException"):
        client.decrypt(CiphertextBlob=blob)
    moved = client.re_encrypt(CiphertextBlob=blob, SourceEncryptionContext={"a": "b"}, DestinationKeyId=new_key(client))
    assert client.decrypt(CiphertextBlob=moved["CiphertextBlob"])["Plaintext"] == b"x"
    assert len(client.generate_random(NumberOfBytes=9, CustomKeyStoreId=store.identifier)["Plaintext"]) == 9


def test_other_specs_rotation_and_data_key_pairs_are_refused(store):
    client = store.client
    key = store.new_key()
    for spec, usage in (("RSA_2048", "SIGN_VERIFY"), ("HMAC_256", "GENERATE_VERIFY_MAC")):
        with refused("ValidationException", f"KeySpec {spec} is not supported for Origin AWS_CLOUDHSM"):
            store.new_key(KeySpec=spec, KeyUsage=usage)
    for rotate in (client.enable_key_rotation, client.rotate_key_on_demand, client.list_key_rotations):
        with refused("UnsupportedOperationException"):
            rotate(KeyId=key)
    with refused("UnsupportedOperationException"):
        client.generate_data_key_pair(KeyId=key, KeyPairSpec="ECC_NIST_P256")
    with refused("ValidationException", "Multi-Region keys are not supported in custom key stores."):
        store.new_key(MultiRegion=True)


def test_the_asymmetric_option_allows_key_pairs(store, monkeypatch):
    monkeypatch.setattr(store.customer.service, "asymmetric", True)
    key = store.new_key(KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")
    given = {"KeyId": key, "Message": b"x", "SigningAlgorithm": "ECDSA_SHA_256"}
    signature = store.client.sign(**given)["Signature"]
    assert store.client.verify(Signature=signature, **given)["SignatureValid"] is True
    with refused("KMSInvalidSignatureException"):
        store.client.verify(Signature=signature, **given | {"Message": b"y"})
    with refused("ValidationException", "ML_KEM_768 is not supported for Origin AWS_CLOUDHSM"):
        store.new_key(KeySpec="ML_KEM_768", KeyUsage="ENCAPSULATE_DECAPSULATE")


@pytest.mark.parametrize("switched_on", [False, True])
def test_the_server_passes_the_asymmetric_option_on(tmp_path, switched_on):
    with services_of_server(tmp_path, asymmetric_key_stores=switched_on) as services:
        assert services["kms"].asymmetric is switched_on


def test_kms_alone_knows_the_password_and_stays_logged_in(store):
    with closing(Cluster(store.home)) as cluster, hsm_refuses(ReturnCode.PIN_INCORRECT):
        cluster.open_session().login(Role.CRYPTO_USER, "kmsuser", PASSWORD.encode())
    with hsm_refuses(ReturnCode.USER_ALREADY_LOGGED_IN):
        set_password(store.home)
    # KMS remembers its own password.
    store.disconnect()
    assert store.connect() == "CONNECTED"


def test_keys_of_a_disconnected_store_are_unavailable(store):
    client = store.client
    key = store.new_key()
    doomed = store.new_key()
    blob = encrypt(client, key)
    client.schedule_key_deletion(KeyId=doomed)
    store.disconnect()
    assert state(client, key) == "Unavailable"
    assert state(client, doomed) == "PendingDeletion"
    with refused(quoted("KMSInvalidStateException").text, "is unavailable."):
        client.decrypt(CiphertextBlob=blob)
    with refused("CustomKeyStoreInvalidStateException", "DISCONNECTED"):
        store.new_key()
    with refused("CustomKeyStoreInvalidStateException"):
        client.generate_random(NumberOfBytes=9, CustomKeyStoreId=store.identifier)
    with refused("CustomKeyStoreInvalidStateException"):
        client.disconnect_custom_key_store(CustomKeyStoreId=store.identifier)
    client.disable_key(KeyId=key)
    assert state(client, key) == "Unavailable"
    assert store.connect() == "CONNECTED"
    assert state(client, key) == "Disabled"
    client.enable_key(KeyId=key)
    assert decrypt(client, blob) == b"x"


def test_a_connection_fails_with_a_wrong_password_until_it_is_updated(store):
    store.disconnect()
    store.update(KeyStorePassword="wrong-password")
    assert store.connect() == quoted("INVALID_CREDENTIALS").text
    with refused("CustomKeyStoreInvalidStateException", "FAILED"):
        store.connect()
    with refused("CustomKeyStoreInvalidStateException"):
        store.update(KeyStorePassword=PASSWORD)
    for _ in range(5):
        store.disconnect()
        code = store.connect()
    assert code == quoted("USER_LOCKED_OUT").text
    store.reset_password()
    assert store.connect() == "CONNECTED"


def test_a_connection_fails_while_kmsuser_is_logged_in_elsewhere(store):
    with as_kmsuser(store):
        assert store.connect() == quoted("USER_LOGGED_IN").text
    store.disconnect()
    assert store.connect() == "CONNECTED"


def test_one_hsm_is_enough_to_work_and_not_for_new_keys(store):
    client = store.client
    key = store.new_key()
    blob = encrypt(client, key)
    names = [hsm["HsmId"] for hsm in store.customer.described(store.cluster)["Hsms"]]
    with closing(Cluster(store.home)) as cluster:
        hsm_lifecycle.stop(cluster, names[0])
        assert decrypt(client, blob) == b"x"
        with refused("CloudHsmClusterInvalidConfigurationException", "2 active HSMs"):
            store.new_key()
        hsm_lifecycle.stop(cluster, names[1])
        with refused("KMSInvalidStateException", "KMS cannot communicate with your CloudHSM cluster"):
            client.decrypt(CiphertextBlob=blob)
        store.disconnect()
        assert store.connect() == quoted("INSUFFICIENT_CLOUDHSM_HSMS").text
        for name in names:
            hsm_lifecycle.start(cluster, name)
    store.disconnect()
    assert store.connect() == "CONNECTED"
    assert decrypt(client, blob) == b"x"


def test_a_clone_brings_back_a_key_that_was_deleted_in_the_cluster(store):
    customer = store.customer
    client = store.client
    key = store.new_key()
    blob = encrypt(client, key)
    arn = metadata(client, key)["Arn"]
    customer.clock.move(DAY)
    customer.described(store.cluster)
    backup = customer.cloudhsm.describe_backups(Filters={"clusterIds": [store.cluster]})["Backups"][0]["BackupId"]
    with as_kmsuser(store) as session:
        session.destroy(session.find({Attribute.LABEL: arn})[0])
    store.connect()
    assert state(client, key) == "Unavailable"
    with refused("KMSInvalidStateException"):
        client.decrypt(CiphertextBlob=blob)
    store.disconnect()
    given = {"HsmType": "hsm2m.medium", "SubnetIds": ["subnet-11111111", "subnet-22222222"]}
    clone = customer.cloudhsm.create_cluster(SourceBackupId=backup, **given)["Cluster"]["ClusterId"]
    with refused("CloudHsmClusterInvalidConfigurationException"):
        store.update(CloudHsmClusterId=clone)
    for zone in "ab":
        customer.add_hsm(clone, zone)
    set_password(customer.home(clone))
    store.update(CloudHsmClusterId=clone, KeyStorePassword=PASSWORD)
    assert store.connect() == "CONNECTED"
    assert decrypt(client, blob) == b"x"
    store.disconnect()
    set_password(store.home)
    store.update(CloudHsmClusterId=store.cluster, KeyStorePassword=PASSWORD)


def test_deleted_keys_leave_the_cluster(store):
    key = store.new_key()
    store.client.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
    store.customer.clock.move(7 * DAY)
    with refused("NotFoundException"):
        store.client.describe_key(KeyId=key)
    (deleted,) = (facts for _, facts in store.customer.service_events() if key in facts["responseElements"]["keyId"])
    more = deleted["additionalEventData"]
    (status,) = json.loads(more["backingKeysDeletionStatus"])
    assert status["deletionStatus"] == "SUCCESS"
    assert more["clusterId"] == store.cluster


def test_a_store_needs_a_cluster_of_its_own(store):
    client = store.client
    given = store.given
    assert {**store.shown(), "KeyStorePassword": PASSWORD}.items() >= given.items()  # as Terraform compares them
    other: dict[str, Any] = given | {"CustomKeyStoreName": "other"}
    for code, wrong in (
        ("CustomKeyStoreNameInUseException", given),
        ("CloudHsmClusterInUseException", other),
        ("CloudHsmClusterNotFoundException", other | {"CloudHsmClusterId": "cluster-aaaaaaaaaaa"}),
    ):
        with refused(code):
            client.create_custom_key_store(**wrong)
    with refused("CustomKeyStoreNotFoundException"):
        client.describe_custom_key_stores(CustomKeyStoreName="other")
    with refused("CustomKeyStoreNotFoundException"):
        client.connect_custom_key_store(CustomKeyStoreId="cks-" + "0" * 17)
    with refused("CustomKeyStoreInvalidStateException"):
        client.delete_custom_key_store(CustomKeyStoreId=store.identifier)
    key = store.new_key()
    store.disconnect()
    with refused("CustomKeyStoreHasCMKsException", "KMS keys"):
        client.delete_custom_key_store(CustomKeyStoreId=store.identifier)
    client.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)


def test_a_new_store_needs_an_active_cluster_its_anchor_and_two_hsms(customer):
    client = customer.client("kms")
    cluster = customer.new_cluster()
    given = {"CustomKeyStoreName": "store", "CloudHsmClusterId": cluster, "KeyStorePassword": PASSWORD}
    given["TrustAnchorCertificate"] = customer.authority.certificate
    with refused("CloudHsmClusterNotActiveException", "Cluster is not active."):
        client.create_custom_key_store(**given)
    given["CloudHsmClusterId"] = customer.active_cluster()
    with refused("IncorrectTrustAnchorException"):
        client.create_custom_key_store(**given | {"TrustAnchorCertificate": Authority().certificate})
    with refused("CloudHsmClusterInvalidConfigurationException", "2 active HSMs"):
        client.create_custom_key_store(**given)
    customer.add_hsm(given["CloudHsmClusterId"], "b")
    store = client.create_custom_key_store(**given)
    assert client.create_custom_key_store(**given)["CustomKeyStoreId"] == store["CustomKeyStoreId"]
    identifier = {"CustomKeyStoreId": store["CustomKeyStoreId"]}
    assert connect_store(client, store["CustomKeyStoreId"]) == "USER_NOT_FOUND"
    client.disconnect_custom_key_store(**identifier)
    client.delete_custom_key_store(**identifier)
    assert client.describe_custom_key_stores()["CustomKeyStores"] == []


def test_kms_logs_in_again_after_a_restart(store):
    customer = store.customer
    key = store.new_key()
    blob = encrypt(store.client, key)
    customer.service.close()
    restarted = Customer(customer.folder)
    client = restarted.client("kms")
    assert not [alias for alias in client.list_aliases()["Aliases"] if "TargetKeyId" in alias]
    with hsm_refuses(ReturnCode.USER_ALREADY_LOGGED_IN):
        set_password(store.home)  # KMS logs in before any key is used
    assert decrypt(client, blob) == b"x"
    restarted.service.close()
    files = list(customer.folder.glob("aws/state.db*"))
    assert files
    assert not any(PASSWORD.encode() in path.read_bytes() for path in files)


def test_a_connection_is_completed_after_a_crash(store, monkeypatch):
    """The HSMs have the new password, but the record has it only as the next one."""
    store.disconnect()
    close = BackingHsm.close

    def killed(backing: BackingHsm) -> None:
        close(backing)
        raise KeyboardInterrupt

    monkeypatch.setattr(BackingHsm, "close", killed)
    with pytest.raises(KeyboardInterrupt):
        store.connect()
    monkeypatch.undo()
    assert store.shown()["ConnectionState"] == "CONNECTED"


def test_a_cluster_that_lost_all_hsms_comes_back_with_the_next_one(store):
    customer = store.customer
    client = store.client
    key = store.new_key()
    blob = encrypt(client, key)
    for hsm in customer.described(store.cluster)["Hsms"]:
        customer.cloudhsm.delete_hsm(ClusterId=store.cluster, HsmId=hsm["HsmId"])
    assert decrypt(client, blob) == b"x"  # the last one is being deleted
    assert customer.described(store.cluster)["Hsms"] == []
    # Windows could not delete the home while KMS has it open. Deleting collects the garbage there.
    gc.collect()
    clusters = str(customer.home(store.cluster).parent)
    assert [path for path in open_files(os.getpid()) if path.startswith(clusters) and "(deleted)" in path] == []
    with refused("KMSInvalidStateException", f"with your CloudHSM cluster. {store.cluster} has no HSM"):
        client.decrypt(CiphertextBlob=blob)
    with refused("KMSInvalidStateException"):
        client.generate_random(NumberOfBytes=9, CustomKeyStoreId=store.identifier)
    for zone in "ab":
        customer.add_hsm(store.cluster, zone)
    assert decrypt(client, blob) == b"x"
    assert client.generate_random(NumberOfBytes=9, CustomKeyStoreId=store.identifier)["Plaintext"]


def test_calls_that_fail_together_log_in_again_once(store, monkeypatch):
    """A second login would end the one that the first call uses."""
    key = store.new_key()
    use = BackingHsm.use
    used = list[BackingHsm]()

    def fails_twice(backing: BackingHsm, *arguments: Any) -> Any:
        used.append(backing)
        if len(used) > 2:
            return use(backing, *arguments)
        if len(used) == 1:
            store.client.encrypt(KeyId=key, Plaintext=b"meanwhile")
        raise HsmError(ReturnCode.DEVICE_REMOVED, "The HSM has gone.")

    monkeypatch.setattr(BackingHsm, "use", fails_twice)
    encrypt(store.client, key)
    old = used[0]
    new = used[-1]
    assert old is not new
    assert used == [old, old, new, new]
