"""AWS's published service models, as botocore ships them, and input validation against them."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from functools import cache
from typing import Any

from botocore.loaders import Loader
from botocore.model import OperationModel, ServiceModel, Shape
from botocore.regions import EndpointResolver

from bridge.aws.core.errors import AwsError

_SECRET_SHAPES = {"tokenType"}  # session tokens are secret, though the model does not mark them
_MAX_QUOTED_LENGTH = 1024

_SEPARATORS = r" \u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000"
_SIGNS = r"!-/:-@\[-`{-~\u00a1-\u00bf\u2010-\u27ff"
_JAVA_CLASSES: Mapping[str, str] = {
    r"\p{ASCII}": r"[\x00-\x7f]",
    r"\p{L}": r"\w",
    r"\p{N}": r"\w",
    r"\p{Z}": _SEPARATORS,
    r"\p{Zs}": _SEPARATORS,
    r"\p{P}": _SIGNS,
    r"\p{S}": _SIGNS,
    r"\p{M}": r"\u0300-\u036f",
    r"\p{C}": r"\x00-\x1f\x7f-\x9f",
    r"\w-_": r"\w\-_",
}
"""Python's spelling of the Java character classes in the models' patterns."""

_PATTERN_OVERRIDES = {
    "CustomKeyStoreIdType": r"^\p{ASCII}+$",  # KMS checks it, though its model does not say so
    "XksProxyUriEndpointType": r"https://[a-zA-Z0-9.-]+(:[0-9]{1,5})?",  # local proxies need a port
}
"""Replacements for the patterns of shapes."""

_UNLISTED_VALUES = {"ENCAPSULATE_DECAPSULATE"}  # KMS accepts it, but leaves it out of its message
_VALIDATION_CODES = {"logs": "InvalidParameterException", "cloudhsmv2": "CloudHsmInvalidRequestException"}


@cache
def description(name: str) -> Mapping[str, Any]:
    """Return a service's model as raw JSON."""
    return dict(Loader().load_service_model(name, "service-2"))


@cache
def service_model(name: str) -> ServiceModel:
    """Return the model of a service."""
    return ServiceModel(description(name), name)


@cache
def mirror_operation(operation: OperationModel) -> OperationModel:
    """Return a mirror operation whose input is this operation's output, so botocore can serialize it."""
    name = operation.name
    raw = description(operation.service_model.service_name)
    output = raw["operations"][name]["output"]
    result = {"locationName": output.get("resultWrapper", f"{name}Result"), **output}

    metadata = {"targetPrefix": "", "jsonVersion": "", **raw["metadata"]}
    operations = {name: {"http": {"requestUri": "/"}, "input": result}}
    model = ServiceModel({"metadata": metadata, "operations": operations, "shapes": raw["shapes"]})
    return model.operation_model(name)


@cache
def _endpoints() -> EndpointResolver:
    """Load botocore's regions without a session, which would need the user's profile to exist."""
    return EndpointResolver(Loader().load_data("endpoints"))


@cache
def regions() -> Sequence[str]:
    """Return the regions that have CloudHSM."""
    return tuple(_endpoints().get_available_endpoints("cloudhsmv2"))


@cache
def _all_regions() -> Collection[str]:
    return {name for each in ("aws", "aws-us-gov") for name in _endpoints().get_available_endpoints("ec2", each)}


def is_region(name: str) -> bool:
    """Return whether AWS has a region. New regions have CloudHSM before botocore lists them for it."""
    return name in _all_regions()


class InvalidInput(AwsError):
    """An error for input that violates the model, at ``paths`` such as ``tagList.1.member.key``."""

    def __init__(self, violations: Mapping[str, str], service_name: str) -> None:
        code = _VALIDATION_CODES.get(service_name, "ValidationException")
        errors = "error" if len(violations) == 1 else "errors"
        super().__init__(code, f"{len(violations)} validation {errors} detected: {'; '.join(violations)}")
        self.paths = tuple(violations.values())


def validate(operation: OperationModel, params: Mapping[str, Any]) -> None:
    """Check an operation's input against the model.

    Raises:
        InvalidInput: with AWS's words for each violation.
    """
    shape = operation.input_shape
    if shape is None:
        return

    if violations := dict(_violations(shape, params, "")):
        raise InvalidInput(violations, operation.service_model.service_name)


_TYPES: Mapping[str, tuple[type, ...]] = {
    "structure": (dict,),
    "map": (dict,),
    "integer": (int,),
    "long": (int,),
    "float": (int, float),
    "double": (int, float),
    "list": (list,),
    "string": (str,),
    "boolean": (bool,),
    "blob": (bytes,),
}


def _has_type(shape: Shape, value: object) -> bool:
    types = _TYPES.get(shape.type_name)
    if types is None:
        return True
    if isinstance(value, bool):  # for Python, it is also an int
        return bool in types
    return isinstance(value, types)


def _violations(shape: Shape, value: Any, path: str) -> Iterator[tuple[str, str]]:
    """Yield a message and the path for each violation in a value."""
    if not _has_type(shape, value):
        yield f"Value at '{path}' failed to satisfy constraint: Member must be of type {shape.type_name}", path
        return

    for rule in _broken_rules(shape, value):
        if _is_secret(shape):
            yield f"Value at '{path}' failed to satisfy constraint: Member must {rule}", path
        else:
            yield f"Value '{_shorten(value)}' at '{path}' failed to satisfy constraint: Member must {rule}", path

    if shape.type_name == "structure":
        for name in shape.required_members:
            if value.get(name) is None:
                absent = _member_path(path, name)
                yield f"Value null at '{absent}' failed to satisfy constraint: Member must not be null", absent
        for name, inner in value.items():
            if name in shape.members and inner is not None:
                yield from _violations(shape.members[name], inner, _member_path(path, name))
    elif shape.type_name == "list":
        for number, inner in enumerate(value, 1):
            yield from _violations(shape.member, inner, f"{path}.{number}.member")
    elif shape.type_name == "map":
        for key, inner in value.items():
            yield from _violations(shape.key, key, path)
            yield from _violations(shape.value, inner, f"{path}.{key}.member")


def _broken_rules(shape: Shape, value: Any) -> Iterator[str]:
    rules = shape.metadata
    if isinstance(value, str):
        wanted = _PATTERN_OVERRIDES.get(shape.name, rules.get("pattern"))
        if wanted and not pattern(wanted).fullmatch(value):
            yield f"satisfy regular expression pattern: {wanted}"
        if rules.get("enum") and value not in rules["enum"]:
            listed = (each for each in rules["enum"] if each not in _UNLISTED_VALUES)
            yield f"satisfy enum value set: [{', '.join(listed)}]"

    if isinstance(value, str | bytes | list | dict):
        size = len(value)
        what = "have length"
    else:
        size = value
        what = "have value"

    if "max" in rules and size > rules["max"]:
        yield f"{what} less than or equal to {rules['max']}"
    if "min" in rules and size < rules["min"]:
        yield f"{what} greater than or equal to {rules['min']}"


def _is_secret(shape: Shape) -> bool:
    return shape.type_name == "blob" or shape.name in _SECRET_SHAPES or bool(shape.metadata.get("sensitive"))


def for_log(shape: Shape | None, value: Any) -> Any:
    """Return an input or output with CloudTrail's field names, without bytes and sensitive members."""
    if shape is None or value is None:
        return value

    if shape.type_name == "list":
        if not isinstance(value, list | tuple):
            return None
        return [for_log(shape.member, inner) for inner in value]

    if shape.type_name != "structure" or not isinstance(value, Mapping):
        return value
    return {
        lower_first(name): for_log(shape.members[name], inner)
        for name, inner in value.items()
        if name in shape.members and not _is_secret(shape.members[name])
    }


@cache
def pattern(text: str) -> re.Pattern[str]:
    """Compile a model's pattern."""
    for java, python in _JAVA_CLASSES.items():
        text = text.replace(java, python)
    return re.compile(text)


def _shorten(value: Any) -> str:
    text = f"[{', '.join(map(str, value))}]" if isinstance(value, list) else str(value)
    if len(text) <= _MAX_QUOTED_LENGTH:
        return text
    return f"{text[:_MAX_QUOTED_LENGTH]}..."


def lower_first(name: str) -> str:
    """Return a member's name as errors and CloudTrail spell it."""
    return name[:1].lower() + name[1:]


def _member_path(path: str, name: str) -> str:
    if path:
        return f"{path}.{lower_first(name)}"
    return lower_first(name)
