"""Read the keystore files and the trust store of a home."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from itertools import count, takewhile
from pathlib import Path

from bridge.engine import HsmError, ReturnCode
from bridge.importing import pkcs12
from bridge.importing.entries import Source, Unreadable
from bridge.importing.passwords import Passwords, WrongPassword
from bridge.quoting import for_shell, printable
from bridge.store.disk.layout import KEYSTORE_PASSWORD
from bridge.system.path_checks import exists
from bridge.text import MAX_FILE_BYTES, file_bytes
from bridge.twin.keystores import Chains


@dataclass(frozen=True)
class Store:
    """A PKCS#12 file of a home. One that does not exist yet has no ``content``, and the password that it will get."""

    path: Path
    password: str = field(repr=False)
    content: bytes = field(default=b"", repr=False)
    entries: Source = field(default_factory=lambda: Source((), {}))

    @property
    def remedy(self) -> str:
        """The way to get this file as the properties describe it."""
        return (
            f"Move {for_shell(self.path)} away, and update again: it is written anew, for the same keys. "
            "Entries that you have added yourself are then only in the old file."
        )

    @cached_property
    def chains(self) -> Chains:
        """The entries of a CloudHSM keystore file, as docs/development/formats.md describes them."""
        trusted = self.entries.trusted
        chains = {_alias(key.alias): key.chain for key in self.entries.keys if key.chain}
        for name, certificate in trusted.items():
            if name.rpartition(".")[0] not in trusted:
                issuers = takewhile(trusted.__contains__, (f"{name}.{number}" for number in count(1)))
                chains[_alias(name)] = (certificate, *(trusted[issuer] for issuer in issuers))
        return chains


def _alias(name: str) -> str:
    """A name that another program has written is the alias itself."""
    with suppress(ValueError):
        return bytes.fromhex(name).decode()
    return name


def open_store(path: Path, password: str, others: Sequence[str]) -> Store:
    """Read a file with the password that it should have, or else with one of the ``others``.

    Raises:
        HsmError: ``PIN_INCORRECT`` if none opens it, ``DATA_INVALID`` if it is damaged.
        OSError: if it cannot be read.
    """
    if not exists(path):
        return Store(path, password)

    content = file_bytes(path, MAX_FILE_BYTES)
    anew = "Or move it away, and it is written anew. Nothing was changed."
    for each in dict.fromkeys([password, *others]):
        try:
            return Store(path, each, content, pkcs12.read(content, path.stem, Passwords(each), lambda *_: None))
        except WrongPassword:
            continue
        except Unreadable as reason:
            message = f"{printable(path)} cannot be read: {reason}. Restore it. {anew}"
            raise HsmError(ReturnCode.DATA_INVALID, message) from None

    message = f"{printable(path)} has another password than the file says. Put it into {KEYSTORE_PASSWORD}. {anew}"
    raise HsmError(ReturnCode.PIN_INCORRECT, message)
