"""AWS's published service models, as botocore ships them, and what they say of a request's input."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from functools import cache
from typing import Any

from botocore.loaders import Loader
from botocore.model import OperationModel, ServiceModel, Shape
from botocore.regions import EndpointResolver

from bridge.aws.errors import AwsError

_SECRETS = {"tokenType"}
"""Shapes that are secret though their model does not say so: session tokens."""

_LONGEST_QUOTED = 1024

_SEPARATORS = r" \u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000"
_SIGNS = r"!-/:-@\[-`{-~\u00a1-\u00bf\u2010-\u27ff"
_JAVA: Mapping[str, str] = {
    **dict.fromkeys((r"\p{L}", r"\p{N}"), r"\w"),
    **dict.fromkeys((r"\p{Z}", r"\p{Zs}"), _SEPARATORS),
    **dict.fromkeys((r"\p{P}", r"\p{S}"), _SIGNS),
    r"\p{M}": r"\u0300-\u036f",
    r"\w-_": r"\w\-_",
}
"""What the models' patterns, which are Java's, have inside brackets that Python writes otherwise."""

_WIDER = {"XksProxyUriEndpointType": r"https://[a-zA-Z0-9.-]+(:[0-9]{1,5})?"}
"""Patterns in the place of a shape's own: on one machine, proxies have ports."""


@cache
def description(name: str) -> Mapping[str, Any]:
    """Return what AWS publishes of a service."""
    return dict(Loader().load_service_model(name, "service-2"))


@cache
def service_model(name: str) -> ServiceModel:
    """Return the model of a service."""
    return ServiceModel(description(name), name)


@cache
def answering(operation: OperationModel) -> OperationModel:
    """Return an operation whose input is the output of another."""
    name, known = operation.name, description(operation.service_model.service_name)
    output = known["operations"][name]["output"]
    named = {"locationName": output.get("resultWrapper", f"{name}Result"), **output}
    metadata = {"targetPrefix": "", "jsonVersion": "", **known["metadata"]}
    operations = {name: {"http": {"requestUri": "/"}, "input": named}}
    return ServiceModel({"metadata": metadata, "operations": operations, "shapes": known["shapes"]}).operation_model(
        name
    )


@cache
def _endpoints() -> EndpointResolver:
    """Return what botocore knows of regions; its sessions would also ask for the user's profile, which may be gone."""
    return EndpointResolver(Loader().load_data("endpoints"))


@cache
def regions() -> Sequence[str]:
    """Return the regions that have CloudHSM."""
    return tuple(_endpoints().get_available_endpoints("cloudhsmv2"))


@cache
def _all_regions() -> Collection[str]:
    return {name for each in ("aws", "aws-us-gov") for name in _endpoints().get_available_endpoints("ec2", each)}


def is_region(name: str) -> bool:
    """Tell whether AWS has a region; newer ones have CloudHSM before botocore knows that."""
    return name in _all_regions()


class InvalidInput(AwsError):
    """A refusal of input that the model does not allow, at ``paths`` such as ``tagList.1.member.key``."""

    def __init__(self, faults: Mapping[str, str], service_name: str) -> None:
        errors = "error" if len(faults) == 1 else "errors"
        code = "InvalidParameterException" if service_name == "logs" else "ValidationException"
        super().__init__(code, f"{len(faults)} validation {errors} detected: {'; '.join(faults)}")
        self.paths = tuple(faults.values())


def validate(operation: OperationModel, given: Mapping[str, Any]) -> None:
    """Refuse input that the model does not allow: InvalidInput, with AWS's words for each thing that is wrong."""
    shape = operation.input_shape
    if shape is not None and (faults := dict(_wrong(shape, given, ""))):
        raise InvalidInput(faults, operation.service_model.service_name)


_TYPES: Mapping[str, tuple[type, ...]] = {
    **dict.fromkeys(("structure", "map"), (dict,)),
    **dict.fromkeys(("integer", "long"), (int,)),
    **dict.fromkeys(("float", "double"), (int, float)),
    "list": (list,),
    "string": (str,),
    "boolean": (bool,),
    "blob": (bytes,),
}


def _wrong(shape: Shape, value: Any, path: str) -> Iterator[tuple[str, str]]:
    """Describe what is wrong with a value, and return the path of it, which names it as AWS does."""
    types = _TYPES.get(shape.type_name)
    if types is not None and (not isinstance(value, types) or (bool not in types and isinstance(value, bool))):
        yield f"Value at '{path}' failed to satisfy constraint: Member must be of type {shape.type_name}", path
        return
    for rule in _broken(shape, value):
        quoted = "" if _is_secret(shape) else f"'{_quoted(value)}' "
        yield f"Value {quoted}at '{path}' failed to satisfy constraint: Member must {rule}", path
    if shape.type_name == "structure":
        for name in shape.required_members:
            if value.get(name) is None:
                absent = _joined(path, name)
                yield f"Value null at '{absent}' failed to satisfy constraint: Member must not be null", absent
        for name, inner in value.items():
            if name in shape.members and inner is not None:
                yield from _wrong(shape.members[name], inner, _joined(path, name))
    elif shape.type_name == "list":
        for number, inner in enumerate(value, 1):
            yield from _wrong(shape.member, inner, f"{path}.{number}.member")
    elif shape.type_name == "map":
        for key, inner in value.items():
            yield from _wrong(shape.key, key, path)
            yield from _wrong(shape.value, inner, f"{path}.{key}.member")


def _broken(shape: Shape, value: Any) -> Iterator[str]:
    """Return the rules of a shape that a value breaks."""
    rules = shape.metadata
    sized = isinstance(value, str | bytes | list | dict)
    size, what = (len(value), "have length") if sized else (value, "have value")
    if "max" in rules and size > rules["max"]:
        yield f"{what} less than or equal to {rules['max']}"
    if "min" in rules and size < rules["min"]:
        yield f"{what} greater than or equal to {rules['min']}"
    if isinstance(value, str):
        wanted = _WIDER.get(shape.name, rules.get("pattern"))
        if wanted and not pattern(wanted).fullmatch(value):
            yield f"satisfy regular expression pattern: {wanted}"
        if rules.get("enum") and value not in rules["enum"]:
            yield f"satisfy enum value set: [{', '.join(rules['enum'])}]"


def _is_secret(shape: Shape) -> bool:
    return shape.type_name == "blob" or shape.name in _SECRETS or bool(shape.metadata.get("sensitive"))


def logged(shape: Shape | None, value: Any) -> Any:
    """Return what a log has of an input or an output, with CloudTrail's names.

    It has no bytes, and nothing that the model calls sensitive.
    """
    if shape is None or value is None:
        return value
    if shape.type_name == "list":
        return [logged(shape.member, inner) for inner in value] if isinstance(value, list | tuple) else None
    if shape.type_name != "structure" or not isinstance(value, Mapping):
        return value
    return {
        name[:1].lower() + name[1:]: logged(shape.members[name], inner)
        for name, inner in value.items()
        if name in shape.members and not _is_secret(shape.members[name])
    }


@cache
def pattern(text: str) -> re.Pattern[str]:
    """Return a model's pattern."""
    for java, python in _JAVA.items():
        text = text.replace(java, python)
    return re.compile(text)


def _quoted(value: Any) -> str:
    text = str(value)
    return text if len(text) <= _LONGEST_QUOTED else f"{text[:_LONGEST_QUOTED]}..."


def _joined(path: str, name: str) -> str:
    inner = name[:1].lower() + name[1:]
    return f"{path}.{inner}" if path else inner
