"""KMS's client for external key store proxies; see :mod:`bridge.aws.xks` for the specification."""

from __future__ import annotations

import json
import secrets
import uuid
from base64 import b64encode
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import cache, partial
from typing import Any, Literal, NamedTuple

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import BotoCoreError, ReadTimeoutError, SSLError
from botocore.httpsession import URLLib3Session

from bridge.aws.cloudhsm import Homes
from bridge.aws.core.errors import AwsError
from bridge.aws.core.service import Call
from bridge.aws.kms.errors import invalid_state
from bridge.aws.kms.model import ProxyConfiguration
from bridge.aws.xks import errors
from bridge.aws.xks.fields import Fields
from bridge.aws.xks.operations import SPEC, TAG_BYTES, Sealed, parse_sealed
from bridge.aws.xks.request_handling import SERVICE
from bridge.aws.xks.server import record_of
from bridge.engine.errors import Picklable
from bridge.engine.mechanisms.gcm import IV_BYTES

_AWS_TIMEOUT = 0.25  # seconds
_TIMEOUT = 5  # seconds; a busy test machine needs more time than AWS allows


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
_CANNOT_COMMUNICATE = (
    "AWS KMS cannot communicate with the external key store proxy. This might be a transient network issue. "
    "If you see this error repeatedly, verify that your external key store proxy is active and is connected to the "
    "network, and that its endpoint URI is correct in your external key store."
)
_CANNOT_INTERPRET = "AWS KMS cannot interpret the response from the external key store proxy."


class ProxyError(Picklable):
    """A request to a proxy failed."""

    def __init__(self, failure: _Failure, message: str) -> None:
        super().__init__(message)
        self.failure = failure


class Proxy(NamedTuple):
    """A store's proxy, which must be ``hsmbridge xks`` on this machine. ``call`` is None for KMS's own checks."""

    homes: Homes
    configuration: ProxyConfiguration
    secret: str
    region: str
    call: Call | None

    def check(self) -> None:
        """Run a health check; see :meth:`send`."""
        self.send("health", {}, lambda found: found.text("xksProxyVendor"))

    def send[T](self, target: str, fields: Mapping[str, Any], read: Callable[[Fields], T], key: str = "") -> T:
        """Send a request, and return the response as parsed by ``read``.

        Args:
            target: the path below the store's ``UriPath``.
            fields: the request's JSON. Bytes are sent in Base64.
            key: the ARN of the KMS key, if there is one.

        Raises:
            ProxyError: if the proxy cannot be reached, refuses the request, or sends an invalid response.
        """
        endpoint = self.configuration["UriEndpoint"]
        url = f"{endpoint}{self.configuration['UriPath']}/{target}"
        content = {"requestMetadata": _metadata(self.call, key), **fields}
        body = json.dumps(content, default=lambda data: b64encode(data).decode()).encode()
        request = AWSRequest("POST", url, {"Content-Type": "application/json"}, body)

        credentials = Credentials(self.configuration["AccessKeyId"], self.secret)
        SigV4Auth(credentials, SERVICE, self.region).add_auth(request)

        try:
            response = _connections(self._ca_file(endpoint)).send(request.prepare())
            found = Fields.parse(response.content)
            if response.status_code == 200:
                return read(found)

            name = found.text("errorName")
            reason = found.optional_text("errorMessage")
            raise ProxyError(
                _FAILURES.get(name, _UNREADABLE), f"The external key store proxy rejected the request. {name}: {reason}"
            )
        except errors.XksError as error:
            raise ProxyError(_UNREADABLE, f"{_CANNOT_INTERPRET} {error.message}") from None
        except SSLError:
            raise ProxyError(
                _NO_TLS,
                "AWS KMS cannot establish a TLS connection to the external key store proxy. "
                "Verify the TLS configuration, including its certificate.",
            ) from None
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

        raise ProxyError(
            _UNREACHABLE,
            f"{_CANNOT_COMMUNICATE} "
            f"No `hsmbridge xks` of this home is at {endpoint}: start it and `hsmbridge aws` with the same --home.",
        )


@cache
def _connections(authority: str) -> URLLib3Session:
    """Return the connection pool for proxies with this CA; an empty name means the public CAs."""
    return URLLib3Session(verify=authority or True, timeout=_TIMEOUT)


def _metadata(call: Call | None, key: str) -> Mapping[str, str]:
    if call is None:
        return {"kmsOperation": "KmsHealthCheck", "kmsRequestId": str(uuid.uuid4())}

    metadata = {"awsPrincipalArn": call.caller.arn, "kmsOperation": call.operation, "kmsRequestId": call.request_id}
    if key:
        metadata["kmsKeyArn"] = key
    return metadata


class ExternalKey(NamedTuple):
    """The key behind a proxy that one KMS key uses."""

    proxy: Proxy
    name: str

    def require_usable(self) -> None:
        """Check that KMS can use the external key.

        Raises:
            AwsError: ``XksKeyNotFoundException`` if it does not exist, ``XksKeyInvalidConfigurationException`` if it
                is unfit, ``CustomKeyStoreInvalidStateException`` if the proxy fails.
        """
        try:
            usable = self.proxy.send(f"keys/{self.name}/metadata", {}, _is_usable)
        except ProxyError as error:
            raise AwsError(error.failure.key, str(error)) from None

        if not usable:
            message = f"The external key {self.name} is not an enabled {SPEC} key that encrypts and decrypts."
            raise AwsError("XksKeyInvalidConfigurationException", message)

    def use(self, operation: Literal["encrypt", "decrypt"], key: str, data: bytes, aad: bytes) -> bytes:
        """Encrypt or decrypt with AES-GCM, for the KMS key with the ARN ``key``.

        Raises:
            AwsError: ``KMSInvalidStateException`` if the proxy fails or refuses, or if it is slower than AWS allows and
                the strict mode enforces AWS's limits.
        """
        call = self.proxy.call
        start = call.findings.clock() if call else 0

        try:
            if operation == "encrypt":
                result = self._encrypt(key, data, aad)
            else:
                result = self._decrypt(key, data, aad)
        except ProxyError as error:
            raise invalid_state(str(error)) from None

        if call and call.findings.clock() - start > _AWS_TIMEOUT:
            call.findings.use("slow-xks-proxy", call.operation, "KMSInvalidStateException")
        return result

    def _encrypt(self, key: str, plaintext: bytes, aad: bytes) -> bytes:
        """Return IV, ciphertext and tag, then the metadata and their length."""
        params = {
            "plaintext": plaintext,
            "additionalAuthenticatedData": aad,
            "encryptionAlgorithm": "AES_GCM",
            "ciphertextDataIntegrityValueAlgorithm": "SHA_256",
        }
        sealed = self.proxy.send(f"keys/{self.name}/encrypt", params, partial(_parse_ciphertext, aad), key)
        return sealed.iv + sealed.ciphertext + sealed.tag + sealed.metadata + bytes([len(sealed.metadata)])

    def _decrypt(self, key: str, data: bytes, aad: bytes) -> bytes:
        metadata_length = data[-1]
        metadata_start = len(data) - 1 - metadata_length
        tag_start = metadata_start - TAG_BYTES

        params = {
            "initializationVector": data[:IV_BYTES],
            "ciphertext": data[IV_BYTES:tag_start],
            "authenticationTag": data[tag_start:metadata_start],
            "ciphertextMetadata": data[metadata_start:-1],
            "additionalAuthenticatedData": aad,
            "encryptionAlgorithm": "AES_GCM",
        }
        return self.proxy.send(f"keys/{self.name}/decrypt", params, lambda found: found.data("plaintext"), key)


def _is_usable(found: Fields) -> bool:
    spec = found.text("keySpec")
    status = found.text("keyStatus")
    return spec == SPEC and status == "ENABLED" and {"ENCRYPT", "DECRYPT"} <= set(found.texts("keyUsage"))


def _parse_ciphertext(aad: bytes, found: Fields) -> Sealed:
    sealed = parse_sealed(found)
    sealed.check()
    if not secrets.compare_digest(sealed.integrity_value(aad), found.data("ciphertextDataIntegrityValue")):
        raise ProxyError(_UNREADABLE, f"{_CANNOT_INTERPRET} The ciphertext was damaged in transit.")
    return sealed
