"""Authenticate, validate and handle one request from KMS to the proxy."""

from __future__ import annotations

import json
import logging
import re
import time
from base64 import b64encode
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from http import HTTPStatus
from typing import Any
from urllib.parse import urlsplit

from bridge.aws.core.errors import AwsError
from bridge.aws.core.service import Client
from bridge.aws.http.signatures import HttpRequest, verify_signature
from bridge.aws.http.wire_formats import Response
from bridge.aws.xks.credentials import PATH
from bridge.aws.xks.errors import AUTHENTICATION, BY_RETURN_CODE, INTERNAL, NO_PATH, UNSUPPORTED, VALIDATION, XksError
from bridge.aws.xks.fields import Fields
from bridge.aws.xks.operations import ExternalKeys, parse_sealed
from bridge.engine import HsmError
from bridge.upgrades import explain_failure

SERVICE = "kms-xks-proxy"  # the service name in request signatures
_SIGNATURE_MINUTES = 5  # the largest age of a request

_TARGET = re.compile(PATH + r"/(?:keys/(?P<key>[A-Za-z0-9._-]{1,128})/(?P<operation>metadata|encrypt|decrypt)|health)")
_ALWAYS_REQUIRED = ("kmsOperation", "kmsRequestId")
_REQUIRED_METADATA = {
    "health": _ALWAYS_REQUIRED,
    "metadata": (*_ALWAYS_REQUIRED, "awsPrincipalArn"),
    "encrypt": (*_ALWAYS_REQUIRED, "awsPrincipalArn", "kmsKeyArn"),
    "decrypt": (*_ALWAYS_REQUIRED, "awsPrincipalArn", "kmsKeyArn"),
}
_OPTIONAL_METADATA = ("awsSourceVpc", "awsSourceVpce", "kmsKeyArn", "kmsViaService")

_log = logging.getLogger(__name__)


@dataclass
class Proxy:
    """The request handler. ``health`` describes the HSMs, and ``secret`` looks up the secret of an access key."""

    keys: ExternalKeys
    health: Callable[[], Mapping[str, Any]]
    secret: Callable[[str], str | None]

    def answer(self, request: HttpRequest, _client: Client | None = None) -> Response:
        """Handle and log a request. No request makes this raise an exception."""
        began = time.monotonic()
        log_fields: dict[str, object] = {}
        try:
            response = _response(200, self._handle(request, log_fields))
        except XksError as error:
            response = _error_response(error, log_fields)
        except HsmError as error:
            response = _error_response(XksError(BY_RETURN_CODE.get(error.code, INTERNAL), error.message), log_fields)
        except Exception as error:
            _log.exception("a request failed")
            message = explain_failure("The request failed", error)
            response = _error_response(XksError(INTERNAL, message), log_fields)

        # Anyone can send unauthenticated requests, so log them as warnings, which are rate-limited.
        level = logging.INFO if "operation" in log_fields else logging.WARNING
        log_fields["milliseconds"] = round(1000 * (time.monotonic() - began), 1)
        _log.log(level, "request", extra=log_fields)
        return response

    def refuse(self, _request: HttpRequest, error: AwsError) -> Response:
        """Respond to a request whose body is too long or never arrived."""
        name = UNSUPPORTED if error.status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE else VALIDATION
        return _error_response(XksError(name, error.message), {})

    def _handle(self, request: HttpRequest, log_fields: dict[str, object]) -> Mapping[str, Any]:
        """Return the JSON of the response. What is known of the request is added to ``log_fields``, step by step."""
        self._authenticate(request)

        target = urlsplit(request.url)
        found = _TARGET.fullmatch(target.path)
        if not found or target.query:
            raise XksError(NO_PATH, f"Unknown path: the proxy's paths begin with {PATH}/.")
        operation = found["operation"] or "health"
        name = found["key"] or ""
        log_fields |= {"operation": operation, "key": name}

        fields = Fields.parse(request.body)
        metadata = fields.nested("requestMetadata")
        log_fields |= {field: metadata.text(field) for field in _REQUIRED_METADATA[operation]}
        optional = {field: metadata.optional_text(field) for field in _OPTIONAL_METADATA}
        log_fields |= {field: value for field, value in optional.items() if value}

        if operation == "health":
            return self.health()
        if operation == "metadata":
            spec, uses = self.keys.describe(name)
            # No key of the HSM can be disabled.
            return {"keySpec": spec, "keyUsage": uses, "keyStatus": "ENABLED"}

        fields.require_value("encryptionAlgorithm", "AES_GCM")
        if operation == "encrypt":
            return self._encrypt(name, fields)
        return self._decrypt(name, fields)

    def _authenticate(self, request: HttpRequest) -> None:
        try:
            signer = verify_signature(request, self.secret, datetime.now(UTC), _SIGNATURE_MINUTES)
        except AwsError as error:
            raise XksError(AUTHENTICATION, error.message) from None
        except HsmError as error:
            _log.error("an access key cannot be read", extra={"reason": error.message})
            raise XksError(INTERNAL, "The access key cannot be read: see the log of hsmbridge xks.") from None

        if signer.service != SERVICE:
            raise XksError(AUTHENTICATION, f"The request is signed for another service than {SERVICE}.")

    def _encrypt(self, name: str, fields: Fields) -> Mapping[str, Any]:
        plaintext = fields.data("plaintext")
        aad = fields.optional_data("additionalAuthenticatedData")
        verify = bool(fields.optional_text("ciphertextDataIntegrityValueAlgorithm"))
        if verify:
            fields.require_value("ciphertextDataIntegrityValueAlgorithm", "SHA_256")

        sealed = self.keys.encrypt(name, plaintext, aad)
        answer = {
            "ciphertext": sealed.ciphertext,
            "initializationVector": sealed.iv,
            "authenticationTag": sealed.tag,
        }
        if sealed.metadata:
            answer["ciphertextMetadata"] = sealed.metadata

        if verify:
            # Compute it before the check, so that any later damage makes it mismatch.
            answer["ciphertextDataIntegrityValue"] = sealed.integrity_value(aad)
            if self.keys.decrypt(name, sealed, aad) != plaintext:
                raise XksError(INTERNAL, "The HSM cannot decrypt its own ciphertext.")

        return {field: b64encode(value).decode() for field, value in answer.items()}

    def _decrypt(self, name: str, fields: Fields) -> Mapping[str, Any]:
        sealed = parse_sealed(fields)
        aad = fields.optional_data("additionalAuthenticatedData")
        plaintext = self.keys.decrypt(name, sealed, aad)
        return {"plaintext": b64encode(plaintext).decode()}


def _response(status: int, content: Mapping[str, Any]) -> Response:
    return Response(status, {"content-type": "application/json"}, json.dumps(content).encode())


def _error_response(error: XksError, log_fields: dict[str, object]) -> Response:
    log_fields |= {"error": error.code, "reason": error.message}
    return _response(error.status, {"errorName": error.code, "errorMessage": error.message})
