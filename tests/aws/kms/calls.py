"""Helpers for tests with a KMS client."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest
from botocore.exceptions import ClientError


@contextmanager
def refused(code: str, message: str | None = "") -> Iterator[None]:
    """Expect an error with this code and this text in its message. None expects no message at all."""
    with pytest.raises(ClientError) as refusal:
        yield
    error = refusal.value.response["Error"]
    assert error["Code"] == code, error
    if message is None:
        assert error["Message"] == ""
        assert "message" not in refusal.value.response
    else:
        assert message in error["Message"]


def new_key(client: Any, spec: str = "SYMMETRIC_DEFAULT", usage: str = "ENCRYPT_DECRYPT", **given: Any) -> str:
    return str(client.create_key(KeySpec=spec, KeyUsage=usage, **given)["KeyMetadata"]["KeyId"])


def new_arn(client: Any, *statements: dict[str, Any], **given: Any) -> str:
    """Create a key and return its ARN. Any statements become its policy."""
    own = {"Policy": json.dumps(policy(*statements))} if statements else {}
    return str(client.create_key(**own, **given)["KeyMetadata"]["Arn"])


def describe_store(client: Any, store: str) -> dict[str, Any]:
    (found,) = client.describe_custom_key_stores(CustomKeyStoreId=store)["CustomKeyStores"]
    return dict(found)


def connect_store(client: Any, store: str) -> str:
    """Connect a key store, and return its error code or else its state."""
    client.connect_custom_key_store(CustomKeyStoreId=store)
    found = describe_store(client, store)
    return str(found.get("ConnectionErrorCode", found["ConnectionState"]))


def metadata(client: Any, key: str) -> dict[str, Any]:
    return dict(client.describe_key(KeyId=key)["KeyMetadata"])


def state(client: Any, key: str) -> str:
    return str(metadata(client, key)["KeyState"])


def encrypt(client: Any, key: str, **given: Any) -> bytes:
    """Return a ciphertext of ``b"x"``."""
    return bytes(client.encrypt(KeyId=key, Plaintext=b"x", **given)["CiphertextBlob"])


def decrypt(client: Any, blob: bytes, **given: Any) -> bytes:
    return bytes(client.decrypt(CiphertextBlob=blob, **given)["Plaintext"])


def policy(*statements: dict[str, Any]) -> dict[str, Any]:
    """Return a policy whose statements default to Allow on every resource."""
    return {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Resource": "*", **each} for each in statements]}


def user(name: str, account: str = "111122223333") -> dict[str, str]:
    return {"AWS": f"arn:aws:iam::{account}:{name if name == 'root' else f'user/{name}'}"}


OTHERS = "444455556666"
NOTHING = policy()
OWNERS = {"Principal": user("root"), "Action": "kms:*"}


def encapsulate(kms: Any, key: str, **given: Any) -> tuple[bytes, bytes]:
    """Return a new secret and its ciphertext."""
    made = kms.encapsulate(KeyId=key, EncapsulationAlgorithm="ML_KEM", **given)
    return made["SharedSecret"], made["SharedSecretCiphertextBlob"]


def decapsulate(kms: Any, key: str, blob: bytes = bytes(1088), **given: Any) -> bytes:
    found = kms.decapsulate(KeyId=key, EncapsulationAlgorithm="ML_KEM", SharedSecretCiphertextBlob=blob, **given)
    return bytes(found["SharedSecret"])
