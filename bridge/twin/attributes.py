"""Read a key's attributes as cloudhsm-cli prints them, and complete them as the engine would."""

from __future__ import annotations

import json
from contextlib import suppress

from bridge.engine import Attribute, HsmError, KeyType, ObjectClass
from bridge.engine.keys.attribute_rules import PUBLIC, RULES, Origin
from bridge.engine.keys.attributes import Attributes, Template, Value, number
from bridge.engine.keys.curves import ED25519_PARAMS
from bridge.engine.model.templates import Provenance, complete
from bridge.engine.notations import FIELDS
from bridge.twin.differences import Differences
from bridge.twin.nodes import INCONSISTENT, Node

_KIND = ("key-type", "class", "curve", "mldsa-algorithm", "modulus-size-bits", "public-exponent")
"""No key can be made without the values of these."""

_FROM_THE_VALUE = ("check-value", "modulus", "ec-point")
"""The twin has its own."""

_STRICT_IF_TRUE = (Attribute.TOKEN, Attribute.PRIVATE, Attribute.SENSITIVE, Attribute.WRAP_WITH_TRUSTED)
_HISTORY = (Attribute.LOCAL, Attribute.ALWAYS_SENSITIVE, Attribute.NEVER_EXTRACTABLE)

CHOSEN = tuple(name for name, rule in RULES.items() if rule.origin is Origin.CALLER and rule.default is not None)
"""The attributes that a program chooses for a new key, and that have a default."""


class Uncopyable(Exception):
    """A twin cannot have a key. The message is a clause with the reason."""


def label_of(attributes: Node) -> str:
    """Return the label of a key, also if its other attributes cannot be read."""
    label = attributes.get("label")
    if label is None:
        return ""
    return _text(label)


def read_attributes(node: Node, differences: Differences) -> dict[Attribute, Value]:
    """Return the attributes that a key's entry has. A flag that cannot be read gets the value that allows less.

    Raises:
        Uncopyable: if the type or the size cannot be read.
    """
    differences.add_unknown(node, FIELDS)

    attributes: dict[Attribute, Value] = {}
    for name, given in node.items():
        if name not in FIELDS or given is None:
            continue

        attribute = FIELDS[name].attribute
        value = _value(node, name, differences)
        if value is not None:
            attributes[attribute] = value
        elif name in _KIND or (name == "key-length-bytes" and node.get("class") in (None, "secret-key")):
            raise Uncopyable(f"their {name} is {_problem(given)}")
        elif RULES[attribute].kind is bool:
            attributes[attribute] = attribute in _STRICT_IF_TRUE
            stricter = json.dumps(attributes[attribute])
            differences.add(f"{name} is {stricter} where it is {_problem(given)}", label_of(node))
        elif name not in _FROM_THE_VALUE:
            differences.add(f"{name} is left out where it is {_problem(given)}", label_of(node))

    if attributes[Attribute.KEY_TYPE] == KeyType.EC and attributes.get(Attribute.EC_PARAMS) == ED25519_PARAMS:
        attributes[Attribute.KEY_TYPE] = KeyType.EC_EDWARDS
    return attributes


def _problem(given: object) -> str:
    if given == INCONSISTENT:
        return "inconsistent between the HSMs"
    return f"{given!r}, which hsmbridge does not know"


def _text(given: object) -> str:
    if isinstance(given, str):
        return given
    # jq and spreadsheets write whole numbers with a fraction.
    return json.dumps(given).removesuffix(".0")


def _value(node: Node, name: str, differences: Differences) -> Value | None:
    """Return the value of an attribute; None if it cannot be read."""
    given = node[name]
    parse = FIELDS[name].parse
    if parse is None:
        if not isinstance(given, Node):
            return None
        return _template(given, differences)

    with suppress(ValueError, HsmError):
        return parse(_text(given))
    return None


def _template(node: Node, differences: Differences) -> Template:
    template: dict[Attribute, Value] = {}
    for name in node:
        field = FIELDS.get(name)
        value = None
        if field and field.parse and RULES[field.attribute].origin is not Origin.ENGINE:
            value = _value(node, name, differences)

        if field is None or value is None:
            differences.add("templates are without attributes that hsmbridge cannot put there", name)
        else:
            template[field.attribute] = value
    return tuple(sorted(template.items()))


def complete_attributes(given: Attributes, facts: Attributes) -> Attributes:
    """Return all attributes that do not depend on the value: those given that the class has, and defaults.

    Args:
        facts: the class, the type and the size.

    Raises:
        HsmError: for a label that no HSM takes.
    """
    object_class = ObjectClass(number(facts, Attribute.CLASS))
    fixed = {Attribute.PRIVATE}
    if object_class is PUBLIC:
        fixed.add(Attribute.DERIVE)
    applicable = [name for name in CHOSEN if object_class in RULES[name].classes and name not in fixed]
    template = {name: given[name] for name in applicable if name in given}

    is_local = given.get(Attribute.LOCAL, True)
    history = Provenance(*(bool(given.get(name, is_local)) for name in _HISTORY))
    attributes = complete(template, facts, defaults={}, provenance=history, now_ms=0)
    return attributes | {Attribute.TRUSTED: given.get(Attribute.TRUSTED, False)}
