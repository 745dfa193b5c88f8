"""Signature Version 4 of requests. The tests sign with botocore, whose signer would take a quarter of a call here."""

from __future__ import annotations

import hashlib
import hmac
import re
from collections.abc import Callable, Mapping
from datetime import datetime, timedelta
from typing import NamedTuple
from urllib.parse import parse_qsl, quote, unquote, urlsplit

from botocore.utils import normalize_url_path

from bridge.aws.errors import AwsError

_AUTHORIZATION = re.compile(
    r"AWS4-HMAC-SHA256 Credential=([^/,\s]+)/(\d{8})/([^/,\s]+)/([^/,\s]+)/aws4_request,\s*"
    r"SignedHeaders=([^,\s]+),\s*Signature=([0-9a-f]{64})"
)
_SCOPE = re.compile(r"/([a-z0-9-]{1,64})/aws4_request")
_TOO_OLD = "Signature expired: {} is now earlier than {} ({} - {} min.)"
_TOO_NEW = "Signature not yet current: {} is still later than {} ({} + {} min.)"
_IN_QUERY = ("X-Amz-Algorithm", "X-Amz-Credential", "X-Amz-SignedHeaders", "X-Amz-Signature", "X-Amz-Date")

_MINUTES = {"sts": 15, "iam": 15}
"""How long a signature is good, if not for five minutes; inferred for IAM.

A presigned URL is good for as long, whatever its X-Amz-Expires says: seen with STS, and inferred for the others.
"""


class HttpRequest(NamedTuple):
    """An HTTP request, whose headers have names in lower case."""

    method: str
    url: str
    headers: Mapping[str, str]
    body: bytes

    @property
    def query(self) -> str:
        """All that is behind the question mark. urlsplit would end it at a ``#``, and leave the rest unsigned."""
        return self.url.partition("?")[2]


class Signer(NamedTuple):
    """The signer of a request, with the service and the region that it is for, and the token of a temporary key."""

    access_key: str
    region: str
    service: str
    token: str


def signed_for(request: HttpRequest) -> str:
    """Return the service that the signature names, in a header or in a presigned URL; it is not checked."""
    found = _SCOPE.search(request.headers.get("authorization") or unquote(request.query))
    return found[1] if found else ""


def verify_signature(request: HttpRequest, secret_of: Callable[[str], str | None], now: datetime) -> Signer:
    """Return who signed a request; ``secret_of`` returns the secret of an access key, or None for an unknown one.

    Raises AwsError as AWS does for a request that is not signed, by an unknown key, wrongly, or too long before
    ``now``.
    """
    given, moment, token = _signature_of(request)
    found = _AUTHORIZATION.fullmatch(given)
    names = found[5].split(";") if found else []
    if found is None or "host" not in names:
        raise AwsError("IncompleteSignatureException", "The signature is no whole Signature Version 4.")
    if unsigned := [name for name in request.headers if name.startswith("x-amz-") and name not in names]:
        # They say what is asked for.
        raise AwsError("InvalidSignatureException", f"The headers {', '.join(unsigned)} are not signed.")
    key, date, region, service, _, signature = found.groups()
    secret = secret_of(key)
    if secret is None:
        raise AwsError("UnrecognizedClientException", "The security token included in the request is invalid.")
    _require_recent(moment, now, _MINUTES.get(service, 5))
    scope = (date, region, service, "aws4_request")
    digest = hashlib.sha256(_canonical(request, sorted(set(names))).encode()).hexdigest()
    right = f"AWS4{secret}".encode()
    for text in (*scope, f"AWS4-HMAC-SHA256\n{moment}\n{'/'.join(scope)}\n{digest}"):
        right = hmac.new(right, text.encode(), "sha256").digest()
    if not hmac.compare_digest(right.hex(), signature) or date != moment[:8]:
        raise AwsError(
            "InvalidSignatureException",
            "The request signature we calculated does not match the signature you provided. Check your AWS Secret "
            "Access Key and signing method. Consult the service documentation for details.",
        )
    return Signer(key, region, service, token)


def _signature_of(request: HttpRequest) -> tuple[str, str, str]:
    """Return the signature as an Authorization header has it, its time, and the token of a temporary key."""
    headers = request.headers
    if given := headers.get("authorization"):
        return given, headers.get("x-amz-date", ""), headers.get("x-amz-security-token", "")
    fields = dict(parse_qsl(request.query))
    if "X-Amz-Algorithm" not in fields:
        raise AwsError("MissingAuthenticationTokenException", "Missing Authentication Token")
    if absent := [f"AWS query-string parameters must include '{name}'." for name in _IN_QUERY if name not in fields]:
        raise AwsError("IncompleteSignatureException", f"{' '.join(absent)} Re-examine the query-string parameters.")
    algorithm, credential, names, signature, moment = (fields[name] for name in _IN_QUERY)
    given = f"{algorithm} Credential={credential}, SignedHeaders={names}, Signature={signature}"
    return given, moment, fields.get("X-Amz-Security-Token", "")


def _canonical(request: HttpRequest, names: list[str]) -> str:
    """Return what is signed of a request, with the headers of these names."""
    content = hashlib.sha256(request.body).hexdigest()
    path = quote(normalize_url_path(urlsplit(request.url).path), safe="/~")
    fields = parse_qsl(request.query, keep_blank_values=True) if request.query else []
    pairs = sorted((quote(name, safe=""), quote(value, safe="")) for name, value in fields if name != "X-Amz-Signature")
    query = "&".join(f"{name}={value}" for name, value in pairs)
    # What was sent counts, not what a header says of it.
    values = {**request.headers, "x-amz-content-sha256": content}
    headers = "".join(f"{name}:{' '.join(values.get(name, '').split())}\n" for name in names)
    return "\n".join((request.method, path, query, headers, ";".join(names), content))


def _require_recent(moment: str, now: datetime, minutes: int) -> None:
    """Refuse a signature of another time; AWS's SDKs read the time of the server from these messages."""
    try:
        signed = datetime.fromisoformat(moment if re.fullmatch(r"[0-9]{8}T[0-9]{6}Z", moment) else "")
    except ValueError:
        message = f"Date must be in ISO-8601 'basic format'. Got '{moment[:64]}'."
        raise AwsError("IncompleteSignatureException", message) from None
    if abs(now - signed) > (span := timedelta(minutes=minutes)):
        words = _TOO_OLD if signed < now else _TOO_NEW
        times = (f"{each:%Y%m%dT%H%M%SZ}" for each in (signed, now - span if signed < now else now + span, now))
        raise AwsError("InvalidSignatureException", words.format(*times, minutes))
