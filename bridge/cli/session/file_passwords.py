"""Ask for the passwords of a file with keys, unless variables have them."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import override

import click

from bridge.cli.session.prompts import ask_secret
from bridge.importing.passwords import SOURCE_PASSWORD, Passwords
from bridge.system.streams import is_terminal


class AskedPasswords(Passwords):
    """The passwords of a file, each asked for at most once."""

    other_way = " Or run this on a terminal, which asks for them."

    def __init__(self, path: Path, variable: str = SOURCE_PASSWORD) -> None:
        origin = ""
        if variable in os.environ:
            origin = f" The password came from {variable}."
        super().__init__(None, origin)

        self._name = path.name
        self._variable = variable
        self._typed: list[str] = []

    @override
    def file_password(self) -> str:
        if self._file_password is None:
            self._file_password = ask_secret(self._variable, f"Password of {self._name}", may_be_empty=True)
        return self._file_password

    @override
    def _candidates(self, alias: str) -> Iterator[str]:
        yield from super()._candidates(alias)
        yield from self._typed

        if alias and is_terminal(sys.stdin):
            password = click.prompt(f"Password of key {alias!r} in {self._name}", hide_input=True, err=True)
            self._typed.append(password)
            yield password
