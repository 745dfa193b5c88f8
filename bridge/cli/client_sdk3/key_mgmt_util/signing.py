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

_RSA_HASHES = ("sha1", "sha256", "sha384", "sha512", "sha224")
_EC_HASHES = ("sha1", "sha224", "sha256", "sha384", "sha512")
_SIGNINGS = {
    **{number: ("rsa-pkcs", name) for number, name in enumerate(_RSA_HASHES)},
    **{number: ("rsa-pkcs-pss", name) for number, name in enumerate(_RSA_HASHES, 5)},
    **{number: ("ecdsa", name) for number, name in enumerate(_EC_HASHES, 15)},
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
