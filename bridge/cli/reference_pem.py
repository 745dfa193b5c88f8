"""Files that refer to a private key of the HSM: PEM for OpenSSL, and the references of a key storage provider.

PEM for pkcs11-provider holds the key's URI (RFC 7512), in the form of that project's ``uri2pem.py``.

A reference PEM has the form of a private key (RFC 8017, A.1.2, or RFC 5915). Its public half is that of the HSM's key,
but its private value only holds the handle. A program that signs with it, not with the HSM, makes wrong signatures.
"""

from __future__ import annotations

import json
from typing import cast
from urllib.parse import quote

from Cryptodome.Util.asn1 import DerBitString, DerObject, DerObjectId, DerOctetString, DerSequence
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePublicKey
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_der_public_key

from bridge.cli.file_io import base64_text
from bridge.cli.key_and_user_json import reference
from bridge.engine import Attribute, HsmError, KeyInfo, KeyType, ObjectClass, ReturnCode
from bridge.engine.attributes import number
from bridge.engine.objects import describe
from bridge.pem import Block

_UTF8_STRING, _VISIBLE_STRING = 12, 26

MARK = b"hsmbridge"
"""What the private value of a reference PEM begins with; the handle, in eight bytes, follows."""


def reference_pem(key: KeyInfo) -> bytes:
    """Return the reference PEM of an RSA or EC private key."""
    info = key.attributes.get(Attribute.PUBLIC_KEY_INFO)
    if key.attributes[Attribute.CLASS] != ObjectClass.PRIVATE_KEY or not isinstance(info, bytes):
        raise _refused(key, "reference-pem is for private keys; --encoding pem writes a public one")
    public = load_der_public_key(info)
    stand_in = MARK + key.handle.to_bytes(8, "big")
    if isinstance(public, RSAPublicKey):
        kind, der = "RSA PRIVATE KEY", _rsa(public, int.from_bytes(stand_in))
    elif isinstance(public, EllipticCurvePublicKey):
        kind, der = "EC PRIVATE KEY", _ec(public, stand_in, cast(bytes, key.attributes[Attribute.EC_PARAMS]))
    else:
        raise _refused(key, f"{KeyType(number(key.attributes, Attribute.KEY_TYPE)).title} keys have no reference-pem")
    return Block(kind, "", base64_text(der)).text.encode()


def cloudhsm_reference_pem(key: KeyInfo) -> bytes:
    """Return the PEM for OpenSSL 3 with a provider; for an RSA or EC key the reference PEM follows in it."""
    if key.attributes[Attribute.KEY_TYPE] not in (KeyType.RSA, KeyType.EC):
        return uri_pem(key)
    stand_in = reference_pem(key)
    return uri_pem(key) + stand_in if key.attributes[Attribute.LABEL] or key.attributes.get(Attribute.ID) else stand_in


def uri_pem(key: KeyInfo) -> bytes:
    """Return the PEM file with which pkcs11-provider finds a private key."""
    if key.attributes[Attribute.CLASS] != ObjectClass.PRIVATE_KEY:
        raise _refused(key, "this encoding is for private keys")
    name, label = key.attributes.get(Attribute.ID), str(key.attributes[Attribute.LABEL])
    parts = {
        "id": "".join(f"%{byte:02X}" for byte in name) if isinstance(name, bytes) else "",
        "object": quote(label, ""),
    }
    if not any(parts.values()):
        raise _refused(key, "programs find it by its label or ID, and it has neither")
    found = ";".join(f"{part}={value}" for part, value in parts.items() if value)
    mark = DerObject(_VISIBLE_STRING, b"PKCS#11 Provider URI v1.0")
    content = DerSequence([mark, DerObject(_UTF8_STRING, f"pkcs11:{found};type=private".encode())])
    return Block("PKCS#11 PROVIDER URI", "", base64_text(content.encode())).text.encode()


def ksp_reference(key: KeyInfo) -> bytes:
    """Return what a key storage provider needs to find a private key, in JSON."""
    if key.attributes[Attribute.CLASS] != ObjectClass.PRIVATE_KEY:
        raise _refused(key, "ksp-key-reference is for private keys")
    info = key.attributes[Attribute.PUBLIC_KEY_INFO]
    value = {
        "provider": "Cavium Key Storage Provider",
        "container": reference(key.handle),
        "label": key.attributes[Attribute.LABEL],
        "key-reference": reference(key.handle),
        "public-key": base64_text(info if isinstance(info, bytes) else b""),
    }
    return f"{json.dumps(value, indent=2)}\n".encode()


def _rsa(public: RSAPublicKey, stand_in: int) -> bytes:
    numbers = public.public_numbers()
    return DerSequence([0, numbers.n, numbers.e, stand_in, 1, 1, 1, 1, 1]).encode()


def _ec(public: EllipticCurvePublicKey, stand_in: bytes, params: bytes) -> bytes:
    value = DerOctetString(stand_in.ljust((public.key_size + 7) // 8, b"\x00"))
    curve = DerObjectId(DerObjectId().decode(params).value, explicit=0)
    point = public.public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
    return DerSequence([1, value, curve, DerBitString(point, explicit=1)]).encode()


def _refused(key: KeyInfo, why: str) -> HsmError:
    label = str(key.attributes[Attribute.LABEL])
    return HsmError(ReturnCode.KEY_TYPE_INCONSISTENT, f"{describe(key.handle, label)}: {why}.")
