"""The few DER structures that vectors leave out: keys around the bare points, numbers and seeds that they give."""

from bridge.der import encode_value
from wycheproof.limits import CURVES

_BIT_STRING = 0x03
_OCTET_STRING = 0x04
_SEQUENCE = 0x30
_SEED = 0x80
_EC_PUBLIC_KEY = bytes.fromhex("06072a8648ce3d0201")
_VERSION_0 = bytes.fromhex("020100")
_ML_DSA = bytes.fromhex("06096086480165030403")
_ML_DSA_NUMBERS = {"ML-DSA-44": 17, "ML-DSA-65": 18, "ML-DSA-87": 19}


def ec_public_info(curve: str, point: bytes) -> bytes:
    """Return the SubjectPublicKeyInfo of an encoded point (RFC 5480), on the curve or not."""
    algorithm = encode_value(_SEQUENCE, _EC_PUBLIC_KEY + bytes.fromhex(CURVES[curve]))
    return _public_info(algorithm, point)


def ml_dsa_public_info(parameter_set: str, key: bytes) -> bytes:
    """Return the SubjectPublicKeyInfo of an ML-DSA key (RFC 9881), of whatever length."""
    return _public_info(_ml_dsa(parameter_set), key)


def ml_dsa_private_info(parameter_set: str, seed: bytes) -> bytes:
    """Return the PKCS#8 form of an ML-DSA key that is given as its seed (RFC 9881)."""
    key = encode_value(_OCTET_STRING, encode_value(_SEED, seed))
    return encode_value(_SEQUENCE, _VERSION_0 + _ml_dsa(parameter_set) + key)


def _ml_dsa(parameter_set: str) -> bytes:
    return encode_value(_SEQUENCE, _ML_DSA + bytes([_ML_DSA_NUMBERS[parameter_set]]))


def _public_info(algorithm: bytes, key: bytes) -> bytes:
    return encode_value(_SEQUENCE, algorithm + encode_value(_BIT_STRING, b"\0" + key))
