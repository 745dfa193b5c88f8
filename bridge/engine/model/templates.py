"""Complete the attributes of a new key, and check later changes."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.attribute_rules import RULES, SECRET_VALUES, Change, Origin
from bridge.engine.keys.attributes import Attribute, Attributes, KeyType, ObjectClass, Template, Value, number, template
from bridge.engine.limits import MAX_LABEL_LENGTH
from bridge.engine.model.objects import HsmObject

_SURROGATE = re.compile("[\ud800-\udfff]")


class Provenance(NamedTuple):
    """The origin of a key: whether the HSM generated it, its history so far, and whether the template had its value."""

    local: bool
    always_sensitive: bool
    never_extractable: bool
    in_template: bool = False


GENERATED = Provenance(local=True, always_sensitive=True, never_extractable=True)
UNWRAPPED = Provenance(local=False, always_sensitive=False, never_extractable=False)
IMPORTED = UNWRAPPED._replace(in_template=True)

_DEFAULTS = {
    kind: {name: rule.default for name, rule in RULES.items() if rule.default is not None and kind in rule.classes}
    for kind in ObjectClass
}


def derived_provenance(base: HsmObject) -> Provenance:
    """Return the provenance of a derived key (PKCS#11 v3.1, section 5.18.5)."""
    return Provenance(
        local=False,
        always_sensitive=Attribute.ALWAYS_SENSITIVE in base.allowed,
        never_extractable=Attribute.NEVER_EXTRACTABLE in base.allowed,
    )


def complete(
    given: Attributes,
    facts: Attributes,
    *,
    defaults: Attributes,
    provenance: Provenance,
    now_ms: int,
) -> dict[Attribute, Value]:
    """Return all attributes of a new key except its secret value.

    Args:
        given: the caller's template; see :func:`_is_ignored` for the flags that have no effect.
        facts: the attributes that follow from the key's value.
        defaults: the session's, which replace those of the table.

    Raises:
        HsmError: ``TEMPLATE_INCONSISTENT`` if a given attribute contradicts the facts, or this kind of key lacks it.
        HsmError: ``ATTRIBUTE_READ_ONLY`` if only the HSM sets a given attribute.
        HsmError: ``ATTRIBUTE_VALUE_INVALID`` for an invalid label or inner template.
    """
    object_class = ObjectClass(number(facts, Attribute.CLASS))
    given = {name: value for name, value in given.items() if not _is_ignored(name, value, object_class)}
    for attribute, value in given.items():
        if attribute in SECRET_VALUES and not provenance.in_template:
            raise HsmError(
                ReturnCode.TEMPLATE_INCONSISTENT,
                f"A key that is not imported takes no {attribute.name}; leave it out.",
            )
        _check_given(attribute, value, object_class, facts)

    attributes = _DEFAULTS[object_class].copy()
    attributes |= {name: value for name, value in defaults.items() if object_class in RULES[name].classes}
    attributes |= {name: value for name, value in given.items() if name not in SECRET_VALUES}
    attributes |= facts

    attributes |= {Attribute.LOCAL: provenance.local, Attribute.CREATED: now_ms}
    if object_class is not ObjectClass.PUBLIC_KEY:
        attributes[Attribute.NEVER_EXTRACTABLE] = provenance.never_extractable and not attributes[Attribute.EXTRACTABLE]
        attributes[Attribute.ALWAYS_SENSITIVE] = provenance.always_sensitive and attributes[Attribute.SENSITIVE] is True
    return attributes


def _is_ignored(attribute: Attribute, value: Value, object_class: ObjectClass) -> bool:
    """Return whether a new key accepts a flag that has no effect on it, because AWS's pages disagree about refusing it.

    cloudhsm-cli shows every flag on every key, and the JCE's page advises ``SIGN`` false for public keys. A flag that
    is true and would promise what the key's class cannot do is not among these.
    """
    rule = RULES[attribute]
    if rule.origin is not Origin.CALLER or rule.kind is not bool:
        return False

    if object_class not in rule.classes:
        return value is False or attribute is Attribute.EXTRACTABLE
    if attribute is Attribute.DERIVE:
        return object_class is ObjectClass.PUBLIC_KEY
    return attribute is Attribute.PRIVATE


def apply_template(given: Attributes, obj: HsmObject, name: Attribute) -> dict[Attribute, Value]:
    """Add a key's ``UNWRAP_TEMPLATE`` or ``DERIVE_TEMPLATE`` to the given attributes.

    Raises:
        HsmError: ``TEMPLATE_INCONSISTENT`` if they conflict.
    """
    prescribed = template(obj.attributes, name)
    for attribute, value in prescribed:
        if given.get(attribute, value) != value:
            raise HsmError(
                ReturnCode.TEMPLATE_INCONSISTENT,
                f"The {name.name} of {obj} prescribes another value of {attribute.name}; leave it out.",
            )
    return {**given, **dict(prescribed)}


def _check_given(attribute: Attribute, value: Value, object_class: ObjectClass, facts: Attributes) -> None:
    rule = RULES[attribute]
    if rule.origin is Origin.ENGINE:
        raise HsmError(ReturnCode.ATTRIBUTE_READ_ONLY, f"Attribute {attribute.name} is set by the HSM; leave it out.")

    describes_the_value = rule.default is None and attribute not in SECRET_VALUES
    if object_class not in rule.classes or (describes_the_value and attribute not in facts):
        key_type = KeyType(number(facts, Attribute.KEY_TYPE)).title
        raise HsmError(
            ReturnCode.TEMPLATE_INCONSISTENT,
            f"Attribute {attribute.name} does not exist on a {class_name(object_class)} of type {key_type}.",
        )

    if attribute in facts and not _values_match(attribute, facts[attribute], value):
        raise HsmError(
            ReturnCode.TEMPLATE_INCONSISTENT,
            f"Attribute {attribute.name} contradicts the key's value; leave it out or give "
            f"{_right_value(attribute, facts, object_class)}.",
        )

    _check_value(attribute, value, object_class)
    if isinstance(value, tuple):
        _check_template(attribute, value)


def _check_value(attribute: Attribute, value: Value, object_class: ObjectClass) -> None:
    """Refuse an invalid label, and a public key that derives."""
    if attribute is Attribute.LABEL:
        check_label(str(value))
    if attribute is Attribute.DERIVE and value is True and object_class is ObjectClass.PUBLIC_KEY:
        raise HsmError(
            ReturnCode.ATTRIBUTE_VALUE_INVALID, "DERIVE is always false on a public key: nothing is derived from it."
        )


def _check_template(name: Attribute, template: Template) -> None:
    for attribute, value in template:
        if attribute in SECRET_VALUES or isinstance(value, tuple) or RULES[attribute].origin is Origin.ENGINE:
            raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"{name.name} cannot hold {attribute.name}.")
        if attribute is Attribute.LABEL:
            check_label(str(value))


def _right_value(attribute: Attribute, facts: Attributes, object_class: ObjectClass) -> str:
    """Name the constant that a new key has for an attribute. Other values may be long, or secret."""
    if attribute is Attribute.CLASS:
        return object_class.name
    if attribute is Attribute.KEY_TYPE:
        return f"the type {KeyType(number(facts, attribute)).title}"
    return "the right one"


def _values_match(attribute: Attribute, fact: Value, given: Value) -> bool:
    if attribute is Attribute.PUBLIC_EXPONENT and isinstance(fact, bytes) and isinstance(given, bytes):
        return int.from_bytes(fact, "big") == int.from_bytes(given, "big")
    return fact == given


def check_label(label: str) -> None:
    """Refuse a label that is too long, or not valid Unicode.

    Raises:
        HsmError: ``ATTRIBUTE_VALUE_INVALID``.
    """
    if _SURROGATE.search(label):
        raise HsmError(
            ReturnCode.ATTRIBUTE_VALUE_INVALID, "The LABEL holds half a surrogate pair: it is not valid Unicode."
        )
    if len(label) > MAX_LABEL_LENGTH:
        raise HsmError(
            ReturnCode.ATTRIBUTE_VALUE_INVALID,
            f"A LABEL has at most {MAX_LABEL_LENGTH} characters; {len(label)} were given.",
        )


def change(
    obj: HsmObject, given: Attributes, *, by_admin: bool = False, fixed: frozenset[Attribute] = frozenset()
) -> Mapping[Attribute, Value]:
    """Return a key's attributes after a change; setting the current value is always allowed.

    Args:
        by_admin: whether an admin asks, who changes only ``TRUSTED``; otherwise the owner does.
        fixed: attributes that never change on this type of HSM.

    Raises:
        HsmError: ``ACTION_PROHIBITED`` if the key is not modifiable, or an admin changes another attribute than
            ``TRUSTED``.
        HsmError: ``ATTRIBUTE_TYPE_INVALID`` for a secret value, or an attribute that the key's class lacks.
        HsmError: ``ATTRIBUTE_READ_ONLY`` if the attribute's rule forbids this change.
        HsmError: ``ATTRIBUTE_VALUE_INVALID`` for an invalid label, flag or inner template.
    """
    changes = {name: value for name, value in given.items() if obj.attributes.get(name) != value}
    if changes and Attribute.MODIFIABLE not in obj.allowed:
        raise HsmError(ReturnCode.ACTION_PROHIBITED, f"The attribute MODIFIABLE of {obj} is false: it cannot change.")

    for attribute, value in changes.items():
        rule = RULES[attribute]
        if obj.object_class not in rule.classes or attribute in SECRET_VALUES:
            raise HsmError(
                ReturnCode.ATTRIBUTE_TYPE_INVALID,
                f"{obj} is a {class_name(obj.object_class)} and has no attribute {attribute.name} to set.",
            )

        if by_admin and rule.change is not Change.BY_ADMIN:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"An admin sets TRUSTED and nothing else; {attribute.name} of {obj} is changed by its owner.",
            )
        if not by_admin:
            allowed = Change.NEVER if attribute in fixed else rule.change
            if not _owner_may_change(allowed, obj.attributes.get(attribute), value):
                raise _refused_change(obj, attribute, value, allowed)

        _check_value(attribute, value, obj.object_class)
        if isinstance(value, tuple):
            _check_template(attribute, value)

    return {**obj.attributes, **changes}


def _owner_may_change(rule: Change, old: Value | None, new: Value) -> bool:
    if rule is Change.TO_TRUE:
        return new is True
    if rule is Change.TO_FALSE:
        return new is False
    if rule is Change.ONCE:
        return not old
    return rule is Change.FREELY


def _refused_change(obj: HsmObject, attribute: Attribute, value: Value, rule: Change) -> HsmError:
    name = attribute.name.lower().replace("_", "-")
    shown = "given"
    if isinstance(value, bool):
        shown = str(value).lower()

    message = (
        f"Attribute {name} cannot be set to the value {shown} by the user for this operation: "
        f"on {obj} it changes {rule.value}."
    )
    if rule is Change.BY_ADMIN:
        message += f" {how_to_set_trusted(obj, shown)}"
    return HsmError(ReturnCode.ATTRIBUTE_READ_ONLY, message)


def how_to_set_trusted(key: HsmObject, value: str = "true") -> str:
    """Return a sentence on how an admin changes ``TRUSTED`` of a key."""
    # A command does not see the session keys of a program.
    if Attribute.TOKEN not in key.allowed:
        return "An admin can mark only a persistent key as trusted, so create it with TOKEN true."

    # Without the key's reference: if the command is pasted for another home, that would name another key.
    command = f"hsmbridge key set-attribute --as-admin --filter attr.label=LABEL --name trusted --value {value}"
    return f"Run `{command}`; with AWS, an admin does that in cloudhsm-cli. A test declares trusted={value}."


def class_name(object_class: ObjectClass) -> str:
    """Name a class of keys in a message."""
    return object_class.name.lower().replace("_", " ")
