"""Parse and verify the JSON Web Tokens (RFC 7519) of pods and CI jobs with a JSON Web Key Set (RFC 7517)."""

from __future__ import annotations

import json
from base64 import b64decode
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from typing import Any

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
from cryptography.hazmat.primitives.asymmetric.utils import encode_dss_signature

from bridge.aws.core.errors import AwsError
from bridge.aws.iam.policies import as_list

_HASHES: Mapping[str, hashes.HashAlgorithm] = {"256": hashes.SHA256(), "384": hashes.SHA384(), "512": hashes.SHA512()}
_CURVES: Mapping[str, ec.EllipticCurve] = {"P-256": ec.SECP256R1(), "P-384": ec.SECP384R1(), "P-521": ec.SECP521R1()}
_AWS_CLAIM = "https://aws.amazon.com/"
_FLAT_TAG_PREFIX = "tags/principal_tags/"

_PARSE_ERRORS = (ValueError, TypeError, LookupError, AttributeError, RecursionError)


def claims_of(token: str) -> Mapping[str, Any]:
    """Return a token's claims without verifying it; raise ``InvalidIdentityToken`` if it is malformed."""
    try:
        claims = json.loads(_decode(token.split(".")[1]))
        if all(isinstance(claims[name], str) for name in ("iss", "sub")) and isinstance(claims["exp"], int | float):
            return dict(claims)
    except _PARSE_ERRORS:
        pass
    raise invalid_identity("The ID Token provided is not a valid JWT with the claims iss, sub, aud and exp.")


def session_params(claims: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a token's tags and source identity as input of AssumeRole (IAM guide, "id_session-tags")."""
    aws_claims = {name.removeprefix(_AWS_CLAIM): value for name, value in claims.items() if name.startswith(_AWS_CLAIM)}
    try:
        nested = aws_claims.pop("tags", {})
        if any(values != [values[0]] for values in nested.get("principal_tags", {}).values()):
            raise ValueError
        tags = [{"Key": key, "Value": value} for key, (value,) in nested.get("principal_tags", {}).items()]
        tags += [
            {"Key": key.removeprefix(_FLAT_TAG_PREFIX), "Value": aws_claims.pop(key)}
            for key in list(aws_claims)
            if key.startswith(_FLAT_TAG_PREFIX)
        ]
        keys = [*nested.get("transitive_tag_keys", []), *aws_claims.pop("tags/transitive_tag_keys", [])]
    except _PARSE_ERRORS:
        raise invalid_identity("Each tag in principal_tags must be a list of one string.") from None
    if unsupported := aws_claims.keys() - {"source_identity"}:
        raise invalid_identity(f"hsmbridge does not support the claim {_AWS_CLAIM}{min(unsupported)}.")
    return {"Tags": tags, "TransitiveTagKeys": keys, "SourceIdentity": aws_claims.get("source_identity")}


def verify_token(token: str, claims: Mapping[str, Any], provider: Mapping[str, Any], now: float) -> str:
    """Check a token's signature, expiry and audience against its identity provider; return the audience."""
    _check_signature(token, provider["keys"])
    if claims["exp"] <= now:
        raise AwsError("ExpiredWebToken", "Token expired: ask the identity provider for a new one.")
    audience = next((each for each in as_list(claims.get("aud")) if each in provider["audiences"]), None)
    if audience is None:
        raise invalid_identity("Incorrect token audience")
    return str(audience)


def _check_signature(token: str, keys: Mapping[str, Any]) -> None:
    """Raise ``InvalidIdentityToken`` unless a key of the set signed the token."""
    signed, _, signature = token.rpartition(".")
    try:
        header = json.loads(_decode(signed.split(".")[0]))
        kind, digest = header["alg"][:2], _HASHES[header["alg"][2:]]
        value, data = _decode(signature), signed.encode()
        for name, key in public_keys(keys):
            if header.get("kid", name) != name:
                continue
            with suppress(InvalidSignature):
                if kind == "RS" and isinstance(key, rsa.RSAPublicKey):
                    return key.verify(value, data, padding.PKCS1v15(), digest)
                if kind == "ES" and isinstance(key, ec.EllipticCurvePublicKey):
                    half = len(value) // 2
                    pair = encode_dss_signature(int.from_bytes(value[:half]), int.from_bytes(value[half:]))
                    return key.verify(pair, data, ec.ECDSA(digest))
    except _PARSE_ERRORS:
        pass
    raise invalid_identity("No key of the identity provider has signed the token.")


def public_keys(keys: Mapping[str, Any]) -> list[tuple[str | None, rsa.RSAPublicKey | ec.EllipticCurvePublicKey]]:
    """Return the keys of a set with their IDs; raise ``ValidationError`` if it has no usable key."""
    found: list[tuple[str | None, rsa.RSAPublicKey | ec.EllipticCurvePublicKey]] = []
    try:
        for key in keys["keys"]:
            if key["kty"] == "RSA":
                found.append((key.get("kid"), rsa.RSAPublicNumbers(_number(key["e"]), _number(key["n"])).public_key()))
            elif key["kty"] == "EC" and key["crv"] in _CURVES:
                point = ec.EllipticCurvePublicNumbers(_number(key["x"]), _number(key["y"]), _CURVES[key["crv"]])
                found.append((key.get("kid"), point.public_key()))
    except _PARSE_ERRORS:
        found = []
    if not found:
        raise AwsError("ValidationError", "The keys are not a JSON Web Key Set with RSA or EC keys.")
    return found


def _number(text: str) -> int:
    return int.from_bytes(_decode(text))


def _decode(text: str) -> bytes:
    return b64decode(text + "=" * (-len(text) % 4), altchars=b"-_", validate=True)


invalid_identity = partial(AwsError, "InvalidIdentityToken")
