"""Keys and certificates from files, in one form for all formats."""

from __future__ import annotations

import os
import re
import sys
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import count
from pathlib import Path
from typing import TypeVar

import click
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.cli.import_formats.certificates import Certificate, by_subject, chain_from, parsed
from bridge.cli.prompts import ask_secret
from bridge.engine import Attribute, KeyType
from bridge.engine.attributes import Attributes
from bridge.engine.private_key_parsing import load_private_key
from bridge.text import strip_bom_and_newline

Progress = Callable[[str, int, int], None]
"""Told what is being done, how many of it are done, and how many there are."""

_Key = TypeVar("_Key")


@dataclass(frozen=True)
class SourceKey:
    """One key.

    Attributes:
        alias: its name in the file, which becomes its label.
        form: of the value, ``PRIVATE_KEY_INFO`` or ``VALUE``; ``PUBLIC_KEY_INFO`` if the key is in the HSM already.
        chain: the certificate of the key and of those who issued it, in that order; may be empty.
        key_type: of a secret key; None for a private one, which tells it itself.
        refusal: why the HSM cannot hold it, if the file's format tells that already.
    """

    alias: str
    form: Attribute
    value: bytes = field(repr=False)
    chain: tuple[Certificate, ...] = ()
    key_type: KeyType | None = None
    refusal: str = ""

    @property
    def template(self) -> Attributes:
        """What the HSM is given of it."""
        return {self.form: self.value} | ({} if self.key_type is None else {Attribute.KEY_TYPE: self.key_type})


@dataclass(frozen=True)
class HeldCertificate:
    """A certificate in a file that does not say which chain it is in.

    ``name`` and ``key_id`` are the file's own for it and for its key, and may be empty. A ``trusted`` one is marked as
    an entry of its own.
    """

    certificate: Certificate
    name: str = ""
    key_id: bytes = b""
    trusted: bool = False


@dataclass(frozen=True)
class Source:
    """The keys of one file, and by alias the certificates that belong to no key."""

    keys: Sequence[SourceKey]
    trusted: Mapping[str, Certificate]

    @property
    def chains(self) -> Mapping[str, tuple[Certificate, ...]]:
        """The certificates of each alias."""
        return {key.alias: key.chain for key in self.keys} | {name: (found,) for name, found in self.trusted.items()}

    @property
    def certificates(self) -> int:
        """How many certificates there are."""
        return sum(map(len, self.chains.values()))


class Unreadable(Exception):
    """Why a file's content cannot be moved; the message is a clause."""


class WrongPassword(Exception):
    """The password of the file does not open it or, if there is an alias, not this key."""

    def __init__(self, alias: str = "") -> None:
        super().__init__(alias)
        self.alias = alias


class Passwords:
    """The passwords of a file, each asked for at most once."""

    def __init__(self, path: Path, variable: str = "HSMBRIDGE_SOURCE_PASSWORD") -> None:
        """Ask for nothing yet; ``variable`` may hold the password of the whole file."""
        self._name = path.name
        self._variable = variable
        self._of_file: str | None = None
        self._typed: list[str] = []

    def of_file(self) -> str:
        """Return the password of the whole file."""
        if self._of_file is None:
            self._of_file = ask_secret(self._variable, f"Password of {self._name}", may_be_empty=True)
        return self._of_file

    @property
    def origin(self) -> str:
        """A sentence that says which variable the password of the whole file came from; empty if it was typed."""
        return f" The password came from {self._variable}." if self._variable in os.environ else ""

    def drop_additions(self) -> bool:
        """Remove what a file or a variable added to the password of the whole file; tell whether there was any."""
        given = self._of_file or ""
        self._of_file = strip_bom_and_newline(given)
        return self._of_file != given

    def open_key(self, alias: str, decrypt: Callable[[str], _Key | None]) -> _Key:
        """Return a key that ``decrypt`` opens; for a wrong password, it returns None or raises ValueError.

        The alias is empty for the only key of a file that has no other password; nothing more is asked for then.
        """
        for password in self._of_key(alias):
            with suppress(ValueError):
                if (key := decrypt(password)) is not None:
                    return key
        raise WrongPassword(alias)

    def _of_key(self, alias: str) -> Iterator[str]:
        # The whole variable comes before its lines, because a password may have a line break in it.
        given = strip_bom_and_newline(os.environ.get("HSMBRIDGE_KEY_PASSWORD", ""))
        yield from dict.fromkeys([self.of_file(), given, *re.split("\r?\n", given), *self._typed, ""])
        if alias and sys.stdin.isatty():
            self._typed.append(click.prompt(f"Password of key {alias!r} in {self._name}", hide_input=True, err=True))
            yield self._typed[-1]


def secret_key(alias: str, algorithm: str, key_type: KeyType | None, value: bytes) -> SourceKey:
    """Return a secret key for the algorithm that the file names; its type is None if the HSM has no such keys."""
    refusal = ""
    if key_type is None:
        held = "of secret keys the HSM holds AES, triple DES and generic ones, such as for HMAC"
        refusal = f"It is for the algorithm {algorithm}; {held}."
    return SourceKey(alias, Attribute.VALUE, value, key_type=key_type, refusal=refusal)


def certificate(of: str, der: bytes) -> Certificate:
    """Parse a certificate; ``of`` says whose it is."""
    try:
        return parsed(der)
    except ValueError:
        raise Unreadable(f"a certificate {of} is damaged") from None


def distinct(names: Iterable[str], others: Iterable[str] = ()) -> list[str]:
    """Number names that are there already, among themselves or among others: ``a``, ``a-2``, ``a-3``."""
    taken, numbers = set(others), defaultdict[str, Iterator[int]](lambda: count(2))
    result = []
    for name in names:
        free = name
        while free in taken:
            free = f"{name}-{next(numbers[name])}"
        taken.add(free)
        result.append(free)
    return result


def joined(keys: Sequence[tuple[SourceKey, bytes]], held: Sequence[HeldCertificate], unnamed: str) -> Source:
    """Give each key its chain; the keys come with the identifiers that they have in the file.

    Certificates in no chain become entries of their own. The alias of one without a name begins with ``unnamed``.
    """
    fitting: dict[object, list[HeldCertificate]] = {}
    for found in held:
        if not found.trusted:
            for belongs_to in filter(None, (found.certificate.public_key, found.key_id, found.name)):
                fitting.setdefault(belongs_to, []).append(found)
    issuers = by_subject(found.certificate for found in held)
    complete = []
    for key, key_id in keys:
        # A certificate that only the file links to the key is for another one; import says so.
        links = (public_key_of(key.value), key_id, key.alias) if key.form is Attribute.PRIVATE_KEY_INFO else ()
        mine = next((fitting[link] for link in links if link in fitting), [])
        # Of several certificates for one key, the file says which one is meant.
        leaf = max(mine, key=lambda found: (found.key_id == key_id, found.certificate.ends), default=None)
        complete.append(replace(key, chain=chain_from(leaf.certificate, issuers) if leaf else ()))
    in_chains = {certificate for key in complete for certificate in key.chain}
    others = {found.certificate: found for found in held if not found.trusted and found.certificate not in in_chains}
    single = [*(found for found in held if found.trusted), *others.values()]
    names = distinct((found.name or f"{unnamed}-certificate" for found in single), (key.alias for key in complete))
    return Source(complete, {name: found.certificate for name, found in zip(names, single, strict=True)})


def public_key_of(pkcs8: bytes) -> bytes | None:
    """Return the public half of a private key as certificates have it, or None if the engine will refuse the key."""
    try:
        private = load_private_key(pkcs8)
    except (ValueError, UnsupportedAlgorithm):
        return None
    return private.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
