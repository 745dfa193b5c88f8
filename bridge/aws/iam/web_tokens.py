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
from bridge.aws.iam.model import IdentityProvider, KeySet
from bridge.aws.iam.policies import as_list

_HASHES: Mapping[str, hashes.HashAlgorithm] = {"256": hashes.SHA256(), "384": hashes.SHA384(), "512": hashes.SHA512()}
_CURVES: Mapping[str, ec.EllipticCurve] = {"P-256": ec.SECP256R1(), "P-384": ec.SECP384R1(), "P-521": ec.SECP521R1()}
_AWS_CLAIM = "https://aws.amazon.com/"
_FLAT_TAG_PREFIX = "tags/principal_tags/"

_PARSE_ERRORS = (ValueError, TypeError, LookupError, AttributeError, RecursionError)

_PublicKey = rsa.RSAPublicKey | ec.EllipticCurvePublicKey


def claims_of(token: str) -> Mapping[str, Any]:
    """Return a token's claims without verifying it.

    Raises:
        AwsError: ``InvalidIdentityToken`` if it is malformed.
    """
    try:
        claims = json.loads(_decode(token.split(".")[1]))
        if all(isinstance(claims[name], str) for name in ("iss", "sub")) and isinstance(claims["exp"], int | float):
            return dict(claims)
    except _PARSE_ERRORS:
        pass
    raise invalid_identity("The ID Token provided is not a valid JWT with the claims iss, sub, aud and exp.")


def session_params(claims: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a token's tags and source identity as input of AssumeRole (IAM guide, "id_session-tags").

    Raises:
        AwsError: ``InvalidIdentityToken`` if a tag is malformed, or the token has another claim for AWS.
    """
    aws_claims = {name.removeprefix(_AWS_CLAIM): value for name, value in claims.items() if name.startswith(_AWS_CLAIM)}

    # Tags come nested in one claim, or flat as one claim each. Remove each claim that is understood.
    try:
        nested = aws_claims.pop("tags", {})
        tags = []
        for key, values in nested.get("principal_tags", {}).items():
            if not isinstance(values, list) or len(values) != 1:
                raise ValueError
            tags.append({"Key": key, "Value": values[0]})

        for name in list(aws_claims):
            if name.startswith(_FLAT_TAG_PREFIX):
                value = aws_claims.pop(name)
                tags.append({"Key": name.removeprefix(_FLAT_TAG_PREFIX), "Value": value})

        flat_keys = aws_claims.pop("tags/transitive_tag_keys", [])
        keys = [*nested.get("transitive_tag_keys", []), *flat_keys]
    except _PARSE_ERRORS:
        raise invalid_identity("Each tag in principal_tags must be a list of one string.") from None

    if unsupported := aws_claims.keys() - {"source_identity"}:
        raise invalid_identity(f"hsmbridge does not support the claim {_AWS_CLAIM}{min(unsupported)}.")
    return {"Tags": tags, "TransitiveTagKeys": keys, "SourceIdentity": aws_claims.get("source_identity")}


def verify_token(token: str, claims: Mapping[str, Any], provider: IdentityProvider, now: float) -> str:
    """Check a token against its identity provider, and return its audience.

    Raises:
        AwsError: ``InvalidIdentityToken`` if the signature or the audience is wrong; ``ExpiredWebToken`` if the token
            has expired.
    """
    if not _is_signed(token, provider["keys"]):
        raise invalid_identity("No key of the identity provider has signed the token.")
    if claims["exp"] <= now:
        raise AwsError("ExpiredWebToken", "Token expired: ask the identity provider for a new one.")

    for audience in as_list(claims.get("aud")):
        if audience in provider["audiences"]:
            return str(audience)
    raise invalid_identity("Incorrect token audience")


def _is_signed(token: str, keys: KeySet) -> bool:
    """Return whether a key of the set signed the token. If the token names a key, only that one counts."""
    signed, _, encoded_signature = token.rpartition(".")
    with suppress(*_PARSE_ERRORS):
        header = json.loads(_decode(signed.split(".")[0]))
        signature = _decode(encoded_signature)

        for name, key in public_keys(keys):
            if header.get("kid", name) == name and _verifies(key, header["alg"], signature, signed.encode()):
                return True
    return False


def _verifies(key: _PublicKey, algorithm: str, signature: bytes, data: bytes) -> bool:
    """Return whether a signature is valid, for an algorithm such as ``RS256``.

    Raises:
        KeyError: if the algorithm's hash is unknown.
    """
    family = algorithm[:2]
    digest = _HASHES[algorithm[2:]]

    with suppress(InvalidSignature):
        if family == "RS" and isinstance(key, rsa.RSAPublicKey):
            key.verify(signature, data, padding.PKCS1v15(), digest)
            return True

        if family == "ES" and isinstance(key, ec.EllipticCurvePublicKey):
            half = len(signature) // 2
            der = encode_dss_signature(int.from_bytes(signature[:half]), int.from_bytes(signature[half:]))
            key.verify(der, data, ec.ECDSA(digest))
            return True
    return False


def public_keys(keys: KeySet) -> list[tuple[str | None, _PublicKey]]:
    """Return the RSA and EC keys of a set, each after its ID.

    Raises:
        AwsError: ``ValidationError`` if the set is malformed, or has no such key.
    """
    found: list[tuple[str | None, _PublicKey]] = []
    try:
        for key in keys["keys"]:
            if key["kty"] == "RSA":
                numbers = rsa.RSAPublicNumbers(_number(key["e"]), _number(key["n"]))
                found.append((key.get("kid"), numbers.public_key()))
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
