"""The sizes of data and keys that AWS publishes (user guide, "pkcs11-mechanisms" and "pkcs11-key-types")."""

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode
from bridge.engine.keys.curves import ED25519_PARAMS
from bridge.engine.mechanisms.parameters import Gcm, Iv
from support.engine.samples import refused

A = Attribute
M = MechanismType

EDDSA = 0x8000_1057


@pytest.mark.parametrize(
    ("mechanism", "most"),
    [
        (M.SHA_1_HMAC, 16288),
        (M.SHA224_HMAC, 16256),
        (M.SHA256_HMAC, 16288),
        (M.SHA384_HMAC, 16224),
        (M.SHA512_HMAC, 16224),
    ],
)
def test_data_of_an_hmac(program, mechanism, most):
    key = program.generate_key(M.GENERIC_SECRET_KEY_GEN, {A.VALUE_LEN: 32})
    assert program.sign(key, mechanism, bytes(most))
    with refused(ReturnCode.DATA_LEN_RANGE):
        program.sign(key, mechanism, bytes(most + 1))


@pytest.mark.parametrize(
    ("mechanism", "parameter", "most", "block"),
    [
        (M.AES_CBC, Iv(bytes(16)), 16272, 16),
        (M.AES_GCM, Gcm(bytes(12), b"", 128), 16224, 1),
        (0x8000_1087, Gcm(b"", b"", 128), 16224, 1),
        (M.DES3_CBC, Iv(bytes(8)), 16280, 8),
    ],
)
def test_data_of_a_cipher(program, mechanism, parameter, most, block):
    generator = M.DES3_KEY_GEN if mechanism == M.DES3_CBC else M.AES_KEY_GEN
    key = program.generate_key(generator, {A.VALUE_LEN: 24, A.ENCRYPT: True})
    assert program.encrypt(key, mechanism, bytes(most), parameter)
    with refused(ReturnCode.DATA_LEN_RANGE):
        program.encrypt(key, mechanism, bytes(most + block), parameter)


def test_data_of_pure_ed25519(program):
    _, key = program.generate_key_pair(M.EC_KEY_PAIR_GEN, {A.EC_PARAMS: ED25519_PARAMS}, {A.SIGN: True})
    assert program.sign(key, EDDSA, bytes(16000))
    with refused(ReturnCode.DATA_LEN_RANGE):
        program.sign(key, EDDSA, bytes(16001))


@pytest.mark.parametrize("curve", ["2b81040021", "2a8648ce3d030107", "2b8104000a", "2b81040022", "2b81040023"])
def test_each_curve_is_generated(program, curve):
    identifier = bytes.fromhex(curve)
    assert program.generate_key_pair(M.EC_KEY_PAIR_GEN, {A.EC_PARAMS: bytes([6, len(identifier)]) + identifier}, {})


@pytest.mark.parametrize("generator", [M.RSA_PKCS_KEY_PAIR_GEN, 0x000A], ids=["PKCS", "X9.31"])
def test_rsa_keys_grow_in_steps_of_256_bits(program, generator):
    exponent = {A.PUBLIC_EXPONENT: b"\1\0\1"}
    assert program.generate_key_pair(generator, {**exponent, A.MODULUS_BITS: 2304}, {})
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID):
        program.generate_key_pair(generator, {**exponent, A.MODULUS_BITS: 2176}, {})


def test_a_generic_secret_has_at_most_800_bytes(program):
    assert program.generate_key(M.GENERIC_SECRET_KEY_GEN, {A.VALUE_LEN: 800})
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID):
        program.generate_key(M.GENERIC_SECRET_KEY_GEN, {A.VALUE_LEN: 801})
