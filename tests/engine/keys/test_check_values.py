"""Check values of keys (user guide, "cloudhsm_cli-key-attributes-table")."""

import hashlib

import pytest
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, mldsa

from bridge.engine import Attribute, KeyType, MechanismType
from bridge.engine.keys.curves import CURVES
from support.engine.samples import import_both, import_secret, openssl, public_info, software_rsa, value_of


@pytest.mark.parametrize(("key_type", "length"), [*((KeyType.AES, size) for size in (16, 24, 32)), (KeyType.DES3, 24)])
def test_secret_key_has_the_first_bytes_of_an_encrypted_zero_block(session, key_type, length):
    generated = session.generate_key(MechanismType[f"{key_type.name}_KEY_GEN"], {Attribute.VALUE_LEN: length})
    value = value_of(session, generated)
    cipher, block = (f"aes-{8 * length}-ecb", 16) if key_type is KeyType.AES else ("des-ede3", 8)
    expected = openssl(f"enc -{cipher} -provider legacy -provider default -nopad -K {value.hex()}", bytes(block))[:3]
    for handle in (generated, import_secret(session, value, key_type)):
        assert session.attributes(handle)[Attribute.CHECK_VALUE] == expected


def test_generic_secret_has_no_check_value(session):
    generated = session.generate_key(MechanismType.GENERIC_SECRET_KEY_GEN, {Attribute.VALUE_LEN: 32})
    for handle in (generated, import_secret(session, bytes(32), KeyType.GENERIC_SECRET)):
        assert session.attributes(handle)[Attribute.CHECK_VALUE] == b""


def test_both_halves_of_a_pair_have_the_first_bytes_of_the_public_keys_sha1(session):
    curves = [ec.generate_private_key(curve.curve) for curve in CURVES]
    for key in (software_rsa(), *curves, ed25519.Ed25519PrivateKey.generate(), mldsa.MLDSA44PrivateKey.generate()):
        expected = hashlib.sha1(public_info(key.public_key()), usedforsecurity=False).digest()[:3]
        for handle in import_both(session, key):
            assert session.attributes(handle)[Attribute.CHECK_VALUE] == expected
