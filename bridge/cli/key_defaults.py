"""The attributes that cloudhsm-cli gives new keys (user guide, "cloudhsm_cli-key-attributes"), and shared options."""

from __future__ import annotations

import click

from bridge.cli.options import VariadicOption
from bridge.engine import Attribute, KeyType, ObjectClass
from bridge.engine.attributes import RULES, Attributes, Value

_TRUE = (Attribute.TOKEN, Attribute.PRIVATE, Attribute.EXTRACTABLE, Attribute.DESTROYABLE, Attribute.MODIFIABLE)
_FALSE = (
    *(Attribute.ENCRYPT, Attribute.DECRYPT, Attribute.SIGN, Attribute.VERIFY),
    *(Attribute.WRAP, Attribute.UNWRAP, Attribute.DERIVE, Attribute.WRAP_WITH_TRUSTED),
)
"""``TRUSTED``, false too, is not among them: no caller gives it."""

_SIGN_AND_VERIFY = (KeyType.AES, KeyType.GENERIC_SECRET)

session_option = click.option("--session", is_flag=True, help="Make a key that is deleted when its session ends.")
share_option = click.option(
    "--share-crypto-users", cls=VariadicOption, metavar="NAME", help="Other crypto users who may use the key."
)


def template(
    object_class: ObjectClass,
    key_type: KeyType,
    label: str,
    given: Attributes,
    *,
    session: bool,
    more: Attributes | None = None,
) -> dict[Attribute, Value]:
    """Return the template of a new key: every attribute that cloudhsm-cli has a default for, and what is given.

    ``given`` are the attributes that the user names, ``more`` those that the value needs, such as its length. A
    ``session`` key is deleted with its session.
    """
    defaults: dict[Attribute, Value] = {name: name in _TRUE for name in (*_TRUE, *_FALSE)}
    defaults = {name: value for name, value in defaults.items() if object_class in RULES[name].classes}
    if key_type in _SIGN_AND_VERIFY:
        defaults |= {Attribute.SIGN: True, Attribute.VERIFY: True}
    defaults |= {Attribute.LABEL: label, **(more or {}), **given}
    return defaults | {Attribute.TOKEN: False} if session else defaults
