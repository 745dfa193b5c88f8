"""Files that refer to a private key in the HSM: PEM for OpenSSL, and JSON for a key storage provider.

The PEM for pkcs11-provider holds the key's URI (RFC 7512), in the format of that project's ``uri2pem.py``.

A reference PEM looks like a private key (RFC 8017, A.1.2, or RFC 5915). Its public key is real, but its private value
is only the handle. A program that signs with the file itself produces wrong signatures.
"""

from __future__ import annotations

import json
from typing import cast
from urllib.parse import quote

from Cryptodome.Util.asn1 import DerBitString, DerObject, DerObjectId, DerOctetString, DerSequence
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePublicKey
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_der_public_key

from bridge.cli.formats.json import reference
from bridge.cli.terminal.files import base64_text
from bridge.engine import Attribute, HsmError, KeyInfo, KeyType, ObjectClass, ReturnCode
from bridge.engine.errors import NO_FINDING
from bridge.engine.keys.attributes import number
from bridge.engine.model.objects import describe
from bridge.pem import REFERENCE_MARK, Block

_UTF8_STRING = 12
_VISIBLE_STRING = 26

_RSA_VERSION = 0
_EC_VERSION = 1


def encode_pem(kind: str, der: bytes) -> bytes:
    """Return one PEM block."""
    return Block(kind, "", base64_text(der)).text.encode()


def reference_pem(key: KeyInfo) -> bytes:
    """Return the reference PEM of an RSA or EC private key.

    Raises:
        HsmError: ``KEY_TYPE_INCONSISTENT`` for any other key.
    """
    info = key.attributes.get(Attribute.PUBLIC_KEY_INFO)
    if key.attributes[Attribute.CLASS] != ObjectClass.PRIVATE_KEY or not isinstance(info, bytes):
        raise _key_error(key, "reference-pem is for private keys; --encoding pem writes a public one", NO_FINDING)

    public = load_der_public_key(info)
    placeholder = REFERENCE_MARK + key.handle.to_bytes(8, "big")
    if isinstance(public, RSAPublicKey):
        return encode_pem("RSA PRIVATE KEY", _rsa_placeholder(public, placeholder))
    if isinstance(public, EllipticCurvePublicKey):
        params = cast(bytes, key.attributes[Attribute.EC_PARAMS])
        return encode_pem("EC PRIVATE KEY", _ec_placeholder(public, placeholder, params))

    key_type = KeyType(number(key.attributes, Attribute.KEY_TYPE))
    raise _key_error(key, f"{key_type.title} keys have no reference-pem", "unsupported-key")


def cloudhsm_reference_pem(key: KeyInfo) -> bytes:
    """Return the PEM for OpenSSL 3 with a provider, followed by the reference PEM for an RSA or EC key.

    An RSA or EC key with neither label nor ID gets only the reference PEM.

    Raises:
        HsmError: ``KEY_TYPE_INCONSISTENT`` unless the key is private, or if one of another type has no label or ID.
    """
    if key.attributes[Attribute.KEY_TYPE] not in (KeyType.RSA, KeyType.EC):
        return uri_pem(key)

    placeholder = reference_pem(key)
    has_name = key.attributes[Attribute.LABEL] or key.attributes.get(Attribute.ID)
    if has_name:
        return uri_pem(key) + placeholder
    return placeholder


def uri_pem(key: KeyInfo) -> bytes:
    """Return the PEM that pkcs11-provider uses to find a private key.

    Raises:
        HsmError: ``KEY_TYPE_INCONSISTENT`` for another class of key, or one with neither label nor ID.
    """
    if key.attributes[Attribute.CLASS] != ObjectClass.PRIVATE_KEY:
        raise _key_error(key, "this encoding is for private keys", NO_FINDING)

    parts = []
    key_id = key.attributes.get(Attribute.ID)
    if isinstance(key_id, bytes) and key_id:
        parts.append("id=" + "".join(f"%{byte:02X}" for byte in key_id))
    if label := str(key.attributes[Attribute.LABEL]):
        parts.append("object=" + quote(label, safe=""))
    if not parts:
        raise _key_error(key, "programs find it by its label or ID, and it has neither", NO_FINDING)

    uri = f"pkcs11:{';'.join(parts)};type=private"
    mark = DerObject(_VISIBLE_STRING, b"PKCS#11 Provider URI v1.0")
    content = DerSequence([mark, DerObject(_UTF8_STRING, uri.encode())])
    return encode_pem("PKCS#11 PROVIDER URI", content.encode())


def ksp_reference(key: KeyInfo) -> bytes:
    """Return the JSON that a key storage provider uses to find a private key.

    Raises:
        HsmError: ``KEY_TYPE_INCONSISTENT`` for another class of key.
    """
    if key.attributes[Attribute.CLASS] != ObjectClass.PRIVATE_KEY:
        raise _key_error(key, "ksp-key-reference is for private keys", NO_FINDING)

    info = key.attributes[Attribute.PUBLIC_KEY_INFO]
    if not isinstance(info, bytes):
        info = b""

    value = {
        "provider": "Cavium Key Storage Provider",
        "container": reference(key.handle),
        "label": key.attributes[Attribute.LABEL],
        "key-reference": reference(key.handle),
        "public-key": base64_text(info),
    }
    return f"{json.dumps(value, indent=2)}\n".encode()


def _rsa_placeholder(public: RSAPublicKey, placeholder: bytes) -> bytes:
    numbers = public.public_numbers()
    private_exponent = int.from_bytes(placeholder)
    crt_values = [1, 1, 1, 1, 1]  # two primes, their exponents, and the coefficient
    return DerSequence([_RSA_VERSION, numbers.n, numbers.e, private_exponent, *crt_values]).encode()


def _ec_placeholder(public: EllipticCurvePublicKey, placeholder: bytes, params: bytes) -> bytes:
    value = DerOctetString(placeholder.ljust((public.key_size + 7) // 8, b"\x00"))
    curve = DerObjectId(DerObjectId().decode(params).value, explicit=0)
    point = public.public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
    return DerSequence([_EC_VERSION, value, curve, DerBitString(point, explicit=1)]).encode()


def _key_error(key: KeyInfo, why: str, finding: str) -> HsmError:
    label = str(key.attributes[Attribute.LABEL])
    return HsmError(ReturnCode.KEY_TYPE_INCONSISTENT, f"{describe(key.handle, label)}: {why}.", finding=finding)
