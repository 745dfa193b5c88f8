"""A wrong or missing value of an attribute names the constants that work, and so does the manual."""

import re
from pathlib import Path
from typing import Any

import jpype
import pytest

from provider.jca import HSM, INVALID_PARAMETER, instance, java, refused
from provider.maps import PROVIDER, attributes, choice, pair_attributes, secret_key

ADD_ATTRIBUTE = "com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException"
INVALID_SPEC = "java.security.spec.InvalidKeySpecException"
PAGE = Path(__file__).parents[3] / "docs/reference/attributes.md"
CONSTANT = re.compile(r"\b(?:EcParams|KeyType|ObjectClassType|MldsaAlgorithm)\.\w+")
P256 = "EcParams.EC_CURVE_PRIME256 (secp256r1)"

pytestmark = pytest.mark.usefixtures("jvm")


def message_for(attribute: str) -> str:
    with refused(ADD_ATTRIBUTE, f"The attribute {attribute} takes") as caught:
        attributes(**{attribute: "a name"})
    return str(caught.value.getMessage())


def constant(name: str) -> Any:
    kind, _, member = name.partition(".")
    package = "com.amazonaws.cloudhsm.jce.jni" if kind == "MldsaAlgorithm" else f"{PROVIDER}.attributes"
    return getattr(java(f"{package}.{kind}"), member)


def named_for(attribute: str) -> list[Any]:
    return [constant(name) for name in CONSTANT.findall(message_for(attribute))]


def generate_pair(algorithm: str, **public: Any) -> Any:
    generator = instance("KeyPairGenerator", algorithm, HSM)
    generator.initialize(pair_attributes(attributes(**public), attributes()))
    return generator.generateKeyPair()


def test_each_named_curve_is_the_one_in_its_brackets():
    named = re.findall(r"(EcParams\.\w+) \((\w+)\)", message_for("EC_PARAMS"))

    assert len(named) == 4
    for name, curve in named:
        assert curve in str(generate_pair("EC", EC_PARAMS=constant(name)).getPublic().getParams())


def test_each_named_set_of_ml_dsa_works():
    pairs = [generate_pair("ML-DSA", MLDSA_ALGORITHM=each) for each in named_for("MLDSA_ALGORITHM")]

    assert len({len(pair.getPublic().getEncoded()) for pair in pairs}) == 3


@pytest.mark.parametrize(("attribute", "count"), [("KEY_TYPE", 6), ("OBJECT_CLASS", 3)])
def test_each_named_type_and_class_works_in_a_search(attribute, count):
    keys = java(f"{PROVIDER}.KeyStoreWithAttributes").getInstance("CloudHSM")
    keys.load(None, None)

    found = [list(keys.getKeys(attributes(LABEL="nobody's", **{attribute: each}))) for each in named_for(attribute)]

    assert found == [[]] * count


@pytest.mark.parametrize("attribute", ["EC_PARAMS", "KEY_TYPE", "OBJECT_CLASS", "MLDSA_ALGORITHM"])
def test_the_manual_has_the_same_constants_and_none_that_aws_lacks(attribute):
    message = message_for(attribute)

    assert set(CONSTANT.findall(message)) <= set(CONSTANT.findall(PAGE.read_text("utf-8")))
    assert not re.search("EDWARDS|224|ED25519", message)


@pytest.mark.parametrize(
    ("attribute", "advice"),
    [
        ("SIZE", "128, 192 or 256"),
        ("MODULUS_BITS", "2048"),
        ("PUBLIC_EXPONENT", "BigInteger.valueOf(65537).toByteArray()"),
        ("PRIME_P", "toByteArray()"),
        ("TOKEN", "true or false"),
    ],
)
def test_a_number_or_flag_of_another_type_gets_an_example(attribute, advice):
    assert advice in message_for(attribute)


@pytest.mark.parametrize("public", [{}, {"EC_PARAMS": b"secp256r1"}], ids=["missing", "other bytes"])
def test_a_pair_without_a_known_curve_names_the_curves(public):
    with refused(INVALID_PARAMETER, P256):
        generate_pair("EC", **public)


@pytest.mark.parametrize("given", [{}, {"EC_PARAMS": b"secp256r1"}], ids=["missing", "other bytes"])
def test_an_import_without_a_known_curve_names_the_curves(given):
    with refused(INVALID_SPEC, P256):
        instance("KeyFactory", "EC", HSM).generatePrivate(attributes(VALUE=b"\x01", **given))


def test_a_pair_without_its_set_names_the_sets():
    with refused(INVALID_PARAMETER, "MldsaAlgorithm.MlDsa65"):
        generate_pair("ML-DSA")


def test_another_type_or_class_names_the_right_one():
    with refused(INVALID_SPEC, "use KeyType.AES."):
        secret_key(HSM, bytes(16), KEY_TYPE=choice("KeyType", "RSA"))
    with refused(INVALID_SPEC, "use ObjectClassType.SECRET_KEY."):
        secret_key(HSM, bytes(16), OBJECT_CLASS=choice("ObjectClassType", "PUBLIC_KEY"))

    curve = constant("EcParams.EC_CURVE_PRIME256")
    with pytest.raises(jpype.JException, match="give the type EC"):
        generate_pair("EC", EC_PARAMS=curve, KEY_TYPE=choice("KeyType", "RSA"))
    with pytest.raises(jpype.JException, match="give PUBLIC_KEY"):
        generate_pair("EC", EC_PARAMS=curve, OBJECT_CLASS=choice("ObjectClassType", "SECRET_KEY"))
