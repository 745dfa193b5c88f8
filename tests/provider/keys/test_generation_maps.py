"""Generating keys with attribute maps, and the algorithms that have no generator in an older JDK."""

from typing import Any

import pytest
from cryptography.hazmat.primitives.serialization import load_der_public_key

from bridge.engine import Attribute
from provider.accounts import Account, Jvm
from provider.jca import DATA, EXCEPTIONS, HSM, INVALID_PARAMETER, INVALID_SIZE, instance, java, refused, sign, verifies
from provider.maps import all_keys, attributes, choice, clear_extraction, curve, null, pair_attributes

HMACS = {"HmacSHA1": 160, "HmacSHA224": 224, "HmacSHA256": 256, "HmacSHA384": 384, "HmacSHA512": 512}
MLDSA = {"ML-DSA-44": ("MlDsa44", 1312), "ML-DSA-65": ("MlDsa65", 1952), "ML-DSA-87": ("MlDsa87", 2592)}


def secrets(algorithm: str, provider: Any = HSM) -> Any:
    return instance("KeyGenerator", algorithm, provider)


def pairs_of(algorithm: str, provider: Any = HSM) -> Any:
    return instance("KeyPairGenerator", algorithm, provider)


def bits_of(key: Any, jvm: Jvm) -> int:
    with clear_extraction(jvm.hsm):
        return 8 * len(bytes(key.getEncoded()))


def named_spec(name: str) -> Any:
    return java("java.security.spec.NamedParameterSpec")(name)


def attributes_of(account: Account, label: str) -> Any:
    (handle,) = account.session.find({Attribute.LABEL: label})
    return account.session.attributes(handle)


def test_secret_key_gets_its_size_algorithm_and_attributes(jvm, account):
    for algorithm, size in [("AES", 128), ("AES", 192), ("AES", 256), ("GenericSecret", 8), ("HmacSHA1", 192)]:
        one = secrets(algorithm, account.provider)
        label = f"{algorithm} {size}"
        given = attributes(SIZE=size, LABEL=label, TOKEN=True, EXTRACTABLE=False, SIGN=False, DERIVE=True)
        one.init(given)
        assert one.generateKey().getAlgorithm() == algorithm
        made = attributes_of(account, label)
        flags = [Attribute.EXTRACTABLE, Attribute.SIGN, Attribute.DERIVE, Attribute.NEVER_EXTRACTABLE]
        assert made[Attribute.VALUE_LEN] == size // 8
        assert [made[flag] for flag in flags] == [False, False, True, True]


@pytest.mark.parametrize(
    ("algorithm", "natural"), [*HMACS.items(), ("DESede", 192), ("GenericSecret", 256), ("AES", 256)]
)
def test_secret_key_has_its_natural_size_by_default(jvm, algorithm, natural):
    one = secrets(algorithm)
    assert bits_of(one.generateKey(), jvm) == natural
    one.init(java("java.security.SecureRandom")())
    assert bits_of(one.generateKey(), jvm) == natural
    if algorithm not in ("GenericSecret", "AES"):
        one.init(attributes(LABEL="natural"))
        key = one.generateKey()
        assert bits_of(key, jvm) == natural
        assert 'label "natural"' in str(key)
        assert key.getAlgorithm() == algorithm


def test_desede_size_is_192_or_168_bits(jvm):
    one = secrets("DESede")
    for size in (168, 192):
        one.init(size)
        assert bits_of(one.generateKey(), jvm) == 192
        one.init(attributes(SIZE=size))
        assert bits_of(one.generateKey(), jvm) == 192
    for size in (56, 112, 128, 256):
        with refused(INVALID_SIZE, "192", str(size)):
            one.init(size)
    with refused(INVALID_SIZE, "0"):
        one.init(0)
    with refused(INVALID_PARAMETER, "128"):
        one.init(attributes(SIZE=128))


def test_wrong_secret_key_attributes_are_refused(jvm, account):
    one = secrets("AES", account.provider)
    for wrong, texts in [
        (attributes(SIZE=129), ["SIZE", "multiple of 8", "129"]),
        (attributes(SIZE=128, KEY_TYPE=choice("KeyType", "DESEDE")), ["KEY_TYPE"]),
    ]:
        with refused(INVALID_PARAMETER, *texts):
            one.init(wrong)
    for wrong in (named_spec("x"), null("java.security.spec.AlgorithmParameterSpec")):
        with refused(INVALID_PARAMETER, "KeyAttributesMap"):
            one.init(wrong)
    for given, text in [
        (attributes(SIZE=128, LOCAL=True), "LOCAL"),
        (attributes(SIZE=128, MODULUS_BITS=2048), "MODULUS_BITS"),
    ]:
        one.init(given)
        with refused(f"{EXCEPTIONS}.AttributeException", text):
            one.generateKey()
    with refused(INVALID_PARAMETER, "136"):
        one.init(attributes(SIZE=136))
    assert all_keys(account.provider) == []


def test_rsa_pair_is_generated_from_a_map(account):
    one = pairs_of("RSA", account.provider)
    public = attributes(MODULUS_BITS=2304, PUBLIC_EXPONENT=b"\0\1\0\1", LABEL="pair:Public", TOKEN=True)
    private = attributes(LABEL="pair:Private", TOKEN=True, EXTRACTABLE=False, DECRYPT=False)
    one.initialize(pair_attributes(public, private))
    assert one.generateKeyPair().getPublic().getModulus().bitLength() == 2304
    made = attributes_of(account, "pair:Private")
    assert [made[Attribute.EXTRACTABLE], made[Attribute.DECRYPT], made[Attribute.SIGN]] == [False, False, True]
    one.initialize(pair_attributes(attributes(MODULUS_BITS=2048), attributes()))
    assert one.generateKeyPair().getPublic().getPublicExponent().intValue() == 65537
    one.initialize(2048)
    assert 'label ""' in str(one.generateKeyPair().getPrivate())


def test_map_may_have_jdk_curve_parameters(jvm, software_pairs):
    given = software_pairs["EC"].getPublic().getParams()
    one = pairs_of("EC")
    one.initialize(pair_attributes(attributes(EC_PARAMS=given), attributes()))
    assert "secp256r1" in str(one.generateKeyPair().getPublic().getParams())


@pytest.mark.parametrize("algorithm", ["RSA", "EC", "ML-DSA"])
def test_missing_attribute_is_named(jvm, algorithm):
    missing = {"RSA": "MODULUS_BITS", "EC": "EC_PARAMS", "ML-DSA": "MLDSA_ALGORITHM"}[algorithm]
    with refused(INVALID_PARAMETER, missing, "public attributes"):
        pairs_of(algorithm).initialize(pair_attributes(attributes(LABEL="x"), attributes(LABEL="y")))
    for wrong in (null("java.security.spec.AlgorithmParameterSpec"), attributes(SIZE=2048)):
        with refused(INVALID_PARAMETER):
            pairs_of(algorithm).initialize(wrong)


def test_wrong_pair_attributes_are_refused(account):
    one = pairs_of("RSA", account.provider)
    for public, private, text in [
        (attributes(MODULUS_BITS=2048, SIGN=True), attributes(), "SIGN"),
        (attributes(MODULUS_BITS=2048), attributes(VERIFY=True), "VERIFY"),
    ]:
        one.initialize(pair_attributes(public, private))
        with refused(f"{EXCEPTIONS}.AttributeException", text):
            one.generateKeyPair()
    for wrong, text in [
        (attributes(MODULUS_BITS=1024), "1024"),
        (attributes(MODULUS_BITS=2048, PUBLIC_EXPONENT=b"\3"), "65537"),
    ]:
        with refused(INVALID_PARAMETER, text):
            one.initialize(pair_attributes(wrong, attributes()))
    assert all_keys(account.provider) == []


def test_ed25519_generator_accepts_every_form(jvm):
    one = pairs_of("Ed25519")
    generated = [one.generateKeyPair()]
    one.initialize(255)
    generated.append(one.generateKeyPair())
    for specification in (
        java("java.security.spec.NamedParameterSpec").ED25519,
        java("java.security.spec.ECGenParameterSpec")("Ed25519"),
        pair_attributes(attributes(LABEL="a"), attributes(LABEL="b")),
        pair_attributes(
            attributes(KEY_TYPE=choice("KeyType", "EC"), EC_PARAMS=curve("EC_CURVE_ED25519")),
            attributes(KEY_TYPE=choice("KeyType", "EC")),
        ),
    ):
        one.initialize(specification)
        generated.append(one.generateKeyPair())
    for pair in generated:
        signed = sign("Ed25519", pair.getPrivate(), provider=HSM)
        assert verifies("Ed25519", pair.getPublic(), DATA, signed, "SunEC")
        assert pair.getPublic().getAlgorithm() == pair.getPrivate().getAlgorithm()
    for wrong in (256, 448, 0):
        with refused(INVALID_SIZE, "255", str(wrong)):
            one.initialize(wrong)
    with refused(INVALID_PARAMETER, "Ed448"):
        one.initialize(java("java.security.spec.NamedParameterSpec").ED448)


def test_ec_generator_creates_ed25519_pairs_from_a_map(jvm):
    one = pairs_of("EC")
    one.initialize(pair_attributes(attributes(EC_PARAMS=curve("EC_CURVE_ED25519")), attributes()))
    pair = one.generateKeyPair()
    assert verifies("Ed25519", pair.getPublic(), DATA, sign("Ed25519", pair.getPrivate(), provider=HSM), HSM)
    one.initialize(256)
    assert "secp256r1" in str(one.generateKeyPair().getPublic().getParams())


@pytest.mark.parametrize("name", MLDSA)
def test_mldsa_generator_accepts_every_form(jvm, name):
    constant, size = MLDSA[name]
    algorithm = choice("MldsaAlgorithm", constant)
    kind = choice("KeyType", "MLDSA")
    generated = []
    for generator in (pairs_of("ML-DSA"), pairs_of(name)):
        for specification in (
            named_spec(name),
            pair_attributes(
                attributes(KEY_TYPE=kind, MLDSA_ALGORITHM=algorithm, VERIFY=True, WRAP=False, ENCRYPT=False),
                attributes(KEY_TYPE=kind, MLDSA_ALGORITHM=algorithm, SIGN=True, UNWRAP=False, DECRYPT=False),
            ),
            pair_attributes(attributes(), attributes(MLDSA_ALGORITHM=algorithm)),
        ):
            generator.initialize(specification)
            generated.append(generator.generateKeyPair())
    generated.append(pairs_of(name).generateKeyPair())
    for pair in generated:
        key: Any = load_der_public_key(bytes(pair.getPublic().getEncoded()))
        assert len(key.public_bytes_raw()) == size
        assert pair.getPublic().getAlgorithm() == pair.getPrivate().getAlgorithm() == "ML-DSA"


def test_wrong_mldsa_parameters_are_refused(jvm):
    with refused(INVALID_SIZE, "parameter set"):
        pairs_of("ML-DSA").initialize(65)
    for wrong in (named_spec("ML-DSA-66"), named_spec("Ed25519"), null("java.security.spec.AlgorithmParameterSpec")):
        with refused(INVALID_PARAMETER, "ML-DSA-44, ML-DSA-65 or ML-DSA-87"):
            pairs_of("ML-DSA").initialize(wrong)
    with refused(INVALID_PARAMETER, "makes ML-DSA-44 keys"):
        pairs_of("ML-DSA-44").initialize(named_spec("ML-DSA-87"))
    with refused(INVALID_PARAMETER, "makes ML-DSA-44 keys"):
        pairs_of("ML-DSA-44").initialize(
            pair_attributes(attributes(MLDSA_ALGORITHM=choice("MldsaAlgorithm", "MlDsa87")), attributes())
        )
