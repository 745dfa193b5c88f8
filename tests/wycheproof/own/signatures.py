"""ECDSA in both encodings over all curves and hashes, and ML-DSA."""

import hashlib
from collections.abc import Callable, Iterator

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, mldsa
from cryptography.hazmat.primitives.asymmetric.utils import decode_dss_signature

from support.engine.samples import HASHES, flipped, private_info, public_info
from wycheproof.own.build import OwnFile

CURVES: dict[str, ec.EllipticCurve] = {
    "secp224r1": ec.SECP224R1(),
    "secp256r1": ec.SECP256R1(),
    "secp256k1": ec.SECP256K1(),
    "secp384r1": ec.SECP384R1(),
    "secp521r1": ec.SECP521R1(),
}
MESSAGE = b"a message for every signature"
_ML_DSA = {"44": mldsa.MLDSA44PrivateKey, "65": mldsa.MLDSA65PrivateKey, "87": mldsa.MLDSA87PrivateKey}


def _ecdsa(type_: str, name: str, encode: Callable[[bytes, int], bytes]) -> OwnFile:
    file = OwnFile(name, "ECDSA")
    for curve_name, curve in CURVES.items():
        key = ec.generate_private_key(curve)
        size = (curve.key_size + 7) // 8
        for hash_name, algorithm in HASHES.items():
            public = {"type": "EcPublicKey", "curve": curve_name, "keySize": curve.key_size}
            file.group(type_, publicKey=public, publicKeyDer=public_info(key.public_key()), sha=hash_name)
            signature = encode(key.sign(MESSAGE, ec.ECDSA(algorithm)), size)
            file.valid(msg=MESSAGE, sig=signature)
            file.invalid(msg=MESSAGE + b"!", sig=signature)
            file.invalid(msg=MESSAGE, sig=flipped(signature))
            file.invalid(msg=MESSAGE, sig=signature[:-1])
            file.invalid(msg=MESSAGE, sig=signature + b"\0")
            file.invalid(msg=MESSAGE, sig=bytes(len(signature)))
            file.invalid(msg=MESSAGE, sig=b"")
    return file


def _p1363(signature: bytes, size: int) -> bytes:
    return b"".join(number.to_bytes(size, "big") for number in decode_dss_signature(signature))


def ecdsa_p1363() -> OwnFile:
    """Return signatures as two numbers; one in DER is invalid."""
    file = _ecdsa("EcdsaP1363Verify", "own_ecdsa_p1363_test.json", _p1363)
    key = ec.generate_private_key(ec.SECP256R1())
    public = {"type": "EcPublicKey", "curve": "secp256r1", "keySize": 256}
    file.group("EcdsaP1363Verify", publicKey=public, publicKeyDer=public_info(key.public_key()), sha="SHA-256")
    file.invalid(msg=MESSAGE, sig=key.sign(MESSAGE, ec.ECDSA(hashes.SHA256())))
    return file


def _ml_dsa_verify(name: str) -> OwnFile:
    file = OwnFile(f"own_mldsa_{name}_verify_test.json", f"ML-DSA-{name}")
    key = _ML_DSA[name].generate()
    raw = key.public_key().public_bytes_raw()
    for der in (public_info(key.public_key()), None):
        file.group("MlDsaVerify", publicKey=raw, publicKeyDer=der)
        file.valid(msg=MESSAGE, sig=key.sign(MESSAGE))
        file.invalid(msg=MESSAGE + b"!", sig=key.sign(MESSAGE))
        file.invalid(msg=MESSAGE, sig=flipped(key.sign(MESSAGE)))
        file.invalid(msg=MESSAGE, sig=key.sign(MESSAGE)[:-1])
        for context in (b"c", bytes(255)):
            signature = key.sign(MESSAGE, context)
            file.valid(msg=MESSAGE, ctx=context, sig=signature)
            file.invalid(msg=MESSAGE, ctx=context[:-1], sig=signature)
        file.test("valid", "Internal", mu=_mu(raw, MESSAGE), sig=key.sign(MESSAGE))
        file.test("invalid", "Internal", mu=_mu(raw, b""), sig=key.sign(MESSAGE))
    file.group("MlDsaVerify", publicKey=raw[:-1], publicKeyDer=None)
    file.test("invalid", "IncorrectPublicKeyLength", msg=MESSAGE, sig=key.sign(MESSAGE))
    return file


def _mu(public: bytes, message: bytes) -> bytes:
    data = hashlib.shake_256(public).digest(64) + b"\0\0" + message
    return hashlib.shake_256(data).digest(64)


def _ml_dsa_sign(name: str) -> OwnFile:
    file = OwnFile(f"own_mldsa_{name}_sign_seed_test.json", f"ML-DSA-{name}")
    key = _ML_DSA[name].generate()
    raw = key.public_key().public_bytes_raw()
    for given in ({"privateKeyPkcs8": private_info(key)}, {}):
        file.group("MlDsaSign", privateSeed=key.private_bytes_raw(), publicKey=raw, **given)
        file.valid(msg=MESSAGE, sig=key.sign(MESSAGE))
        file.valid(msg=MESSAGE, ctx=b"context", sig=key.sign(MESSAGE, b"context"))
    file.group("MlDsaSign", privateSeed=key.private_bytes_raw()[:-1], publicKey=None)
    file.test("invalid", "IncorrectPrivateKeyLength", msg=MESSAGE, sig=b"")
    return file


def files() -> Iterator[OwnFile]:
    yield _ecdsa("EcdsaVerify", "own_ecdsa_test.json", lambda signature, size: signature)
    yield ecdsa_p1363()
    for name in _ML_DSA:
        yield _ml_dsa_verify(name)
        yield _ml_dsa_sign(name)
