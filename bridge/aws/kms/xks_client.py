"""KMS's client for external key store proxies; see :mod:`bridge.aws.xks` for the specification."""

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
from bridge.aws.core.errors import AwsError
from bridge.aws.core.service import Call
from bridge.aws.kms.errors import invalid_state
from bridge.aws.xks import errors
from bridge.aws.xks.fields import Fields
from bridge.aws.xks.operations import SPEC, TAG_BYTES, Sealed, parse_sealed
from bridge.aws.xks.request_handling import SERVICE
from bridge.aws.xks.server import record_of
from bridge.engine.errors import Picklable
from bridge.engine.mechanisms.gcm import IV_BYTES

_Found = TypeVar("_Found")

_TIMEOUT, _AWS_TIMEOUT = 5, 0.25  # seconds; a busy test machine needs more time than AWS allows


class _Failure(NamedTuple):
    """The error codes for one failure of a proxy: when connecting, when changing a store, and when creating a key."""

    connection: str
    store: str
    key: str = "CustomKeyStoreInvalidStateException"


_UNREACHABLE = _Failure("XKS_PROXY_NOT_REACHABLE", "XksProxyUriUnreachableException")
_TIMED_OUT = _Failure("XKS_PROXY_TIMED_OUT", "XksProxyUriUnreachableException")
_NO_TLS = _Failure("XKS_PROXY_INVALID_TLS_CONFIGURATION", "XksProxyUriUnreachableException")
_UNREADABLE = _Failure("XKS_PROXY_INVALID_RESPONSE", "XksProxyInvalidResponseException")
_UNFIT_KEY = _UNREADABLE._replace(key="XksKeyInvalidConfigurationException")

_FAILURES: Mapping[str, _Failure] = {
    errors.AUTHENTICATION: _Failure("INVALID_CREDENTIALS", "XksProxyIncorrectAuthenticationCredentialException"),
    errors.INTERNAL: _UNREACHABLE._replace(store="XksProxyInvalidResponseException"),
    errors.KEY_USAGE: _UNFIT_KEY,
    errors.NO_KEY: _UNREADABLE._replace(key="XksKeyNotFoundException"),
    errors.NO_PATH: _Failure("XKS_PROXY_INVALID_CONFIGURATION", "XksProxyInvalidConfigurationException"),
    errors.STATE: _UNFIT_KEY,
    errors.THROTTLING: _UNREACHABLE,
    errors.TIMEOUT: _TIMED_OUT,
}

# The beginnings of AWS's messages (developer guide, "xks-troubleshooting").
_CANNOT_COMMUNICATE = "AWS KMS cannot communicate with the external key store proxy."
_CANNOT_INTERPRET = "AWS KMS cannot interpret the response from the external key store proxy."


class ProxyError(Picklable):
    """A request to a proxy failed."""

    def __init__(self, failure: _Failure, message: str) -> None:
        super().__init__(message)
        self.failure = failure


class Proxy(NamedTuple):
    """A store's proxy, which must be ``hsmbridge xks`` on this machine. ``call`` is None for KMS's own checks."""

    homes: Homes
    configuration: Mapping[str, str]
    secret: str
    region: str
    call: Call | None

    def check(self) -> None:
        """Run a health check; raises ProxyError."""
        self.send("health", {}, lambda found: found.text("xksProxyVendor"))

    def send(self, target: str, fields: Mapping[str, Any], read: Callable[[Fields], _Found], key: str = "") -> _Found:
        """Send a request to the path ``target``, and return the response as parsed by ``read``; raises ProxyError.

        Bytes in ``fields`` are sent in Base64. ``key`` is the ARN of the KMS key, if there is one.
        """
        endpoint, path, key_id = (self.configuration[name] for name in ("UriEndpoint", "UriPath", "AccessKeyId"))
        content = {"requestMetadata": _metadata(self.call, key), **fields}
        body = json.dumps(content, default=lambda data: b64encode(data).decode()).encode()
        request = AWSRequest("POST", f"{endpoint}{path}/{target}", {"Content-Type": "application/json"}, body)
        SigV4Auth(Credentials(key_id, self.secret), SERVICE, self.region).add_auth(request)
        try:
            response = _connections(self._ca_file(endpoint)).send(request.prepare())
            found = Fields.parse(response.content)
            if response.status_code == 200:
                return read(found)
            name = found.text("errorName")
            message = f"The external key store proxy rejected the request. {name}: "
            raise ProxyError(_FAILURES.get(name, _UNREADABLE), message + found.optional_text("errorMessage"))
        except errors.XksError as error:
            raise ProxyError(_UNREADABLE, f"{_CANNOT_INTERPRET} {error.message}") from None
        except SSLError:
            message = "AWS KMS cannot establish a TLS connection to the external key store proxy."
            raise ProxyError(_NO_TLS, f"{message} Verify the TLS configuration, including its certificate.") from None
        except ReadTimeoutError:
            message = f"The external key store proxy did not respond to the request in the time allotted, {_TIMEOUT} s."
            raise ProxyError(_TIMED_OUT, message) from None
        except BotoCoreError:
            message = f"{_CANNOT_COMMUNICATE} No response from {endpoint}: run `hsmbridge xks`."
            raise ProxyError(_UNREACHABLE, message) from None

    def _ca_file(self, endpoint: str) -> str:
        """Return the CA of a proxy of this home. KMS never connects to any other address."""
        for cluster in self.homes.all():
            with suppress(OSError, ValueError, KeyError, TypeError):
                variables = json.loads(record_of(self.homes.folder(cluster)).read_bytes())["variables"]
                if variables["XKS_PROXY_URI_ENDPOINT"] == endpoint:
                    return str(variables.get("XKS_PROXY_CA", ""))
        message = f"No `hsmbridge xks` of this home is at {endpoint}: start it and `hsmbridge aws` with the same --home"
        raise ProxyError(_UNREACHABLE, f"{_CANNOT_COMMUNICATE} {message}.")


@cache
def _connections(authority: str) -> URLLib3Session:
    """Return the connection pool for proxies with this CA; an empty name means the public CAs."""
    return URLLib3Session(verify=authority or True, timeout=_TIMEOUT)


def _metadata(call: Call | None, key: str) -> Mapping[str, str]:
    if call is None:
        return {"kmsOperation": "KmsHealthCheck", "kmsRequestId": str(uuid.uuid4())}
    found = {"awsPrincipalArn": call.caller.arn, "kmsOperation": call.operation, "kmsRequestId": call.request_id}
    return found | ({"kmsKeyArn": key} if key else {})


class ExternalKey(NamedTuple):
    """The key behind a proxy that one KMS key uses."""

    proxy: Proxy
    name: str

    def require_usable(self) -> None:
        """Reject an external key that does not exist or that KMS cannot use."""
        try:
            usable = self.proxy.send(f"keys/{self.name}/metadata", {}, _is_usable)
        except ProxyError as error:
            raise AwsError(error.failure.key, str(error)) from None
        if not usable:
            message = f"The external key {self.name} is not an enabled {SPEC} key that encrypts and decrypts."
            raise AwsError("XksKeyInvalidConfigurationException", message)

    def use(self, operation: str, key: str, data: bytes, aad: bytes) -> bytes:
        """Encrypt or decrypt with AES-GCM, for the KMS key with an ARN; raises ``KMSInvalidStateException``."""
        work = self._encrypt if operation == "encrypt" else self._decrypt
        call = self.proxy.call
        start = call.additions.clock() if call else 0
        try:
            result = work(key, data, aad)
        except ProxyError as error:
            raise invalid_state(str(error)) from None
        if call and call.additions.clock() - start > _AWS_TIMEOUT:
            call.additions.use("slow-xks-proxy", call.operation, "KMSInvalidStateException")
        return result

    def _encrypt(self, key: str, plaintext: bytes, aad: bytes) -> bytes:
        """Return IV, ciphertext and tag, then the metadata and their length."""
        params = {"plaintext": plaintext, "additionalAuthenticatedData": aad, "encryptionAlgorithm": "AES_GCM"}
        params["ciphertextDataIntegrityValueAlgorithm"] = "SHA_256"
        sealed = self.proxy.send(f"keys/{self.name}/encrypt", params, partial(_parse_ciphertext, aad), key)
        return sealed.iv + sealed.ciphertext + sealed.tag + sealed.metadata + bytes([len(sealed.metadata)])

    def _decrypt(self, key: str, data: bytes, aad: bytes) -> bytes:
        end = len(data) - 1 - data[-1]
        params = {
            "initializationVector": data[:IV_BYTES],
            "ciphertext": data[IV_BYTES : end - TAG_BYTES],
            "authenticationTag": data[end - TAG_BYTES : end],
            "ciphertextMetadata": data[end:-1],
            "additionalAuthenticatedData": aad,
            "encryptionAlgorithm": "AES_GCM",
        }
        return self.proxy.send(f"keys/{self.name}/decrypt", params, lambda found: found.data("plaintext"), key)


def _is_usable(found: Fields) -> bool:
    description = found.text("keySpec"), found.text("keyStatus")
    return description == (SPEC, "ENABLED") and {"ENCRYPT", "DECRYPT"} <= set(found.texts("keyUsage"))


def _parse_ciphertext(aad: bytes, found: Fields) -> Sealed:
    sealed = parse_sealed(found)
    sealed.check()
    if not secrets.compare_digest(sealed.integrity_value(aad), found.data("ciphertextDataIntegrityValue")):
        raise ProxyError(_UNREADABLE, f"{_CANNOT_INTERPRET} The ciphertext was damaged in transit.")
    return sealed
