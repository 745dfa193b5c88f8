"""Requests of AWS KMS to an external key store proxy."""

from __future__ import annotations

import json
from base64 import b64encode
from collections.abc import Mapping
from typing import Any

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from bridge.aws.request_signatures import HttpRequest

METADATA = {
    "awsPrincipalArn": "arn:aws:iam::123456789012:user/Alice",
    "kmsKeyArn": "arn:aws:kms:us-east-2:123456789012:/key/1234abcd-12ab-34cd-56ef-1234567890ab",
    "kmsOperation": "Encrypt",
    "kmsRequestId": "4112f4d6-db54-4af4-ae30-c55a22a8dfae",
    "kmsViaService": "ebs",
}
AAD = b64encode(b"project=nile,department=marketing").decode()
PLAINTEXT = "SGVsbG8gV29ybGQh"
ENCRYPT = {
    "requestMetadata": METADATA,
    "additionalAuthenticatedData": AAD,
    "plaintext": PLAINTEXT,
    "encryptionAlgorithm": "AES_GCM",
    "ciphertextDataIntegrityValueAlgorithm": "SHA_256",
}
"""The specification's example."""


def signed(
    credentials: Credentials, url: str, fields: Mapping[str, Any] | bytes, service: str = "kms-xks-proxy"
) -> HttpRequest:
    """Return a request as KMS signs it."""
    body = fields if isinstance(fields, bytes) else json.dumps(fields).encode()
    request = AWSRequest("POST", url, {"Host": url.split("/")[2], "Content-Type": "application/json"}, body)
    SigV4Auth(credentials, service, "us-east-2").add_auth(request)
    return HttpRequest("POST", url, {name.lower(): value for name, value in request.headers.items()}, body)


def to_decrypt(answer: Mapping[str, Any]) -> dict[str, Any]:
    """Return the request that decrypts what the answer to ENCRYPT holds."""
    request = {"requestMetadata": METADATA, "additionalAuthenticatedData": AAD, "encryptionAlgorithm": "AES_GCM"}
    return {**request, **answer}
