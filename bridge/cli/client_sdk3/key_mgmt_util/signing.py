"""Commands of ``key_mgmt_util`` that sign and verify files."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from pathlib import Path

from bridge.cli.client_sdk3.key_mgmt_util.tool import KeyTool, with_status, without_status
from bridge.cli.client_sdk3.syntax import Arguments, Command, CommandError
from bridge.cli.formats.mechanisms.signing import RAW, SIGNINGS, Operation, ecdsa_to_der, ecdsa_to_raw
from bridge.cli.terminal.files import read
from bridge.engine import MechanismType
from bridge.text import MAX_FILE_BYTES

_SIGNINGS = {
    0: ("rsa-pkcs", "sha1"),
    1: ("rsa-pkcs", "sha256"),
    2: ("rsa-pkcs", "sha384"),
    3: ("rsa-pkcs", "sha512"),
    4: ("rsa-pkcs", "sha224"),
    5: ("rsa-pkcs-pss", "sha1"),
    6: ("rsa-pkcs-pss", "sha256"),
    7: ("rsa-pkcs-pss", "sha384"),
    8: ("rsa-pkcs-pss", "sha512"),
    9: ("rsa-pkcs-pss", "sha224"),
    15: ("ecdsa", "sha1"),
    16: ("ecdsa", "sha224"),
    17: ("ecdsa", "sha256"),
    18: ("ecdsa", "sha384"),
    19: ("ecdsa", "sha512"),
}
"""By the number of a mechanism: its name in cloudhsm-cli, and the hash."""


def _operation(args: Arguments) -> Operation:
    number = args.number("-m")
    if number not in _SIGNINGS:
        raise CommandError(f"There is no mechanism {number}; RSA has 0 to 4, RSA PSS 5 to 9, and ECDSA 15 to 19.")

    name, hash_name = _SIGNINGS[number]
    data = read(Path(args["-f"]), MAX_FILE_BYTES)
    if name != "rsa-pkcs-pss":
        return SIGNINGS[name].operation(data, hash_name, RAW)

    salt_length = hashlib.new(hash_name).digest_size
    return SIGNINGS[name].operation(data, hash_name, RAW, f"mgf1-{hash_name}", salt_length)


def _sign(tool: KeyTool, args: Arguments) -> str:
    handle = args.number("-k")
    operation = _operation(args)

    signature = tool.session.sign(handle, *operation)
    if operation.mechanism is MechanismType.ECDSA:
        signature = ecdsa_to_raw(tool.session, handle, signature)

    args.write("-out", signature)
    return f"\nsignature is written to file {args['-out']}\n"


def _verify(tool: KeyTool, args: Arguments) -> str:
    handle = args.number("-k")
    operation = _operation(args)

    signature = args.read("-s")
    if operation.mechanism is MechanismType.ECDSA:
        signature = ecdsa_to_der(tool.session, handle, signature)

    tool.session.verify(handle, operation.mechanism, operation.data, signature, operation.parameter)
    return "\nSignature verification successful\n"


COMMANDS: Mapping[str, Command[KeyTool]] = {
    "sign": Command(
        with_status("Cfm3Sign", _sign),
        "Sign a file with RSA PKCS#1 v1.5 (-m 0 to 4), RSA PSS (5 to 9) or ECDSA (15 to 19).",
        "-f <file> -k <key-handle> -m <mechanism> -out <signature-file>",
    ),
    "verify": Command(
        without_status("Cfm3Verify", _verify),
        "Check the signature of a file.",
        "-f <file> -s <signature-file> -k <key-handle> -m <mechanism>",
    ),
}
