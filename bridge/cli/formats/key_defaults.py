"""The default attributes of new keys in cloudhsm-cli (user guide, "cloudhsm_cli-key-attributes")."""

from __future__ import annotations

from bridge.engine import Attribute, KeyType, ObjectClass
from bridge.engine.keys.attribute_rules import RULES
from bridge.engine.keys.attributes import Attributes, Value

_TRUE = (Attribute.TOKEN, Attribute.PRIVATE, Attribute.EXTRACTABLE, Attribute.DESTROYABLE, Attribute.MODIFIABLE)
_FALSE = (
    *(Attribute.ENCRYPT, Attribute.DECRYPT, Attribute.SIGN, Attribute.VERIFY),
    *(Attribute.WRAP, Attribute.UNWRAP, Attribute.DERIVE, Attribute.WRAP_WITH_TRUSTED),
)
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
    defaults: dict[Attribute, Value] = {name: name in _TRUE for name in (*_TRUE, *_FALSE)}
    defaults = {name: value for name, value in defaults.items() if kind in RULES[name].classes}
    if key_type in (KeyType.AES, KeyType.GENERIC_SECRET):
        defaults |= {Attribute.SIGN: True, Attribute.VERIFY: True}
    defaults |= {Attribute.LABEL: label, **attributes}
    for name, shown in _SHOWN_ON_EVERY_KEY.items():
        if kind not in RULES[name].classes and defaults.get(name) is shown:
            del defaults[name]
    if session:
        return defaults | {Attribute.TOKEN: False}
    return defaults
