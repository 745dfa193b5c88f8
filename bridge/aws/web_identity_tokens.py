"""Tokens of identity providers, as pods and CI jobs have them.

They are JSON Web Tokens (RFC 7519), signed with a key of the provider's set (RFC 7517).
"""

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

from bridge.aws.errors import AwsError

_HASHES: Mapping[str, hashes.HashAlgorithm] = {"256": hashes.SHA256(), "384": hashes.SHA384(), "512": hashes.SHA512()}
_CURVES: Mapping[str, ec.EllipticCurve] = {"P-256": ec.SECP256R1(), "P-384": ec.SECP384R1(), "P-521": ec.SECP521R1()}
_AWS, _FLAT = "https://aws.amazon.com/", "tags/principal_tags/"

_BROKEN = (ValueError, TypeError, LookupError, AttributeError, RecursionError)
"""What reading raises if a token or a set of keys is none."""


def claims_of(token: str) -> Mapping[str, Any]:
    """Return what a token says, which nobody has checked; raises ``InvalidIdentityToken`` if it is none."""
    try:
        claims = json.loads(_decoded(token.split(".")[1]))
        if all(isinstance(claims[name], str) for name in ("iss", "sub")) and isinstance(claims["exp"], int | float):
            return dict(claims)
    except _BROKEN:
        pass
    raise invalid_identity("The ID Token provided is not a valid JWT with the claims iss, sub, aud and exp.")


def members_of(claims: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the tags and the source identity of a token, as AssumeRole takes them (IAM guide, "id_session-tags")."""
    own = {name.removeprefix(_AWS): value for name, value in claims.items() if name.startswith(_AWS)}
    try:
        nested = own.pop("tags", {})
        if any(values != [values[0]] for values in nested.get("principal_tags", {}).values()):
            raise ValueError
        tags = [{"Key": key, "Value": value} for key, (value,) in nested.get("principal_tags", {}).items()]
        tags += [{"Key": key.removeprefix(_FLAT), "Value": own.pop(key)} for key in list(own) if key.startswith(_FLAT)]
        keys = [*nested.get("transitive_tag_keys", []), *own.pop("tags/transitive_tag_keys", [])]
    except _BROKEN:
        raise invalid_identity("Each tag in principal_tags must be a list of one string.") from None
    if unheeded := own.keys() - {"source_identity"}:
        raise invalid_identity(f"hsmbridge does not heed the claim {_AWS}{min(unheeded)}.")
    return {"Tags": tags, "TransitiveTagKeys": keys, "SourceIdentity": own.get("source_identity")}


def check_signature(token: str, keys: Mapping[str, Any]) -> None:
    """Refuse a token that no key of a set has signed: ``InvalidIdentityToken``."""
    signed, _, signature = token.rpartition(".")
    try:
        header = json.loads(_decoded(signed.split(".")[0]))
        kind, digest = header["alg"][:2], _HASHES[header["alg"][2:]]
        value, data = _decoded(signature), signed.encode()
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
    except _BROKEN:
        pass
    raise invalid_identity("No key of the identity provider has signed the token.")


def public_keys(keys: Mapping[str, Any]) -> list[tuple[str | None, rsa.RSAPublicKey | ec.EllipticCurvePublicKey]]:
    """Return the keys of a set with their names; raises ``ValidationError`` if it has none that sign tokens."""
    found: list[tuple[str | None, rsa.RSAPublicKey | ec.EllipticCurvePublicKey]] = []
    try:
        for key in keys["keys"]:
            if key["kty"] == "RSA":
                found.append((key.get("kid"), rsa.RSAPublicNumbers(_number(key["e"]), _number(key["n"])).public_key()))
            elif key["kty"] == "EC" and key["crv"] in _CURVES:
                point = ec.EllipticCurvePublicNumbers(_number(key["x"]), _number(key["y"]), _CURVES[key["crv"]])
                found.append((key.get("kid"), point.public_key()))
    except _BROKEN:
        found = []
    if not found:
        raise AwsError("ValidationError", "The keys are no JSON Web Key Set with RSA or EC keys.")
    return found


def _number(text: str) -> int:
    return int.from_bytes(_decoded(text))


def _decoded(text: str) -> bytes:
    return b64decode(text + "=" * (-len(text) % 4), altchars=b"-_", validate=True)


invalid_identity = partial(AwsError, "InvalidIdentityToken")
"""The refusal of a token."""
