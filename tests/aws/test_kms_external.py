"""External key stores: the emulated KMS over ``hsmbridge xks``."""

from __future__ import annotations

import json
import shutil
import socket
import threading
import time
from base64 import b64decode
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from botocore.awsrequest import AWSPreparedRequest, AWSResponse
from botocore.httpsession import URLLib3Session
from cli.command import ALICE, run

from aws.account import DAY
from aws.customer import Customer
from aws.kms import refused, state
from aws.proxy import KEY, USES, Running
from aws.strict import recording, refused_if
from bridge.aws.kms.ciphertexts import Ciphertext, bound, decoded
from bridge.aws.kms.custom_key_stores import Stores
from bridge.aws.kms.xks_client import Proxy
from bridge.aws.kms.key_lookup import backing_key, place_of
from bridge.engine.strictness import Strictness

CONTEXT = {"Team": "blue"}


@pytest.fixture(scope="module")
def proxy(pristine_home: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Running]:
    """A proxy with a key for KMS, and a weak one."""
    home = tmp_path_factory.mktemp("external") / "home"
    shutil.copytree(pristine_home, home)
    assert run(home, ALICE, *KEY, *USES).exit_code == 0
    assert run(home, ALICE, *KEY[:4], "weak", "--key-length-bytes", "16", *USES).exit_code == 0
    yield Running(home)
    run(home, {}, "xks", "--stop")


@pytest.fixture(scope="module")
def region(proxy: Running) -> Iterator[Customer]:
    """An account on the same machine."""
    customer = Customer(proxy.home)
    yield customer
    customer.service.close()


@pytest.fixture(scope="module")
def given(proxy: Running) -> dict[str, Any]:
    """With what the store is created."""
    return proxy.store()


@pytest.fixture(scope="module")
def store(kms: Any, given: dict[str, Any]) -> str:
    """A connected store."""
    identifier = str(kms.create_custom_key_store(**given)["CustomKeyStoreId"])
    kms.connect_custom_key_store(CustomKeyStoreId=identifier)
    return identifier


def described(kms: Any, store: str) -> dict[str, Any]:
    (found,) = kms.describe_custom_key_stores(CustomKeyStoreId=store)["CustomKeyStores"]
    return dict(found)


@pytest.fixture(scope="module")
def key(kms: Any, store: str) -> str:
    """A KMS key over the proxy's."""
    made = kms.create_key(Origin="EXTERNAL_KEY_STORE", CustomKeyStoreId=store, XksKeyId="orders")["KeyMetadata"]
    assert (made["Origin"], made["XksKeyConfiguration"]) == ("EXTERNAL_KEY_STORE", {"Id": "orders"})
    assert "CurrentKeyMaterialId" not in made
    return str(made["KeyId"])


def test_the_store_tells_its_proxy_and_no_secret(kms: Any, store: str, given: dict[str, Any]) -> None:
    found = described(kms, store)
    credential = given["XksProxyAuthenticationCredential"]
    assert found["ConnectionState"] == "CONNECTED"
    assert found["XksProxyConfiguration"] == {
        "Connectivity": "PUBLIC_ENDPOINT",
        "AccessKeyId": credential["AccessKeyId"],
        "UriEndpoint": given["XksProxyUriEndpoint"],
        "UriPath": given["XksProxyUriPath"],
    }
    assert credential["RawSecretAccessKey"] not in str(found)


def test_data_keys_are_encrypted_outside(kms: Any, key: str, proxy: Running) -> None:
    made = kms.generate_data_key(KeyId=key, KeySpec="AES_256", EncryptionContext=CONTEXT)
    opened = kms.decrypt(CiphertextBlob=made["CiphertextBlob"], EncryptionContext=CONTEXT)
    assert opened["Plaintext"] == made["Plaintext"]
    with refused("KMSInvalidStateException"):
        kms.decrypt(CiphertextBlob=made["CiphertextBlob"])
    logged = [json.loads(line) for line in (proxy.home / "xks/serve.log").read_text().splitlines()]
    request = made["ResponseMetadata"]["RequestId"]
    (line,) = (each for each in logged if each.get("kmsRequestId") == request)
    assert (line["kmsOperation"], line["kmsKeyArn"]) == ("GenerateDataKey", made["KeyId"])
    assert line["awsPrincipalArn"].startswith("arn:aws:iam::")


@pytest.fixture
def seen(monkeypatch: pytest.MonkeyPatch) -> list[bytes]:
    """The data of all requests to the proxy, and of its answers."""
    send, found = URLLib3Session.send, list[bytes]()

    def watched(session: URLLib3Session, request: Any) -> AWSResponse:
        answer = send(session, request)
        for fields in (json.loads(request.body), json.loads(answer.content)):
            found.extend(b64decode(fields.get(name, "")) for name in ("plaintext", "additionalAuthenticatedData"))
        return answer

    monkeypatch.setattr(URLLib3Session, "send", watched)
    return found


def test_the_proxy_sees_no_plaintext_no_data_key_and_no_context(kms: Any, key: str, seen: list[bytes]) -> None:
    plaintext, context = b"card 4111" * 455, {"EncryptionContext": CONTEXT}
    blob = kms.encrypt(KeyId=key, Plaintext=plaintext, **context)["CiphertextBlob"]
    again = kms.re_encrypt(CiphertextBlob=blob, SourceEncryptionContext=CONTEXT, DestinationKeyId=key)
    assert kms.decrypt(CiphertextBlob=again["CiphertextBlob"])["Plaintext"] == plaintext
    made = kms.generate_data_key(KeyId=key, KeySpec="AES_256", **context)
    assert kms.decrypt(CiphertextBlob=made["CiphertextBlob"], **context)["Plaintext"] == made["Plaintext"]
    assert len([data for data in seen if len(data) > len(plaintext)]) == 4
    assert not any(secret in data for data in seen for secret in (b"card 4111", made["Plaintext"], b"Team"))


def test_a_key_of_commit_56060f1_opens_its_ciphertexts_and_encrypts_twice(
    region: Customer, kms: Any, store: str, proxy: Running, seen: list[bytes]
) -> None:
    """It had no material in KMS's HSM, and gave the proxy the plaintext and the context."""
    assert run(proxy.home, ALICE, *KEY[:4], "old", *KEY[5:], *USES).exit_code == 0
    service, new = region.service, {"Origin": "EXTERNAL_KEY_STORE", "CustomKeyStoreId": store, "XksKeyId": "old"}
    record = service.current(kms.create_key(**new)["KeyMetadata"])
    key, old, hsm = record["KeyId"], backing_key(record), service.hsms.of_region(place_of(record).region)
    hsm.destroy(old)
    service.save(record | {"_materials": [{"id": old.identifier, "date": region.clock.now}]})
    sealed = service.external(record).use("encrypt", old.label, b"written before", bound(CONTEXT))
    before = {"CiphertextBlob": Ciphertext(key, old.identifier, sealed).encoded(), "EncryptionContext": CONTEXT}
    assert kms.decrypt(**before)["Plaintext"] == b"written before"
    blobs = [kms.encrypt(KeyId=key, Plaintext=b"written now")["CiphertextBlob"] for _ in range(2)]
    assert [kms.decrypt(CiphertextBlob=blob)["Plaintext"] for blob in blobs] == [b"written now"] * 2
    assert kms.decrypt(**before)["Plaintext"] == b"written before"
    assert b"written before" in seen
    assert not any(b"written now" in data for data in seen)
    with refused("KMSInvalidStateException"):
        kms.decrypt(CiphertextBlob=decoded(blobs[0])._replace(material=old.identifier).encoded())
    (material,) = {decoded(blob).material for blob in blobs}
    assert hsm.has(backing_key(record, material))

    kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
    kms.disconnect_custom_key_store(CustomKeyStoreId=store)
    region.clock.move(7 * DAY)
    kms.connect_custom_key_store(CustomKeyStoreId=store)
    assert not hsm.has(backing_key(record, material))


def test_a_key_stays_enabled_without_its_external_key(kms: Any, store: str, proxy: Running) -> None:
    assert run(proxy.home, ALICE, *KEY[:4], "lost", *KEY[5:], *USES).exit_code == 0
    key = kms.create_key(Origin="EXTERNAL_KEY_STORE", CustomKeyStoreId=store, XksKeyId="lost")["KeyMetadata"]["KeyId"]
    assert run(proxy.home, ALICE, "key", "delete", "--filter", "attr.label=lost").exit_code == 0
    assert state(kms, key) == "Enabled"
    with refused("KMSInvalidStateException", "KeyNotFoundException"):
        kms.encrypt(KeyId=key, Plaintext=b"x")


@pytest.mark.parametrize("strictness", [Strictness.ON, Strictness.LIMITS])
def test_aws_waits_for_a_quarter_of_a_second(
    region: Customer, kms: Any, store: str, key: str, strictness: Strictness, monkeypatch: pytest.MonkeyPatch
) -> None:
    ask, seconds = Proxy.ask, [0.3, 0.2]

    def slowly(*arguments: Any) -> Any:
        region.clock.move(seconds.pop())
        return ask(*arguments)

    assert described(kms, store)["ConnectionState"] == "CONNECTED"
    monkeypatch.setattr(Proxy, "ask", slowly)
    with recording(region, strictness) as rows:
        kms.encrypt(KeyId=key, Plaintext=b"x")
        assert rows() == {}
        with refused_if(strictness is Strictness.LIMITS, "KMSInvalidStateException", "slow-xks-proxy"):
            kms.encrypt(KeyId=key, Plaintext=b"x")
        assert rows() == {("slow-xks-proxy", "Encrypt"): 1}


def test_only_free_keys_that_encrypt_are_taken(kms: Any, store: str, key: str) -> None:
    new = {"Origin": "EXTERNAL_KEY_STORE", "CustomKeyStoreId": store}
    for name, code in (
        ("orders", "XksKeyAlreadyInUseException"),
        ("weak", "XksKeyInvalidConfigurationException"),
        ("none", "XksKeyNotFoundException"),
    ):
        with refused(code):
            kms.create_key(**new, XksKeyId=name)
    with refused("ValidationException"):
        kms.create_key(**new)
    with refused("ValidationException"):
        kms.create_key(Origin="AWS_CLOUDHSM", CustomKeyStoreId=store)
    with refused("UnsupportedOperationException"):
        kms.create_key(**new, XksKeyId="weak", KeySpec="RSA_2048", KeyUsage="SIGN_VERIFY")
    with refused("UnsupportedOperationException"):
        kms.generate_random(CustomKeyStoreId=store, NumberOfBytes=1)


@pytest.mark.parametrize(
    ("changed", "code"),
    [
        ({"XksProxyUriPath": "/other/kms/xks/v1"}, "XksProxyInvalidConfigurationException"),
        ({"XksProxyConnectivity": "VPC_ENDPOINT_SERVICE"}, "UnsupportedOperationException"),
        (
            {"XksProxyVpcEndpointServiceName": "com.amazonaws.vpce.us-east-1.vpce-svc-1"},
            "UnsupportedOperationException",
        ),
        ({"XksProxyVpcEndpointServiceOwner": "444455556666"}, "UnsupportedOperationException"),
        ({"KeyStorePassword": "for a cluster"}, "ValidationException"),
        ({}, "XksProxyUriInUseException"),
    ],
)
def test_a_store_whose_proxy_does_not_answer(
    kms: Any, store: str, given: dict[str, Any], changed: dict[str, Any], code: str
) -> None:
    with refused(code):
        kms.create_custom_key_store(**{**given, "CustomKeyStoreName": "second", **changed})


def test_kms_connects_to_nothing_but_proxies_of_this_machine(kms: Any, given: dict[str, Any]) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.setblocking(False)
        port = listener.getsockname()[1]
        for scheme, code in (("https", "XksProxyUriUnreachableException"), ("http", "ValidationException")):
            with refused(code):
                endpoint = f"{scheme}://localhost:{port}"
                kms.create_custom_key_store(**{**given, "CustomKeyStoreName": "x", "XksProxyUriEndpoint": endpoint})
        with pytest.raises(BlockingIOError):
            listener.accept()


def test_credentials_change_while_the_store_is_connected(kms: Any, store: str, key: str, proxy: Running) -> None:
    endpoint = proxy.variables["XKS_PROXY_URI_ENDPOINT"]
    blob = kms.encrypt(KeyId=key, Plaintext=b"x")["CiphertextBlob"]
    second = Path(proxy.run("add-key").strip())
    credential = json.loads(second.read_bytes())["XksProxyAuthenticationCredential"]
    change = {"CustomKeyStoreId": store, "XksProxyAuthenticationCredential": credential}
    wrong = {**credential, "RawSecretAccessKey": "x" * 44}
    with refused("XksProxyIncorrectAuthenticationCredentialException"):
        kms.update_custom_key_store(**{**change, "XksProxyAuthenticationCredential": wrong})
    kms.update_custom_key_store(**change)
    proxy.run("remove-key", Path(proxy.variables["XKS_PROXY_CREDENTIALS"]).stem)
    assert kms.decrypt(CiphertextBlob=blob)["Plaintext"] == b"x"
    with refused("CustomKeyStoreInvalidStateException"):
        kms.update_custom_key_store(CustomKeyStoreId=store, XksProxyUriEndpoint=endpoint)


@pytest.mark.parametrize(
    ("name", "value"),
    [("ciphertext", None), ("initializationVector", "AAAA"), ("ciphertextDataIntegrityValue", "AAAA"), ("", "")],
)
def test_a_proxy_that_answers_wrongly(
    kms: Any, key: str, monkeypatch: pytest.MonkeyPatch, name: str, value: str | None
) -> None:
    asked = URLLib3Session.send

    def damaged(session: URLLib3Session, request: AWSPreparedRequest) -> AWSResponse:
        answer = asked(session, request)
        answer._content = json.dumps({**json.loads(answer.content), name: value}).encode() if name else b"<html>"
        return answer

    monkeypatch.setattr(URLLib3Session, "send", damaged)
    with refused("KMSInvalidStateException", "external key store proxy"):
        kms.encrypt(KeyId=key, Plaintext=b"x")


def test_a_proxy_that_hangs_keeps_only_one_caller_waiting(
    region: Customer, kms: Any, store: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    other, meanwhile = region.client("kms", account="444455556666"), []
    kms.disconnect_custom_key_store(CustomKeyStoreId=store)
    assert described(kms, store)["ConnectionState"] == "DISCONNECTED"
    with ThreadPoolExecutor() as threads:
        monkeypatch.setattr(Proxy, "check", lambda _: meanwhile.append(threads.submit(other.list_keys).result(5)))
        kms.connect_custom_key_store(CustomKeyStoreId=store)
        assert described(kms, store)["ConnectionState"] == "CONNECTED"
    assert meanwhile


def test_a_store_is_connected_at_once_though_the_timer_does_the_work(
    kms: Any, store: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    connect, checking = Stores.connect_custom_key_store, threading.Event()

    def slow_check(_proxy: Proxy) -> None:
        checking.set()
        time.sleep(0.3)

    def connect_with_timer(service: Any, call: Any) -> Any:
        answer = connect(service, call)
        timer.submit(service.run_due_tasks, call.now)
        assert checking.wait(30)
        return answer

    kms.disconnect_custom_key_store(CustomKeyStoreId=store)
    monkeypatch.setattr(Proxy, "check", slow_check)
    monkeypatch.setattr(Stores, "connect_custom_key_store", connect_with_timer)
    with ThreadPoolExecutor() as timer:
        kms.connect_custom_key_store(CustomKeyStoreId=store)
        assert described(kms, store)["ConnectionState"] == "CONNECTED"


def test_a_proxy_that_has_gone(kms: Any, store: str, key: str, proxy: Running) -> None:
    began = time.monotonic()
    proxy.run("--stop")
    assert time.monotonic() - began < 5, "it waited for KMS to close its idle connection"
    with refused("KMSInvalidStateException"):
        kms.encrypt(KeyId=key, Plaintext=b"x")
    kms.disconnect_custom_key_store(CustomKeyStoreId=store)
    assert kms.describe_key(KeyId=key)["KeyMetadata"]["KeyState"] == "Unavailable"
    kms.connect_custom_key_store(CustomKeyStoreId=store)
    found = described(kms, store)
    assert (found["ConnectionState"], found["ConnectionErrorCode"]) == ("FAILED", "XKS_PROXY_NOT_REACHABLE")
