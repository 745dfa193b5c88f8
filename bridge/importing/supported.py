"""Separate what the HSM and Java can hold from the rest of a file, with a reason for each part of the rest."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import takewhile

from bridge.engine import HsmError, ReturnCode, Session
from bridge.engine.keys.import_checks import import_value
from bridge.engine.keys.material import describe as value_attributes
from bridge.engine.model.profiles import PROFILES
from bridge.engine.model.templates import check_label
from bridge.engine.operations.new_keys import require_kind
from bridge.importing import diagnosis
from bridge.importing.entries import Progress, Source, SourceKey, public_key_of
from bridge.quoting import printable


def supported_entries(session: Session, source: Source, progress: Progress, *, skip: bool) -> tuple[Source, list[str]]:
    """Return the entries that can be imported, and why others cannot.

    Raises:
        HsmError: ``DATA_INVALID`` if there are such others, unless ``skip`` is set and a key is left.
    """
    keys, reasons = _supported_keys(session, source, progress)
    rest = replace(source, keys=keys)

    rejected = _unreadable_certificates(rest)
    reasons += _explain_unreadable(rest, rejected)

    uncertified = {}
    for key in keys:
        if why := _certificate_problem(key, rejected):
            uncertified[key.alias] = why
    reasons += uncertified.values()

    if reasons and not (skip and keys):
        if not keys:
            advice = "There is no other key in the file."
        elif rejected or uncertified:
            advice = "Give --skip-unsupported to import the rest, without these certificates."
        else:
            advice = "Give --skip-unsupported to import the rest."
        raise HsmError(ReturnCode.DATA_INVALID, f"{' '.join(reasons)} {advice} Nothing was changed.")

    return _truncate_chains(rest, rejected, uncertified), reasons


def _supported_keys(session: Session, source: Source, progress: Progress) -> tuple[list[SourceKey], list[str]]:
    """Return the keys that the HSM can hold, and one sentence for each reason to refuse others."""
    refused: dict[str, list[str]] = {}
    keys = []
    for done, key in enumerate(source.keys):
        progress("Checking keys", done, len(source.keys))
        if why := key.refusal or _key_problem(session, key):
            refused.setdefault(why, []).append(key.alias)
        else:
            keys.append(key)

    reasons = []
    for why, aliases in refused.items():
        if len(aliases) == 1:
            reasons.append(f"Key {aliases[0]!r} is refused: {why}")
        else:
            reasons.append(f"Keys {quoted_list(aliases)} are refused: {why}")
    return keys, reasons


def _explain_unreadable(source: Source, rejected: Mapping[bytes, str]) -> Iterator[str]:
    for why in dict.fromkeys(rejected.values()):
        hidden = {der for der, reason in rejected.items() if reason == why}
        aliases = [name for name, chain in source.chains.items() if any(found.der in hidden for found in chain)]
        yield f"Java cannot read a certificate of {quoted_list(aliases)}: {why}."


def _key_problem(session: Session, key: SourceKey) -> str:
    """Return the reason that the HSM cannot hold this key, or an empty string."""
    try:
        check_label(key.alias)
    except HsmError as error:
        return (
            f"{error.message} Give --label for a file's only key, "
            "or rename it with `keytool -changealias -keystore FILE -alias OLD -destalias NEW`."
        )

    try:
        facts = value_attributes(import_value(key.template), key.key_type)
        require_kind(facts, session.settings.mode, PROFILES[session.settings.hsm_type])
    except HsmError as error:
        explanation = None
        if error.code is ReturnCode.ATTRIBUTE_VALUE_INVALID and key.key_type is None:  # a damaged private key
            explanation = diagnosis.explain_key(key.value)
        return explanation or diagnosis.name_oids(error.message)
    return ""


def _certificate_problem(key: SourceKey, rejected: Mapping[bytes, str]) -> str:
    """Return the reason that Java cannot use this key with its certificate, or an empty string."""
    if not key.chain or key.chain[0].der in rejected:
        return ""

    leaf = key.chain[0]
    if leaf.public_key not in (key.value, public_key_of(key.value)):
        return f"The certificate of {key.alias!r} is for another key."
    if leaf.is_for_pss:
        return (
            f"The certificate of {key.alias!r} is for RSASSA-PSS signatures only. "
            "In the HSM the key is an RSA key, as with AWS, and jarsigner and Java's TLS refuse that pair: "
            "it needs a certificate for RSA."
        )
    return ""


def _unreadable_certificates(source: Source) -> Mapping[bytes, str]:
    """Return the certificates that Java cannot read, with reasons. One of them in a keystore file hides all others."""
    if not source.certificates:
        return {}

    from bridge.jvm import keystores  # JPype is slow to load

    return keystores.find_unreadable({found.der for chain in source.chains.values() for found in chain})


def _truncate_chains(source: Source, rejected: Mapping[bytes, str], uncertified: Mapping[str, str]) -> Source:
    """Cut each chain before the first certificate that Java cannot read. An ``uncertified`` alias keeps none."""
    keys = []
    for key in source.keys:
        if key.alias in uncertified:
            keys.append(replace(key, chain=()))
        else:
            readable = takewhile(lambda found: found.der not in rejected, key.chain)
            keys.append(replace(key, chain=tuple(readable)))

    # Half a surrogate pair, which Java allows in an alias, is written as an escape.
    trusted = {name.encode(errors="backslashreplace").decode(): found for name, found in source.trusted.items()}
    return Source(keys, {name: found for name, found in trusted.items() if found.der not in rejected})


def quoted_list(aliases: Iterable[str]) -> str:
    """Return aliases for a message."""
    return printable(", ".join(map(repr, aliases)))
