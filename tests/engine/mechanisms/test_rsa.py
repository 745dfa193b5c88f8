"""RSA key pairs, and PKCS#1 v1.5 and PSS signatures; tests/wycheproof has the vectors."""

import itertools

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding
from cryptography.hazmat.primitives.asymmetric.padding import PKCS1v15
from cryptography.hazmat.primitives.asymmetric.utils import NoDigestInfo, Prehashed
from cryptography.hazmat.primitives.serialization import load_der_public_key

from bridge.engine import Attribute, MechanismType, ReturnCode
from bridge.engine.mechanisms.parameters import Pss
from support.engine.samples import import_both, refused, software_rsa

RSA_PKCS = MechanismType.RSA_PKCS
RSA_GEN = MechanismType.RSA_PKCS_KEY_PAIR_GEN

PSS = MechanismType.RSA_PKCS_PSS
SHA256 = MechanismType.SHA256
AS_GIVEN = NoDigestInfo()
HASHES = {
    MechanismType[name]: getattr(hashes, name.replace("_", ""))()
    for name in ("SHA_1", "SHA224", "SHA256", "SHA384", "SHA512")
}


@pytest.mark.parametrize("bits", [2304, pytest.param(4096, marks=pytest.mark.soak)])
def test_generated_pair_signs(session, bits):
    public, private = session.generate_key_pair(RSA_GEN, {Attribute.MODULUS_BITS: bits}, {})
    of_public = session.attributes(public)
    of_private = session.attributes(private)
    info = of_public[Attribute.PUBLIC_KEY_INFO]
    modulus = of_public[Attribute.MODULUS]
    key = load_der_public_key(info)
    assert key.key_size == bits == of_public[Attribute.MODULUS_BITS] == of_private[Attribute.MODULUS_BITS]
    assert int.from_bytes(modulus, "big") == key.public_numbers().n
    assert of_public[Attribute.PUBLIC_EXPONENT] == of_private[Attribute.PUBLIC_EXPONENT] == b"\x01\x00\x01"
    assert info == of_private[Attribute.PUBLIC_KEY_INFO]
    signature = session.sign(private, RSA_PKCS, b"data")
    assert len(signature) == bits // 8
    key.verify(signature, b"data", PKCS1v15(), AS_GIVEN)
    session.verify(public, RSA_PKCS, b"data", signature)


@pytest.mark.parametrize("bits", [-2048, 0, 1, 1024, 2047, 2049, 2056, 4095, 4097, 4352, 2**31, 2**64])
def test_other_sizes_are_refused(session, bits):
    with refused(ReturnCode.KEY_SIZE_RANGE, "2048", "4096", str(bits)):
        session.generate_key_pair(RSA_GEN, {Attribute.MODULUS_BITS: bits}, {})


def test_generation_requires_a_size(session):
    with refused(ReturnCode.TEMPLATE_INCOMPLETE, "MODULUS_BITS"):
        session.generate_key_pair(RSA_GEN, {}, {})


@pytest.mark.parametrize("exponent", [65537, 2**64 - 59])
def test_odd_public_exponents_from_65537_are_accepted(session, exponent):
    given = b"\x00" + exponent.to_bytes(8, "big")
    public, private = session.generate_key_pair(
        RSA_GEN, {Attribute.MODULUS_BITS: 2048, Attribute.PUBLIC_EXPONENT: given}, {}
    )
    assert session.attributes(public)[Attribute.PUBLIC_EXPONENT] == given.lstrip(b"\x00")
    session.verify(public, RSA_PKCS, b"data", session.sign(private, RSA_PKCS, b"data"))


@pytest.mark.parametrize("exponent", [0, 1, 3, 65535, 65536, 65538, 2**64 + 13, 2**2047 + 1])
def test_other_public_exponents_are_refused(session, exponent):
    given = exponent.to_bytes(256, "big")
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "PUBLIC_EXPONENT", "65537"):
        session.generate_key_pair(RSA_GEN, {Attribute.MODULUS_BITS: 2048, Attribute.PUBLIC_EXPONENT: given}, {})


@pytest.mark.parametrize("bits", [2048, 3072])
def test_pkcs1_signs_at_most_the_modulus_size_minus_11_bytes(session, bits):
    key = software_rsa(bits)
    public, private = import_both(session, key)
    limit = bits // 8 - 11
    for length in (1, 2, limit):
        data = b"\xff" * length
        signature = session.sign(private, RSA_PKCS, data)
        key.public_key().verify(signature, data, PKCS1v15(), AS_GIVEN)
        session.verify(public, RSA_PKCS, data, signature)
    with refused(ReturnCode.DATA_LEN_RANGE, str(limit), str(limit + 1), str(bits)):
        session.sign(private, RSA_PKCS, bytes(limit + 1))


def test_pkcs1_signs_and_verifies_empty_data(session):
    """The empty string has a right PKCS#1 v1.5 signature, which OpenSSL makes and then does not accept."""
    public, private = import_both(session, software_rsa())
    numbers = software_rsa().public_key().public_numbers()
    signature = session.sign(private, RSA_PKCS, b"")
    assert pow(int.from_bytes(signature, "big"), numbers.e, numbers.n) == int("0001" + 253 * "ff" + "00", 16)
    session.verify(public, RSA_PKCS, b"", signature)
    with refused(ReturnCode.SIGNATURE_INVALID):
        session.verify(public, RSA_PKCS, b"", session.sign(private, RSA_PKCS, b"\0"))


def test_pkcs1_refuses_other_data_and_signature_lengths(session):
    public, private = import_both(session, software_rsa())
    signature = session.sign(private, RSA_PKCS, b"data")
    for length in (0, 255, 257, 512):
        with refused(ReturnCode.SIGNATURE_LEN_RANGE, "256", str(length)):
            session.verify(public, RSA_PKCS, b"data", bytes(length))
    for data in (b"", b"dat", b"data\x00", bytes(245), bytes(246), bytes(10_000)):
        with refused(ReturnCode.SIGNATURE_INVALID):
            session.verify(public, RSA_PKCS, data, signature)
    with refused(ReturnCode.SIGNATURE_INVALID):
        session.verify(public, RSA_PKCS, b"data", b"\xff" * 256)  # not below the modulus
    session.verify(public, RSA_PKCS, b"data", signature)


def test_mechanism_refuses_operations_that_it_does_not_have(session):
    _, private = import_both(session, software_rsa())
    with refused(ReturnCode.MECHANISM_INVALID, "RSA_PKCS_KEY_PAIR_GEN"):
        session.sign(private, RSA_GEN, b"data")
    with refused(ReturnCode.MECHANISM_INVALID, "RSA_PKCS"):
        session.generate_key_pair(RSA_PKCS, {}, {})
    with refused(ReturnCode.MECHANISM_INVALID, "AES_KEY_GEN"):
        session.generate_key_pair(MechanismType.AES_KEY_GEN, {}, {})
    with refused(ReturnCode.MECHANISM_INVALID, "RSA_PKCS_KEY_PAIR_GEN"):
        session.generate_key(RSA_GEN, {})
    for number in (-1, 2, 2**32, 2**70):
        with refused(ReturnCode.MECHANISM_INVALID):
            session.sign(private, number, b"data")


@pytest.mark.parametrize(("digest", "mgf"), [*zip(HASHES, HASHES, strict=True), *itertools.pairwise(HASHES)])
def test_pss_uses_the_hashes_and_salt_length_of_its_parameter(session, digest, mgf):
    public, private = import_both(session, software_rsa())
    data = bytes(HASHES[digest].digest_size)
    for salt in (0, len(data), 256 - len(data) - 2):
        signature = session.sign(private, PSS, data, Pss(digest, mgf, salt))
        scheme = padding.PSS(padding.MGF1(HASHES[mgf]), salt)
        software_rsa().public_key().verify(signature, data, scheme, Prehashed(HASHES[digest]))

        again = session.sign(private, PSS, data, Pss(digest, mgf, salt))
        if salt:
            assert again != signature
        else:
            assert again == signature

        other_mgf = MechanismType.SHA_1 if mgf == SHA256 else SHA256
        for other in (Pss(digest, mgf, abs(salt - 1)), Pss(digest, other_mgf, salt)):
            with refused(ReturnCode.SIGNATURE_INVALID):
                session.verify(public, PSS, data, signature, other)


@pytest.mark.parametrize("digest", HASHES, ids=lambda digest: digest.name)
def test_pss_refuses_wrong_lengths_and_unknown_hashes(session, digest):
    public, private = import_both(session, software_rsa())
    size = HASHES[digest].digest_size
    for code, text, length, parameter in (
        *((ReturnCode.DATA_LEN_RANGE, str(size), length, Pss(digest, digest, 0)) for length in (0, size - 1, size + 1)),
        (ReturnCode.MECHANISM_PARAM_INVALID, str(256 - size - 2), size, Pss(digest, digest, 256 - size - 1)),
        (ReturnCode.MECHANISM_PARAM_INVALID, str(2**32 - 1), size, Pss(digest, digest, 2**32 - 1)),
        (ReturnCode.MECHANISM_PARAM_INVALID, "SHA-512", size, Pss(0, digest, 0)),
        (ReturnCode.MECHANISM_PARAM_INVALID, "SHA-512", size, Pss(digest, 0x2B0, 0)),
    ):
        with refused(code, text):
            session.sign(private, PSS, bytes(length), parameter)
        with refused(code, text):
            session.verify(public, PSS, bytes(length), bytes(256), parameter)
    for length in (0, 255, 257):
        with refused(ReturnCode.SIGNATURE_LEN_RANGE, "256", str(length)):
            session.verify(public, PSS, bytes(size), bytes(length), Pss(digest, digest, 0))


def test_raw_signature_needs_a_number_below_the_modulus(session):
    public, private = import_both(session, software_rsa())
    for data, code in ((bytes(257), ReturnCode.DATA_LEN_RANGE), (b"\xff" * 256, ReturnCode.DATA_INVALID)):
        with refused(code):
            session.sign(private, MechanismType.RSA_X_509, data)
    with refused(ReturnCode.SIGNATURE_INVALID):
        session.verify(public, MechanismType.RSA_X_509, b"data", b"\xff" * 256)
