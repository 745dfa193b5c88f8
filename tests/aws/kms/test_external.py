"""External key stores: KMS with ``hsmbridge xks`` as its proxy."""

import json
import socket
import threading
import time
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from botocore.awsrequest import AWSPreparedRequest, AWSResponse
from botocore.exceptions import ClientError
from botocore.httpsession import URLLib3Session

from aws.kms.calls import connect_store, decrypt, describe_store, encrypt, refused, state
from aws.strict import recording, refused_if
from bridge.aws.core.service import Call, Caller
from bridge.aws.kms.ciphertexts import Ciphertext, context_aad, decode_ciphertext
from bridge.aws.kms.key_records import backing_key, place_of
from bridge.aws.kms.key_store_connections import KeyStoreConnections
from bridge.aws.kms.xks_client import Proxy
from bridge.engine.findings.strict_mode import Strictness
from support.aws.account import DAY
from support.aws.customer import Customer
from support.aws.xks_proxy import Running
from support.cli.command import ALICE, run
from support.docs.messages import quoted
from support.waiting import PATIENCE

CONTEXT = {"Team": "blue"}


@pytest.fixture(scope="module")
def region(proxy: Running) -> Customer:
    return Customer(proxy.home)


@pytest.fixture(scope="module")
def given(proxy: Running) -> dict[str, Any]:
    return proxy.store()


@pytest.fixture(scope="module")
def store(kms: Any, given: dict[str, Any]) -> str:
    """A connected store."""
    identifier = str(kms.create_custom_key_store(**given)["CustomKeyStoreId"])
    assert connect_store(kms, identifier) == "CONNECTED"
    return identifier


@pytest.fixture(scope="module")
def key(kms: Any, store: str) -> str:
    made = kms.create_key(Origin="EXTERNAL_KEY_STORE", CustomKeyStoreId=store, XksKeyId="orders")["KeyMetadata"]
    assert made["Origin"] == "EXTERNAL_KEY_STORE"
    assert made["XksKeyConfiguration"] == {"Id": "orders"}
    assert "CurrentKeyMaterialId" not in made
    return str(made["KeyId"])


def test_the_description_has_the_proxy_but_no_secret(kms, store, given):
    found = describe_store(kms, store)
    credential = given["XksProxyAuthenticationCredential"]
    assert found["XksProxyConfiguration"] == {
        "Connectivity": "PUBLIC_ENDPOINT",
        "AccessKeyId": credential["AccessKeyId"],
        "UriEndpoint": given["XksProxyUriEndpoint"],
        "UriPath": given["XksProxyUriPath"],
    }
    assert credential["RawSecretAccessKey"] not in str(found)


def test_the_proxy_checks_the_context_and_logs_the_caller(kms, key, proxy):
    made = kms.generate_data_key(KeyId=key, KeySpec="AES_256", EncryptionContext=CONTEXT)
    with refused("KMSInvalidStateException"):
        kms.decrypt(CiphertextBlob=made["CiphertextBlob"])
    logged = [json.loads(line) for line in (proxy.home / "xks/serve.log").read_text().splitlines()]
    request = made["ResponseMetadata"]["RequestId"]
    (line,) = (each for each in logged if each.get("kmsRequestId") == request)
    assert line["kmsOperation"] == "GenerateDataKey"
    assert line["kmsKeyArn"] == made["KeyId"]
    assert line["awsPrincipalArn"].startswith("arn:aws:iam::")


@pytest.fixture
def traffic(monkeypatch: pytest.MonkeyPatch) -> list[bytes]:
    """The plaintexts and authenticated data in all requests to the proxy and its responses."""
    send = URLLib3Session.send
    found = list[bytes]()

    def watched(session: URLLib3Session, request: Any) -> AWSResponse:
        answer = send(session, request)
        for fields in (json.loads(request.body), json.loads(answer.content)):
            found.extend(b64decode(fields.get(name, "")) for name in ("plaintext", "additionalAuthenticatedData"))
        return answer

    monkeypatch.setattr(URLLib3Session, "send", watched)
    return found


def test_the_proxy_sees_no_plaintext_no_data_key_and_no_context(kms, key, traffic):
    plaintext = b"card 4111" * 455
    context = {"EncryptionContext": CONTEXT}
    blob = kms.encrypt(KeyId=key, Plaintext=plaintext, **context)["CiphertextBlob"]
    again = kms.re_encrypt(CiphertextBlob=blob, SourceEncryptionContext=CONTEXT, DestinationKeyId=key)
    assert kms.decrypt(CiphertextBlob=again["CiphertextBlob"])["Plaintext"] == plaintext
    made = kms.generate_data_key(KeyId=key, KeySpec="AES_256", **context)
    assert kms.decrypt(CiphertextBlob=made["CiphertextBlob"], **context)["Plaintext"] == made["Plaintext"]
    assert len([data for data in traffic if len(data) > len(plaintext)]) == 4
    assert not any(secret in data for data in traffic for secret in (b"card 4111", made["Plaintext"], b"Team"))


def test_a_key_from_before_0_3_0_still_decrypts_and_now_encrypts_twice(region, kms, store, proxy, traffic):
    """It had no material in KMS's HSM, and gave the proxy the plaintext and the context."""
    proxy.add_key("old")
    service = region.service
    new = {"Origin": "EXTERNAL_KEY_STORE", "CustomKeyStoreId": store, "XksKeyId": "old"}
    record = service.reload(kms.create_key(**new)["KeyMetadata"])
    key = record["KeyId"]
    old = backing_key(record)
    hsm = service.hsms.region_hsm(place_of(record).region)
    hsm.destroy(old)
    service.save(record | {"_materials": [{"id": old.identifier, "date": region.clock.now}]})
    call = Call("Encrypt", {}, Caller("111122223333", "old", ""), place_of(record), 0, "request")
    sealed = service.external_key(call, record).use("encrypt", old.label, b"written before", context_aad(CONTEXT))
    before = {"CiphertextBlob": Ciphertext(key, old.identifier, sealed).encode(), "EncryptionContext": CONTEXT}
    assert kms.decrypt(**before)["Plaintext"] == b"written before"
    blobs = [kms.encrypt(KeyId=key, Plaintext=b"written now")["CiphertextBlob"] for _ in range(2)]
    assert [decrypt(kms, blob) for blob in blobs] == [b"written now"] * 2
    assert kms.decrypt(**before)["Plaintext"] == b"written before"
    assert b"written before" in traffic
    assert not any(b"written now" in data for data in traffic)
    with refused("KMSInvalidStateException"):
        kms.decrypt(CiphertextBlob=decode_ciphertext(blobs[0])._replace(material=old.identifier).encode())
    (material,) = {decode_ciphertext(blob).material for blob in blobs}
    assert hsm.has_key(backing_key(record, material))

    kms.schedule_key_deletion(KeyId=key, PendingWindowInDays=7)
    kms.disconnect_custom_key_store(CustomKeyStoreId=store)
    region.clock.move(7 * DAY)
    kms.connect_custom_key_store(CustomKeyStoreId=store)
    assert not hsm.has_key(backing_key(record, material))


def test_the_proxys_log_names_the_failure_of_its_hsm(kms, key, proxy):
    def last_line_after_fault(code: str) -> str:
        assert run(proxy.home, {}, "fault", "--fail", "encrypt", "--code", code).exit_code == 0
        with pytest.raises(ClientError):
            encrypt(kms, key)
        assert run(proxy.home, {}, "fault", "--clear").exit_code == 0
        return (proxy.home / "xks/serve.log").read_text().splitlines()[-1]

    quoted("InvalidStateException").assert_in(last_line_after_fault("USER_NOT_LOGGED_IN"))
    quoted("DependencyTimeoutException").assert_in(last_line_after_fault("FUNCTION_FAILED"))


def test_a_key_stays_enabled_without_its_external_key(kms, store, proxy):
    proxy.add_key("lost")
    key = kms.create_key(Origin="EXTERNAL_KEY_STORE", CustomKeyStoreId=store, XksKeyId="lost")["KeyMetadata"]["KeyId"]
    assert run(proxy.home, ALICE, "key", "delete", "--filter", "attr.label=lost").exit_code == 0
    assert state(kms, key) == "Enabled"
    with refused("KMSInvalidStateException", "KeyNotFoundException"):
        encrypt(kms, key)


@pytest.mark.parametrize("strictness", [Strictness.ON, Strictness.LIMITS])
def test_a_proxy_slower_than_aws_allows_is_recorded(region, kms, store, key, strictness, monkeypatch):
    send = Proxy.send
    seconds = [0.3, 0.2]

    def slowly(*arguments: Any) -> Any:
        region.clock.move(seconds.pop())
        return send(*arguments)

    assert describe_store(kms, store)["ConnectionState"] == "CONNECTED"
    monkeypatch.setattr(Proxy, "send", slowly)
    with recording(region, strictness) as rows:
        encrypt(kms, key)
        assert rows() == {}
        with refused_if(strictness is Strictness.LIMITS, "KMSInvalidStateException", "slow-xks-proxy"):
            encrypt(kms, key)
        assert rows() == {("slow-xks-proxy", "Encrypt"): 1}


def test_only_unused_aes_256_keys_are_accepted(kms, store, key, proxy):
    proxy.add_key("weak", 16)
    new = {"Origin": "EXTERNAL_KEY_STORE", "CustomKeyStoreId": store}
    for name, code in (
        ("orders", "XksKeyAlreadyInUseException"),
        ("weak", "XksKeyInvalidConfigurationException"),
        ("none", "XksKeyNotFoundException"),
    ):
        with refused(code):
            kms.create_key(**new, XksKeyId=name)
    for wrong in (new, new | {"Origin": "AWS_CLOUDHSM"}):
        with refused("ValidationException"):
            kms.create_key(**wrong)
    with refused("ValidationException", "KeySpec RSA_2048 is not supported for Origin EXTERNAL_KEY_STORE"):
        kms.create_key(**new, XksKeyId="weak", KeySpec="RSA_2048", KeyUsage="SIGN_VERIFY")
    with refused("UnsupportedOperationException"):
        kms.generate_random(CustomKeyStoreId=store, NumberOfBytes=1)


@pytest.mark.parametrize(
    ("changed", "code"),
    [
        ({"XksProxyUriPath": "/other/kms/xks/v1"}, "XksProxyInvalidConfigurationException"),
        ({"XksProxyConnectivity": "VPC_ENDPOINT_SERVICE"}, "UnsupportedOperationException"),
        ({"XksProxyVpcEndpointServiceOwner": "444455556666"}, "UnsupportedOperationException"),
        ({"KeyStorePassword": "for a cluster"}, "ValidationException"),
        ({}, "XksProxyUriInUseException"),
    ],
)
def test_a_wrong_proxy_configuration_is_refused(kms, store, given, changed, code):
    with refused(code):
        kms.create_custom_key_store(**{**given, "CustomKeyStoreName": "second", **changed})


def test_kms_connects_to_nothing_but_proxies_of_this_machine(kms, given):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.setblocking(False)
        port = listener.getsockname()[1]
        for scheme, code in (("https", "XksProxyUriUnreachableException"), ("http", "ValidationException")):
            with refused(code):
                endpoint = f"{scheme}://localhost:{port}"
                kms.create_custom_key_store(**{**given, "CustomKeyStoreName": "x", "XksProxyUriEndpoint": endpoint})
        with pytest.raises(BlockingIOError):
            listener.accept()


def test_credentials_change_while_the_store_is_connected(kms, store, key, proxy):
    endpoint = proxy.variables["XKS_PROXY_URI_ENDPOINT"]
    blob = encrypt(kms, key)
    second = Path(proxy.run("add-key").strip())
    credential = json.loads(second.read_bytes())["XksProxyAuthenticationCredential"]
    change = {"CustomKeyStoreId": store, "XksProxyAuthenticationCredential": credential}
    wrong = {**credential, "RawSecretAccessKey": "x" * 44}
    with refused("XksProxyIncorrectAuthenticationCredentialException"):
        kms.update_custom_key_store(**{**change, "XksProxyAuthenticationCredential": wrong})
    kms.update_custom_key_store(**change)
    proxy.run("remove-key", Path(proxy.variables["XKS_PROXY_CREDENTIALS"]).stem)
    assert decrypt(kms, blob) == b"x"
    with refused("CustomKeyStoreInvalidStateException"):
        kms.update_custom_key_store(CustomKeyStoreId=store, XksProxyUriEndpoint=endpoint)


@pytest.mark.parametrize(
    ("name", "value"),
    [("ciphertext", None), ("initializationVector", "AAAA"), ("ciphertextDataIntegrityValue", "AAAA"), ("", "")],
)
def test_a_damaged_response_is_refused(kms, key, monkeypatch, name, value):
    send = URLLib3Session.send

    def damaged(session: URLLib3Session, request: AWSPreparedRequest) -> AWSResponse:
        answer = send(session, request)
        answer._content = json.dumps({**json.loads(answer.content), name: value}).encode() if name else b"<html>"
        return answer

    monkeypatch.setattr(URLLib3Session, "send", damaged)
    with refused("KMSInvalidStateException", "external key store proxy"):
        encrypt(kms, key)


def test_a_proxy_that_hangs_keeps_only_one_caller_waiting(region, kms, store, monkeypatch):
    other = region.client("kms", account="444455556666")
    meanwhile = []
    kms.disconnect_custom_key_store(CustomKeyStoreId=store)
    assert describe_store(kms, store)["ConnectionState"] == "DISCONNECTED"
    with ThreadPoolExecutor() as threads:
        monkeypatch.setattr(
            Proxy, "check", lambda _: meanwhile.append(threads.submit(other.list_keys).result(PATIENCE))
        )
        assert connect_store(kms, store) == "CONNECTED"
    assert meanwhile


def test_connect_waits_for_the_timer_if_that_got_there_first(kms, store, monkeypatch):
    update = KeyStoreConnections.update_connections
    checking = threading.Event()

    def slow_check(_proxy: Proxy) -> None:
        checking.set()
        time.sleep(0.1)

    def update_after_the_timer(service: Any, call: Any, now: float, timeout: float) -> None:
        if call:
            timer.submit(service.run_due_tasks, now)
            assert checking.wait(PATIENCE)
        update(service, call, now, timeout)

    kms.disconnect_custom_key_store(CustomKeyStoreId=store)
    monkeypatch.setattr(Proxy, "check", slow_check)
    monkeypatch.setattr(KeyStoreConnections, "update_connections", update_after_the_timer)
    with ThreadPoolExecutor() as timer:
        assert connect_store(kms, store) == "CONNECTED"
