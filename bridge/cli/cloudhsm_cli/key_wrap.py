"""``key wrap`` and ``key unwrap``: one command for each mechanism."""

from __future__ import annotations

from typing import Any

import click

from bridge.cli.cloudhsm_cli.command_classes import group
from bridge.cli.cloudhsm_cli.common_options import KeyFilter, approval_option, attributes_option, filter_option
from bridge.cli.cloudhsm_cli.key_generate import options_template, sharing_options
from bridge.cli.formats.json import new_key_json, reference
from bridge.cli.formats.mechanisms.wrapping import WRAPPINGS, Wrapping
from bridge.cli.session.findings import note_finding
from bridge.cli.session.login import session_with_login
from bridge.cli.terminal.files import base64_text, random_option_bytes, write
from bridge.cli.terminal.options import bytes_options, choice_option, options
from bridge.cli.terminal.output_files import output_option
from bridge.engine import Attribute, KeyType, ObjectClass, Role
from bridge.engine.model.quorum import KeyQuorum

_KINDS = {
    "aes": (ObjectClass.SECRET_KEY, KeyType.AES),
    "des3": (ObjectClass.SECRET_KEY, KeyType.DES3),
    "ec-private": (ObjectClass.PRIVATE_KEY, KeyType.EC),
    "generic-secret": (ObjectClass.SECRET_KEY, KeyType.GENERIC_SECRET),
    "rsa-private": (ObjectClass.PRIVATE_KEY, KeyType.RSA),
}

_WRAP_HELP = """Export a key, encrypted with {0.title}.

You must own the key, and it must be extractable. The wrapping key needs wrap=true. {0.note}"""
_UNWRAP_HELP = """Import a key that was encrypted with {0.title}.

The unwrapping key needs unwrap=true. A wrapped key has no attributes: you choose them again."""

_WRAP_OPTIONS = options(
    filter_option("--payload-filter"),
    filter_option("--wrapping-filter"),
    output_option("--path", text="File for the wrapped key."),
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


def _wrap(wrapping: Wrapping, payload_filter: KeyFilter, wrapping_filter: KeyFilter, **values: Any) -> dict[str, str]:
    parameter = wrapping.parameter(**values)
    approvals = values["payload_approval"], values["wrapping_approval"]

    with session_with_login(Role.CRYPTO_USER) as session:
        wrapping_key = wrapping_filter.one(session)
        key = payload_filter.one(session)
        result = session.wrap(wrapping_key, wrapping.mechanism, key, parameter, *approvals)

    iv = result[: wrapping.iv_bytes]
    wrapped = result[wrapping.iv_bytes :]
    if values["path"] is not None:
        write(values["path"], wrapped, private=True)

    data = {"payload_key_reference": reference(key), "wrapping_key_reference": reference(wrapping_key)}
    if iv:
        data["iv"] = f"0x{iv.hex()}"
    data["wrapped_key_data"] = base64_text(wrapped)
    return data


def _unwrap(wrapping: Wrapping, filter: KeyFilter, **values: Any) -> dict[str, object]:
    parameter = wrapping.parameter(**values)
    wrapped, own_notation = random_option_bytes("--data", values["data"], values["data_path"])

    kind, key_type = _KINDS[values["key_type_class"]]
    template = options_template(kind, key_type, values, "", {Attribute.CLASS: kind, Attribute.KEY_TYPE: key_type})
    users = values["share_crypto_users"]
    quorum = KeyQuorum(values["manage"], values["use"])

    with session_with_login(Role.CRYPTO_USER) as session:
        if own_notation:
            note_finding(session, "other-notations", own_notation)

        key = filter.one(session)
        handle = session.unwrap(
            key, wrapping.mechanism, wrapped, template, parameter, values["approval"], users, quorum
        )
        return {"key": new_key_json(session, handle)}


def _add_commands(name: str, wrapping: Wrapping) -> None:
    @wrap.command(name, short_help=f"Wrap with {wrapping.title}.", help=_WRAP_HELP.format(wrapping))
    @options(_WRAP_OPTIONS, wrapping.options)
    def wrap_key(**values: Any) -> object:
        return _wrap(wrapping, **values)

    unwrap_options = [_UNWRAP_OPTIONS, wrapping.options]
    if wrapping.iv_bytes:
        unwrap_options.append(_IV_OPTION)

    @unwrap.command(name, short_help=f"Unwrap with {wrapping.title}.", help=_UNWRAP_HELP.format(wrapping))
    @options(*unwrap_options)
    def unwrap_key(**values: Any) -> object:
        return _unwrap(wrapping, **values)


wrap = group("wrap", "Export a key, encrypted with another one.")
unwrap = group("unwrap", "Import a wrapped key.")
for _name, _wrapping in WRAPPINGS.items():
    _add_commands(_name, _wrapping)
