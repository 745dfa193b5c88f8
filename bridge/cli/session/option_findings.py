"""Find what a command's options ask for beyond AWS's cloudhsm-cli."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

import click
from click.core import ParameterSource

from bridge.engine import Attribute, KeyType
from bridge.engine.findings.observations import Observation
from bridge.engine.notations import with_cli_names

_ATTRIBUTE_OPTIONS = ("attributes", "public_attributes", "private_attributes")
_FILTER_OPTIONS = ("filter", "key_filter", "payload_filter", "wrapping_filter")

_NOT_AT_CREATION = (Attribute.VALUE_LEN, Attribute.WRAP_TEMPLATE, Attribute.UNWRAP_TEMPLATE, Attribute.DERIVE_TEMPLATE)
"""hsmbridge takes them in ``--attributes``; AWS does not (user guide, "cloudhsm_cli-key-attributes-table")."""

_NEED_DATA_TYPE = ("ed25519ph", "ml-dsa")


def findings_of_options(context: click.Context) -> Iterator[Observation]:
    """Yield the findings that the options of a cloudhsm-cli command use."""
    values = context.params
    yield from _attributes(values)
    yield from _filters(values)

    for name in ("manage", "use"):
        if _is_given(context, name) and values[name] == 0:
            yield Observation("quorum-of-zero")

    if "mgf" in values and values["mgf"] != f"mgf1-{values['hash_name']}":
        yield Observation("other-mgf", f"{values['hash_name']} with {values['mgf']}")

    if context.info_name in _NEED_DATA_TYPE and "data_type" in values and not _is_given(context, "data_type"):
        yield Observation("no-data-type", context.info_name)
    if context.info_name == "ed25519" and _is_given(context, "data_type"):
        yield Observation("own-options", "--data-type")

    if values.get("encoding") == "ksp-key-reference":
        yield Observation("ksp-files")


def _is_given(context: click.Context, name: str) -> bool:
    return context.get_parameter_source(name) is ParameterSource.COMMANDLINE


def _attributes(values: Mapping[str, Any]) -> Iterator[Observation]:
    for option in _ATTRIBUTE_OPTIONS:
        given = values.get(option, {})
        if Attribute.TOKEN in given and "session" in values:
            yield Observation("token-attribute")
        for attribute in _NOT_AT_CREATION:
            if attribute in given:
                yield Observation("unsettable-attribute", with_cli_names(attribute.name))
        if given.get(Attribute.KEY_TYPE) == KeyType.EC_EDWARDS:
            yield Observation("ec-edwards")

    if values.get("name") == "sensitive":
        yield Observation("unsettable-attribute", "sensitive")


def _filters(values: Mapping[str, Any]) -> Iterator[Observation]:
    for option in _FILTER_OPTIONS:
        if option in values and values[option].template.get(Attribute.KEY_TYPE) == KeyType.EC_EDWARDS:
            yield Observation("ec-edwards")
