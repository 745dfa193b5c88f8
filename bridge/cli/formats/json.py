"""Format keys, attributes and users as cloudhsm-cli's JSON, and parse attributes."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

import click

from bridge.engine import Attribute, KeyInfo, Session
from bridge.engine.keys.attributes import Template, Value
from bridge.engine.model.users import Actor, UserInfo
from bridge.engine.notations import FIELDS, attributes_json
from bridge.text import hex_bytes

_INCONSISTENT = "inconsistent"


class UnknownAttribute(click.UsageError):
    """An option names an attribute that CloudHSM's keys lack."""


def _parse_template(text: str) -> Template:
    """Parse a nested template: ``NAME=VALUE`` terms, separated by commas."""
    if not text:
        return ()

    terms = text.split(",")
    for term in terms:
        field = FIELDS.get(term.partition("=")[0])
        if field and not field.parse:
            raise ValueError("a template cannot hold another template")
    return tuple(parse_assignments(terms).items())


def parse_value(name: str, text: str) -> tuple[Attribute, Value]:
    """Parse an attribute's name and value, as cloudhsm-cli writes them.

    Raises:
        UnknownAttribute: if the name is unknown.
        click.UsageError: if the value does not fit it.
    """
    if name not in FIELDS:
        raise UnknownAttribute(f"There is no attribute {name!r}; there are {', '.join(FIELDS)}.")

    field = FIELDS[name]
    parse = field.parse or _parse_template
    try:
        return field.attribute, parse(text)
    except ValueError as error:
        raise click.UsageError(f"Attribute {name} does not accept {text!r}: {error}.") from None


def parse_assignments(terms: Sequence[str]) -> dict[Attribute, Value]:
    """Parse ``NAME=VALUE`` terms.

    Raises:
        click.UsageError: if a term is malformed, or an attribute appears twice.
    """
    template: dict[Attribute, Value] = {}
    for term in terms:
        name, equals, text = term.partition("=")
        if not equals:
            raise click.UsageError(f"{term!r} is not NAME=VALUE, such as sign=true.")

        attribute, value = parse_value(name, text)
        if attribute in template:
            raise click.UsageError(f"Attribute {name} is given twice.")
        template[attribute] = value
    return template


def parse_hex(option: str, text: str | None) -> bytes:
    """Parse a hexadecimal option; a missing one is empty.

    Raises:
        click.UsageError: if it is not hexadecimal.
    """
    try:
        return hex_bytes(text or "")
    except ValueError:
        raise click.UsageError(f"{option} requires hexadecimal digits, such as 0x10, not {text!r}.") from None


def reference(handle: int) -> str:
    """Return a key reference: 16 hexadecimal digits."""
    return f"0x{handle:016x}"


def new_key_json(session: Session, handle: int) -> dict[str, object]:
    """Return the full description of a new key."""
    return key_json(session.info(handle), session.partial_keys([handle]))


def key_json(key: KeyInfo, partial: Collection[int]) -> dict[str, object]:
    """Return the full description of a key. ``partial`` lists the keys that are missing on some HSMs."""
    quorum = key.quorum
    coverage = coverage_text(key.handle not in partial)
    return {
        "key-reference": reference(key.handle),
        "key-info": {
            "key-owners": [{"username": key.owner, "key-coverage": coverage}],
            "shared-users": [{"username": name, "key-coverage": coverage} for name in sorted(key.shared_with)],
            "key-quorum-values": {"manage-key-quorum-value": quorum.manage, "use-key-quorum-value": quorum.use},
            "cluster-coverage": coverage,
        },
        "attributes": attributes_json(key),
    }


def coverage_text(full: bool) -> str:
    """Return cloudhsm-cli's word for something that all HSMs have, or only some."""
    return "full" if full else _INCONSISTENT


def brief_key(key: KeyInfo) -> dict[str, object]:
    """Return a key's reference and label."""
    return {"key-reference": reference(key.handle), "attributes": {"label": key.attributes[Attribute.LABEL]}}


def user_json(user: UserInfo, partial: Collection[str], unequal: Mapping[str, Any]) -> dict[str, object]:
    """Describe a user. ``partial`` lists users that some HSMs lack, ``unequal`` the fields that differ between HSMs."""
    name = f"{user.role} {user.name}"
    fields = unequal.get(name, ())
    described = {
        **brief_user(user),
        "locked": str(user.locked).lower(),
        "mfa": _strategy(user.mfa, "mfa" in fields),
        "quorum": _strategy(user.quorum, "quorum" in fields),
        "cluster-coverage": coverage_text(name not in partial),
    }

    for field in ("role", "locked"):
        if field in fields:
            described[field] = _INCONSISTENT
    return described


def _strategy(enabled: bool, inconsistent: bool) -> list[dict[str, str]]:
    if inconsistent:
        return [{"strategy": "token-sign", "status": _INCONSISTENT}]
    if enabled:
        return [{"strategy": "token-sign", "status": "enabled"}]
    return []


def brief_user(user: UserInfo | Actor) -> dict[str, object]:
    """Return a user's name and role."""
    return {"username": user.name, "role": user.role.value}
