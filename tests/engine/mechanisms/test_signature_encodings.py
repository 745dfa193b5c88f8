"""The encodings of signatures, against those of ``cryptography``."""

import hashlib

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric.padding import PKCS1v15
from cryptography.hazmat.primitives.asymmetric.utils import encode_dss_signature

from bridge.engine.mechanisms.signature_encodings import digest_info, ecdsa_to_der, ecdsa_to_raw
from support.engine.samples import software_rsa

KEY = software_rsa()


@pytest.mark.parametrize("kind", [hashes.SHA1, hashes.SHA224, hashes.SHA256, hashes.SHA384, hashes.SHA512])
def test_digest_info_matches_what_rsa_signs(kind):
    signed = KEY.public_key().recover_data_from_signature(KEY.sign(b"data", PKCS1v15(), kind()), PKCS1v15(), None)
    assert digest_info(kind.name, hashlib.new(kind.name, b"data").digest()) == signed


def test_both_numbers_of_an_ecdsa_signature_have_the_length_of_the_order():
    signature = encode_dss_signature(1, 2**255)
    assert ecdsa_to_raw(signature, 32) == bytes(31) + b"\1" + b"\x80" + bytes(31)
    assert ecdsa_to_der(ecdsa_to_raw(signature, 32)) == signature
