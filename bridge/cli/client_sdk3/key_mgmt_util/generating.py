"""Commands of ``key_mgmt_util`` that generate keys."""

from __future__ import annotations

import os
from collections.abc import Mapping

import click

from bridge.cli.client_sdk3.hsm_info import user_by_number
from bridge.cli.client_sdk3.key_mgmt_util.tool import KeyTool, with_status
from bridge.cli.client_sdk3.syntax import Arguments, Command
from bridge.cli.formats.key_defaults import template
from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.keys.attributes import Attributes
from bridge.engine.keys.curves import curve_named
from bridge.engine.model.quorum import NO_QUORUM, KeyQuorum
from bridge.engine.operations.availability import require_room_for_copies

_AES: Attributes = {
    Attribute.ENCRYPT: True,
    Attribute.DECRYPT: True,
    Attribute.WRAP: True,
    Attribute.UNWRAP: True,
    Attribute.SIGN: False,
    Attribute.VERIFY: False,
}
KEY_USAGE: Mapping[tuple[ObjectClass, KeyType], Attributes] = {
    (ObjectClass.SECRET_KEY, KeyType.AES): _AES,
    (ObjectClass.SECRET_KEY, KeyType.DES3): _AES,
    (ObjectClass.SECRET_KEY, KeyType.GENERIC_SECRET): {},
    (ObjectClass.PUBLIC_KEY, KeyType.RSA): {Attribute.ENCRYPT: True, Attribute.VERIFY: True, Attribute.WRAP: True},
    (ObjectClass.PRIVATE_KEY, KeyType.RSA): {Attribute.DECRYPT: True, Attribute.SIGN: True, Attribute.UNWRAP: True},
    (ObjectClass.PUBLIC_KEY, KeyType.EC): {Attribute.VERIFY: True},
    (ObjectClass.PRIVATE_KEY, KeyType.EC): {Attribute.SIGN: True},
}
"""The operations that each kind of key allows."""

_GENERATION_MECHANISMS = {
    KeyType.GENERIC_SECRET: MechanismType.GENERIC_SECRET_KEY_GEN,
    KeyType.DES3: MechanismType.DES3_KEY_GEN,
    KeyType.AES: MechanismType.AES_KEY_GEN,
}
_PAIR_MECHANISMS = {KeyType.RSA: MechanismType.RSA_PKCS_KEY_PAIR_GEN, KeyType.EC: MechanismType.EC_KEY_PAIR_GEN}
_CURVES = {
    2: ("secp256r1", "NID_X9_62_prime256v1"),
    14: ("secp384r1", "NID_secp384r1"),
    16: ("secp256k1", "NID_secp256k1"),
}
"""By number: the curve's name here and in AWS's tool."""

STORAGE_OPTIONS = "[-sess] [-id <key-id>] [-min_srv <number>] [-timeout <seconds>] [-attest]"

_NEW = f"-l <label> [-nex] {STORAGE_OPTIONS} [-u <user-ids>] [-m_value <0..8>]"


def key_template(tool: KeyTool, args: Arguments, kind: ObjectClass, key_type: KeyType, value: Attributes) -> Attributes:
    """Return the template of a new key, from the options, its usage, and the attributes of its ``value``.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if fewer HSMs can be reached than ``-min_srv`` asks for.
    """
    if "-min_srv" in args:
        require_room_for_copies(args.number("-min_srv"), len(tool.cluster.reachable_hsms()))

    chosen = {**KEY_USAGE[kind, key_type], Attribute.ID: os.fsencode(args.get("-id", ""))}
    if kind is not ObjectClass.PUBLIC_KEY:
        chosen[Attribute.EXTRACTABLE] = "-nex" not in args
    return template(kind, key_type, args["-l"], {**value, **chosen}, session="-sess" in args)


def shared_users(tool: KeyTool, args: Arguments) -> list[str]:
    """Return the names of the users that a new key is shared with.

    Raises:
        CommandError: if ``-u`` has something that is not a user's number.
    """
    return [user_by_number(tool.session, number).name for number in args.numbers("-u")]


def _quorum(args: Arguments) -> KeyQuorum:
    if approvals := args.number("-m_value"):
        return KeyQuorum(approvals, approvals)
    return NO_QUORUM


def _generate_secret(tool: KeyTool, args: Arguments) -> str:
    number = args.number("-t")
    if number not in _GENERATION_MECHANISMS:
        raise HsmError(
            ReturnCode.MECHANISM_INVALID,
            f"genSymKey supports the types 16, 21 and 31, not {number}.",
            finding="unsupported-key",
        )

    key_type = KeyType(number)
    size: Attributes = {}
    if key_type is not KeyType.DES3:
        size = {Attribute.VALUE_LEN: args.number("-s")}

    new = key_template(tool, args, ObjectClass.SECRET_KEY, key_type, size)
    quorum = _quorum(args)
    users = shared_users(tool, args)
    handle = tool.session.generate_key(_GENERATION_MECHANISMS[key_type], new, users, quorum)

    tool.report_for(handle)
    return f"\n\tSymmetric Key Created.  Key Handle: {handle}\n"


def _generate_rsa(tool: KeyTool, args: Arguments) -> str:
    exponent = args.number("-e")
    size: Attributes = {
        Attribute.MODULUS_BITS: args.number("-m"),
        Attribute.PUBLIC_EXPONENT: exponent.to_bytes((exponent.bit_length() + 7) // 8),
    }
    return _generate_pair(tool, args, KeyType.RSA, size)


def _generate_ec(tool: KeyTool, args: Arguments) -> str:
    number = args.number("-i")
    if number not in _CURVES:
        raise HsmError(ReturnCode.CURVE_NOT_SUPPORTED, f"The HSM has no curve {number}; it has 2, 14 and 16.")

    name, _ = _CURVES[number]
    curve: Attributes = {Attribute.EC_PARAMS: curve_named(name).params}
    return _generate_pair(tool, args, KeyType.EC, curve)


def _generate_pair(tool: KeyTool, args: Arguments, key_type: KeyType, size: Attributes) -> str:
    new_public = key_template(tool, args, ObjectClass.PUBLIC_KEY, key_type, size)
    new_private = key_template(tool, args, ObjectClass.PRIVATE_KEY, key_type, {})
    quorum = _quorum(args)
    users = shared_users(tool, args)
    public, private = tool.session.generate_key_pair(_PAIR_MECHANISMS[key_type], new_public, new_private, users, quorum)

    tool.report_for(private)
    return f"\n\tCfm3GenerateKeyPair:    public key handle: {public}    private key handle: {private}\n"


def _list_curves(tool: KeyTool, args: Arguments) -> None:
    rows = "".join(f"\n      {name:<25}- {number}" for number, (_, name) in _CURVES.items())
    click.echo(f"\nThe following are the HSM supported ECC Curves\n{rows}\n")


COMMANDS: Mapping[str, Command[KeyTool]] = {
    "genSymKey": Command(
        with_status("Cfm3GenerateSymmetricKey", _generate_secret),
        "Generate a secret key: AES (-t 31), 3DES (21) or a generic secret (16).",
        f"-t <key-type> -s <bytes> {_NEW}",
    ),
    "genRSAKeyPair": Command(
        with_status("Cfm3GenerateKeyPair", _generate_rsa),
        "Generate an RSA key pair.",
        f"-m <bits> -e <public-exponent> {_NEW}",
    ),
    "genECCKeyPair": Command(
        with_status("Cfm3GenerateKeyPair", _generate_ec),
        "Generate an EC key pair: P-256 (-i 2), P-384 (14) or secp256k1 (16).",
        f"-i <curve> {_NEW}",
    ),
    "listECCCurveIds": Command(_list_curves, "List the numbers of curves."),
}
