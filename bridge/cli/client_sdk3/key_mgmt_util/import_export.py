"""Commands of ``key_mgmt_util`` that take keys from files, or write them to files."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from pathlib import Path

import click
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey, EllipticCurvePublicKey
from cryptography.hazmat.primitives.asymmetric.padding import MGF1, OAEP
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey, RSAPublicKey, generate_private_key
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.keywrap import aes_key_unwrap_with_padding
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from bridge.cli.client_sdk3.key_mgmt_util.generating import PLACE, USES, new_key, users
from bridge.cli.client_sdk3.key_mgmt_util.tool import KeyTool, answer, call
from bridge.cli.client_sdk3.syntax import Command, Given
from bridge.cli.file_io import base64_text, read, write
from bridge.cli.mechanisms.wrapping import WRAPPINGS, share_with
from bridge.cli.reference_pem import MARK, reference_pem
from bridge.engine import Attribute, HsmError, KeyType, ObjectClass, ReturnCode
from bridge.engine.attributes import Attributes
from bridge.engine.private_key_parsing import UnusableKey, load_key_file
from bridge.pem import Block, blocks, public_key

_FILE, _OUT = "-f", "-out"
_IMPORTED = f"-f <file> -l <label> {PLACE}"
_WRAPPED = f"-w <wrapping-key> [-wk <file>] [-u <user-ids>] {_IMPORTED}"
_IN_CLEAR = "-k <key-handle> -w <wrapping-key> -out <file> [-m <mechanism>] [-wk <file>]"
_STEPS = ("Cfm3WrapHostKey", "Cfm3CreateUnwrapTemplate")
_BITS = 2048


def _import_secret(tool: KeyTool, given: Given) -> str:
    number = given.number("-t")
    if (ObjectClass.SECRET_KEY, number) not in USES:
        raise HsmError(ReturnCode.MECHANISM_INVALID, f"imSymKey takes keys of the types 16, 21 and 31, not {number}.")
    value: Attributes = {Attribute.VALUE: read(Path(given[_FILE]))}
    handle = _import(tool, given, ObjectClass.SECRET_KEY, KeyType(number), value)
    return f"\n\tSymmetric Key Unwrapped.  Key Handle: {handle}\n"


def _import_private(tool: KeyTool, given: Given) -> str:
    try:
        key = load_key_file(read(Path(given[_FILE])))
    except (ValueError, UnsupportedAlgorithm) as error:
        why = f" {error}" if isinstance(error, UnusableKey) else " `openssl pkey -in FILE -out NEW` writes one so."
        raise _wrong(given, "private key in PEM without a password", why) from None
    info = key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())
    click.echo(f"BER encoded key length is {len(info)}")
    value: Attributes = {Attribute.PRIVATE_KEY_INFO: info}
    handle = _import(tool, given, ObjectClass.PRIVATE_KEY, _type(given, key), value)
    return f"\n\tPrivate Key Unwrapped.  Key Handle: {handle}\n"


def _import_public(tool: KeyTool, given: Given) -> str:
    try:
        key = public_key(read(Path(given[_FILE])))
    except UnsupportedAlgorithm:
        raise _wrong(given, "RSA or EC key") from None
    except ValueError as error:
        raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"{given[_FILE]}: {error}.") from None
    value: Attributes = {Attribute.PUBLIC_KEY_INFO: key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)}
    handle = _import(tool, given, ObjectClass.PUBLIC_KEY, _type(given, key), value)
    return f"\nPublic Key Handle: {handle}\n"


def _type(given: Given, key: object) -> KeyType:
    if isinstance(key, (RSAPrivateKey, RSAPublicKey)):
        return KeyType.RSA
    if isinstance(key, (EllipticCurvePrivateKey, EllipticCurvePublicKey)):
        return KeyType.EC
    raise _wrong(given, "RSA or EC key")


def _import(tool: KeyTool, given: Given, object_class: ObjectClass, key_type: KeyType, value: Attributes) -> int:
    names = users(tool, given)
    new = new_key(tool, given, object_class, key_type, {Attribute.KEY_TYPE: key_type, **value})
    handle = tool.about(tool.session.import_key(new))
    share_with(tool.session, handle, names)
    return handle


def _wrong(given: Given, what: str, why: str = "") -> HsmError:
    return HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"{given[_FILE]} holds no {what}.{why}")


def _export_public(tool: KeyTool, given: Given) -> str:
    key = tool.session.info(given.number("-k"))
    info = key.attributes.get(Attribute.PUBLIC_KEY_INFO)
    if not isinstance(info, bytes):
        raise HsmError(ReturnCode.KEY_TYPE_INCONSISTENT, "A secret key has no public half.")
    write(Path(given[_OUT]), Block("PUBLIC KEY", "", base64_text(info)).text.encode())
    return f"\nPEM formatted public key is written to {given[_OUT]}\n"


def _refer(tool: KeyTool, given: Given) -> str:
    write(Path(given[_OUT]), reference_pem(tool.session.info(given.number("-k"))), private=True)
    return f"\nPrivate Key Handle is written to {given[_OUT]} in fake PEM format\n"


def _is_reference(tool: KeyTool, given: Given) -> str:
    for block in blocks(read(Path(given[_FILE]))):
        _, mark, rest = block.content.partition(MARK)
        if mark:
            return f"\nInput file has invalid key handle: {int.from_bytes(rest[:8])}\n"
    return "\nInput key file has real private key\n"


def _extract(tool: KeyTool, given: Given) -> str:
    write(Path(given[_OUT]), tool.session.extract_masked(given.number("-o")), private=True)
    return f'\nObject was masked and written to file "{given[_OUT]}"\n'


def _insert(tool: KeyTool, given: Given) -> str:
    return f"\tNew Key Handle: {tool.session.insert_masked(read(Path(given[_FILE])))}\n"


def _in_clear(tool: KeyTool, handle: int, expected: ObjectClass) -> bytes:
    """Return the bytes of a secret key, or PKCS#8 DER of a private one.

    The HSM gives no key in clear. It wraps one for an RSA key that is made here for this purpose.
    """
    if tool.session.attributes(handle)[Attribute.CLASS] != expected:
        raise HsmError(
            ReturnCode.KEY_TYPE_INCONSISTENT, "exSymKey is for secret keys, exportPrivateKey for private ones."
        )
    ours, wrapping = generate_private_key(65537, _BITS), WRAPPINGS["rsa-aes"]
    info = ours.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    by = tool.session.import_key({Attribute.PUBLIC_KEY_INFO: info, Attribute.WRAP: True, Attribute.TOKEN: False})
    try:
        wrapped = tool.session.wrap(by, wrapping.mechanism, handle, wrapping.parameter("sha256", "mgf1-sha256"))
    finally:
        tool.session.destroy(by)
    temporary = ours.decrypt(wrapped[: _BITS // 8], OAEP(MGF1(SHA256()), SHA256(), None))
    return aes_key_unwrap_with_padding(temporary, wrapped[_BITS // 8 :])


def _secret(tool: KeyTool, given: Given) -> str:
    write(Path(given["-out"]), _in_clear(tool, given.number("-k"), ObjectClass.SECRET_KEY), private=True)
    return f'\n\nWrapped Symmetric Key written to file "{given["-out"]}"\n'


def _private(tool: KeyTool, given: Given) -> str:
    info = _in_clear(tool, given.number("-k"), ObjectClass.PRIVATE_KEY)
    write(Path(given["-out"]), Block("PRIVATE KEY", "", base64_text(info)).text.encode(), private=True)
    return f"\nPEM formatted private key is written to {given['-out']}\n"


_export = partial(call, "Cfm3WrapKey", after=("Cfm3UnWrapHostKey",), status=False)

COMMANDS: Mapping[str, Command[KeyTool]] = {
    "imSymKey": Command(
        call("Cfm3UnWrapKey", _import_secret, before=_STEPS),
        "Import a secret key from a file that holds its bytes.",
        f"-t <key-type> {_WRAPPED}",
    ),
    "importPrivateKey": Command(
        call("Cfm3UnWrapKey", _import_private, before=_STEPS), "Import a private key from PEM.", _WRAPPED
    ),
    "importPubKey": Command(call("Cfm3CreatePublicKey", _import_public), "Import a public key from PEM.", _IMPORTED),
    "exportPubKey": Command(
        answer("Cfm3ExportPubKey", _export_public), "Write a public key to a file.", "-k <key-handle> -out <file>"
    ),
    "getCaviumPrivKey": Command(
        answer("getCaviumPrivKey", _refer),
        "Write a file for OpenSSL that refers to a private key.",
        "-k <key-handle> -out <file>",
    ),
    "IsValidKeyHandlefile": Command(
        answer("IsValidKeyHandlefile", _is_reference),
        "Tell whether a file holds a private key, or refers to one.",
        "-f <file>",
    ),
    "extractMaskedObject": Command(
        answer("Cfm3ExtractMaskedObject", _extract),
        "Write a key to a file that clones of the cluster read.",
        "-o <key-handle> -out <file>",
    ),
    "insertMaskedObject": Command(
        call("Cfm3InsertMaskedObject", _insert),
        "Add a key from such a file.",
        "-f <file> [-min_srv <number>] [-timeout <seconds>]",
    ),
    "exSymKey": Command(_export(_secret), "Write a secret key to a file, in clear.", _IN_CLEAR),
    "exportPrivateKey": Command(_export(_private), "Write a private key to a file, in clear.", _IN_CLEAR),
}
