"""Signature Version 4 of requests. The tests sign with botocore, whose signer would take a quarter of a call here."""

from __future__ import annotations

import hashlib
import hmac
import re
from collections.abc import Callable, Mapping
from datetime import UTC, datetime, timedelta
from typing import NamedTuple
from urllib.parse import quote, unquote, urlsplit

from botocore.utils import normalize_url_path

from bridge.aws.errors import AwsError

_AUTHORIZATION = re.compile(
    r"AWS4-HMAC-SHA256 Credential=([^/,\s]+)/(\d{8})/([^/,\s]+)/([^/,\s]+)/aws4_request,\s*"
    r"SignedHeaders=([^,\s]+),\s*Signature=([0-9a-f]{64})"
)
_SCOPE = re.compile(r"/([a-z0-9-]{1,64})/aws4_request")
_CONTENT = "x-amz-content-sha256"
_TIME = "%Y%m%dT%H%M%SZ"
_TOLERANCE = timedelta(minutes=5)


class Received(NamedTuple):
    """An HTTP request, whose headers have names in lower case."""

    method: str
    url: str
    headers: Mapping[str, str]
    body: bytes


class Signer(NamedTuple):
    """The signer of a request, with the service and the region that it is for."""

    access_key: str
    region: str
    service: str


def signed_for(request: Received) -> str:
    """Return the service that the signature names, in a header or in a presigned URL; it is not checked."""
    found = _SCOPE.search(request.headers.get("authorization") or unquote(request.url.partition("?")[2]))
    return found[1] if found else ""


def signer_of(request: Received, secret_of: Callable[[str], str | None], now: datetime) -> Signer:
    """Return who signed a request; ``secret_of`` returns the secret of an access key, or None for an unknown one.

    Raises AwsError as AWS does for a request that is not signed, by an unknown key, wrongly, or too long before
    ``now``.
    """
    given = request.headers.get("authorization", "")
    if not given:
        raise AwsError("MissingAuthenticationTokenException", "Missing Authentication Token")
    found = _AUTHORIZATION.fullmatch(given)
    names = found[5].split(";") if found else []
    if found is None or "host" not in names or "x-amz-date" not in names:
        raise AwsError("IncompleteSignatureException", "The Authorization header is no whole Signature Version 4.", 400)
    if unsigned := [name for name in request.headers if name.startswith("x-amz-") and name not in names]:
        # They say what is asked for.
        raise AwsError("InvalidSignatureException", f"The headers {', '.join(unsigned)} are not signed.")
    key, date, region, service, signature = found[1], found[2], found[3], found[4], found[6]
    secret = secret_of(key)
    if secret is None:
        raise AwsError("UnrecognizedClientException", "The security token included in the request is invalid.")
    moment = request.headers.get("x-amz-date", "")
    _require_recent(moment, date, now)
    scope = (date, region, service, "aws4_request")
    digest = hashlib.sha256(_canonical(request, sorted(set(names))).encode()).hexdigest()
    right = f"AWS4{secret}".encode()
    for text in (*scope, f"AWS4-HMAC-SHA256\n{moment}\n{'/'.join(scope)}\n{digest}"):
        right = hmac.new(right, text.encode(), "sha256").digest()
    if not hmac.compare_digest(right.hex(), signature):
        raise AwsError(
            "InvalidSignatureException",
            "The request signature we calculated does not match the signature you provided. Check your AWS Secret "
            "Access Key and signing method. Consult the service documentation for details.",
        )
    return Signer(key, region, service)


def _canonical(request: Received, names: list[str]) -> str:
    """Return what is signed of a request, with the headers of these names."""
    url, content = urlsplit(request.url), hashlib.sha256(request.body).hexdigest()
    path = quote(normalize_url_path(url.path), safe="/~")
    pairs = sorted(pair.partition("=") for pair in url.query.split("&")) if url.query else []
    query = "&".join(f"{name}={value}" for name, _, value in pairs)
    # What was sent counts, not what a header says of it.
    values = {**request.headers, _CONTENT: content}
    headers = "".join(f"{name}:{' '.join(values.get(name, '').split())}\n" for name in names)
    return "\n".join((request.method, path, query, headers, ";".join(names), content))


def _require_recent(moment: str, date: str, now: datetime) -> None:
    try:
        signed = datetime.fromisoformat(moment if re.fullmatch(r"[0-9]{8}T[0-9]{6}Z", moment) else "")
    except ValueError:
        signed = datetime.min.replace(tzinfo=UTC)
    if moment[:8] != date or abs(now - signed) > _TOLERANCE:
        raise AwsError(
            "InvalidSignatureException",
            f"Signature expired: {moment} is not within {_TOLERANCE.seconds // 60} min. of {now.strftime(_TIME)}. "
            "Set the clock of the machine that signs.",
        )
