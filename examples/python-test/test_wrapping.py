"""The team's Java class creates and wraps a key, and Python plays the partner who receives it."""

import pytest
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.hazmat.primitives.ciphers.algorithms import AES
from cryptography.hazmat.primitives.cmac import CMAC
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from jpype import JClass

PARTNER = rsa.generate_private_key(65537, 2048)
PUBLIC_KEY = PARTNER.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


@pytest.fixture
def keys(cloudhsm_provider):
    return JClass("DataKeys")("orders", "test-password")


def test_the_partner_gets_the_same_key(keys):
    key = keys.create("shared", True)

    wrapped = bytes(keys.wrap(key, PUBLIC_KEY))

    value = PARTNER.decrypt(wrapped, padding.OAEP(padding.MGF1(SHA256()), SHA256(), None))
    mac = CMAC(AES(value))
    mac.update(b"an order")
    assert mac.finalize() == bytes(keys.mac(key, b"an order"))


@pytest.mark.cloudhsm(expect={"key-not-extractable": "A negative test"})
def test_a_key_that_is_not_extractable_stays_in_the_hsm(keys):
    key = keys.create("internal", False)

    with pytest.raises(JClass("java.security.InvalidKeyException")):
        keys.wrap(key, PUBLIC_KEY)
