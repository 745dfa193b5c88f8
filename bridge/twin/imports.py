"""Read the files that the lines ``import.FILE`` name."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from bridge.engine import Attribute, HsmError, KeyType, ReturnCode
from bridge.engine.keys.attributes import Attributes
from bridge.engine.keys.import_checks import import_value
from bridge.engine.keys.material import PublicKey, describe
from bridge.engine.limits import MAX_KEYS
from bridge.importing.certificates import Certificate
from bridge.importing.entries import Source, SourceKey, is_placeholder, unique_names
from bridge.properties.key_lines import key_line
from bridge.properties.lines import Line, escaped
from bridge.properties.settings import Import, Properties
from bridge.twin.differences import Differences
from bridge.twin.import_labels import label_line, with_labels
from bridge.twin.key_files import GivenKey, keys_in, read_key_file
from bridge.twin.material import contains

KindCheck = Callable[[Attributes], None]
"""Raises :class:`HsmError` for a type or size that the cluster does not hold."""


class Imported(NamedTuple):
    """The keys with the lines of their files, and by alias the certificates that belong to no key."""

    keys: Mapping[GivenKey, Line]
    trusted: Mapping[str, Certificate]


def passwords_of(properties: Properties) -> list[str]:
    """Return all passwords of imported files and keys."""
    groups = [*(each.passwords for each in properties.imports.values()), *properties.key_passwords.values()]
    return [password for group in groups for password in group]


def replacement_for(key_type: object) -> str:
    """Return the type and size for the same job that every cluster holds."""
    if key_type in (KeyType.EC, KeyType.EC_EDWARDS, KeyType.ML_DSA):
        return "ec secp256r1"
    return "rsa 2048"


def read_imports(properties: Properties, require_kind: KindCheck) -> Imported:
    """Return what the files hold. Each key has its label as its only name.

    Raises:
        HsmError: with the line of a file that does not open, that has the alias of another file's key, or that has a
            key which the cluster does not hold and no line replaces.
    """
    key_passwords = [password for group in properties.key_passwords.values() for password in group]
    declared = {label.lower() for label in properties.keys}
    sources = {each.path: _read(name, each, key_passwords) for name, each in properties.imports.items()}
    _require_room(sources, properties)
    sources = with_labels(sources, properties)
    for each in properties.imports.values():
        sources[each.path] = _without_replaced(each, sources[each.path], declared, require_kind)

    names = {each.path: name for name, each in properties.imports.items()}
    lines = {each.path: each.line for each in properties.imports.values()}
    by_alias: dict[str, GivenKey] = {}
    # A pair has its public key anyway, so a file with that comes last.
    for key in sorted(keys_in(sources, Differences()), key=lambda each: isinstance(each.value, PublicKey)):
        alias = key.names[0] or key.file.stem
        earlier = by_alias.setdefault(alias, replace(key, names=(alias,)))
        if contains(earlier.value, key.value):
            continue
        for given in properties.labels.values():
            if given.label == alias:
                raise given.line.error("Another imported key has this label. Choose another one.")

        cause = f"{earlier.file.name} has another key with the alias {alias!r}. Give one of them another label."
        raise lines[key.file].error(cause, label_line(f"{names[key.file]}:{alias}", f"{alias}-2"))

    entries = dict.fromkeys(entry for source in sources.values() for entry in source.trusted.items())
    aliases = unique_names((alias for alias, _ in entries), others=by_alias)
    trusted = {alias: found for alias, (_, found) in zip(aliases, entries, strict=True)}
    return Imported({key: lines[key.file] for key in by_alias.values()}, trusted)


def _require_room(sources: Mapping[Path, Source], properties: Properties) -> None:
    """Count the keys before each is checked, which takes much longer."""
    for file in properties.imports.values():
        if (count := len(sources[file.path].keys)) > MAX_KEYS:
            raise file.line.error(
                f"An HSM holds at most {MAX_KEYS:,} keys, and this file has {count:,}. Take some out."
            )


def _read(name: str, file: Import, key_passwords: Sequence[str]) -> Source:
    from bridge.importing.reading import LockedKey  # it is slow to load

    try:
        return _read_any_key(file, key_passwords)
    except LockedKey as error:
        cause = f"The key {error.alias!r} has another password than its file, and no line has it."
        raise file.line.error(cause, f"key-password.{escaped(error.alias)} = ITS_PASSWORD", error.code) from None
    except HsmError as error:
        if error.code is not ReturnCode.PIN_INCORRECT:
            raise file.line.error(error.message.removesuffix(" Nothing was changed."), code=error.code) from None
        cause = f"Wrong password for {file.path}, or the file is damaged. Write a backslash in a password twice."
        raise file.line.error(cause, f"import.{escaped(name)} = ITS_PASSWORD", error.code) from None


def _read_any_key(file: Import, key_passwords: Sequence[str]) -> Source:
    """Read a file as ``hsmbridge import`` does, or else as a public key, which that command refuses."""
    from bridge.importing.public_keys import read_public_key  # it is slow to load

    try:
        return read_key_file(file.path, file.passwords, key_passwords)
    except HsmError as error:
        if error.code is ReturnCode.DATA_INVALID and (source := read_public_key(file.path)):
            return source
        raise


class _Refusal(NamedTuple):
    label: str
    reason: str
    replacement: str


def _without_replaced(file: Import, source: Source, declared: set[str], require_kind: KindCheck) -> Source:
    """Leave out the keys that the cluster does not hold; a line must replace each of them."""
    kept = []
    unreplaced = []
    for entry in source.keys:
        refusal = _refusal(entry, require_kind)
        if refusal is None:
            kept.append(entry)
        elif refusal.label.lower() not in declared:
            unreplaced.append(refusal)

    if unreplaced:
        sentences = (
            f"Production cannot hold the key {label!r} of {file.path.name}. {reason} "
            f"To replace it, add the line `{key_line(label, replacement)}`."
            for label, reason, replacement in unreplaced
        )
        raise file.line.error(" ".join(sentences))
    return replace(source, keys=kept)


def _refusal(entry: SourceKey, require_kind: KindCheck) -> _Refusal | None:
    if is_placeholder(entry):
        reason = "This is a CloudHSM keystore file, whose keys only stand in for those of an HSM."
        return _Refusal(bytes.fromhex(entry.alias).decode(), reason, replacement_for(None))

    facts: Attributes = {}
    reason = entry.refusal
    if not reason:
        try:
            facts = describe(import_value(entry.template), entry.key_type)
            require_kind(facts)
            return None
        except HsmError as error:
            reason = error.message
            if error.code is ReturnCode.CURVE_NOT_SUPPORTED:
                facts = {Attribute.KEY_TYPE: KeyType.EC}

    if entry.form is Attribute.VALUE:
        return _Refusal(entry.alias, reason, "aes 256")
    return _Refusal(entry.alias, reason, replacement_for(facts.get(Attribute.KEY_TYPE)))
