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

_SHOWN_ON_EVERY_KEY = {
    Attribute.ENCRYPT: False,
    Attribute.DECRYPT: False,
    Attribute.SIGN: False,
    Attribute.VERIFY: False,
    Attribute.WRAP_WITH_TRUSTED: False,
    Attribute.EXTRACTABLE: True,
}
"""cloudhsm-cli can set these on every key. A key of a class that lacks one shows this value, and accepts it."""


def template(kind: ObjectClass, key_type: KeyType, label: str, attributes: Attributes, *, session: bool) -> Attributes:
    """Return the template of a new token or ``session`` key: the defaults, overridden by ``attributes``."""
    defaults = {name: value for name, value in _DEFAULTS.items() if kind in RULES[name].classes}
    if key_type in (KeyType.AES, KeyType.GENERIC_SECRET):
        defaults |= {Attribute.SIGN: True, Attribute.VERIFY: True}

    result = {**defaults, Attribute.LABEL: label, **attributes}
    for name, shown in _SHOWN_ON_EVERY_KEY.items():
        if kind not in RULES[name].classes and result.get(name) is shown:
            del result[name]

    if session:
        result[Attribute.TOKEN] = False
    return result
