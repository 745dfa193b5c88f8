"""Python's values in the methods that take an ``Object``: each arrives unchanged, or is refused."""

from collections.abc import Callable
from enum import IntEnum, StrEnum
from typing import Any

import jpype
import pytest

from bridge.engine import Attribute
from provider.accounts import Account
from provider.compatibility import is_public, public_classes
from provider.jca import instance, java, refused
from provider.maps import PROVIDER, attributes, jbytes, open_store
from support.engine.samples import software_rsa

ADD_ATTRIBUTE = "com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException"
ILLEGAL = "java.lang.IllegalArgumentException"
NOT_UTF_8 = b"\xff\x80"

pytestmark = pytest.mark.usefixtures("jvm")


class Size(IntEnum):
    LARGE = 256


class Label(StrEnum):
    ORDERS = "orders"


def attribute(name: str) -> Any:
    return java(f"{PROVIDER}.attributes.KeyAttribute").valueOf(name)


def filled(**values: Any) -> Any:
    """Return a map of the values as they are; ``attributes`` converts bytes itself."""
    made = attributes()
    for name, value in values.items():
        made.put(attribute(name), value)
    return made


def generate(account: Account, **values: Any) -> None:
    generator = instance("KeyGenerator", "AES", account.provider)
    generator.init(filled(**{"SIZE": 128, "TOKEN": True, **values}))
    generator.generateKey()


def stored(account: Account, name: Attribute) -> Any:
    (handle,) = account.token_keys()
    return account.session.attributes(handle)[name]


def with_option(value: Any) -> Any:
    option = java(f"{PROVIDER}.OptionalParameters").VALIDATE_KEY_AT_INIT
    return java(f"{PROVIDER}.CloudHsmCluster").builder().withOptions(option, value).build().getOptions().get(option)


# For each method that takes an attribute: how to read its value from the method's object.
READERS: dict[str, Callable[[Any, Any], Any]] = {
    "KeyAttributesMap.put": lambda made, name: made.get(name),
    "KeyAttributesMapBuilder.put": lambda made, name: made.build().get(name),
    "KeyPairAttributesMap.putPublic": lambda made, name: made.getPublic(name),
    "KeyPairAttributesMap.putPrivate": lambda made, name: made.getPrivate(name),
    "KeyPairAttributesMapBuilder.withPublic": lambda made, name: made.build().getPublic(name),
    "KeyPairAttributesMapBuilder.withPrivate": lambda made, name: made.build().getPrivate(name),
}


def test_every_method_that_takes_an_object_is_tested_here():
    """A new one also needs a line in ``bridge/jvm/values.py``."""
    found = {
        f"{owner.getSimpleName()}.{member.getName()}"
        for owner in public_classes().values()
        for member in (*owner.getDeclaredMethods(), *owner.getDeclaredConstructors())
        if is_public(member) and member.getName() != "equals"
        if {"Object", "Object[]"} & {str(kind.getSimpleName()) for kind in member.getParameterTypes()}
    }

    assert found == {*READERS, "CloudHsmClusterBuilder.withOptions"}


@pytest.mark.parametrize("method", READERS)
def test_each_method_converts_and_refuses(method):
    owner, name = method.split(".")
    made = java(f"{PROVIDER}.attributes.{owner}")()

    getattr(made, name)(attribute("ID"), NOT_UTF_8)
    with refused(ADD_ATTRIBUTE, "From Python, pass bytes or str."):
        getattr(made, name)(attribute("ID"), 1)

    assert bytes(READERS[method](made, attribute("ID"))) == NOT_UTF_8


@pytest.mark.parametrize(
    ("name", "value", "expected"),
    [
        ("ID", NOT_UTF_8, NOT_UTF_8),
        ("ID", b"", b""),
        ("ID", b"\0a\0", b"\0a\0"),
        ("ID", "🔑".encode(), "🔑".encode()),
        ("ID", bytearray(NOT_UTF_8), NOT_UTF_8),
        ("ID", memoryview(b"\xff-\x80-")[::2], NOT_UTF_8),
        ("ID", "a\0🔑", "a\0🔑".encode()),
        ("LABEL", "clé 🔑", "clé 🔑"),
        ("LABEL", Label.ORDERS, "orders"),
        ("DERIVE", True, True),
        ("ENCRYPT", False, False),
    ],
)
def test_the_hsm_stores_the_value(account, name, value, expected):
    generate(account, **{name: value})

    assert stored(account, Attribute[name]) == expected


@pytest.mark.parametrize("size", [256, Size.LARGE])
def test_an_int_is_a_size(account, size):
    generate(account, SIZE=size)

    assert stored(account, Attribute.VALUE_LEN) == 32


def test_a_search_by_bytes_finds_only_their_key(account):
    generate(account, LABEL="without")
    generate(account, LABEL="with", ID=NOT_UTF_8)

    (found,) = open_store(account.provider).getKeys(filled(ID=NOT_UTF_8))

    assert 'label "with"' in str(found)


def test_bytes_are_the_value_of_a_key(account):
    value = bytes(range(0xF0, 0x100))
    key = instance("SecretKeyFactory", "AES", account.provider).generateSecret(filled(VALUE=value))
    in_hsm = instance("Cipher", "AES/ECB/NoPadding", account.provider)
    in_hsm.init(in_hsm.ENCRYPT_MODE, key)
    in_software = instance("Cipher", "AES/ECB/NoPadding", "SunJCE")
    in_software.init(in_software.ENCRYPT_MODE, java("javax.crypto.spec.SecretKeySpec")(value, "AES"))

    assert bytes(in_hsm.doFinal(bytes(16))) == bytes(in_software.doFinal(bytes(16)))


def test_ints_are_the_numbers_of_an_rsa_key(account):
    numbers = software_rsa().private_numbers()
    parts = filled(
        TOKEN=True,
        MODULUS=numbers.public_numbers.n,
        PUBLIC_EXPONENT=numbers.public_numbers.e,
        PRIVATE_EXPONENT=numbers.d,
        PRIME_P=numbers.p,
        PRIME_Q=numbers.q,
        PRIME_EXPONENT_P=numbers.dmp1,
        PRIME_EXPONENT_Q=numbers.dmq1,
        CRT_COEFFICIENT=numbers.iqmp,
    )

    instance("KeyFactory", "RSA", account.provider).generatePrivate(parts)

    assert int.from_bytes(stored(account, Attribute.MODULUS)) == numbers.public_numbers.n


@pytest.mark.parametrize("number", [0, 127, 128, 65537, 2**64 - 1])
def test_a_number_of_rsa_has_the_bytes_that_java_gives_it(number):
    in_java = java("java.math.BigInteger")(str(number)).toByteArray()

    assert filled(MODULUS=number) == filled(MODULUS=in_java)


@pytest.mark.parametrize(
    ("number", "kind"),
    [(-1, "Integer"), (2**31 - 1, "Integer"), (2**31, "Long"), (-(2**31) - 1, "Long"), (2**63 - 1, "Long")],
)
def test_an_int_gets_the_type_of_the_same_literal_in_java(number, kind):
    value = filled(SIZE=number).get(attribute("SIZE"))

    assert value == number
    assert value.getClass().getSimpleName() == kind


@pytest.mark.parametrize(
    ("name", "value", "given", "advice"),
    [
        ("LABEL", b"orders", "byte[]", "str"),
        ("LABEL", 1, "Integer", "str"),
        ("LABEL", "half \ud83d", "a str with a surrogate", "str"),
        ("ID", "\ud83d\udd11", "a str with a surrogate", "bytes or str"),
        ("ID", [1, 2], "Python's list", "bytes or str"),
        ("VALUE", "secret", "String", "bytes"),
        ("VALUE", 2**127, "an int of more than 64 bits", "bytes"),
        ("SIZE", True, "Boolean", "int"),
        ("SIZE", 256.0, "Python's float", "int"),
        ("SIZE", 2**64 + 256, "an int of more than 64 bits", "int"),
        ("TOKEN", 1, "Integer", "bool"),
        ("TOKEN", "false", "String", "bool"),
        ("PRIME_P", -65537, "a negative int", "bytes or a positive int"),
        ("PUBLIC_EXPONENT", True, "Boolean", "bytes or a positive int"),
    ],
)
def test_a_value_that_does_not_fit_is_refused_with_the_type_to_pass(name, value, given, advice):
    with refused(ADD_ATTRIBUTE, f"attribute {name} takes", f"not {given}", f"From Python, pass {advice}.") as caught:
        filled(**{name: value})

    assert repr(value) not in str(caught.value)


def test_an_attribute_without_a_type_of_python_names_its_constants():
    with refused(ADD_ATTRIBUTE, "KeyType.AES") as caught:
        filled(KEY_TYPE="AES")

    assert "From Python" not in str(caught.value)


def test_values_of_java_stay_as_they_are():
    curve = java(f"{PROVIDER}.attributes.EcParams").EC_CURVE_PRIME256
    made = filled(SIZE=jpype.JLong(256), ID=jbytes(NOT_UTF_8), EC_PARAMS=curve)

    assert made.get(attribute("SIZE")).getClass().getSimpleName() == "Long"
    assert bytes(made.get(attribute("ID"))) == NOT_UTF_8
    assert curve.equals(made.get(attribute("EC_PARAMS")))
    with refused(ADD_ATTRIBUTE, "not Integer"):
        filled(PUBLIC_EXPONENT=jpype.JInt(65537))


@pytest.mark.parametrize("value", [True, False, None])
def test_an_option_takes_a_bool(value):
    assert with_option(value) == value


@pytest.mark.parametrize("value", [0, 1, 2**40, 2**70, 1.0, "false", b"", []])
def test_an_option_takes_nothing_else(value):
    with refused(ILLEGAL, "VALIDATE_KEY_AT_INIT takes a boolean"):
        with_option(value)
