"""The passwords of a file with keys, and of the keys in it."""

from __future__ import annotations

import os
import re
import unicodedata
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress

from bridge.text import strip_bom_and_newline

SOURCE_PASSWORD = "HSMBRIDGE_SOURCE_PASSWORD"  # noqa: S105 - the name of a variable
KEY_PASSWORD = "HSMBRIDGE_KEY_PASSWORD"  # noqa: S105 - likewise


class WrongPassword(Exception):
    """The password does not open the file, or the key with this alias. ``remedy`` continues the message."""

    def __init__(self, alias: str = "", remedy: str = "") -> None:
        super().__init__(alias)
        self.alias = alias
        self.remedy = remedy


def passwords_in(variable: str) -> list[str]:
    """Return the value of a variable, because a password may contain a line break, and then each of its lines."""
    given = strip_bom_and_newline(os.environ.get(variable, ""))
    return list(dict.fromkeys([given, *re.split("\r?\n", given)]))


def spellings(password: str) -> list[str]:
    """Return a password as typed, and then as other systems may have encoded its letters outside ASCII.

    A byte that is not UTF-8 is a surrogate, as in Python's error handler ``surrogateescape``.
    """
    # macOS may put an accent behind its letter.
    found = [password, unicodedata.normalize("NFC", password), unicodedata.normalize("NFD", password)]
    # OpenSSL before 1.1.0 took each byte for a character in PKCS#12 (passphrase-encoding(7)).
    found.append(password.encode(errors="surrogateescape").decode("latin-1"))
    # A terminal in Latin-1 gave one byte for each letter.
    with suppress(UnicodeEncodeError):
        found.append(password.encode("latin-1").decode(errors="surrogateescape"))
    return list(dict.fromkeys(found))


class Passwords:
    """The password of a file, and further ones for its keys from ``HSMBRIDGE_KEY_PASSWORD``. It asks nobody.

    Attributes:
        origin: a sentence for messages that names where the file's password came from, or nothing.
        other_way: a sentence for messages on how else to give a key's password, or nothing.
    """

    other_way = ""

    def __init__(self, file_password: str | None, origin: str = "", of_keys: Sequence[str] = ()) -> None:
        """Without ``file_password``, a subclass gets it when it is first needed. ``of_keys`` are tried too."""
        self._file_password = file_password
        self._of_keys = of_keys
        self.origin = origin

    def file_password(self) -> str:
        """Return the password of the whole file."""
        return self._file_password or ""

    def strip_file_password(self) -> bool:
        """Remove stray characters, such as a newline, from the file's password. Return whether there were any."""
        given = self._file_password or ""
        self._file_password = strip_bom_and_newline(given)
        return self._file_password != given

    def open_key[K](self, alias: str, decrypt: Callable[[str], K | None]) -> K:
        """Try each password with ``decrypt``, which returns None or raises ValueError for a wrong one.

        An empty alias means the file's only key, which has no separate password.

        Raises:
            WrongPassword: if none of them opens the key.
        """
        for typed in self._candidates(alias):
            for password in spellings(typed):
                with suppress(ValueError):
                    if (key := decrypt(password)) is not None:
                        return key
        raise WrongPassword(alias)

    def _candidates(self, alias: str) -> Iterator[str]:
        yield from dict.fromkeys([self.file_password(), *self._of_keys, *passwords_in(KEY_PASSWORD), ""])
