"""ML-DSA; tests/wycheproof has the vectors."""

import pytest
from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA44PrivateKey, MLDSA65PrivateKey
from cryptography.hazmat.primitives.serialization import load_der_public_key

from bridge.engine import Attribute, KeyType, MechanismType, ReturnCode
from support.engine.samples import flipped, import_both, refused

GENERATE = MechanismType.ML_DSA_KEY_PAIR_GEN
ML_DSA = MechanismType.ML_DSA
EXTERNAL_MU = MechanismType.ML_DSA_EXTERNAL_MU


@pytest.mark.parametrize(("number", "length"), [(1, 2420), (2, 3309), (3, 4627)], ids=["44", "65", "87"])
def test_generated_pair_signs_and_verifies_only_its_own_signatures(session, number, length):
    public, private = session.generate_key_pair(GENERATE, {Attribute.PARAMETER_SET: number}, {})
    for attributes in (session.attributes(public), session.attributes(private)):
        assert attributes[Attribute.KEY_TYPE] == KeyType.ML_DSA
        assert attributes[Attribute.PARAMETER_SET] == number
    message = bytes(70_000)
    load_der_public_key(session.export(public)).verify(session.sign(private, ML_DSA, message), message)
    for mechanism in (ML_DSA, EXTERNAL_MU):
        signature = session.sign(private, mechanism, bytes(64))
        session.verify(public, mechanism, bytes(64), signature)
        with refused(ReturnCode.SIGNATURE_INVALID):
            session.verify(public, mechanism, bytes(64), flipped(signature, 0))
        for wrong in (0, length - 1, length + 1):
            with refused(ReturnCode.SIGNATURE_LEN_RANGE, str(length), str(wrong)):
                session.verify(public, mechanism, bytes(64), bytes(wrong))


@pytest.mark.parametrize("length", [0, 32, 63, 65])
def test_mu_has_64_bytes(session, length):
    public, private = import_both(session, MLDSA44PrivateKey.generate())
    with refused(ReturnCode.DATA_LEN_RANGE, "64", str(length)):
        session.sign(private, EXTERNAL_MU, bytes(length))
    with refused(ReturnCode.DATA_LEN_RANGE, "64", str(length)):
        session.verify(public, EXTERNAL_MU, bytes(length), bytes(2420))


@pytest.mark.parametrize("number", [0, 4, 44, 65, 87, 2**40])
def test_other_parameter_sets_are_refused(session, number):
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "PARAMETER_SET", "ML-DSA-87"):
        session.generate_key_pair(GENERATE, {Attribute.PARAMETER_SET: number}, {})
    with refused(ReturnCode.TEMPLATE_INCOMPLETE, "PARAMETER_SET"):
        session.generate_key_pair(GENERATE, {}, {})


def test_expanded_key_must_match_its_seed(session):
    """OpenSSL writes the seed and the expanded key, which begins with 32 bytes of the public one."""
    key = MLDSA65PrivateKey.from_seed_bytes(bytes(range(32)))
    public = key.public_key().public_bytes_raw()

    def both(expanded: bytes) -> bytes:
        head = bytes.fromhex("30820ffe020100300b060960864801650304031204820fea30820fe60420")
        return head + bytes(range(32)) + bytes.fromhex("04820fc0") + expanded + bytes(4032 - len(expanded))

    handle = session.import_key({Attribute.PRIVATE_KEY_INFO: both(public[:32])})
    key.public_key().verify(session.sign(handle, ML_DSA, b"data"), b"data")
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "not that of its seed"):
        session.import_key({Attribute.PRIVATE_KEY_INFO: both(bytes(32))})


def test_external_mu_needs_cryptography_49(session, monkeypatch):
    public, private = session.generate_key_pair(GENERATE, {Attribute.PARAMETER_SET: 1}, {})
    monkeypatch.delattr(MLDSA44PrivateKey, "sign_mu", raising=False)
    signature = session.sign(private, ML_DSA, b"data")
    session.verify(public, ML_DSA, b"data", signature)
    with refused(ReturnCode.FUNCTION_NOT_SUPPORTED, "cryptography 49", "Intel Mac"):
        session.sign(private, EXTERNAL_MU, bytes(64))
    with refused(ReturnCode.FUNCTION_NOT_SUPPORTED, "cryptography 49", "Intel Mac"):
        session.verify(public, EXTERNAL_MU, bytes(64), signature)
