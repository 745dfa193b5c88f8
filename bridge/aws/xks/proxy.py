"""One request of KMS to the proxy, from bytes to bytes."""

from __future__ import annotations

import json
import logging
import re
import time
from base64 import b64encode
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any
from urllib.parse import urlsplit

from bridge.aws.errors import AwsError
from bridge.aws.request_signatures import HttpRequest, verify_signature
from bridge.aws.service_interface import Client
from bridge.aws.wire_formats import Response
from bridge.aws.xks.credentials import PATH
from bridge.aws.xks.errors import AUTHENTICATION, INTERNAL, NO_PATH, OF_HSM, UNSUPPORTED, VALIDATION, XksError
from bridge.aws.xks.fields import OPTIONAL_METADATA, Fields
from bridge.aws.xks.keys import ExternalKeys, sealed_in
from bridge.engine import HsmError

SERVICE = "kms-xks-proxy"
"""For which requests are signed."""

_TARGET = re.compile(PATH + r"/(?:keys/(?P<key>[A-Za-z0-9._-]{1,128})/(?P<operation>metadata|encrypt|decrypt)|health)")
_ANYBODY = ("kmsOperation", "kmsRequestId")
_NEEDED = {
    "health": _ANYBODY,
    "metadata": (*_ANYBODY, "awsPrincipalArn"),
    "encrypt": (*_ANYBODY, "awsPrincipalArn", "kmsKeyArn"),
    "decrypt": (*_ANYBODY, "awsPrincipalArn", "kmsKeyArn"),
}
"""Fields of ``requestMetadata`` that each operation must have."""

_log = logging.getLogger(__name__)


@dataclass
class Proxy:
    """Answers KMS.

    ``health`` describes the HSMs, and raises HsmError if none works. ``secret`` returns the secret of an access key, or
    None if there is no such key.
    """

    keys: ExternalKeys
    health: Callable[[], Mapping[str, Any]]
    secret: Callable[[str], str | None]

    def answer(self, request: HttpRequest, _client: Client | None = None) -> Response:
        """Answer a request, and log it; nothing that it brings raises an exception."""
        began, noted = time.monotonic(), dict[str, object]()
        try:
            response = _response(200, self._carry_out(request, noted))
        except XksError as error:
            response = self._refused(error, noted)
        except HsmError as error:
            response = self._refused(XksError(OF_HSM.get(error.code, INTERNAL), error.message), noted)
        except Exception as error:
            _log.exception("a request failed")
            message = f"The request failed ({type(error).__name__}); this is a defect of hsmbridge."
            response = self._refused(XksError(INTERNAL, message), noted)
        # Strangers can send as many as they like, and the log leaves out warnings that are too many.
        level = logging.INFO if "operation" in noted else logging.WARNING
        _log.log(level, "request", extra={**noted, "milliseconds": round(1000 * (time.monotonic() - began), 1)})
        return response

    def refuse(self, _request: HttpRequest, error: AwsError) -> Response:
        """Answer a request whose body is too long, or never came."""
        return self._refused(XksError(UNSUPPORTED if error.status == 413 else VALIDATION, error.message), {})

    def _refused(self, error: XksError, noted: dict[str, object]) -> Response:
        noted |= {"error": error.code, "reason": error.message}
        return _response(error.status, {"errorName": error.code, "errorMessage": error.message})

    def _carry_out(self, request: HttpRequest, noted: dict[str, object]) -> Mapping[str, Any]:
        self._authenticate(request)
        target = urlsplit(request.url)
        found = _TARGET.fullmatch(target.path)
        if not found or target.query:
            raise XksError(NO_PATH, f"There is nothing at this path; those of the proxy begin with {PATH}/.")
        operation, name = found["operation"] or "health", found["key"] or ""
        noted |= {"operation": operation, "key": name}
        fields = Fields.read(request.body)
        metadata = fields.inner("requestMetadata")
        noted |= {field: metadata.text(field) for field in _NEEDED[operation]}
        noted |= {field: value for field in OPTIONAL_METADATA if (value := metadata.optional_text(field))}
        if operation == "health":
            return self.health()
        if operation == "metadata":
            spec, uses = self.keys.describe(name)
            # No key of the HSM can be disabled.
            return {"keySpec": spec, "keyUsage": uses, "keyStatus": "ENABLED"}
        fields.choice("encryptionAlgorithm", "AES_GCM")
        if operation == "encrypt":
            return self._encrypt(name, fields)
        plaintext = self.keys.decrypt(name, sealed_in(fields), fields.optional_data("additionalAuthenticatedData"))
        return {"plaintext": b64encode(plaintext).decode()}

    def _authenticate(self, request: HttpRequest) -> None:
        try:
            signer = verify_signature(request, self.secret, datetime.now(UTC))
        except AwsError as error:
            raise XksError(AUTHENTICATION, error.message) from None
        except HsmError as error:
            _log.error("an access key cannot be read", extra={"reason": error.message})
            raise XksError(INTERNAL, "The access key cannot be read: the log of hsmbridge xks says why.") from None
        if signer.service != SERVICE:
            raise XksError(AUTHENTICATION, f"The request is signed for another service than {SERVICE}.")

    def _encrypt(self, name: str, fields: Fields) -> Mapping[str, Any]:
        plaintext, aad = fields.data("plaintext"), fields.optional_data("additionalAuthenticatedData")
        checked = bool(fields.optional_text("ciphertextDataIntegrityValueAlgorithm"))
        if checked:
            fields.choice("ciphertextDataIntegrityValueAlgorithm", "SHA_256")
        sealed = self.keys.encrypt(name, plaintext, aad)
        answer = {
            "ciphertext": sealed.ciphertext,
            "initializationVector": sealed.iv,
            "authenticationTag": sealed.tag,
            **({"ciphertextMetadata": sealed.metadata} if sealed.metadata else {}),
        }
        if checked:
            # Before the check, so that whatever is damaged after it does not fit the value.
            answer["ciphertextDataIntegrityValue"] = sealed.integrity_value(aad)
            if self.keys.decrypt(name, sealed, aad) != plaintext:
                raise XksError(INTERNAL, "What the HSM encrypted cannot be decrypted.")
        return {field: b64encode(value).decode() for field, value in answer.items()}


def _response(status: int, content: Mapping[str, Any]) -> Response:
    return Response(status, {"content-type": "application/json"}, json.dumps(content).encode())
