"""Write and read ``env.sh``, a home's saved login, and write the file that names the command ``hsmbridge``."""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

import click

from bridge.cli.terminal.files import read
from bridge.engine import HsmError, Role
from bridge.locate.rules import RULES
from bridge.quoting import printable
from bridge.store.disk.layout import LOGIN
from bridge.store.disk.private_files import replace_file, write_new
from bridge.system.shells import POSIX, POWERSHELL, SHELL, Shell
from bridge.text import decode_text, file_bytes, path_setting, setting, strip_bom_and_newline

ADMIN_PASSWORD = "HSMBRIDGE_ADMIN_PASSWORD"  # noqa: S105 - the name of a variable
USER = "HSM_USER"
PASSWORD = "HSM_PASSWORD"  # noqa: S105 - likewise
PASSPHRASE = "HSMBRIDGE_PASSPHRASE"  # noqa: S105 - likewise
LOGIN_VARIABLES = (ADMIN_PASSWORD, USER, PASSWORD)

PASSWORD_VARIABLES = {Role.ADMIN: ADMIN_PASSWORD, Role.CRYPTO_USER: PASSWORD}

_LINE_END = r"(?=[ \t]*$|[ \t]+#)"
_VALUE = rf"""((?:'[^']*'|"[^"]*"|[^\s'"])*){_LINE_END}"""
"""The quoted value after ``export NAME=``."""
_LITERAL = rf"""(?:'[^']*'|"[^"$`]*"|[^\s'"$`;])*{_LINE_END}"""
"""Such a value without variables and commands."""
_UNLESS_SET = r"\[ -n \S+ \] \|\| "
"""What :meth:`Shell.export_default` puts before that."""


def write_login(path: Path, variables: Mapping[str, str], defaults: Mapping[str, str] | None = None) -> None:
    """Write variables for POSIX shells to a new private file; on Windows, also to one for PowerShell beside it.

    If a shell does not find ``hsmbridge``, the file puts its folder first on the ``PATH``, with ``pip`` and ``python``.
    ``defaults`` leave a variable alone that the shell has already.

    Raises:
        OSError: if the file exists, or cannot be written.
    """
    write_new(path, _script(POSIX, variables, defaults or {}))
    _update_powershell(path)


def _script(shell: Shell, variables: Mapping[str, str], defaults: Mapping[str, str]) -> bytes:
    lines = [shell.export(name, value) for name, value in variables.items()]
    lines += [shell.export_default(name, value) for name, value in defaults.items()]
    if program := _installed_program():
        lines.append(shell.add_to_path(program))
    return "".join(f"{line}\n" for line in lines).encode("utf-8", "surrogateescape")


def _update_powershell(file: Path) -> None:
    """Copy a saved login for PowerShell, on Windows and in a home that was made there."""
    copy = POWERSHELL.script(file)
    if SHELL is POWERSHELL or copy.exists():
        text = _text(file)
        replace_file(copy, _script(POWERSHELL, _exports(text), _exports(text, _UNLESS_SET)))


def read_login(path: Path) -> dict[str, str]:
    """Return the variables that :func:`write_login` wrote; none if there is no such file."""
    return _variables(_text(path))


def _text(path: Path) -> str:
    if not path.exists():
        return ""
    return read(path).decode("utf-8", "surrogateescape")


def _variables(text: str) -> dict[str, str]:
    return _exports(text, _UNLESS_SET) | _exports(text)


def _exports(text: str, condition: str = "") -> dict[str, str]:
    found = re.findall(rf"^{condition}export (\w+)={_VALUE}", text, re.MULTILINE)
    return {name: "".join(shlex.split(value)) for name, value in found}


def kept_login(home: Path | None) -> dict[str, str]:
    """Return the variables that a local home keeps, except those that only a shell can compute, as with ``$(…)``.

    There are none if the file cannot be read, so that commands ask instead.
    """
    if home is None:
        return {}

    try:
        text = _text(home / LOGIN)
        variables = _variables(text)
    except (HsmError, OSError, ValueError):
        return {}

    computed = re.findall(rf"^(?:{_UNLESS_SET})?export (\w+)=(?!{_LITERAL})", text, re.MULTILINE)
    return {name: value for name, value in variables.items() if name not in computed}


def first_login(home: Path | None = None) -> dict[str, str]:
    """Return the logins for ``hsmbridge aws --ready``: from ``NAME_FILE`` (secrets), else variables, else the home."""
    files = {}
    for name in LOGIN_VARIABLES:
        if file := path_setting(f"{name}_FILE"):
            # A secret that `echo` made ends with a line break, which is no part of a password.
            files[name] = strip_bom_and_newline(decode_text(read(file)))

    saved = read_login(home / LOGIN) if home else {}
    found = {name: files.get(name) or setting(name) or saved.get(name) for name in LOGIN_VARIABLES}

    # Never try the saved password for another user: that could lock the account.
    user = setting(USER)
    known_user = (saved | files).get(USER, user)
    if user and user.lower() != known_user.lower():
        found[USER] = user
        found[PASSWORD] = setting(PASSWORD)

    return {name: value for name, value in found.items() if value}


def disable_password(file: Path, variable: str) -> None:
    """Rename the variable of a refused password in a saved login, so that it cannot lock the account."""
    with suppress(OSError):
        content = file.read_bytes().replace(f"export {variable}=".encode(), f"REFUSED_{variable}=".encode())
        replace_file(file, content)
        _update_powershell(file)


def renew_login(home: Path | None, role: Role, name: str, password: bytes) -> None:
    """Update the saved login of a local home after its user's password has changed, and report that."""
    if home is None:
        return
    file = home / LOGIN
    if not file.is_file():
        return

    variable = PASSWORD_VARIABLES.get(role, PASSWORD)
    try:
        old = file_bytes(file).decode("utf-8", "surrogateescape")
        if role is Role.ADMIN:
            user = "admin"
        else:
            user = read_login(file).get(USER, "")
        if user.lower() != name.lower():
            return

        line = POSIX.export(variable, password.decode("utf-8", "surrogateescape"))
        new = re.sub(f"^(?:export |REFUSED_){variable}={_VALUE}", lambda _: line, old, flags=re.MULTILINE)
        if new == old:
            return
        replace_file(file, new.encode("utf-8", "surrogateescape"))
        _update_powershell(file)
    except OSError as error:
        click.echo(
            f"hsmbridge: {printable(file)} may still have the old password, since it cannot be changed "
            f"({error.strerror}). Change {variable} there yourself.",
            err=True,
        )
        return

    click.echo(
        f"hsmbridge: {printable(file)} has the new password now. "
        f"Terminals that have the old one get it with `{SHELL.read_script(file)}`.",
        err=True,
    )


def write_command(home: Path) -> None:
    """Record the command's path in a new home, for programs that do not find it on the PATH or near the jar."""
    if program := _installed_program():
        write_new(home / RULES["file.command"], os.fsencode(program))


def _installed_program() -> Path | None:
    from importlib import metadata  # it loads slowly, and of the commands that read a login few create a home

    try:
        files = metadata.files("hsmbridge") or []
    except metadata.PackageNotFoundError:
        return None

    programs = (Path(os.path.normpath(file.locate())) for file in files if file.name in ("hsmbridge", "hsmbridge.exe"))
    return next(filter(Path.is_file, programs), None)
