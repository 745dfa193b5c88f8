"""Commands of ``key_mgmt_util`` that import keys from files and export them."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial

import click
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey, EllipticCurvePublicKey
from cryptography.hazmat.primitives.asymmetric.padding import MGF1, OAEP
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey, RSAPublicKey, generate_private_key
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.keywrap import aes_key_unwrap_with_padding
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from bridge.cli.client_sdk3.key_mgmt_util.generating import KEY_USAGE, STORAGE_OPTIONS, key_template, shared_users
from bridge.cli.client_sdk3.key_mgmt_util.tool import KeyTool, with_status, without_status
from bridge.cli.client_sdk3.syntax import Arguments, Command
from bridge.cli.formats.mechanisms.wrapping import WRAPPINGS, share_with
from bridge.cli.formats.reference_pem import encode_pem, reference_pem
from bridge.engine import Attribute, HsmError, KeyType, ObjectClass, ReturnCode
from bridge.engine.errors import NO_FINDING
from bridge.engine.keys.attributes import Attributes
from bridge.engine.keys.private_keys import UnusableKey, load_key_file
from bridge.pem import REFERENCE_MARK, blocks, public_key

_FILE = "-f"
_OUT = "-out"
_IMPORT_SYNTAX = f"-f <file> -l <label> {STORAGE_OPTIONS}"
_WRAPPED_SYNTAX = f"-w <wrapping-key> [-wk <file>] [-u <user-ids>] {_IMPORT_SYNTAX}"
_EXPORT_SYNTAX = "-k <key-handle> -w <wrapping-key> -out <file> [-m <mechanism>] [-wk <file>]"
_KEY_TO_FILE = "-k <key-handle> -out <file>"
_STEPS = ("Cfm3WrapHostKey", "Cfm3CreateUnwrapTemplate")
_RSA_BITS = 2048  # of the temporary key of an export


def _import_secret(tool: KeyTool, args: Arguments) -> str:
    number = args.number("-t")
    if (ObjectClass.SECRET_KEY, number) not in KEY_USAGE:
        raise HsmError(
            ReturnCode.MECHANISM_INVALID,
            f"imSymKey supports the types 16, 21 and 31, not {number}.",
            finding="unsupported-key",
        )

    value: Attributes = {Attribute.VALUE: args.read(_FILE)}
    handle = _import(tool, args, ObjectClass.SECRET_KEY, KeyType(number), value)
    return f"\n\tSymmetric Key Unwrapped.  Key Handle: {handle}\n"


def _import_private(tool: KeyTool, args: Arguments) -> str:
    try:
        key = load_key_file(args.read(_FILE))
    except (ValueError, UnsupportedAlgorithm) as error:
        why = " `openssl pkey -in FILE -out NEW` converts it."
        if isinstance(error, UnusableKey):
            why = f" {error}"
        raise _content_error(args, "private key in PEM without a password", why) from None

    info = key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())
    click.echo(f"BER encoded key length is {len(info)}")

    value: Attributes = {Attribute.PRIVATE_KEY_INFO: info}
    handle = _import(tool, args, ObjectClass.PRIVATE_KEY, _key_type(args, key), value)
    return f"\n\tPrivate Key Unwrapped.  Key Handle: {handle}\n"


def _import_public(tool: KeyTool, args: Arguments) -> str:
    try:
        key = public_key(args.read(_FILE))
    except UnsupportedAlgorithm:
        raise _content_error(args, "RSA or EC key") from None
    except ValueError as error:
        raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"{args[_FILE]}: {error}.", finding=NO_FINDING) from None

    value: Attributes = {Attribute.PUBLIC_KEY_INFO: key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)}
    handle = _import(tool, args, ObjectClass.PUBLIC_KEY, _key_type(args, key), value)
    return f"\nPublic Key Handle: {handle}\n"


def _key_type(args: Arguments, key: object) -> KeyType:
    if isinstance(key, (RSAPrivateKey, RSAPublicKey)):
        return KeyType.RSA
    if isinstance(key, (EllipticCurvePrivateKey, EllipticCurvePublicKey)):
        return KeyType.EC
    raise _content_error(args, "RSA or EC key")


def _import(tool: KeyTool, args: Arguments, object_class: ObjectClass, key_type: KeyType, value: Attributes) -> int:
    names = shared_users(tool, args)
    new = key_template(tool, args, object_class, key_type, {Attribute.KEY_TYPE: key_type, **value})

    handle = tool.session.import_key(new)
    tool.report_for(handle)
    share_with(tool.session, handle, names)
    return handle


def _content_error(args: Arguments, what: str, why: str = "") -> HsmError:
    return HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"{args[_FILE]} holds no {what}.{why}", finding=NO_FINDING)


def _export_public(tool: KeyTool, args: Arguments) -> str:
    key = tool.session.info(args.number("-k"))
    info = key.attributes.get(Attribute.PUBLIC_KEY_INFO)
    if not isinstance(info, bytes):
        raise HsmError(ReturnCode.KEY_TYPE_INCONSISTENT, "A secret key has no public half.", finding=NO_FINDING)

    args.write(_OUT, encode_pem("PUBLIC KEY", info))
    return f"\nPEM formatted public key is written to {args[_OUT]}\n"


def _write_reference(tool: KeyTool, args: Arguments) -> str:
    key = tool.session.info(args.number("-k"))
    args.write(_OUT, reference_pem(key), private=True)
    return f"\nPrivate Key Handle is written to {args[_OUT]} in fake PEM format\n"


def _check_reference(tool: KeyTool, args: Arguments) -> str:
    for block in blocks(args.read(_FILE)):
        _, mark, rest = block.content.partition(REFERENCE_MARK)
        if mark:
            handle = int.from_bytes(rest[:8])
            return f"\nInput file has invalid key handle: {handle}\n"
    return "\nInput key file has real private key\n"


def _extract(tool: KeyTool, args: Arguments) -> str:
    masked = tool.session.extract_masked(args.number("-o"))
    args.write(_OUT, masked, private=True)
    return f'\nObject was masked and written to file "{args[_OUT]}"\n'


def _insert(tool: KeyTool, args: Arguments) -> str:
    handle = tool.session.insert_masked(args.read(_FILE))
    return f"\tNew Key Handle: {handle}\n"


def _export_in_clear(tool: KeyTool, handle: int, expected: ObjectClass) -> bytes:
    """Return a secret key's bytes or a private key's PKCS#8, by wrapping it for a temporary RSA key."""
    if tool.session.attributes(handle)[Attribute.CLASS] != expected:
        raise HsmError(
            ReturnCode.KEY_TYPE_INCONSISTENT,
            "exSymKey is for secret, exportPrivateKey for private keys.",
            finding=NO_FINDING,
        )

    rsa_key = generate_private_key(65537, _RSA_BITS)
    info = rsa_key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    wrapping = WRAPPINGS["rsa-aes"]
    parameter = wrapping.parameter("sha256", "mgf1-sha256")

    wrapping_key = tool.session.import_key(
        {Attribute.PUBLIC_KEY_INFO: info, Attribute.WRAP: True, Attribute.TOKEN: False}
    )
    try:
        wrapped = tool.session.wrap(wrapping_key, wrapping.mechanism, handle, parameter)
    finally:
        tool.session.destroy(wrapping_key)

    # The result is an AES key that RSA has encrypted, and then the key that this AES key has wrapped.
    rsa_length = _RSA_BITS // 8
    aes_key = rsa_key.decrypt(wrapped[:rsa_length], OAEP(MGF1(SHA256()), SHA256(), None))
    return aes_key_unwrap_with_padding(aes_key, wrapped[rsa_length:])


def _export_secret(tool: KeyTool, args: Arguments) -> str:
    value = _export_in_clear(tool, args.number("-k"), ObjectClass.SECRET_KEY)
    args.write(_OUT, value, private=True)
    return f'\n\nWrapped Symmetric Key written to file "{args[_OUT]}"\n'


def _export_private(tool: KeyTool, args: Arguments) -> str:
    info = _export_in_clear(tool, args.number("-k"), ObjectClass.PRIVATE_KEY)
    args.write(_OUT, encode_pem("PRIVATE KEY", info), private=True)
    return f"\nPEM formatted private key is written to {args[_OUT]}\n"


_export = partial(with_status, "Cfm3WrapKey", after=("Cfm3UnWrapHostKey",), status=False)

COMMANDS: Mapping[str, Command[KeyTool]] = {
    "imSymKey": Command(
        with_status("Cfm3UnWrapKey", _import_secret, before=_STEPS),
        "Import a secret key from a file that holds its bytes.",
        f"-t <key-type> {_WRAPPED_SYNTAX}",
    ),
    "importPrivateKey": Command(
        with_status("Cfm3UnWrapKey", _import_private, before=_STEPS), "Import a private key from PEM.", _WRAPPED_SYNTAX
    ),
    "importPubKey": Command(
        with_status("Cfm3CreatePublicKey", _import_public), "Import a public key from PEM.", _IMPORT_SYNTAX
    ),
    "exportPubKey": Command(without_status("Cfm3ExportPubKey", _export_public), "Export a public key.", _KEY_TO_FILE),
    "getCaviumPrivKey": Command(
        without_status("getCaviumPrivKey", _write_reference), "Write a key reference for OpenSSL.", _KEY_TO_FILE
    ),
    "IsValidKeyHandlefile": Command(
        without_status("IsValidKeyHandlefile", _check_reference),
        "Check whether a key file is a reference.",
        "-f <file>",
    ),
    "extractMaskedObject": Command(
        without_status("Cfm3ExtractMaskedObject", _extract),
        "Export a key for clones of the cluster.",
        "-o <key-handle> -out <file>",
    ),
    "insertMaskedObject": Command(
        with_status("Cfm3InsertMaskedObject", _insert),
        "Import a key that extractMaskedObject wrote.",
        "-f <file> [-min_srv <number>] [-timeout <seconds>]",
    ),
    "exSymKey": Command(_export(_export_secret), "Write a secret key to a file, in clear.", _EXPORT_SYNTAX),
    "exportPrivateKey": Command(_export(_export_private), "Write a private key to a file, in clear.", _EXPORT_SYNTAX),
}
