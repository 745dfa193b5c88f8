"""``key wrap`` and ``key unwrap``: one command for each mechanism."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import click

from bridge.cli.cloudhsm_cli.command_classes import group
from bridge.cli.cloudhsm_cli.common_options import (
    KeyFilter,
    approval_option,
    attributes_option,
    bytes_options,
    filter_option,
)
from bridge.cli.cloudhsm_cli.key_generate import sharing_options
from bridge.cli.file_io import base64_text, option_bytes, write
from bridge.cli.key_and_user_json import new_key_json, reference
from bridge.cli.key_defaults import template
from bridge.cli.mechanisms.wrapping import WRAPPINGS, Wrapping, share_with
from bridge.cli.options import choice_option, file_option, options
from bridge.cli.sessions import session_with_login
from bridge.engine import Attribute, HsmError, KeyType, ObjectClass, Role
from bridge.engine.attributes import Attributes
from bridge.engine.quorum import Approval, KeyQuorum

_KINDS = {
    "aes": (ObjectClass.SECRET_KEY, KeyType.AES),
    "des3": (ObjectClass.SECRET_KEY, KeyType.DES3),
    "ec-private": (ObjectClass.PRIVATE_KEY, KeyType.EC),
    "generic-secret": (ObjectClass.SECRET_KEY, KeyType.GENERIC_SECRET),
    "rsa-private": (ObjectClass.PRIVATE_KEY, KeyType.RSA),
}

_WRAP_OPTIONS = options(
    filter_option("--payload-filter"),
    filter_option("--wrapping-filter"),
    file_option("--path", text="File for the wrapped key."),
    approval_option("--wrapping-approval", "the use of the wrapping key"),
    approval_option("--payload-approval", "the wrapping of this key"),
)
_UNWRAP_OPTIONS = options(
    filter_option(),
    bytes_options("--data", "wrapped key"),
    choice_option("--key-type-class", _KINDS, "Type of the wrapped key."),
    click.option("--label", required=True, help="Label of the key."),
    attributes_option("--attributes", "the key"),
    sharing_options("key"),
    approval_option(what="the use of the unwrapping key"),
)
_IV_OPTION = click.option("--iv", metavar="HEX", required=True, help="The iv from the output of `key wrap`.")


def _add_wrap(name: str, wrapping: Wrapping) -> None:

    @wrap.command(
        name,
        short_help=f"Wrap with {wrapping.title}.",
        help=f"""Export a key, encrypted with {wrapping.title}.

        You must own the key, and it must be extractable. The wrapping key needs wrap=true.
        {wrapping.note}
        """,
    )
    @options(_WRAP_OPTIONS, wrapping.options)
    def _(
        payload_filter: KeyFilter,
        wrapping_filter: KeyFilter,
        path: Path | None,
        payload_approval: Approval | None,
        wrapping_approval: Approval | None,
        **values: Any,
    ) -> dict[str, str]:
        parameter = wrapping.parameter(**values)
        with session_with_login(Role.CRYPTO_USER) as session:
            wrapping_key, key = wrapping_filter.one(session), payload_filter.one(session)
            whole = session.wrap(wrapping_key, wrapping.mechanism, key, parameter, payload_approval, wrapping_approval)
        iv, wrapped = whole[: wrapping.iv_bytes], whole[wrapping.iv_bytes :]
        if path is not None:
            write(path, wrapped, private=True)
        data = {"payload_key_reference": reference(key), "wrapping_key_reference": reference(wrapping_key)}
        data |= {"iv": f"0x{iv.hex()}"} if iv else {}
        return data | {"wrapped_key_data": base64_text(wrapped)}


def _add_unwrap(name: str, wrapping: Wrapping) -> None:

    @unwrap.command(
        name,
        short_help=f"Unwrap with {wrapping.title}.",
        help=f"""Import a key that was encrypted with {wrapping.title}.

        The unwrapping key needs unwrap=true. A wrapped key has no attributes: you choose them again.
        """,
    )
    @options(_UNWRAP_OPTIONS, wrapping.options, *([_IV_OPTION] if wrapping.iv_bytes else []))
    def _(
        filter: KeyFilter,
        data: str | None,
        data_path: Path | None,
        key_type_class: str,
        label: str,
        attributes: Attributes,
        share_crypto_users: tuple[str, ...],
        session: bool,
        approval: Approval | None,
        **values: Any,
    ) -> dict[str, object]:
        quorum = KeyQuorum(values.pop("manage"), values.pop("use"))
        parameter = wrapping.parameter(**values)
        wrapped = option_bytes("--data", data, data_path, random=True)
        object_class, key_type = _KINDS[key_type_class]
        facts: Attributes = {Attribute.CLASS: object_class, Attribute.KEY_TYPE: key_type}
        new = template(object_class, key_type, label, {**facts, **attributes}, session=session)
        with session_with_login(Role.CRYPTO_USER) as hsm:
            arguments = (filter.one(hsm), wrapping.mechanism, wrapped, new, parameter, approval)
            try:
                handle = hsm.unwrap(*arguments, share_crypto_users, quorum)
            except HsmError as error:
                if any(quorum) or not error.message.startswith("The arguments have another number"):
                    raise
                share_with(hsm, handle := hsm.unwrap(*arguments), share_crypto_users)  # an older daemon
            return {"key": new_key_json(hsm, handle)}


wrap = group("wrap", "Export a key, encrypted with another one.")
unwrap = group("unwrap", "Import a wrapped key.")
for _name, _wrapping in WRAPPINGS.items():
    _add_wrap(_name, _wrapping)
    _add_unwrap(_name, _wrapping)
