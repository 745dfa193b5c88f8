"""Verify Signature Version 4. botocore's signer would take a quarter of a call's time, so only the tests use it."""

from __future__ import annotations

import hashlib
import hmac
import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from datetime import datetime, timedelta
from typing import NamedTuple
from urllib.parse import parse_qsl, quote, unquote, urlsplit

from botocore.utils import normalize_url_path

from bridge.aws.core.errors import AwsError, invalid_token

_AUTHORIZATION = re.compile(
    r"AWS4-HMAC-SHA256 Credential=([^/,\s]+)/(\d{8})/([^/,\s]+)/([^/,\s]+)/aws4_request,\s*"
    r"SignedHeaders=(?P<headers>[^,\s]+),\s*Signature=([0-9a-f]{64})"
)
_SCOPE = re.compile(r"/([a-z0-9-]{1,64})/aws4_request")
_QUERY_FIELDS = ("X-Amz-Algorithm", "X-Amz-Credential", "X-Amz-SignedHeaders", "X-Amz-Signature", "X-Amz-Date")

_VALID_MINUTES = {"sts": 15, "iam": 15}
"""The lifetime of a signature, if not five minutes; inferred for IAM.

This also limits a presigned URL, whatever its X-Amz-Expires: seen with STS, inferred for the others.
"""


class HttpRequest(NamedTuple):
    """An HTTP request with lower-case header names."""

    method: str
    url: str
    headers: Mapping[str, str]
    body: bytes

    @property
    def query(self) -> str:
        """Everything after the question mark. urlsplit would stop at a ``#`` and leave the rest unsigned."""
        return self.url.partition("?")[2]


class Signer(NamedTuple):
    """The access key, scope and session token of a verified signature."""

    access_key: str
    region: str
    service: str
    token: str


def signed_service(request: HttpRequest) -> str:
    """Return the service named in the signature of a header or presigned URL, without verifying it."""
    match = _SCOPE.search(request.headers.get("authorization") or unquote(request.query))
    return match[1] if match else ""


def verify_signature(
    request: HttpRequest, secret_of: Callable[[str], str | None], now: datetime, minutes: int | None = None
) -> Signer:
    """Return a request's signer.

    Args:
        secret_of: returns an access key's secret, or None for an unknown key.
        minutes: replaces the lifetime that AWS gives a signature.

    Raises:
        AwsError: ``MissingAuthenticationTokenException`` without a signature; ``IncompleteSignatureException`` if it is
            malformed; ``UnrecognizedClientException`` if the key is unknown; ``InvalidSignatureException`` if it is
            wrong, too old or too new, or leaves out an ``x-amz-`` header.
    """
    authorization, timestamp, token = _read_signature(request)
    match = _AUTHORIZATION.fullmatch(authorization)
    names = match["headers"].split(";") if match else []
    if match is None or "host" not in names:
        raise AwsError("IncompleteSignatureException", "The signature is not a complete Signature Version 4.")
    if unsigned := [name for name in request.headers if name.startswith("x-amz-") and name not in names]:
        # These headers can select the operation.
        raise AwsError("InvalidSignatureException", f"The headers {', '.join(unsigned)} are not signed.")

    key, date, region, service, _, signature = match.groups()
    secret = secret_of(key)
    if secret is None:
        raise invalid_token()
    _require_recent(timestamp, now, minutes or _VALID_MINUTES.get(service, 5))

    canonical = _canonical_request(request, sorted(set(names)))
    expected = _sign(canonical, secret, timestamp, (date, region, service, "aws4_request"))
    if not hmac.compare_digest(expected, signature) or date != timestamp[:8]:
        raise AwsError(
            "InvalidSignatureException",
            "The request signature we calculated does not match the signature you provided. "
            "Check your AWS Secret Access Key and signing method. Consult the service documentation for details.",
        )
    return Signer(key, region, service, token)


def _sign(canonical_request: str, secret: str, timestamp: str, scope: tuple[str, ...]) -> str:
    """Return a request's signature in hexadecimal."""
    signing_key = f"AWS4{secret}".encode()
    for part in scope:
        signing_key = hmac.new(signing_key, part.encode(), "sha256").digest()

    digest = hashlib.sha256(canonical_request.encode()).hexdigest()
    string_to_sign = f"AWS4-HMAC-SHA256\n{timestamp}\n{'/'.join(scope)}\n{digest}"
    return hmac.new(signing_key, string_to_sign.encode(), "sha256").hexdigest()


def _read_signature(request: HttpRequest) -> tuple[str, str, str]:
    """Return the signature in the form of an Authorization header, its time, and the session token."""
    headers = request.headers
    if authorization := headers.get("authorization"):
        return authorization, headers.get("x-amz-date", ""), headers.get("x-amz-security-token", "")

    fields = dict(parse_qsl(request.query))
    if "X-Amz-Algorithm" not in fields:
        raise AwsError("MissingAuthenticationTokenException", "Missing Authentication Token")
    missing = [f"AWS query-string parameters must include '{name}'." for name in _QUERY_FIELDS if name not in fields]
    if missing:
        raise AwsError("IncompleteSignatureException", f"{' '.join(missing)} Re-examine the query-string parameters.")

    algorithm, credential, names, signature, timestamp = (fields[name] for name in _QUERY_FIELDS)
    authorization = f"{algorithm} Credential={credential}, SignedHeaders={names}, Signature={signature}"
    return authorization, timestamp, fields.get("X-Amz-Security-Token", "")


def _canonical_request(request: HttpRequest, names: list[str]) -> str:
    path = quote(normalize_url_path(urlsplit(request.url).path), safe="/~")
    query = _canonical_query(request.query)

    # Use the hash of the actual body, not the one that a header claims.
    content = hashlib.sha256(request.body).hexdigest()
    values = {**request.headers, "x-amz-content-sha256": content}
    headers = "".join(f"{name}:{' '.join(values.get(name, '').split())}\n" for name in names)
    return "\n".join((request.method, path, query, headers, ";".join(names), content))


def _canonical_query(query: str) -> str:
    if not query:
        return ""

    fields = parse_qsl(query, keep_blank_values=True)
    pairs = [(quote(name, safe=""), quote(value, safe="")) for name, value in fields if name != "X-Amz-Signature"]
    return "&".join(f"{name}={value}" for name, value in sorted(pairs))


def _require_recent(timestamp: str, now: datetime, minutes: int) -> None:
    """Refuse a signature that is too old or too new. AWS's SDKs read the server's time from these messages."""
    signed = _parse_time(timestamp)
    span = timedelta(minutes=minutes)

    if now - signed > span:
        raise AwsError(
            "InvalidSignatureException",
            f"Signature expired: {_format_time(signed)} is now earlier than {_format_time(now - span)} "
            f"({_format_time(now)} - {minutes} min.)",
        )
    if signed - now > span:
        raise AwsError(
            "InvalidSignatureException",
            f"Signature not yet current: {_format_time(signed)} is still later than {_format_time(now + span)} "
            f"({_format_time(now)} + {minutes} min.)",
        )


def _parse_time(timestamp: str) -> datetime:
    if re.fullmatch(r"[0-9]{8}T[0-9]{6}Z", timestamp):
        with suppress(ValueError):
            return datetime.fromisoformat(timestamp)
    raise AwsError("IncompleteSignatureException", f"Date must be in ISO-8601 'basic format'. Got '{timestamp[:64]}'.")


def _format_time(moment: datetime) -> str:
    return f"{moment:%Y%m%dT%H%M%SZ}"
