"""``hsmbridge import``: move keys from other programs' files into the HSM.

Everything is read, decrypted and checked first. Then the keystore file is written under a temporary name, the keys are
committed in one transaction (several through a daemon), and the file is renamed. If that fails, the keys are deleted
again. If the import is killed after the commit, the next run recognises the keys and adds the certificates.
"""

from __future__ import annotations

import hmac
import os
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

import click

from bridge.cli.formats.keystore_file import stage_certificates
from bridge.cli.session.file_passwords import AskedPasswords
from bridge.cli.session.login import local_home, login_session
from bridge.cli.session.selection import connection, connection_options
from bridge.cli.terminal.help import AS_CRYPTO_USER, environment
from bridge.cli.terminal.options import file_option
from bridge.cli.terminal.progress import progress_line
from bridge.contract.protocol_frames import MAX_ENTRIES
from bridge.engine import Attribute, HsmError, KeyInfo, KeyType, MechanismType, ObjectClass, ReturnCode, Session
from bridge.engine.keys.attributes import Attributes
from bridge.engine.keys.import_checks import import_value
from bridge.engine.keys.material import describe as value_attributes
from bridge.engine.model.objects import describe
from bridge.importing.certificates import by_subject, chain_from
from bridge.importing.entries import Progress, Source, SourceKey, is_placeholder, unique_names
from bridge.importing.reading import read, unreadable
from bridge.importing.supported import quoted_list, supported_entries
from bridge.precious_files import refuse_same_file
from bridge.quoting import for_shell, printable


@click.command(
    "import",
    epilog=environment(
        *AS_CRYPTO_USER,
        "HSMBRIDGE_SOURCE_PASSWORD",
        "HSMBRIDGE_KEY_PASSWORD",
        "HSMBRIDGE_KEYSTORE_PASSWORD",
    ),
)
@connection_options
@click.argument("file", type=click.Path(path_type=Path))
@click.option("--label", help="Label of the one key in FILE; by default its alias, or FILE's name without extension.")
@file_option("--keystore", text="Keystore file for the certificates; by default NAME.cloudhsm.p12.")
@click.option("--extractable", is_flag=True, help="Make the keys extractable; by default they are not.")
@click.option("--skip-unsupported", "skip", is_flag=True, help="Skip keys and certificates that are not supported.")
@click.option("--replace", "renew", is_flag=True, help="Replace an alias's certificates in the keystore file.")
def import_(file: Path, label: str | None, keystore: Path | None, extractable: bool, skip: bool, renew: bool) -> None:
    """Import the keys of FILE into the HSM, and its certificates into a CloudHSM keystore file.

    FILE is JKS, JCEKS, PKCS#12, PEM, DER, an OpenSSH key or a .NET RSAKeyValue, of up to 64 MiB. Private keys can be
    RSA, EC, Ed25519 or ML-DSA; secret keys can be AES, triple DES or HMAC. If FILE has only certificates, also in
    PKCS#7, they are matched to their private key in the HSM.

    A JKS or JCEKS file whose own password is lost opens with an empty one, if you know the passwords of its keys.
    Nothing then proves that the file is unchanged, so check its certificates.

    Either all keys are imported or none; through a daemon, this holds for each batch of 256. If the import is
    interrupted, repeat it.

    Aliases become labels, as the file has them: keytool saves an alias in lower case. Labels are case-sensitive.

    keytool and jarsigner read the keystore file with -storetype CloudHSM. An existing file keeps its entries.

    Example:
      hsmbridge import legacy.jks --keystore keys.p12
      hsmbridge import mixed.p12 --keystore keys.p12 --skip-unsupported
      hsmbridge import fullchain.pem --keystore keys.p12
    """
    keystore = keystore or Path(f"{file.stem}.cloudhsm.p12")
    refuse_same_file("--keystore", keystore, "FILE", file)

    with login_session() as (session, user), progress_line() as progress:
        content = read(file, AskedPasswords(file), progress)
        if content.keys:
            whole = _assign_labels(file, content, label)
        else:
            whole = _match_hsm_keys(session, file, content, label)
        source, left_out = supported_entries(session, whole, progress, skip=skip)

        missing = []
        if content.keys:
            missing = _missing_keys(session, user, source, extractable)
        batch_size = MAX_ENTRIES if connection().endpoint else len(source.keys)

        handles: list[int] = []
        with stage_certificates(keystore, source, replace=renew, home=local_home()) as publish:
            try:
                for first in range(0, len(missing), batch_size):
                    handles += _import_keys(session, missing[first : first + batch_size], extractable, progress)
                publish()
            except HsmError:
                for handle in handles:
                    session.destroy(handle)
                raise
            except KeyboardInterrupt, SystemExit:  # Ctrl-C, or another signal
                click.echo("Keys may be in the HSM without their certificates: repeat the command.", err=True)
                raise

    if content.keys:
        kind = "extractable" if extractable else "not extractable"
        click.echo(f"Imported {_count(len(handles), 'key')} for crypto user {user!r}, {kind}.")
        click.echo(_describe_labels(source, is_chosen=label is not None))
    if content.is_unchecked:
        click.echo(
            f"Without the password of {printable(file)}, nothing shows whether somebody has changed it: "
            "check its certificates."
        )

    for why in left_out:
        click.echo(f"Left out: {printable(why)}")
    if placeholders := [bytes.fromhex(key.alias).decode() for key in content.keys if _is_placeholder_in(file, key)]:
        click.echo(f"Left out: the certificates of {quoted_list(placeholders)}, whose keys are in an HSM already.")
    for key in source.keys:
        if key.key_type is None and not key.chain:
            click.echo(_certificate_advice(key.alias, file, keystore, search=not left_out))

    if content.keys:
        _print_summary(file, keystore, source, imported=len(handles))
        click.echo(_explain_source(file, whole, source, is_complete=not (left_out or placeholders)))
    else:
        written = _count(source.certificates, "certificate")
        click.echo(f"Wrote {written} of {quoted_list(source.chains)} to {printable(keystore)}.")
        _explain_gaps(keystore, label, content, whole)


def _explain_gaps(keystore: Path, label: str | None, content: Source, matched: Source) -> None:
    """Say if a chain stops short while certificates are left over. A reply that only lacks its root is usual."""
    unused = set(content.trusted.values()).difference(*matched.chains.values())
    short = [alias for alias, chain in matched.chains.items() if chain[-1].issuer != chain[-1].subject]
    if unused and short:
        options = f"--keystore {for_shell(keystore)}"
        if label:
            options += f" --label {for_shell(label)}"
        click.echo(
            f"Left out: {_count(len(unused), 'other certificate')}. "
            f"An intermediate or the root is missing for {quoted_list(short)}: "
            f"put the whole chain into one PEM file, and run `hsmbridge import FILE {options}`."
        )


def _print_summary(file: Path, keystore: Path, source: Source, *, imported: int) -> None:
    if existing := len(source.keys) - imported:
        click.echo(f"{_count(existing, 'key')} of {printable(file)} had been imported before.")
    if source.certificates:
        click.echo(f"Wrote {_count(source.certificates, 'certificate')} to {printable(keystore)}.")


def _describe_labels(source: Source, *, is_chosen: bool) -> str:
    """Name the labels. A keystore finds an alias in any case, so users may know it in another than the file has."""
    labels = quoted_list(key.alias for key in source.keys)
    text = f"The label is {labels}." if len(source.keys) == 1 else f"The labels are {labels}."
    if is_chosen or all(key.is_nameless for key in source.keys):
        return text
    return f"{text} Unlike a keystore's aliases, labels are case-sensitive."


def _explain_source(file: Path, whole: Source, imported: Source, *, is_complete: bool) -> str:
    """Say what the file still holds. Never advise deleting it: a real cluster gets its keys only from there."""
    labels = {key.alias for key in imported.keys}
    if skipped := [key.alias for key in whole.keys if key.alias not in labels]:
        return f"Keep {printable(file)}: it may have the only copy of {quoted_list(skipped)}, which the HSM lacks."
    if not is_complete:
        return f"Keep {printable(file)}: it may have the only copy of the certificates that were left out."
    return f"{printable(file)} still holds the keys, outside the HSM, so keep it safe."


def _certificate_advice(alias: str, file: Path, keystore: Path, *, search: bool) -> str:
    """Say how a key gets a certificate. With ``search``, name a file that lies beside the key's, if there is one."""
    certificates = None
    if search:
        certificates = _certificates_beside(file)

    label = f"--label {for_shell(alias)}"
    into = f"--keystore {for_shell(keystore)}"
    return (
        f"Key {printable(repr(alias))} has no certificate from this file, and keytool and jarsigner need one: "
        f"`hsmbridge import {for_shell(certificates or 'FILE')} {label} {into}` adds its certificates, "
        f"`hsmbridge certificate self-signed {label} {into}` makes one, "
        f"and `hsmbridge certificate request {label}` a request for a CA."
    )


def _certificates_beside(file: Path) -> Path | None:
    for name in (f"{file.stem}.crt", f"{file.stem}.cer", "fullchain.pem"):
        path = file.with_name(name)
        if path != file and os.path.isfile(path):
            return path
    return None


def _match_hsm_keys(session: Session, file: Path, source: Source, label: str | None) -> Source:
    """Match the certificates of a file without keys to their private keys in the HSM."""
    wanted: Attributes = {Attribute.CLASS: ObjectClass.PRIVATE_KEY}
    if label:
        wanted = {**wanted, Attribute.LABEL: label}

    issuers = by_subject(source.trusted.values())
    keys = {}
    for leaf in sorted(source.trusted.values(), key=lambda found: found.expiry):
        for handle in session.find({**wanted, Attribute.PUBLIC_KEY_INFO: leaf.public_key}):
            if alias := str(session.attributes(handle)[Attribute.LABEL]):
                keys[alias] = SourceKey(alias, Attribute.PUBLIC_KEY_INFO, leaf.public_key, chain_from(leaf, issuers))

    if not keys:
        named = f" {label!r}" if label else ""
        raise unreadable(
            file,
            f"it holds no private or secret key, and no certificate of a private key{named} in the HSM. "
            "Import the key first; `hsmbridge keytool -importcert` adds a certificate that is only trusted",
        )
    return Source(list(keys.values()), {})


def _is_placeholder_in(file: Path, key: SourceKey) -> bool:
    return key.alias != file.stem and is_placeholder(key)


def _assign_labels(file: Path, source: Source, label: str | None) -> Source:
    source = replace(source, keys=[key for key in source.keys if not _is_placeholder_in(file, key)])
    if not source.keys:
        raise unreadable(file, "it is a CloudHSM keystore file, whose keys are only placeholders for those in an HSM")

    if label is not None:
        if len(source.keys) > 1:
            raise click.UsageError(f"--label names one key; {file} holds {len(source.keys)}, which keep their aliases.")
        if label in source.trusted:
            raise click.UsageError(f"{file} has a certificate {label!r}: give the key another label.")
        source = replace(source, keys=[replace(source.keys[0], alias=label)])

    # Java allows an empty alias, but its keystore finds no key without a label.
    (default_name,) = unique_names([file.stem], source.chains)
    return replace(source, keys=[replace(key, alias=key.alias or default_name) for key in source.keys])


def _missing_keys(session: Session, user: str, source: Source, extractable: bool) -> list[SourceKey]:
    """Return the keys that were not imported before.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if a different key has the label of one.
    """
    missing = []
    for key in source.keys:
        private = session.find({Attribute.LABEL: key.alias, Attribute.CLASS: ObjectClass.PRIVATE_KEY})
        secret = session.find({Attribute.LABEL: key.alias, Attribute.CLASS: ObjectClass.SECRET_KEY})
        found = private + secret

        if not found:
            missing.append(key)
        elif len(found) > 1 or not _is_imported(session, session.info(found[0]), user, key, extractable):
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"The alias {key.alias!r} is in use by {describe(found[0], key.alias)}: "
                "give the new key another with --label, or relabel that key with `hsmbridge key set-attribute`. "
                "Nothing was changed.",
            )
    return missing


def _is_imported(session: Session, present: KeyInfo, user: str, key: SourceKey, extractable: bool) -> bool:
    """Return whether the HSM has this very key: compare the public key, or length and check value."""
    try:
        value = import_value(key.template)
    except HsmError:
        return False

    expected = value_attributes(value, key.key_type) | {Attribute.TOKEN: True, Attribute.EXTRACTABLE: extractable}
    if present.owner != user or not expected.items() <= present.attributes.items():
        return False

    if key.key_type is KeyType.GENERIC_SECRET and isinstance(value, bytes):  # it has no check value
        code = hmac.digest(value, b"import", "sha256")
        try:
            session.verify(present.handle, MechanismType.SHA256_HMAC, b"import", code)
        except HsmError:
            return False
    return True


def _import_keys(session: Session, keys: Sequence[SourceKey], extractable: bool, progress: Progress) -> list[int]:
    current = ""
    flags = {Attribute.TOKEN: True, Attribute.EXTRACTABLE: extractable}

    class Templates(Iterable[Attributes]):
        """Can be iterated again for each HSM that the cluster tries."""

        def __iter__(self) -> Iterator[Attributes]:
            nonlocal current
            for done, key in enumerate(keys):
                progress("Importing keys", done, len(keys))
                current = key.alias
                yield {**key.template, Attribute.LABEL: key.alias, **flags}
            current = ""

    try:
        return session.import_keys(Templates())
    except HsmError as error:
        if not current:
            raise
        raise HsmError(error.code, f"Key {current!r} is refused: {error.message} Nothing was changed.") from None


def _count(number: int, noun: str) -> str:
    if number == 1:
        return f"{number} {noun}"
    return f"{number} {noun}s"
