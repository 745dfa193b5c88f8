"""An OpenID Connect provider: its keys, and the tokens that it signs."""

import json
from base64 import urlsafe_b64encode
from typing import Any

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
from cryptography.hazmat.primitives.asymmetric.utils import decode_dss_signature

from support.engine.samples import software_rsa

HOST = "oidc.example.com/id/7"
ISSUER = f"https://{HOST}"
POD = "system:serviceaccount:default:app"
RSA = software_rsa()
CURVE = ec.generate_private_key(ec.SECP256R1())


def encode(content: object) -> str:
    """Return JSON, bytes or a number as tokens and sets of keys have them."""
    if isinstance(content, int):
        content = content.to_bytes((content.bit_length() + 7) // 8)
    data = content if isinstance(content, bytes) else json.dumps(content).encode()
    return urlsafe_b64encode(data).rstrip(b"=").decode()


def key_set() -> dict[str, Any]:
    """Return the keys of the provider."""
    first = RSA.public_key().public_numbers()
    second = CURVE.public_key().public_numbers()
    return {
        "keys": [
            {"kty": "OKP", "crv": "Ed25519", "x": "AA"},
            {"kty": "RSA", "kid": "a", "n": encode(first.n), "e": encode(first.e)},
            {"kty": "EC", "kid": "b", "crv": "P-256", "x": encode(second.x), "y": encode(second.y)},
        ]
    }


def token(key: Any = RSA, header: dict[str, Any] | None = None, **claims: Any) -> str:
    """Return a token of a pod; claims that are None are left out."""
    values = {"iss": ISSUER, "sub": POD, "aud": ["sts.amazonaws.com"], "exp": 2_000_000_000, **claims}
    head = header or {"alg": "RS256", "kid": "a"}
    signed = f"{encode(head)}.{encode({name: value for name, value in values.items() if value is not None})}"
    if isinstance(key, rsa.RSAPrivateKey):
        return f"{signed}.{encode(key.sign(signed.encode(), padding.PKCS1v15(), hashes.SHA256()))}"
    pair = decode_dss_signature(key.sign(signed.encode(), ec.ECDSA(hashes.SHA256())))
    return f"{signed}.{encode(b''.join(number.to_bytes(32) for number in pair))}"
