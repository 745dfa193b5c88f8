"""External key store proxies, as KMS asks them: keys outside AWS (specification: see :mod:`bridge.aws.xks`)."""

from __future__ import annotations

import json
import secrets
import uuid
from base64 import b64encode
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import cache, partial
from typing import Any, NamedTuple, TypeVar

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import BotoCoreError, ReadTimeoutError, SSLError
from botocore.httpsession import URLLib3Session

from bridge.aws.cloudhsm import Homes
from bridge.aws.errors import AwsError
from bridge.aws.service_interface import Call
from bridge.aws.xks import errors
from bridge.aws.xks.fields import Fields
from bridge.aws.xks.keys import SPEC, TAG_BYTES, Sealed, sealed_in
from bridge.aws.xks.proxy import SERVICE
from bridge.aws.xks.server import record_of
from bridge.engine.errors import Picklable
from bridge.engine.mechanisms.gcm import IV_BYTES

_Found = TypeVar("_Found")

_SECONDS, _AT_AWS = 5, 0.25
"""How long KMS waits for a proxy; a machine that runs tests may be busy for longer than AWS allows."""


class _Failure(NamedTuple):
    """What callers of KMS see of a proxy's refusal.

    ``connection`` is the error code of a store that does not connect. ``store`` is the refusal to create or change the
    store, and ``key`` the refusal to create a key.
    """

    connection: str
    store: str
    key: str = "CustomKeyStoreInvalidStateException"


_UNREACHABLE = _Failure("XKS_PROXY_NOT_REACHABLE", "XksProxyUriUnreachableException")
_TIMED_OUT = _Failure("XKS_PROXY_TIMED_OUT", "XksProxyUriUnreachableException")
_NO_TLS = _Failure("XKS_PROXY_INVALID_TLS_CONFIGURATION", "XksProxyUriUnreachableException")
_UNREADABLE = _Failure("XKS_PROXY_INVALID_RESPONSE", "XksProxyInvalidResponseException")
_UNFIT_KEY = _UNREADABLE._replace(key="XksKeyInvalidConfigurationException")

_REFUSALS: Mapping[str, _Failure] = {
    errors.AUTHENTICATION: _Failure("INVALID_CREDENTIALS", "XksProxyIncorrectAuthenticationCredentialException"),
    errors.INTERNAL: _UNREACHABLE._replace(store="XksProxyInvalidResponseException"),
    errors.KEY_USAGE: _UNFIT_KEY,
    errors.NO_KEY: _UNREADABLE._replace(key="XksKeyNotFoundException"),
    errors.NO_PATH: _Failure("XKS_PROXY_INVALID_CONFIGURATION", "XksProxyInvalidConfigurationException"),
    errors.STATE: _UNFIT_KEY,
    errors.THROTTLING: _UNREACHABLE,
    errors.TIMEOUT: _TIMED_OUT,
}

_NO_ANSWER = "AWS KMS cannot communicate with the external key store proxy."
_NO_SENSE = "AWS KMS cannot interpret the response from the external key store proxy."
"""How AWS's messages begin (developer guide, "xks-troubleshooting")."""


class ProxyError(Picklable):
    """A proxy did not do what KMS asked."""

    def __init__(self, failure: _Failure, message: str) -> None:
        super().__init__(message)
        self.failure = failure


class Proxy(NamedTuple):
    """The proxy of one external key store, which must be one of ``hsmbridge xks`` on this machine.

    ``call`` is the call that KMS is serving, or None for a check that KMS makes by itself.
    """

    homes: Homes
    configuration: Mapping[str, str]
    secret: str
    region: str
    call: Call | None

    def check(self) -> None:
        """Ask whether the proxy works; raises ProxyError if it does not."""
        self.ask("health", {}, lambda found: found.text("xksProxyVendor"))

    def ask(self, target: str, fields: Mapping[str, Any], read: Callable[[Fields], _Found], key: str = "") -> _Found:
        """Ask the proxy; raises ProxyError if it refuses, or does not answer as it should.

        ``target`` is the end of the path. ``fields`` are those of the request but for ``requestMetadata``; bytes go in
        Base64. ``read`` takes what is wanted from the answer. ``key`` is the ARN of the KMS key, if it is about one.
        """
        endpoint, path, key_id = (self.configuration[name] for name in ("UriEndpoint", "UriPath", "AccessKeyId"))
        content = {"requestMetadata": _metadata(self.call, key), **fields}
        body = json.dumps(content, default=lambda data: b64encode(data).decode()).encode()
        request = AWSRequest("POST", f"{endpoint}{path}/{target}", {"Content-Type": "application/json"}, body)
        SigV4Auth(Credentials(key_id, self.secret), SERVICE, self.region).add_auth(request)
        try:
            answer = _connections(self._authority(endpoint)).send(request.prepare())
            found = Fields.read(answer.content)
            if answer.status_code == 200:
                return read(found)
            name = found.text("errorName")
            message = f"The external key store proxy rejected the request. {name}: "
            raise ProxyError(_REFUSALS.get(name, _UNREADABLE), message + found.optional_text("errorMessage"))
        except errors.XksError as error:
            raise ProxyError(_UNREADABLE, f"{_NO_SENSE} {error.message}") from None
        except SSLError:
            message = "AWS KMS cannot establish a TLS connection to the external key store proxy."
            raise ProxyError(_NO_TLS, f"{message} Verify the TLS configuration, including its certificate.") from None
        except ReadTimeoutError:
            message = f"The external key store proxy did not respond to the request in the time allotted, {_SECONDS} s."
            raise ProxyError(_TIMED_OUT, message) from None
        except BotoCoreError:
            raise ProxyError(_UNREACHABLE, f"{_NO_ANSWER} Nobody answers at {endpoint}: run `hsmbridge xks`.") from None

    def _authority(self, endpoint: str) -> str:
        """Return the CA of a proxy on this machine; nothing else is asked, whatever address a caller names."""
        for cluster in self.homes.all():
            with suppress(OSError, ValueError, KeyError, TypeError):
                variables = json.loads(record_of(self.homes.folder(cluster)).read_bytes())["variables"]
                if variables["XKS_PROXY_URI_ENDPOINT"] == endpoint:
                    return str(variables.get("XKS_PROXY_CA", ""))
        message = f"No `hsmbridge xks` of this home is at {endpoint}: start it and `hsmbridge aws` with the same --home"
        raise ProxyError(_UNREACHABLE, f"{_NO_ANSWER} {message}.")


@cache
def _connections(authority: str) -> URLLib3Session:
    """Return the connections to proxies whose certificates are of a CA; of any public one if it is empty."""
    return URLLib3Session(verify=authority or True, timeout=_SECONDS)


def _metadata(call: Call | None, key: str) -> Mapping[str, str]:
    """Return who asks KMS for what; without a call, KMS asks by itself."""
    if call is None:
        return {"kmsOperation": "KmsHealthCheck", "kmsRequestId": str(uuid.uuid4())}
    found = {"awsPrincipalArn": call.caller.arn, "kmsOperation": call.operation, "kmsRequestId": call.request_id}
    return found | ({"kmsKeyArn": key} if key else {})


class ExternalKey(NamedTuple):
    """The key outside AWS that is behind one KMS key."""

    proxy: Proxy
    name: str

    def require_fit(self) -> None:
        """Refuse unless there is a key that KMS can use."""
        try:
            fit = self.proxy.ask(f"keys/{self.name}/metadata", {}, _is_fit)
        except ProxyError as error:
            raise AwsError(error.failure.key, str(error)) from None
        if not fit:
            message = f"The external key {self.name} is no enabled {SPEC} key that encrypts and decrypts."
            raise AwsError("XksKeyInvalidConfigurationException", message)

    def use(self, operation: str, key: str, data: bytes, aad: bytes) -> bytes:
        """Encrypt or decrypt with AES-GCM, for the KMS key with an ARN; raises ``KMSInvalidStateException``."""
        work = self._encrypted if operation == "encrypt" else self._decrypted
        call = self.proxy.call
        begun = call.additions.clock() if call else 0
        try:
            result = work(key, data, aad)
        except ProxyError as error:
            raise AwsError("KMSInvalidStateException", str(error)) from None
        if call and call.additions.clock() - begun > _AT_AWS:
            call.additions.use("slow-xks-proxy", call.operation, "KMSInvalidStateException")
        return result

    def _encrypted(self, key: str, plaintext: bytes, aad: bytes) -> bytes:
        """Return IV, ciphertext and tag, then the metadata and their length."""
        given = {"plaintext": plaintext, "additionalAuthenticatedData": aad, "encryptionAlgorithm": "AES_GCM"}
        asked = given | {"ciphertextDataIntegrityValueAlgorithm": "SHA_256"}
        sealed = self.proxy.ask(f"keys/{self.name}/encrypt", asked, partial(_undamaged, aad), key)
        return sealed.iv + sealed.ciphertext + sealed.tag + sealed.metadata + bytes([len(sealed.metadata)])

    def _decrypted(self, key: str, data: bytes, aad: bytes) -> bytes:
        end = len(data) - 1 - data[-1]
        given = {
            "initializationVector": data[:IV_BYTES],
            "ciphertext": data[IV_BYTES : end - TAG_BYTES],
            "authenticationTag": data[end - TAG_BYTES : end],
            "ciphertextMetadata": data[end:-1],
            "additionalAuthenticatedData": aad,
            "encryptionAlgorithm": "AES_GCM",
        }
        return self.proxy.ask(f"keys/{self.name}/decrypt", given, lambda found: found.data("plaintext"), key)


def _is_fit(found: Fields) -> bool:
    """Tell whether KMS can use the key that a proxy describes."""
    described = found.text("keySpec"), found.text("keyStatus")
    return described == (SPEC, "ENABLED") and {"ENCRYPT", "DECRYPT"} <= set(found.texts("keyUsage"))


def _undamaged(aad: bytes, found: Fields) -> Sealed:
    """Return the ciphertext in an answer."""
    sealed = sealed_in(found)
    sealed.check()
    if not secrets.compare_digest(sealed.integrity_value(aad), found.data("ciphertextDataIntegrityValue")):
        raise ProxyError(_UNREADABLE, f"{_NO_SENSE} The ciphertext was damaged on its way.")
    return sealed
