"""Commands of ``key_mgmt_util`` that generate keys."""

from __future__ import annotations

import os
from collections.abc import Mapping

import click

from bridge.cli.client_sdk3.hsm_info import user_of
from bridge.cli.client_sdk3.key_mgmt_util.tool import KeyTool, call
from bridge.cli.client_sdk3.syntax import Command, Given
from bridge.cli.key_defaults import template
from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.attributes import Attributes, Value
from bridge.engine.curves import curve_named
from bridge.engine.policy import require_room_for_copies
from bridge.engine.quorum import NO_QUORUM, KeyQuorum

_AES: Attributes = {
    **dict.fromkeys((Attribute.ENCRYPT, Attribute.DECRYPT, Attribute.WRAP, Attribute.UNWRAP), True),
    **dict.fromkeys((Attribute.SIGN, Attribute.VERIFY), False),
}
USES: Mapping[tuple[ObjectClass, KeyType], Attributes] = {
    (ObjectClass.SECRET_KEY, KeyType.AES): _AES,
    (ObjectClass.SECRET_KEY, KeyType.DES3): _AES,
    (ObjectClass.SECRET_KEY, KeyType.GENERIC_SECRET): {},
    (ObjectClass.PUBLIC_KEY, KeyType.RSA): dict.fromkeys((Attribute.ENCRYPT, Attribute.VERIFY, Attribute.WRAP), True),
    (ObjectClass.PRIVATE_KEY, KeyType.RSA): dict.fromkeys((Attribute.DECRYPT, Attribute.SIGN, Attribute.UNWRAP), True),
    (ObjectClass.PUBLIC_KEY, KeyType.EC): {Attribute.VERIFY: True},
    (ObjectClass.PRIVATE_KEY, KeyType.EC): {Attribute.SIGN: True},
}
"""What keys may do."""

_GENERATED = {
    KeyType.GENERIC_SECRET: MechanismType.GENERIC_SECRET_KEY_GEN,
    KeyType.DES3: MechanismType.DES3_KEY_GEN,
    KeyType.AES: MechanismType.AES_KEY_GEN,
}
_CURVES = {
    2: ("secp256r1", "NID_X9_62_prime256v1"),
    14: ("secp384r1", "NID_secp384r1"),
    16: ("secp256k1", "NID_secp256k1"),
}
"""By number: the name, and that of AWS's tool."""

PLACE = "[-sess] [-id <key-id>] [-min_srv <number>] [-timeout <seconds>] [-attest]"
SHARING = "[-u <user-ids>] [-m_value <0..8>]"
_NEW = f"-l <label> [-nex] {PLACE} {SHARING}"


def new_key(
    tool: KeyTool, given: Given, object_class: ObjectClass, key_type: KeyType, more: Attributes
) -> dict[Attribute, Value]:
    """Return the template of a new key, with what the options say, what it may do, and more that its value needs."""
    if "-min_srv" in given:
        require_room_for_copies(given.number("-min_srv"), len(tool.cluster.reachable_hsms()))
    chosen = {**USES[object_class, key_type], Attribute.ID: os.fsencode(given.get("-id", ""))}
    if object_class is not ObjectClass.PUBLIC_KEY:
        chosen[Attribute.EXTRACTABLE] = "-nex" not in given
    return template(object_class, key_type, given["-l"], chosen, session="-sess" in given, more=more)


def users(tool: KeyTool, given: Given) -> list[str]:
    """Return with whom a new key is shared."""
    return [user_of(tool.session, number).name for number in given.numbers("-u")]


def sharing(tool: KeyTool, given: Given) -> tuple[list[str], KeyQuorum]:
    """Return with whom a new key is shared, and how many must approve its use."""
    approvals = given.number("-m_value") if "-m_value" in given else 0
    return users(tool, given), KeyQuorum(approvals, approvals) if approvals else NO_QUORUM


def _secret(tool: KeyTool, given: Given) -> str:
    number = given.number("-t")
    if number not in _GENERATED:
        raise HsmError(
            ReturnCode.MECHANISM_INVALID, f"The HSM generates no keys of the type {number}, but 16, 21 and 31."
        )
    key_type = KeyType(number)
    size: Attributes = {} if key_type is KeyType.DES3 else {Attribute.VALUE_LEN: given.number("-s")}
    new = new_key(tool, given, ObjectClass.SECRET_KEY, key_type, size)
    handle = tool.session.generate_key(_GENERATED[key_type], new, *sharing(tool, given))
    return f"\n\tSymmetric Key Created.  Key Handle: {tool.about(handle)}\n"


def _rsa(tool: KeyTool, given: Given) -> str:
    exponent = given.number("-e")
    size: Attributes = {
        Attribute.MODULUS_BITS: given.number("-m"),
        Attribute.PUBLIC_EXPONENT: exponent.to_bytes(exponent.bit_length() // 8 + 1).lstrip(b"\0"),
    }
    return _pair(tool, given, MechanismType.RSA_PKCS_KEY_PAIR_GEN, KeyType.RSA, size)


def _ec(tool: KeyTool, given: Given) -> str:
    number = given.number("-i")
    if number not in _CURVES:
        raise HsmError(ReturnCode.CURVE_NOT_SUPPORTED, f"The HSM has no curve {number}; it has 2, 14 and 16.")
    curve: Attributes = {Attribute.EC_PARAMS: curve_named(_CURVES[number][0]).params}
    return _pair(tool, given, MechanismType.EC_KEY_PAIR_GEN, KeyType.EC, curve)


def _pair(tool: KeyTool, given: Given, mechanism: MechanismType, key_type: KeyType, size: Attributes) -> str:
    public, private = tool.session.generate_key_pair(
        mechanism,
        new_key(tool, given, ObjectClass.PUBLIC_KEY, key_type, size),
        new_key(tool, given, ObjectClass.PRIVATE_KEY, key_type, {}),
        *sharing(tool, given),
    )
    tool.about(private)
    return f"\n\tCfm3GenerateKeyPair:    public key handle: {public}    private key handle: {private}\n"


def _list_curves(tool: KeyTool, given: Given) -> None:
    rows = "".join(f"\n      {name:<25}- {number}" for number, (_, name) in _CURVES.items())
    click.echo(f"\nThe following are the HSM supported ECC Curves\n{rows}\n")


COMMANDS: Mapping[str, Command[KeyTool]] = {
    "genSymKey": Command(
        call("Cfm3GenerateSymmetricKey", _secret),
        "Generate a secret key: AES (-t 31), 3DES (21) or a generic secret (16).",
        f"-t <key-type> -s <bytes> {_NEW}",
    ),
    "genRSAKeyPair": Command(
        call("Cfm3GenerateKeyPair", _rsa), "Generate an RSA key pair.", f"-m <bits> -e <public-exponent> {_NEW}"
    ),
    "genECCKeyPair": Command(
        call("Cfm3GenerateKeyPair", _ec),
        "Generate an EC key pair: P-256 (-i 2), P-384 (14) or secp256k1 (16).",
        f"-i <curve> {_NEW}",
    ),
    "listECCCurveIds": Command(_list_curves, "List the numbers of curves."),
}
