"""Convert Python's values for the provider's methods that take an ``Object``.

For such a parameter, JPype turns ``bytes`` into a ``String``, which is empty if they are not UTF-8. Importing this
module registers customizers that convert each value first. JPype also applies them to classes that it has loaded.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import cache, partial
from typing import Any

import jpype

_PACKAGE = "com.amazonaws.cloudhsm.jce.provider"
_ADD_ATTRIBUTE = "com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException"
_PYTHON_VALUE = "io.hsmbridge.text.PythonValue"

_PYTHON_TYPES = {"byte[]": "bytes", "String": "str", "Integer": "int", "Boolean": "bool"}

type _Call = Callable[[Callable[..., Any], Any, object], Any]
"""Calls a Java method with an attribute or option, and a value from Python."""


def _is_java(value: object) -> bool:
    return value is None or isinstance(type(value), jpype.JClass)


def _to_java(value: object) -> Any:
    """Return the same value in Java. If Java has none, return a description, which the method refuses."""
    match value:
        case _ if _is_java(value):
            return value
        case bool():
            return jpype.JBoolean(value)
        case int() if -(2**31) <= value < 2**31:
            return jpype.JInt(value)
        case int() if -(2**63) <= value < 2**63:
            return jpype.JLong(value)
        case int():
            return _misfit("an int of more than 64 bits")
        case bytes() | bytearray() | memoryview():
            return jpype.JByte[:](bytes(value))
        case str() if any("\ud800" <= character <= "\udfff" for character in value):
            return _misfit("a str with a surrogate, which is not valid Unicode")
        case str():
            return jpype.JString(value)
        case _:
            return _misfit(f"Python's {type(value).__name__}")


def _to_big_endian(number: int) -> Any:
    """Return the bytes of ``BigInteger.toByteArray``. The provider reads them without a sign."""
    if number < 0:
        return _misfit("a negative int")
    return _to_java(number.to_bytes(number.bit_length() // 8 + 1))


def _misfit(description: str) -> Any:
    return jpype.JClass(_PYTHON_VALUE)(description)


def _is_rsa_number(attribute: Any) -> bool:
    return bool(jpype.JClass("io.hsmbridge.text.AttributeValues").isRsaNumber(attribute.name()))


@cache
def _python_advice(attribute: Any) -> str:
    """Return a sentence with the types of Python that an attribute takes, after a space; empty if there are none."""
    # The method is not public, because AWS's class lacks it.
    type_names = attribute.getClass().getDeclaredMethod("typeNames")
    type_names.setAccessible(True)

    java_types = str(type_names.invoke(attribute)).split(" or ")
    types = [_PYTHON_TYPES[name] for name in java_types if name in _PYTHON_TYPES]
    if _is_rsa_number(attribute):
        types.append("a positive int")
    return f" From Python, pass {' or '.join(types)}." if types else ""


def _put_attribute(put: Callable[..., Any], attribute: Any, value: object) -> Any:
    if _is_java(value) or not isinstance(attribute, jpype.JClass(f"{_PACKAGE}.attributes.KeyAttribute")):
        return put(attribute, _to_java(value))

    if isinstance(value, int) and not isinstance(value, bool) and _is_rsa_number(attribute):
        converted = _to_big_endian(value)
    else:
        converted = _to_java(value)

    refusal = jpype.JClass(_ADD_ATTRIBUTE)
    try:
        return put(attribute, converted)
    except refusal as error:
        raise refusal(f"{error.getMessage()}{_python_advice(attribute)}") from None


def _put_option(put: Callable[..., Any], option: Any, value: object) -> Any:
    return put(option, _to_java(value))


def _converting(method: Callable[..., Any], call: _Call) -> Callable[..., Any]:
    def convert_and_call(self: Any, *arguments: Any) -> Any:
        if len(arguments) != 2:  # another overload, such as withPublic(KeyAttributesMap)
            return method(self, *arguments)
        return call(partial(method, self), *arguments)

    return convert_and_call


def _is_ours(java_class: Any) -> bool:
    """Return whether a class belongs to hsmbridge's provider. AWS's jar has classes of the same names."""
    return java_class.class_.getResource(f"/{_PYTHON_VALUE.replace('.', '/')}.class") is not None


def _customize(class_name: str, calls: Mapping[str, _Call]) -> None:
    """Convert the values for methods of a class, and for those that override them."""

    def wrap_methods(java_class: Any) -> None:
        for name, call in calls.items():
            # The method comes first: JPype also passes subclasses of its own, with no methods and no Java class.
            method = vars(java_class).get(name)
            if isinstance(method, jpype.JMethod) and _is_ours(java_class):
                java_class._customize(name, _converting(method, call))

    jpype.JImplementationFor(f"{_PACKAGE}.{class_name}")(type("Customizer", (), {"__jclass_init__": wrap_methods}))


_customize("attributes.KeyAttributesMap", {"put": _put_attribute})
_customize("attributes.KeyAttributesMapBuilder", {"put": _put_attribute})
_customize("attributes.KeyPairAttributesMap", {"putPublic": _put_attribute, "putPrivate": _put_attribute})
_customize("attributes.KeyPairAttributesMapBuilder", {"withPublic": _put_attribute, "withPrivate": _put_attribute})
_customize("CloudHsmClusterBuilder", {"withOptions": _put_option})
