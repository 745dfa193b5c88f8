"""Attribute maps, their builders and enums: types, nulls, copies, and that no secret is ever shown."""

from typing import Any

import jpype
import pytest

from provider.jca import INVALID_PARAMETER, java, refused
from provider.maps import attributes, new_secret, null

ATTRIBUTES = "com.amazonaws.cloudhsm.jce.provider.attributes"
ADD_ATTRIBUTE = "com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException"
PRIMES = ["PRIME_P", "PRIME_Q", "PRIME_EXPONENT_P", "PRIME_EXPONENT_Q", "CRT_COEFFICIENT"]
SECRETS = ["VALUE", "PRIVATE_EXPONENT", *PRIMES]
CURVES = {
    "EC_CURVE_PRIME224": "secp224r1",
    "EC_CURVE_SECP224": "secp224r1",
    "EC_CURVE_PRIME256": "secp256r1",
    "EC_CURVE_PRIME384": "secp384r1",
    "EC_CURVE_SECP384": "secp384r1",
    "EC_CURVE_PRIME521": "secp521r1",
    "EC_CURVE_SECP521": "secp521r1",
    "EC_CURVE_SECP256": "secp256k1",
}

pytestmark = pytest.mark.usefixtures("jvm")


def attribute(name: str) -> Any:
    """Return a constant of ``KeyAttribute``."""
    return getattr(java(f"{ATTRIBUTES}.KeyAttribute"), name)


def array(*numbers: int) -> Any:
    return jpype.JByte[:](numbers)


def test_value_of_another_type_is_refused_and_not_shown():
    """``api.txt`` lists the types of each attribute."""
    with refused(ADD_ATTRIBUTE, "The attribute VALUE takes a value of type byte[], not String") as caught:
        attributes(VALUE="secret words")
    assert "secret" not in str(caught.value.getMessage())
    for name in java(f"{ATTRIBUTES}.KeyAttribute").values():
        for wrong in (None, 1.5):
            with refused(ADD_ATTRIBUTE, f"The attribute {name} takes"):
                attributes().put(name, wrong)
    with refused(ADD_ATTRIBUTE, "attribute is null"):
        attributes().put(None, "value")


def test_put_and_remove_return_the_previous_value():
    made = attributes()
    assert made.put(attribute("LABEL"), "one") is None
    assert made.put(attribute("LABEL"), "two") == "one"
    assert made.get(attribute("LABEL")) == "two"
    assert made.get(attribute("SIZE")) is None
    assert made.remove(attribute("LABEL")) == "two"
    assert made.remove(attribute("LABEL")) is None
    assert made.get(attribute("LABEL")) is None


def test_refused_put_changes_nothing():
    made = attributes(SIZE=128)
    with refused(ADD_ATTRIBUTE, "SIZE"):
        made.put(attribute("SIZE"), "256")
    assert made.get(attribute("SIZE")) == 128


def test_arrays_are_copied_on_the_way_in_and_out():
    given = array(1, 2, 3)
    made = attributes(VALUE=given)
    given[0] = 9
    assert list(made.get(attribute("VALUE"))) == [1, 2, 3]
    made.get(attribute("VALUE"))[0] = 9
    assert list(made.get(attribute("VALUE"))) == [1, 2, 3]
    copy = java(f"{ATTRIBUTES}.KeyAttributesMap")(made)
    copy.put(attribute("VALUE"), array(4))
    assert list(made.get(attribute("VALUE"))) == [1, 2, 3]


@pytest.mark.parametrize("name", sorted(CURVES))
def test_curve_constants_match_the_jdk_and_are_not_copied(name):
    curve = getattr(java(f"{ATTRIBUTES}.EcParams"), name)
    parameters = java("java.security.AlgorithmParameters").getInstance("EC")
    parameters.init(java("java.security.spec.ECGenParameterSpec")(CURVES[name]))
    assert bytes(curve) == bytes(parameters.getEncoded())
    got = attributes(EC_PARAMS=curve).get(attribute("EC_PARAMS"))
    assert java("java.util.Objects").equals(got, curve)
    merged = attributes()
    merged.putAll(attributes(EC_PARAMS=curve))
    assert java("java.util.Objects").equals(merged.get(attribute("EC_PARAMS")), curve)


def test_put_all_overwrites_and_tolerates_null():
    made = attributes(LABEL="old", SIZE=128)
    made.putAll(attributes(LABEL="new"))
    made.putAll(None)
    assert made.get(attribute("LABEL")) == "new"
    assert made.get(attribute("SIZE")) == 128


def test_builders_make_independent_maps():
    builder = java(f"{ATTRIBUTES}.KeyAttributesMapBuilder")()
    first = builder.put(attribute("LABEL"), "one").putAll(attributes(SIZE=256)).putAll(None).build()
    second = builder.put(attribute("LABEL"), "two").build()
    assert first.get(attribute("LABEL")) == "one"
    assert first.get(attribute("SIZE")) == 256
    assert second.get(attribute("LABEL")) == "two"
    with refused(ADD_ATTRIBUTE, "LABEL"):
        builder.put(attribute("LABEL"), 1)


def test_every_way_to_build_a_pair_gives_equal_maps():
    pair_class = java(f"{ATTRIBUTES}.KeyPairAttributesMap")
    public = attributes(LABEL="public")
    private = attributes(LABEL="private")
    builder = java(f"{ATTRIBUTES}.KeyPairAttributesMapBuilder")
    one = builder().withPublic(public).withPrivate(private).build()
    two = builder().withPublic(attribute("LABEL"), "public").withPrivate(attribute("LABEL"), "private").build()
    three = pair_class(public, private)
    four = pair_class()
    four.putAll(one)
    four.putAll(None)
    for pair in (two, three, four):
        assert pair.equals(one)
        assert pair.hashCode() == one.hashCode()
    five = pair_class()
    five.getPublic().put(attribute("LABEL"), "public")
    five.getPrivate().put(attribute("LABEL"), "private")
    assert five.equals(one)
    assert not pair_class(private, public).equals(one)


def test_null_maps_count_as_empty():
    pair_class = java(f"{ATTRIBUTES}.KeyPairAttributesMap")
    empty = pair_class()
    assert pair_class(None, None).equals(empty)
    builder = java(f"{ATTRIBUTES}.KeyPairAttributesMapBuilder")()
    assert builder.withPublic(None).withPrivate(None).build().equals(empty)
    assert java(f"{ATTRIBUTES}.KeyAttributesMap")(null(f"{ATTRIBUTES}.KeyAttributesMap")).equals(attributes())


def test_pair_sets_and_gets_single_attributes():
    pair = java(f"{ATTRIBUTES}.KeyPairAttributesMap")()
    label = attribute("LABEL")
    pair.putPublic(label, "public")
    assert pair.getPrivate(label) is None
    pair.putPrivate(label, "private")
    assert pair.getPublic(label) == "public"
    assert pair.getPrivate(label) == "private"
    assert pair.getPrivate().equals(attributes(LABEL="private"))
    for put in (pair.putPublic, pair.putPrivate):
        with refused(ADD_ATTRIBUTE, "TOKEN"):
            put(attribute("TOKEN"), "true")


def test_pair_builder_accumulates_attributes():
    builder = java(f"{ATTRIBUTES}.KeyPairAttributesMapBuilder")()
    built = builder.withPublic(attributes(LABEL="a", SIGN=True)).withPublic(attributes(LABEL="b")).build()
    assert built.getPublic().equals(attributes(LABEL="b", SIGN=True))
    with refused(ADD_ATTRIBUTE, "TOKEN"):
        builder.withPrivate(attribute("TOKEN"), "true")


def test_maps_are_equal_by_the_content_of_their_arrays():
    one, two = (attributes(VALUE=array(1, 2), LABEL="x") for _ in range(2))
    assert one.equals(two)
    assert one.hashCode() == two.hashCode()
    for other in (attributes(VALUE=array(1, 3), LABEL="x"), attributes(VALUE=array(1, 2)), None, "x"):
        assert not one.equals(other)


def test_to_string_hides_secret_parts():
    values: dict[str, Any] = {name: array(0x5A, 0x5B) for name in SECRETS}
    text = str(attributes(**values, LABEL="my key", MODULUS=array(1, 2), TOKEN=True))
    assert "5a" not in text
    assert "90" not in text
    for name in SECRETS:
        assert f"{name}=(hidden)" in text
    assert "LABEL=my key" in text
    assert "MODULUS=0x0102" in text
    assert "TOKEN=true" in text


def test_key_references_are_equal_by_number():
    make = java(f"{ATTRIBUTES}.KeyReferenceSpec").getInstance
    assert make(5).getKeyReference() == make(5).getHandle() == 5
    assert make(5).equals(make(5))
    assert make(5).hashCode() == make(5).hashCode()
    assert not make(5).equals(make(6))
    assert str(make(0x40000)) == "key reference 0x0000000000040000"


def test_derivation_specs_copy_their_arguments():
    spec = java("com.amazonaws.cloudhsm.jce.provider.spec.EcdhWithX963KdfParamSpec")
    info = array(1, 2)
    given = attributes(LABEL="derived")
    made = spec(info, given)
    info[0] = 9
    given.put(attribute("LABEL"), "changed")
    assert list(made.getSharedInfo()) == [1, 2]
    assert made.getKeyAttributes().get(attribute("LABEL")) == "derived"
    assert list(spec(None, None).getSharedInfo()) == []

    fixed = java("com.amazonaws.cloudhsm.jce.provider.AesCmacKdfFixedInputData")
    data = fixed(8, None, array(3))
    assert data.getCounterWidth() == 8
    assert list(data.getPrefix()) == []
    assert list(data.getSuffix()) == [3]
    parameters = java("com.amazonaws.cloudhsm.jce.provider.AesCmacKdfParameterSpec")
    key = java("javax.crypto.spec.SecretKeySpec")(bytes(16), "AES")
    assert parameters(None, data, key).getBaseKey().equals(key)
    assert parameters(None, data, key).getFixedInputData().equals(data)
    for given in ((None, key), (data, None)):
        with refused("java.lang.NullPointerException", "is null"):
            parameters(None, *given)


def test_hmac_kdf_spec_copies_its_arguments():
    package = "com.amazonaws.cloudhsm.jce.provider.spec"
    label = array(1, 2)
    context = array(3)
    data = java(f"{package}.HmacKdfFixedInputData")(16, label, context, 64)
    label[0] = context[0] = 9
    assert list(data.getLabel()) == [1, 2]
    assert list(data.getContext()) == [3]
    assert data.getCounterWidth() == 16
    assert data.getLengthWidth() == 64
    empty = java(f"{package}.HmacKdfFixedInputData")(None, None)
    assert list(empty.getLabel()) == []
    assert list(empty.getContext()) == []
    key = java("javax.crypto.spec.SecretKeySpec")(bytes(16), "HmacSHA256")
    given = attributes(LABEL="derived")
    spec = java(f"{package}.HmacKdfParameterSpec")(given, "SHA-256", data, key)
    given.put(attribute("LABEL"), "changed")
    assert spec.getKeyAttributes().get(attribute("LABEL")) == "derived"
    assert spec.getHash() == "SHA-256"
    assert spec.getFixedInputData() == data
    assert spec.getBaseKey() == key


@pytest.mark.parametrize("name", [*SECRETS, "MODULUS", "EC_POINT"])
def test_parts_of_keys_are_refused_for_generation(name):
    with refused(INVALID_PARAMETER, "Unsupported Attribute", f"{name} is computed"):
        new_secret(**{name: array(1, 2)})
