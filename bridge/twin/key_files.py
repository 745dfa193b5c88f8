"""Read the key files and keystores of a twin, in the formats of ``hsmbridge import``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from bridge.engine import Attribute, HsmError, KeyType, ReturnCode
from bridge.engine.keys.import_checks import import_value
from bridge.engine.keys.material import Key
from bridge.importing.certificates import Certificate, by_subject, chain_from
from bridge.importing.entries import Source, SourceKey, is_placeholder, public_key_of
from bridge.importing.passwords import KEY_PASSWORD, SOURCE_PASSWORD, Passwords, passwords_in
from bridge.quoting import message_line
from bridge.twin.differences import Differences
from bridge.twin.limit import require_within_limit

PASSWORD_VARIABLES = (SOURCE_PASSWORD, KEY_PASSWORD)
"""A process that makes twins must keep these."""

_ORIGIN = (
    f" A twin tries each line of {SOURCE_PASSWORD} and {KEY_PASSWORD}."
    " In hsmbridge.properties, the line `import.FILE = PASSWORD` gives it too."
)


@dataclass(frozen=True, eq=False)
class GivenKey:
    """A key from a file.

    Attributes:
        names: the labels that it may be meant for: its alias, and for a file's only key the file's name.
        secret_type: None for the half of a pair.
        chain: its certificate and the issuers, also from other files; it may be empty.
        is_nameless: whether its alias comes from the name of the file.
    """

    file: Path
    names: tuple[str, ...]
    value: Key = field(repr=False)
    secret_type: KeyType | None
    chain: tuple[Certificate, ...]
    is_nameless: bool

    def __str__(self) -> str:
        return f"key {self.names[0]!r} of {self.file}"

    def error(self, clause: str) -> HsmError:
        """Return a refusal whose sentence begins with this key."""
        return HsmError(ReturnCode.ARGUMENTS_BAD, message_line(f"The {self} {clause}."))


def given_keys(files: Sequence[Path], differences: Differences, passwords: Sequence[str] = ()) -> list[GivenKey]:
    """Return the keys of files that an HSM can hold. The ``passwords`` are tried before those of the variables.

    Raises:
        HsmError: ``PIN_INCORRECT`` if no password opens a file, ``DATA_INVALID`` if it is damaged, and
            ``ARGUMENTS_BAD`` if a key comes with another key's certificate, or there are more than a twin takes.
    """
    return keys_in(_read_all(files, passwords), differences)


def keys_in(sources: Mapping[Path, Source], differences: Differences) -> list[GivenKey]:
    """Return the keys that an HSM can hold, each with its certificates from any of the files.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if a key comes with another key's certificate.
    """
    certificates: list[Certificate] = []
    for source in sources.values():
        for chain in source.chains.values():
            certificates += chain

    keys = []
    for file, source in sources.items():
        if source.is_unchecked:
            differences.add("keystores whose own password is not given were read without checking them", file.name)
        for entry in source.keys:
            value = _value(entry, differences)
            if value is None:
                continue

            names = [entry.alias]
            if len(source.keys) == 1:
                names.append(file.stem)
            chain = _chain(file, entry, certificates)
            keys.append(GivenKey(file, tuple(names), value, entry.key_type, chain, entry.is_nameless))

    in_chains = {each for key in keys for each in key.chain}
    for file, source in sources.items():
        if not in_chains.issuperset(source.trusted.values()):
            differences.add("certificates whose private key is in no file are left out", file.name)
    return keys


def _read_all(files: Sequence[Path], passwords: Sequence[str]) -> dict[Path, Source]:
    sources = {}
    count = 0
    for file in dict.fromkeys(files):
        sources[file] = read_key_file(file, [*passwords, ""], passwords)
        count += len(sources[file].keys)
        require_within_limit(count, "keys", file)
    return sources


def read_key_file(file: Path, passwords: Sequence[str], of_keys: Sequence[str]) -> Source:
    """Try each password, and each of the variables. An empty one comes last, because it skips the check of a JKS file.

    Raises:
        HsmError: as :func:`bridge.importing.reading.read`.
    """
    # These are slow to load, and each test run makes a plan.
    from bridge.importing.reading import LockedKey, read, unreadable
    from bridge.jvm.jdk import NoJdk

    given = [password for variable in PASSWORD_VARIABLES for password in passwords_in(variable) if password]
    refusals = []
    for password in sorted(dict.fromkeys([*passwords, *given]), key=lambda each: not each):
        try:
            return read(file, Passwords(password, _ORIGIN, of_keys), lambda *_: None)
        except NoJdk:
            raise unreadable(file, "JKS and JCEKS need a JDK, or hsmbridge's extra `jks`") from None
        except HsmError as error:
            if error.code is not ReturnCode.PIN_INCORRECT:
                raise
            refusals.append(error)

    # A locked key says more than a locked file: one of the passwords has opened the file.
    for refusal in refusals:
        if isinstance(refusal, LockedKey):
            raise refusal
    raise refusals[0]


def _value(entry: SourceKey, differences: Differences) -> Key | None:
    if is_placeholder(entry):
        label = bytes.fromhex(entry.alias).decode()
        differences.add("entries of CloudHSM keystore files are left out, because their keys are not in them", label)
        return None

    reason = entry.refusal
    if not reason:
        try:
            return import_value(entry.template)
        except HsmError as error:
            reason = error.message
    differences.add(f"keys of files are left out that no HSM holds ({reason.removesuffix('.')})", entry.alias)
    return None


def _chain(file: Path, entry: SourceKey, certificates: Sequence[Certificate]) -> tuple[Certificate, ...]:
    if entry.form is not Attribute.PRIVATE_KEY_INFO:
        return ()

    public_key = public_key_of(entry.value)
    if entry.chain and entry.chain[0].public_key != public_key:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            message_line(f"The certificate of {entry.alias!r} in {file} is for another key: replace one of them."),
        )
    if len(entry.chain) > 1:
        return entry.chain

    leaves = entry.chain or [each for each in certificates if each.public_key == public_key]
    if not leaves:
        return ()

    newest = max(leaves, key=lambda leaf: leaf.expiry)
    return chain_from(newest, by_subject(certificates))
