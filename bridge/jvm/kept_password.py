"""Warn if a keystore file gets a first password that is not the one that its home keeps."""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from pathlib import Path

from bridge.jvm.keystores import opens
from bridge.quoting import printable
from bridge.store.disk.layout import KEYSTORE_PASSWORD


@dataclass(frozen=True)
class KeptPassword:
    """A home's password for keystore files, and the file that keeps it."""

    value: str = field(repr=False)
    login: Path

    def warning(self, name: str | Path, before: bytes | None, after: bytes) -> str | None:
        """Return the warning for a file whose content has changed, if it needs one. None is no content."""
        had_password = before is not None and not opens(before, "")
        if had_password or opens(after, self.value):
            return None

        file = printable(name)
        login = printable(self.login)
        remedy = "Note the password, or change it with keytool's -storepasswd."
        given = os.environ.get(KEYSTORE_PASSWORD)
        if not given or not opens(after, given):
            return f"Warning: {file} has another password than the one in {login}, so that will not open it. {remedy}"
        return (
            f"Warning: {file} has the password in {KEYSTORE_PASSWORD}, so the one in {login} will not open it. "
            f"{remedy} Loading a login leaves that variable alone if it is set, so unset it first."
        )
