"""The responses of the external key store proxy."""

import json
import logging
from base64 import b64decode, b64encode
from collections.abc import Callable, Mapping
from typing import Any
from unittest.mock import Mock

import pytest
from botocore.credentials import Credentials

from bridge.aws.core.errors import AwsError
from bridge.aws.http.signatures import HttpRequest
from bridge.aws.xks.operations import ExternalKeys, Sealed, encode_aad
from bridge.aws.xks.request_handling import Proxy
from bridge.engine import HsmError, ReturnCode, Session
from bridge.engine.keys.attributes import Attribute
from bridge.engine.mechanisms import MechanismType
from support.aws.xks_proxy import AAD, ENCRYPT, METADATA, PLAINTEXT, signed, to_decrypt

KMS = Credentials("MUBSXM6K3KMXHN6RRCXI", "FYtE5EFA5FT0mCc3DrGUe2sti527BitkQ0Zr9MO9fvE=")
URL = "https://localhost:2226/kms/xks/v1/"

Ask = Callable[..., tuple[int, dict[str, Any]]]


def make_key(session: Session, label: str = "orders", length: int = 32, **attributes: bool) -> int:
    given = {Attribute[name.upper()]: value for name, value in attributes.items()}
    template = {Attribute.LABEL: label, Attribute.VALUE_LEN: length, Attribute.TOKEN: True, **given}
    return session.generate_key(MechanismType.AES_KEY_GEN, template)


@pytest.fixture
def proxy(session: Session) -> Proxy:
    make_key(session)
    return Proxy(ExternalKeys(session), lambda: {"xksProxyFleetSize": 1}, {KMS.access_key: KMS.secret_key}.get)


@pytest.fixture
def ask(proxy: Proxy) -> Ask:
    """Send a signed request, and return the status and the fields of the response."""

    def send(path: str, fields: Mapping[str, Any] | bytes = ENCRYPT) -> tuple[int, dict[str, Any]]:
        answer = proxy.answer(signed(KMS, URL + path, fields))
        return answer.status, json.loads(answer.body)

    return send


def refused(answer: tuple[int, dict[str, Any]]) -> tuple[int, str]:
    status, fields = answer
    assert 0 < len(fields["errorMessage"]) < 512
    assert fields["errorMessage"].isascii()
    assert fields["errorMessage"].isprintable()
    return status, fields["errorName"]


def flip_bit(fields: Mapping[str, Any], name: str) -> dict[str, Any]:
    data = bytearray(b64decode(fields[name]))
    data[0] ^= 1
    return {**fields, name: b64encode(data).decode()}


def test_the_integrity_value_is_that_of_the_specification():
    parts = "821c642b5b71783367deaf18", "1ccae5470f39700254779031", "bc1c4dda7707d6812447c5955e99b261"
    sealed = Sealed(*map(bytes.fromhex, parts), b"key_version=1")
    assert b64encode(sealed.integrity_value(b64decode(AAD))) == b"qHA/ImC9h5HsLRXqCyPmWgYx7tzyoTplzILbP0fPXsc="


def test_the_hsm_authenticates_both_parts_with_their_lengths():
    assert encode_aad(b"a" * 258, b"key_version=1") == b"\x01\x02" + b"a" * 258 + b"\x0dkey_version=1"
    assert encode_aad(b"", b"") == b"\0\0\0"
    assert encode_aad(b"x", b"") != encode_aad(b"", b"x")


def test_the_examples_of_the_specification_encrypt_and_decrypt(ask):
    status, sealed = ask("keys/orders/encrypt")
    assert status == 200
    names = "ciphertext", "initializationVector", "authenticationTag", "ciphertextMetadata"
    parts = [b64decode(sealed[name]) for name in names]
    assert list(map(len, parts)) == [12, 12, 16, 3]
    assert len(sealed) == 5
    assert b64decode(sealed["ciphertextDataIntegrityValue"]) == Sealed(*parts).integrity_value(b64decode(AAD))
    assert ask("keys/orders/decrypt", to_decrypt(sealed)) == (200, {"plaintext": PLAINTEXT})


def test_a_key_is_described(ask, session):
    make_key(session, "weak", 16, decrypt=False, sign=False)
    creating = {"requestMetadata": {name: value for name, value in METADATA.items() if name != "kmsKeyArn"}}
    uses = ["ENCRYPT", "DECRYPT", "WRAP", "UNWRAP", "SIGN", "VERIFY"]
    assert ask("keys/orders/metadata", creating)[1] == {"keySpec": "AES_256", "keyUsage": uses, "keyStatus": "ENABLED"}
    weak = ask("keys/weak/metadata", creating)[1]
    assert weak["keySpec"] == "AES_128"
    assert weak["keyUsage"] == ["ENCRYPT", "WRAP", "UNWRAP", "VERIFY"]
    assert refused(ask("keys/weak/encrypt")) == (400, "InvalidKeyUsageException")


@pytest.mark.parametrize(
    "part",
    ["ciphertext", "initializationVector", "authenticationTag", "ciphertextMetadata", "additionalAuthenticatedData"],
)
def test_a_changed_bit_is_detected(ask, part):
    request = to_decrypt(ask("keys/orders/encrypt")[1])
    assert refused(ask("keys/orders/decrypt", flip_bit(request, part))) == (400, "InvalidCiphertextException")


def test_metadata_cannot_pass_as_authenticated_data(ask):
    without = {name: value for name, value in ENCRYPT.items() if name != "additionalAuthenticatedData"}
    sealed = ask("keys/orders/encrypt", without)[1]
    moved = {**to_decrypt(sealed), "additionalAuthenticatedData": sealed["ciphertextMetadata"]}
    del moved["ciphertextMetadata"]
    assert refused(ask("keys/orders/decrypt", moved)) == (400, "InvalidCiphertextException")


def test_the_newest_key_of_a_label_encrypts_and_the_older_ones_decrypt(ask, session):
    before = ask("keys/orders/encrypt")[1]
    make_key(session)
    after = ask("keys/orders/encrypt")[1]
    assert before["ciphertextMetadata"] != after["ciphertextMetadata"]
    for sealed in (before, after):
        assert ask("keys/orders/decrypt", to_decrypt(sealed)) == (200, {"plaintext": PLAINTEXT})


def test_another_key_does_not_decrypt(ask, session):
    make_key(session, "other")
    sealed = ask("keys/orders/encrypt")[1]
    assert refused(ask("keys/other/decrypt", to_decrypt(sealed))) == (400, "InvalidCiphertextException")


def test_data_up_to_the_limits_of_the_hsm_is_accepted(ask):
    aad = b64encode(bytes(8192)).decode()
    large = {**ENCRYPT, "plaintext": b64encode(bytes(4300)).decode(), "additionalAuthenticatedData": aad}
    status, sealed = ask("keys/orders/encrypt", large)
    assert status == 200
    opened = ask("keys/orders/decrypt", {**to_decrypt(sealed), "additionalAuthenticatedData": aad})
    assert opened == (200, {"plaintext": large["plaintext"]})
    for name, size in (("plaintext", 16_001), ("additionalAuthenticatedData", 2**16)):
        too_large = {**ENCRYPT, name: b64encode(bytes(size)).decode()}
        assert refused(ask("keys/orders/encrypt", too_large)) == (501, "UnsupportedOperationException")


@pytest.mark.parametrize(
    ("path", "name"),
    [
        ("keys/none/encrypt", "KeyNotFoundException"),
        ("keys/none/metadata", "KeyNotFoundException"),
        ("keys/orders/delete", "InvalidUriPathException"),
        ("keys/orders/encrypt/", "InvalidUriPathException"),
        ("keys/or%64ers/encrypt", "InvalidUriPathException"),
        (f"keys/{'x' * 129}/encrypt", "InvalidUriPathException"),
        ("health?deep=1", "InvalidUriPathException"),
        ("../v1/health", "InvalidUriPathException"),
    ],
)
def test_unknown_paths_and_keys_are_refused(ask, path, name):
    assert refused(ask(path)) == (404, name)


@pytest.mark.parametrize(
    "fields",
    [
        b"",
        b"[]",
        b"[" * 100_000,
        {},
        {"requestMetadata": {}},
        {**ENCRYPT, "requestMetadata": {**METADATA, "kmsRequestId": 7}},
        {**ENCRYPT, "requestMetadata": {**METADATA, "kmsKeyArn": None}},
        {**ENCRYPT, "plaintext": None},
        {**ENCRYPT, "plaintext": "Hello World!"},
        {**ENCRYPT, "plaintext": ["SGVsbG8gV29ybGQh"]},
        {**ENCRYPT, "encryptionAlgorithm": "AES_CBC"},
        {**ENCRYPT, "ciphertextDataIntegrityValueAlgorithm": "MD5"},
    ],
)
def test_malformed_requests_are_refused(ask, fields):
    assert refused(ask("keys/orders/encrypt", fields)) == (400, "ValidationException")


def test_unknown_fields_are_ignored(ask):
    metadata = {**METADATA, "kmsOperation": "BulkEncrypt", "sourceIdentity": "alice"}
    assert ask("keys/orders/encrypt", {**ENCRYPT, "requestMetadata": metadata})[0] == 200


def test_only_signed_requests_are_answered(proxy):
    request = signed(KMS, f"{URL}health", ENCRYPT)
    assert proxy.answer(request).status == 200
    unknown = Credentials("A" * 20, KMS.secret_key)
    wrong = Credentials(KMS.access_key, "x" * 44)
    for bad in (
        request._replace(headers={"host": "localhost:2226"}),
        request._replace(body=b"{}"),
        signed(unknown, f"{URL}health", ENCRYPT),
        signed(wrong, f"{URL}health", ENCRYPT),
        signed(KMS, f"{URL}health", ENCRYPT, "kms"),
    ):
        answer = proxy.answer(bad)
        assert refused((answer.status, json.loads(answer.body))) == (401, "AuthenticationFailedException")


@pytest.mark.parametrize(
    ("code", "status", "name"),
    [
        (ReturnCode.DEVICE_BUSY, 429, "ThrottlingException"),
        (ReturnCode.USER_NOT_LOGGED_IN, 400, "InvalidStateException"),
        (ReturnCode.FUNCTION_FAILED, 503, "DependencyTimeoutException"),
        (ReturnCode.DEVICE_REMOVED, 500, "InternalException"),
    ],
)
def test_hsm_errors_are_translated(ask, session, monkeypatch, code, status, name):
    monkeypatch.setattr(session, "encrypt", Mock(side_effect=HsmError(code, "Schlüssel … " * 100)))
    assert refused(ask("keys/orders/encrypt")) == (status, name)


def test_an_oversized_or_missing_body_is_refused(proxy):
    nothing = HttpRequest("POST", URL, {}, b"")
    assert proxy.refuse(nothing, AwsError("RequestEntityTooLargeException", "Too long.", 413)).status == 501
    assert proxy.refuse(nothing, AwsError("RequestTimeout", "Too slow.", 408)).status == 400


def test_the_log_has_the_caller_and_no_plaintext(ask, caplog):
    with caplog.at_level(logging.INFO):
        ask("keys/orders/decrypt", to_decrypt(ask("keys/orders/encrypt")[1]))
    logged = [vars(record) for record in caplog.records if record.message == "request"]
    assert [each["operation"] for each in logged] == ["encrypt", "decrypt"]
    assert all(METADATA.items() <= each.items() for each in logged)
    assert PLAINTEXT not in str(logged)


def test_an_unreadable_access_key_leaks_no_path(session):
    fail = Mock(side_effect=HsmError(ReturnCode.TOKEN_NOT_PRESENT, "/home/alice/key.json has mode 0644"))
    answer = Proxy(ExternalKeys(session), dict, fail).answer(signed(KMS, f"{URL}health", METADATA))
    assert answer.status == 500
    assert b"alice" not in answer.body
