"""Importing keys."""

import math
import random
from itertools import count

import pytest
from Cryptodome.Util.number import isPrime
from cryptography.hazmat.primitives.asymmetric import dsa, ec, ed448, ed25519, padding, rsa, x25519
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, Encoding, PrivateFormat, PublicFormat

from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ObjectClass, ReturnCode, SessionRules
from support.engine.calls import import_template, parameter_of, perform, uses
from support.engine.odd_encodings import NULL, RSA, der, integer, pkcs1, pkcs8
from support.engine.samples import (
    ZERO_PAD,
    Template,
    expect_code,
    flipped,
    import_both,
    import_secret,
    new_aes,
    private_info,
    public_info,
    refused,
    software_rsa,
)
from support.users import log_in

PRIVATE = Attribute.PRIVATE_KEY_INFO
PUBLIC = Attribute.PUBLIC_KEY_INFO
VALUE = Attribute.VALUE
SIGNING = (MechanismType.RSA_PKCS, MechanismType.ECDSA, MechanismType.EDDSA, MechanismType.ML_DSA)
EC_KEY = ec.derive_private_key(0x1234567890ABCDEF, ec.SECP256R1())


@pytest.mark.parametrize("bits", [2048, 3072])
def test_imported_rsa_pair_keeps_its_numbers(session, bits):
    key = software_rsa(bits)
    for handle in import_both(session, key):
        attributes = session.attributes(handle)
        assert attributes[PUBLIC] == public_info(key.public_key())
        assert attributes[Attribute.MODULUS_BITS] == bits
        assert attributes[Attribute.LOCAL] is False


def test_a_private_key_may_come_with_its_public_half(session):
    info = public_info(EC_KEY.public_key())
    handle = session.import_key({PRIVATE: private_info(EC_KEY), PUBLIC: info})
    assert session.attributes(handle)[PUBLIC] == info
    other = public_info(ec.generate_private_key(ec.SECP256R1()).public_key())
    with refused(ReturnCode.TEMPLATE_INCONSISTENT, "PUBLIC_KEY_INFO"):
        session.import_key({PRIVATE: private_info(EC_KEY), PUBLIC: other})


@pytest.mark.parametrize("length", [0, 1, 15, 17, 31, 33, 64, 10_000])
def test_aes_keys_of_other_lengths_are_refused(session, length):
    with refused(ReturnCode.KEY_SIZE_RANGE, "128, 192 or 256"):
        session.import_key({VALUE: bytes(length)})
    with refused(ReturnCode.KEY_SIZE_RANGE, "128, 192 or 256"):
        session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: length})


@pytest.mark.parametrize("length", [1, 16, 800, 801, 5000])
def test_imported_generic_secret_may_have_any_length(session, length):
    value = random.Random(length).randbytes(length)
    attributes = session.attributes(import_secret(session, value, KeyType.GENERIC_SECRET))
    assert attributes[Attribute.KEY_TYPE] == KeyType.GENERIC_SECRET
    assert attributes[Attribute.VALUE_LEN] == length
    with refused(ReturnCode.KEY_SIZE_RANGE, "at least 8 bits"):
        import_secret(session, b"", KeyType.GENERIC_SECRET)


def test_triple_des_keys_are_imported_unchanged(session):
    """Also with even parity, and with three equal keys: the check value is that of single DES then."""
    attributes = session.attributes(import_secret(session, bytes(24), KeyType.DES3))
    assert attributes[Attribute.CHECK_VALUE] == bytes.fromhex("8ca64d")
    assert attributes[Attribute.VALUE_LEN] == 24
    for length in (0, 8, 16, 21, 23, 25, 32):
        with refused(ReturnCode.KEY_SIZE_RANGE, "192 bits", str(8 * length)):
            import_secret(session, bytes(length), KeyType.DES3)


def test_template_must_match_the_type_and_class_of_the_value(session):
    for template in ({PRIVATE: private_info(EC_KEY)}, {PUBLIC: public_info(EC_KEY.public_key())}):
        session.import_key({**template, Attribute.KEY_TYPE: KeyType.EC})
        with refused(ReturnCode.KEY_TYPE_INCONSISTENT, "EC"):
            session.import_key({**template, Attribute.KEY_TYPE: KeyType.RSA})
        with refused(ReturnCode.TEMPLATE_INCONSISTENT, "CLASS"):
            session.import_key({**template, Attribute.CLASS: ObjectClass.SECRET_KEY})


def test_ed25519_keys_report_curve_and_point(session):
    """The key pair of RFC 8032, section 7.1, test 1."""
    key = ed25519.Ed25519PrivateKey.from_private_bytes(
        bytes.fromhex("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60")
    )
    point = bytes.fromhex("0420d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a")
    for handle in import_both(session, key):
        attributes = session.attributes(handle)
        assert attributes[Attribute.KEY_TYPE] == KeyType.EC_EDWARDS
        assert attributes[Attribute.EC_PARAMS] == bytes.fromhex("06032b6570")
        assert attributes[Attribute.EC_POINT] == point
        assert attributes[PUBLIC] == bytes.fromhex("302a300506032b6570032100") + point[2:]


@pytest.mark.parametrize(
    "template",
    [{}, {Attribute.LABEL: "x"}, {VALUE: bytes(16), PUBLIC: b""}, {VALUE: bytes(16), PRIVATE: b""}],
    ids=["nothing", "label", "value and public", "value and private"],
)
def test_import_requires_exactly_one_value(session, template):
    with refused(ReturnCode.TEMPLATE_INCOMPLETE, "exactly one"):
        session.import_key(template)


@pytest.mark.parametrize("bits", [1024, 1536])
def test_legacy_rsa_sizes_are_accepted_for_private_keys_only(session, bits):
    key = software_rsa(bits)
    wrapping = new_aes(session)
    signer = session.import_key({PRIVATE: private_info(key)})
    signature = session.sign(signer, MechanismType.RSA_PKCS, b"data")
    assert key.public_key().recover_data_from_signature(signature, padding.PKCS1v15(), None) == b"data"
    given = {Attribute.CLASS: ObjectClass.PRIVATE_KEY, Attribute.KEY_TYPE: KeyType.RSA}
    again = session.unwrap(wrapping, ZERO_PAD, session.wrap(wrapping, ZERO_PAD, signer), given)
    assert session.attributes(again)[Attribute.MODULUS_BITS] == bits
    with refused(ReturnCode.KEY_SIZE_RANGE, str(bits)):
        session.import_key({PUBLIC: public_info(key.public_key())})


@pytest.mark.parametrize("bits", [1280, 2056])
def test_other_rsa_sizes_are_refused(session, bits):
    with refused(ReturnCode.KEY_SIZE_RANGE, str(bits), "1024 or 1536"):
        session.import_key({PRIVATE: private_info(software_rsa(bits))})
    with refused(ReturnCode.KEY_SIZE_RANGE, str(bits)):
        session.import_key({PUBLIC: public_info(software_rsa(bits).public_key())})


def test_other_curves_are_refused(session):
    key = ec.generate_private_key(ec.BrainpoolP256R1())
    with refused(ReturnCode.CURVE_NOT_SUPPORTED, "brainpoolP256r1", "secp256r1"):
        session.import_key({PRIVATE: private_info(key)})
    with refused(ReturnCode.CURVE_NOT_SUPPORTED):
        session.import_key({PUBLIC: public_info(key.public_key())})


def test_other_key_types_are_refused(session):
    dsa_key = dsa.generate_private_key(1024)  # noqa: S505
    for key in (ed448.Ed448PrivateKey.generate(), x25519.X25519PrivateKey.generate(), dsa_key):
        for template in ({PRIVATE: private_info(key)}, {PUBLIC: public_info(key.public_key())}):
            with refused(ReturnCode.KEY_TYPE_INCONSISTENT, "RSA, EC, Ed25519 and ML-DSA"):
                session.import_key(template)


def test_malformed_keys_are_refused(session):
    encrypted = EC_KEY.private_bytes(Encoding.DER, PrivateFormat.PKCS8, BestAvailableEncryption(b"passphrase"))
    for value in (b"", b"\x30", b"\x30\x80", b"text", bytes(1000), encrypted, public_info(EC_KEY.public_key())):
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "PKCS#8"):
            session.import_key({PRIVATE: value})
    for value in (b"", b"\x30", b"text", bytes(1000), encrypted, private_info(EC_KEY)):
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "SubjectPublicKeyInfo"):
            session.import_key({PUBLIC: value})
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "in PKCS#1", "-RSAPublicKey_in"):
        session.import_key({PUBLIC: software_rsa().public_key().public_bytes(Encoding.DER, PublicFormat.PKCS1)})


def test_rsa_key_with_a_wrong_prime_is_refused_without_showing_it(session):
    prime = software_rsa().private_numbers().p.to_bytes(128)
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID) as refusal:
        session.import_key({PRIVATE: private_info(software_rsa()).replace(prime, flipped(prime, 100))})
    assert prime[:8].hex() not in refusal.message


def rsa_with_factors(p, q, **others):
    """Return PKCS#8 whose numbers all follow from two factors."""
    d = others.pop("d", 0) or pow(65537, -1, math.lcm(p - 1, q - 1))
    numbers = {"n": p * q, "d": d, "p": p, "q": q, "dmp1": d % (p - 1), "dmq1": d % (q - 1), "iqmp": pow(q, -1, p)}
    return pkcs8(RSA + NULL, pkcs1(software_rsa(), **numbers | others))


def test_rsa_key_with_a_composite_factor_is_refused_every_time(session):
    has = software_rsa().private_numbers()
    composites = [each for each in range(has.p + 2, has.p + 60, 2) if pow(2, each, each) != 2 and each % 65537 != 1]

    assert session.import_key({PRIVATE: rsa_with_factors(has.p, has.q)})
    assert len(composites) > 20
    for composite in composites:
        for factors in ((composite, has.q), (has.q, composite)) * 2:
            with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "not a valid"):
                session.import_key({PRIVATE: rsa_with_factors(*factors)})


@pytest.mark.parametrize("factor", [9, 15, 561])
def test_rsa_key_with_a_tiny_composite_factor_is_refused_although_it_may_sign(session, factor):
    prime = next(each for each in count(2**1023 // factor + 1) if isPrime(each) and each % 65537 != 1)

    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "not a valid"):
        session.import_key({PRIVATE: rsa_with_factors(prime, factor)})


@pytest.mark.parametrize("name", ["n", "e", "d", "dmp1", "dmq1", "iqmp"])
def test_rsa_key_with_one_wrong_number_is_refused(session, name):
    has = software_rsa().private_numbers()
    right = getattr(has.public_numbers if name in ("n", "e") else has, name)

    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID):
        session.import_key({PRIVATE: rsa_with_factors(has.p, has.q, **{name: right + 2})})


def test_checking_an_import_refuses_a_wrong_value_and_makes_no_key(session):
    public = software_rsa().public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)

    session.check_import({PUBLIC: public})
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "not a valid"):
        session.check_import({PUBLIC: public[:-1]})

    assert session.find({}) == []
    session.logout()
    with refused(ReturnCode.USER_NOT_LOGGED_IN):
        session.check_import({PUBLIC: public})


@pytest.mark.parametrize(
    "use", [use for use in uses() if use.operation in ("sign", "verify") and use.mechanism in SIGNING], ids=str
)
def test_damaged_key_is_refused_or_usable(session, use):
    """With one wrong bit anywhere, the import or the use may raise HsmError, and nothing else."""
    ((attribute, whole),) = import_template(use.key_type, use.object_class).items()
    rng = random.Random(7)
    parameter = parameter_of(use.mechanism)
    places = rng.sample(range(len(whole)), min(len(whole), 30))
    changed = [whole[:at] + bytes([whole[at] ^ 1 << rng.randrange(8)]) + whole[at + 1 :] for at in places]
    for damaged in (*changed, *(whole[:at] for at in range(0, len(whole), 19))):
        try:
            perform(session, use, session.import_key({attribute: damaged}), parameter, b"\x01" * 256)
        except HsmError as error:
            expect_code(
                error,
                ReturnCode.ATTRIBUTE_VALUE_INVALID,
                ReturnCode.KEY_TYPE_INCONSISTENT,
                ReturnCode.KEY_SIZE_RANGE,
                ReturnCode.CURVE_NOT_SUPPORTED,
                ReturnCode.SIGNATURE_INVALID,
                ReturnCode.SIGNATURE_LEN_RANGE,
            )


def test_import_of_several_keys_is_all_or_nothing(session):
    good: Template = {VALUE: bytes(16), Attribute.TOKEN: True}
    with refused(ReturnCode.KEY_SIZE_RANGE):
        session.import_keys([good, {**good, VALUE: bytes(17)}])
    assert session.find({}) == []
    handles = session.import_keys([good] * 20)
    assert session.find({}) == sorted(set(handles))
    assert session.import_keys([]) == []


def test_session_rules_can_forbid_imports(hsm):
    session = log_in(hsm, "alice", SessionRules(imports=False))
    for template in ({VALUE: bytes(16)}, {PRIVATE: private_info(EC_KEY)}):
        with refused(ReturnCode.ACTION_PROHIBITED):
            session.import_key(template)
    assert session.find({}) == []


def test_even_modulus_is_refused(session):
    numbers = rsa.RSAPublicNumbers(65537, software_rsa().public_key().public_numbers().n - 1)
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "even"):
        session.import_key({PUBLIC: public_info(numbers.public_key())})


def test_ec_point_may_be_compressed(session):
    point = EC_KEY.public_key().public_bytes(Encoding.X962, PublicFormat.CompressedPoint)
    handle = session.import_key({PUBLIC: bytes.fromhex("3039301306072a8648ce3d020106082a8648ce3d030107032200") + point})
    assert session.attributes(handle)[PUBLIC] == public_info(EC_KEY.public_key())


def test_huge_keys_and_exponents_are_refused(session):
    """Huge numbers would keep the HSM busy for minutes."""
    for value in (PUBLIC, Attribute.PRIVATE_KEY_INFO):
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "16384 bytes"):
            session.import_key({value: bytes(16_385)})
    modulus = software_rsa().public_key().public_numbers().n
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "64 bits"):
        session.import_key({PUBLIC: public_info(rsa.RSAPublicNumbers(2**65 + 1, modulus).public_key())})


@pytest.mark.parametrize("oid", ["06092a864886f70d010301", "06072a8648ce3e0201"])
def test_diffie_hellman_key_is_refused_without_a_warning(session, oid):
    """Warnings are errors in these tests; a program would print them."""
    algorithm = bytes.fromhex(oid) + der(0x30, integer(2**64 - 1), integer(2))
    public = der(0x30, der(0x30, algorithm), der(3, b"\0", integer(5)))
    for template in ({PUBLIC: public}, {PRIVATE: pkcs8(algorithm, integer(5))}):
        with refused(ReturnCode.KEY_TYPE_INCONSISTENT, "Diffie-Hellman"):
            session.import_key(template)


@pytest.mark.parametrize("number", [KeyType.RSA, KeyType.EC, KeyType.ML_DSA, 0x13, 2**40])
def test_value_requires_a_secret_key_type(session, number):
    with refused(ReturnCode.KEY_TYPE_INCONSISTENT, "AES, triple DES or generic secret"):
        session.import_key({VALUE: bytes(24), Attribute.KEY_TYPE: number})
