"""``key import`` and ``key generate-file``."""

from __future__ import annotations

from pathlib import Path

import click
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.cli.cloudhsm_cli.command_classes import HsmCommand, group
from bridge.cli.cloudhsm_cli.common_options import KeyFilter, attributes_option, filter_option
from bridge.cli.formats.json import new_key_json, reference
from bridge.cli.formats.key_defaults import template
from bridge.cli.formats.reference_pem import cloudhsm_reference_pem, encode_pem, ksp_reference, reference_pem, uri_pem
from bridge.cli.session.findings import note_finding
from bridge.cli.session.login import session_with_login
from bridge.cli.terminal.files import read, write
from bridge.cli.terminal.options import choice_option, file_option
from bridge.cli.terminal.output_files import output_option
from bridge.engine import Attribute, HsmError, KeyInfo, KeyType, ObjectClass, ReturnCode, Role, Session
from bridge.engine.errors import NO_FINDING
from bridge.engine.keys.attributes import Attributes
from bridge.engine.operations.search import describe_keys
from bridge.pem import blocks, public_key
from bridge.precious_files import Kind

_TYPES = {"ec-public": KeyType.EC, "rsa-public": KeyType.RSA}
_PEM = "pem"
_KSP = "ksp-key-reference"
_MASKED = "masked-object"
_REFERENCES = {
    "cloudhsm-reference-pem": cloudhsm_reference_pem,
    "reference-pem": reference_pem,
    "pkcs11-provider-pem": uri_pem,
}

import_ = group("import", "Import a public key, or a key from a clone.")


@import_.command("pem")
@file_option("--path", required=True, text="One public key or certificate, in PEM, DER or OpenSSH's format.")
@click.option("--label", required=True, help="Label of the key.")
@choice_option("--key-type-class", _TYPES, "Type of the key in the file.")
@attributes_option("--attributes", "the key", usage="verify")
def import_pem(path: Path, label: str, key_type_class: str, attributes: Attributes) -> dict[str, object]:
    """Import a public key from a PEM file.

    For private keys, use `hsmbridge key unwrap`.

    Example:
      hsmbridge key import pem --path peer.pem --label peer --key-type-class rsa-public --attributes verify=true
    """
    content = read(path)
    info, key_type = _public_key(path, content, _TYPES[key_type_class])
    value: Attributes = {Attribute.PUBLIC_KEY_INFO: info, Attribute.KEY_TYPE: key_type}
    new = template(ObjectClass.PUBLIC_KEY, key_type, label, {**value, **attributes}, session=False)

    with session_with_login(Role.CRYPTO_USER) as session:
        if not any(block.kind.endswith("PUBLIC KEY") for block in blocks(content)):
            note_finding(session, "key-not-in-pem")
        handle = session.import_key(new)
        key = new_key_json(session, handle)
    return {"key": key, "message": "Successfully imported key"}


@import_.command("masked-object")
@file_option("--path", required=True, text="File that key generate-file wrote with the encoding masked-object.")
def import_masked(path: Path) -> dict[str, object]:
    """Import a key from a masked object that a clone of the cluster wrote.

    The key keeps its value, attributes, owner, shares and quorum values, but gets a new reference. You must be its
    owner or an admin.
    """
    with session_with_login(Role.CRYPTO_USER) as session:
        handle = session.insert_masked(read(path))
        key = new_key_json(session, handle)
    return {"key": key, "message": "Successfully imported key"}


def _public_key(path: Path, content: bytes, expected: KeyType) -> tuple[bytes, KeyType]:
    """Return a file's public key as SubjectPublicKeyInfo DER, and its type. Ed25519 counts as EC here."""
    try:
        key = public_key(content)
    except UnsupportedAlgorithm:
        raise HsmError(
            ReturnCode.ATTRIBUTE_VALUE_INVALID,
            f"{path}: its key type is unknown. "
            "If it has explicit curve parameters, convert it with `openssl ec -pubin -in FILE -param_enc named_curve`.",
            finding="unsupported-key",
        ) from None
    except ValueError as error:
        raise HsmError(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"{path}: {error}.", finding=NO_FINDING) from None

    info = key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    if expected is KeyType.EC and isinstance(key, Ed25519PublicKey):
        return info, KeyType.EC_EDWARDS
    return info, expected


@click.command("generate-file", cls=HsmCommand)
@choice_option("--encoding", [*_REFERENCES, _PEM, _KSP, _MASKED], "Format of the file; see above.")
@output_option(
    "--path", required=True, metavar="PATH", new=Kind.MASKED_KEY, text="The file; for ksp-key-reference a folder."
)
@filter_option(required=False)
@click.option("--all", "every", is_flag=True, help="For ksp-key-reference: every private key.")
def generate_file(encoding: str, path: Path, filter: KeyFilter, every: bool) -> dict[str, str]:
    """Write a public key, a reference or a masked object to a file.

    A private key leaves the HSM only as a masked object, which is encrypted for its clones.

    Encodings:
      pem                     a public key
      reference-pem           a file that looks like a private key, RSA or EC: its public half is right, its
                              private half is a reference
      pkcs11-provider-pem     a file that OpenSSL 3 accepts as a private key, if it has pkcs11-provider
      cloudhsm-reference-pem  both in one file; for Ed25519 and ML-DSA only the second
      ksp-key-reference       a file for a key storage provider, for any private key
      masked-object           a whole key, even if it is not extractable, for `key import masked-object` in a
                              clone of the cluster; nobody else can open it

    Except for pem, hsmbridge has chosen these formats, so AWS's files may differ. It has no key storage provider.

    Example:
      hsmbridge key generate-file --encoding pem --path pub.pem --filter attr.label=pub attr.class=public-key
      hsmbridge key generate-file --encoding cloudhsm-reference-pem --path priv.pem --filter attr.label=priv
    """
    if bool(filter.terms) is every or (every and encoding != _KSP):
        raise click.UsageError(f"Give --filter, or with {_KSP} --all.")

    with session_with_login(Role.CRYPTO_USER) as session:
        if every:
            handles = session.find({Attribute.CLASS: ObjectClass.PRIVATE_KEY})
        else:
            handles = [filter.one(session)]
        for key in describe_keys(session, handles):
            _write_key_file(session, key, encoding, path)
    return {"message": "Successfully generated key file"}


def _write_key_file(session: Session, key: KeyInfo, encoding: str, path: Path) -> None:
    if encoding == _MASKED:
        write(path, session.extract_masked(key.handle), private=True)
    elif encoding == _KSP:
        write(path / reference(key.handle), ksp_reference(key), private=True)
    elif encoding in _REFERENCES:
        write(path, _REFERENCES[encoding](key), private=True)
    elif key.attributes[Attribute.CLASS] == ObjectClass.PUBLIC_KEY:
        write(path, encode_pem("PUBLIC KEY", session.export(key.handle)))
    else:
        raise HsmError(
            ReturnCode.KEY_TYPE_INCONSISTENT,
            f"Key {reference(key.handle)} is not a public key, as pem requires: "
            "use reference-pem for private keys of RSA and EC, "
            "and cloudhsm-reference-pem for those of Ed25519 and ML-DSA. "
            "Such a file only names the key, and is no backup: a key leaves the HSM with `key wrap`, if extractable.",
            finding="key-not-extractable",
            detail="--encoding pem",
        )
