"""The format-independent form of keys and certificates from files."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import count

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.engine import Attribute, KeyType
from bridge.engine.keys.attributes import Attributes
from bridge.engine.keys.private_keys import load_private_key
from bridge.importing.certificates import Certificate, by_subject, chain_from, parse_certificate

Progress = Callable[[str, int, int], None]  # task, finished items, total

_PLACEHOLDER_WORDS = b"hsmbridge: only a placeholder"
"""In each key of the provider's ``KeyStorePlaceholder``. The one for EC does not load."""


@dataclass(frozen=True)
class SourceKey:
    """A key from a file."""

    alias: str  # becomes its label
    form: Attribute  # PRIVATE_KEY_INFO or VALUE; PUBLIC_KEY_INFO for a public key, or one in the HSM
    value: bytes = field(repr=False)
    chain: tuple[Certificate, ...] = ()  # its certificate first, then the issuers
    key_type: KeyType | None = None  # only for a secret key
    refusal: str = ""  # set if the file already shows that the HSM cannot hold it
    is_nameless: bool = False  # whether the alias comes from the name of the file

    @property
    def template(self) -> Attributes:
        """The attributes that import it."""
        if self.key_type is None:
            return {self.form: self.value}
        return {self.form: self.value, Attribute.KEY_TYPE: self.key_type}


@dataclass(frozen=True)
class LooseCertificate:
    """A certificate that is not yet in a chain, with its name and key ID in the file, if it has them."""

    certificate: Certificate
    name: str = ""
    key_id: bytes = b""
    trusted: bool = False  # marked as an entry of its own


@dataclass(frozen=True)
class Source:
    """The keys of one file, and by alias the certificates that belong to no key.

    ``is_unchecked`` is true for a JKS or JCEKS file that was read without its own password, which protects only its
    integrity.
    """

    keys: Sequence[SourceKey]
    trusted: Mapping[str, Certificate]
    is_unchecked: bool = False

    @property
    def chains(self) -> Mapping[str, tuple[Certificate, ...]]:
        """The certificates of each alias."""
        return {key.alias: key.chain for key in self.keys} | {name: (found,) for name, found in self.trusted.items()}

    @property
    def certificates(self) -> int:
        """The number of certificates."""
        return sum(map(len, self.chains.values()))


class Unreadable(Exception):
    """A file cannot be imported. The message is a clause with the reason."""


def secret_key(alias: str, algorithm: str, key_type: KeyType | None, value: bytes) -> SourceKey:
    """Return a secret key. ``key_type`` is None if the HSM does not support the algorithm."""
    refusal = ""
    if key_type is None:
        refusal = (
            f"It is for the algorithm {algorithm}; "
            "of secret keys the HSM holds AES, triple DES and generic ones, such as for HMAC."
        )
    return SourceKey(alias, Attribute.VALUE, value, key_type=key_type, refusal=refusal)


def certificate(owner: str, der: bytes) -> Certificate:
    """Parse a certificate; ``owner`` describes it in an error.

    Raises:
        Unreadable: if it is damaged.
    """
    try:
        return parse_certificate(der)
    except ValueError:
        raise Unreadable(f"a certificate {owner} is damaged") from None


def unique_names(names: Iterable[str], others: Iterable[str] = ()) -> list[str]:
    """Make names unique, among themselves and ``others``, by numbering them: ``a``, ``a-2``, ``a-3``."""
    taken = set(others)
    numbers = defaultdict[str, Iterator[int]](lambda: count(2))
    result = []
    for name in names:
        free = name
        while free in taken:
            free = f"{name}-{next(numbers[name])}"
        taken.add(free)
        result.append(free)
    return result


def build_chains(keys: list[tuple[SourceKey, bytes]], loose: list[LooseCertificate], default_name: str) -> Source:
    """Attach a chain to each key; each comes with its ID in the file. Other certificates become trusted entries."""
    candidates: dict[object, list[LooseCertificate]] = {}
    for found in loose:
        if not found.trusted:
            for belongs_to in filter(None, (found.certificate.public_key, found.key_id, found.name)):
                candidates.setdefault(belongs_to, []).append(found)

    issuers = by_subject(found.certificate for found in loose)
    complete = []
    for key, key_id in keys:
        chain: tuple[Certificate, ...] = ()
        if leaf := _leaf_of(key, key_id, candidates):
            chain = chain_from(leaf.certificate, issuers)
        complete.append(replace(key, chain=chain))

    return Source(complete, _trusted_entries(complete, loose, default_name))


def _leaf_of(
    key: SourceKey, key_id: bytes, candidates: Mapping[object, list[LooseCertificate]]
) -> LooseCertificate | None:
    """Return the certificate of a private key; ``candidates`` has each under its public key, its ID and its name."""
    if key.form is not Attribute.PRIVATE_KEY_INFO:
        return None

    # A certificate that matches only by ID or alias is for another key; the import reports that.
    for link in (public_key_of(key.value), key_id, key.alias):
        if link in candidates:
            # If a key has several certificates, prefer the one with its ID.
            return max(candidates[link], key=lambda found: (found.key_id == key_id, found.certificate.expiry))
    return None


def _trusted_entries(keys: list[SourceKey], loose: list[LooseCertificate], default_name: str) -> dict[str, Certificate]:
    """Return by alias the certificates that are marked as trusted, or are in no chain."""
    in_chains = {certificate for key in keys for certificate in key.chain}
    marked = [found for found in loose if found.trusted]
    others = {found.certificate: found for found in loose if not found.trusted and found.certificate not in in_chains}
    single = [*marked, *others.values()]

    wanted_names = [found.name or f"{default_name}-certificate" for found in single]
    names = unique_names(wanted_names, others=[key.alias for key in keys])
    return {name: found.certificate for name, found in zip(names, single, strict=True)}


def public_key_of(pkcs8: bytes) -> bytes | None:
    """Return a private key's SubjectPublicKeyInfo, or None if the engine will refuse the key."""
    try:
        private = load_private_key(pkcs8)
    except ValueError, UnsupportedAlgorithm:
        return None
    return private.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def is_placeholder(key: SourceKey) -> bool:
    """Return whether a key has a hexadecimal alias and another key's certificate, as in a CloudHSM keystore file."""
    try:
        label = bytes.fromhex(key.alias).decode()
    except ValueError:
        return False

    if not label.isprintable() or not key.chain:
        return False
    return _PLACEHOLDER_WORDS in key.value or public_key_of(key.value) not in (None, key.chain[0].public_key)
