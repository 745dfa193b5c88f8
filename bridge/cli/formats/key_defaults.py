"""The default attributes of new keys in cloudhsm-cli (user guide, "cloudhsm_cli-key-attributes")."""

from __future__ import annotations

from bridge.engine import Attribute, KeyType, ObjectClass
from bridge.engine.keys.attribute_rules import RULES
from bridge.engine.keys.attributes import Attributes

_DEFAULTS: Attributes = {
    Attribute.TOKEN: True,
    Attribute.PRIVATE: True,
    Attribute.EXTRACTABLE: True,
    Attribute.DESTROYABLE: True,
    Attribute.MODIFIABLE: True,
    Attribute.ENCRYPT: False,
    Attribute.DECRYPT: False,
    Attribute.SIGN: False,
    Attribute.VERIFY: False,
    Attribute.WRAP: False,
    Attribute.UNWRAP: False,
    Attribute.DERIVE: False,
    Attribute.WRAP_WITH_TRUSTED: False,
}
"""``TRUSTED`` is false too, but callers cannot set it."""

_NOT_SETTABLE = {
    ObjectClass.PUBLIC_KEY: (Attribute.SENSITIVE, Attribute.UNWRAP),
    ObjectClass.PRIVATE_KEY: (Attribute.WRAP,),
}
"""The flags that cloudhsm-cli does not take for a class, not even as false."""


def template(kind: ObjectClass, key_type: KeyType, label: str, attributes: Attributes, *, session: bool) -> Attributes:
    """Return the template of a new token or ``session`` key: the defaults, overridden by ``attributes``."""
    defaults = {name: value for name, value in _DEFAULTS.items() if kind in RULES[name].classes}
    if key_type in (KeyType.AES, KeyType.GENERIC_SECRET):
        defaults |= {Attribute.SIGN: True, Attribute.VERIFY: True}

    result = {**defaults, Attribute.LABEL: label, **attributes}
    for name in _NOT_SETTABLE.get(kind, ()):
        if name in result:
            result[name] = True  # the engine ignores false, but refuses and records true
    if kind is ObjectClass.PUBLIC_KEY and result.get(Attribute.EXTRACTABLE):
        del result[Attribute.EXTRACTABLE]  # cloudhsm-cli shows it on every public key

    if session:
        result[Attribute.TOKEN] = False
    return result
