"""Write and read ``env.sh``, a home's saved login, and write the file that names the command ``hsmbridge``."""

from __future__ import annotations

import errno
import os
import re
import time
from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path

import click

from bridge.cli.session.login_lines import REFUSED, Line, lines_that_count, obstacle_to, parse_lines, variables_in
from bridge.cli.terminal.files import read
from bridge.engine import HsmError, ReturnCode, Role
from bridge.locate.rules import RULES
from bridge.quoting import printable
from bridge.store.disk.layout import LOGIN
from bridge.store.disk.private_files import replace_file, write_new
from bridge.system.locks import PathLock
from bridge.system.path_checks import exists, is_file
from bridge.system.shells import POSIX, POWERSHELL, SHELL, Shell
from bridge.text import (
    WrongEncoding,
    decode_text,
    encoding_of,
    file_bytes,
    path_setting,
    setting,
    strip_bom_and_newline,
)

ADMIN_PASSWORD = "HSMBRIDGE_ADMIN_PASSWORD"  # noqa: S105 - the name of a variable
USER = "HSM_USER"
PASSWORD = "HSM_PASSWORD"  # noqa: S105 - likewise
PASSPHRASE = "HSMBRIDGE_PASSPHRASE"  # noqa: S105 - likewise
LOGIN_VARIABLES = (ADMIN_PASSWORD, USER, PASSWORD)

PASSWORD_VARIABLES = {Role.CRYPTO_USER: PASSWORD, Role.ADMIN: ADMIN_PASSWORD}

_LOCK_PAUSE = 0.02  # seconds


@dataclass(frozen=True)
class _Saved:
    """The text of a saved login, with its byte-order mark and line ends, so that a change keeps all the rest."""

    text: str = field(repr=False)
    encoding: str = "utf-8"

    @property
    def lines(self) -> list[Line]:
        return parse_lines(self.text)

    @property
    def variables(self) -> dict[str, str]:
        lines = self.lines
        return variables_in(lines, defaults=True) | variables_in(lines, defaults=False)


def _load(file: Path) -> _Saved:
    """Read a saved login; a missing file counts as empty.

    Raises:
        OSError: if it cannot be read, or is not text.
    """
    if not exists(file):
        return _Saved("")

    content = file_bytes(file)
    try:
        encoding = encoding_of(content)
        return _Saved(content.decode(encoding, "surrogateescape"), encoding)
    except WrongEncoding as error:
        raise OSError(errno.EILSEQ, str(error)) from None
    except UnicodeError:
        raise OSError(errno.EILSEQ, "it is not text in UTF-8") from None


def _store(file: Path, text: str, encoding: str) -> None:
    """Replace a saved login, and its copy for PowerShell.

    Raises:
        OSError: if it cannot be written, or its encoding lacks a character.
    """
    try:
        content = text.encode(encoding, "surrogateescape")
    except UnicodeError:
        raise OSError(errno.EILSEQ, "it is not text in UTF-8") from None

    replace_file(file, content)
    _update_powershell(file)


def write_login(path: Path, variables: Mapping[str, str], defaults: Mapping[str, str] | None = None) -> None:
    """Write variables for POSIX shells to a new private file; on Windows, also to one for PowerShell beside it.

    If a shell does not find ``hsmbridge``, the file puts its folder first on the ``PATH``, with ``pip`` and ``python``.
    ``defaults`` leave a variable alone that the shell has already.

    Raises:
        OSError: if the file exists, or cannot be written.
    """
    write_new(path, _script(POSIX, variables, defaults or {}))
    _update_powershell(path)


def add_to_login(file: Path, variables: Mapping[str, str]) -> list[str]:
    """Append the variables that a saved login has no line for, and return their names.

    Raises:
        OSError: if it cannot be read or written.
    """
    saved = _load(file)
    present = {line.name for line in saved.lines}
    missing = [name for name in variables if name not in present]
    if missing:
        end = "\r\n" if "\r\n" in saved.text else "\n"
        lines = [saved.text.removesuffix(end), *(POSIX.export(name, variables[name]) for name in missing)]
        _store(file, "".join(line + end for line in lines), saved.encoding)
    return missing


def _script(shell: Shell, variables: Mapping[str, str], defaults: Mapping[str, str]) -> bytes:
    lines = [shell.export(name, value) for name, value in variables.items()]
    lines += [shell.export_default(name, value) for name, value in defaults.items()]
    if program := _installed_program():
        lines.append(shell.add_to_path(program))
    return "".join(f"{line}\n" for line in lines).encode("utf-8", "surrogateescape")


def _update_powershell(file: Path) -> None:
    """Copy a saved login for PowerShell, on Windows and in a home that was made there."""
    copy = POWERSHELL.script(file)
    if SHELL is POWERSHELL or exists(copy):
        lines = _load(file).lines
        replace_file(copy, _script(POWERSHELL, variables_in(lines, defaults=False), variables_in(lines, defaults=True)))


def read_login(path: Path) -> dict[str, str]:
    """Return the variables of a saved login, except those that only a shell can compute, as with ``$(…)``.

    There are none if there is no such file.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if it cannot be read.
    """
    try:
        return _load(path).variables
    except OSError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{path} cannot be read: {error.strerror}.") from None


def default_in_login(file: Path, variable: str) -> str | None:
    """Return the value that a saved login gives a variable only as a default; None if there is none."""
    with suppress(OSError):
        lines = _load(file).lines
        if variable not in variables_in(lines, defaults=False):
            return variables_in(lines, defaults=True).get(variable)
    return None


def kept_login(home: Path | None) -> dict[str, str]:
    """Return the variables that a local home keeps, as :func:`read_login` does.

    There are none if the file cannot be read, so that commands ask instead.
    """
    if home is None:
        return {}

    try:
        return read_login(home / LOGIN)
    except HsmError:
        return {}


def unusable_lines(home: Path, names: Iterable[str]) -> list[str]:
    """Return a message for each of these variables that a home's saved login has a line for, but no value.

    It names the file, the line and a remedy, and never a value. A file that cannot be read gets one message.
    """
    file = home / LOGIN
    try:
        lines = _load(file).lines
    except OSError as error:
        return [f"The kept login in {printable(file)} cannot be read: {error.strerror}."]

    messages = []
    for name in names:
        if obstacle := obstacle_to(lines, name):
            line, why = obstacle
            messages.append(f"{name} in line {line.number} of {printable(file)} cannot be used: {why}")
    return messages


def first_login(home: Path | None = None) -> dict[str, str]:
    """Return the logins for ``hsmbridge aws --ready``: from ``NAME_FILE`` (secrets), else variables, else the home."""
    files = {}
    for name in LOGIN_VARIABLES:
        if file := path_setting(f"{name}_FILE"):
            files[name] = _read_secret(file)

    saved = read_login(home / LOGIN) if home else {}
    found = {name: files.get(name) or setting(name) or saved.get(name) for name in LOGIN_VARIABLES}

    # Never try the saved password for another user: that could lock the account.
    user = setting(USER)
    known_user = (saved | files).get(USER, user)
    if user and user.lower() != known_user.lower():
        found[USER] = user
        found[PASSWORD] = setting(PASSWORD)

    return {name: value for name, value in found.items() if value}


def _read_secret(file: Path) -> str:
    try:
        # A secret that `echo` made ends with a line break, which is no part of a password.
        return strip_bom_and_newline(decode_text(read(file)))
    except WrongEncoding as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{printable(file)} cannot be read: {error}.") from None


@contextmanager
def locked(file: Path) -> Iterator[None]:
    """Let one command at a time try a password of a saved login."""
    with closing(PathLock(file)) as lock:
        while not lock.try_lock():
            time.sleep(_LOCK_PAUSE)
        yield


def disable_password(file: Path, variable: str) -> None:
    """Rename the variable of a refused password in a saved login, so that it cannot lock the account."""
    with suppress(OSError):
        saved = _load(file)
        # Also where the line does not count: a shell may run it, and it might count once the others are disabled.
        _store(file, re.sub(rf"export[ \t]+(?={variable}=)", REFUSED, saved.text), saved.encoding)


def renew_login(home: Path | None, role: Role, name: str, password: bytes) -> None:
    """Update the saved login of a local home after its user's password has changed, and report that."""
    if home is None:
        return
    file = home / LOGIN
    if not is_file(file):
        return

    variable = PASSWORD_VARIABLES.get(role, PASSWORD)
    try:
        saved = _load(file)
        if role is Role.ADMIN:
            user = "admin"
        else:
            user = saved.variables.get(USER, "")
        if user.lower() != name.lower():
            return

        new = _with_value(saved, variable, password.decode("utf-8", "surrogateescape"))
        if new is None:
            if any(line.name == variable for line in saved.lines):
                _warn_of_old_password(file, variable, "hsmbridge cannot tell which line to change")
            return
        if new == saved.text:
            return
        _store(file, new, saved.encoding)
    except OSError as error:
        _warn_of_old_password(file, variable, f"it cannot be changed ({error.strerror})")
        return

    click.echo(
        f"hsmbridge: {printable(file)} has the new password now. "
        f"Terminals that have the old one get it with `{SHELL.read_script(file)}`.",
        err=True,
    )


def _with_value(saved: _Saved, variable: str, value: str) -> str | None:
    """Return the text with a new value in the lines that count, or else in the refused ones; None if that fails."""
    lines = lines_that_count(saved.lines, variable) or lines_that_count(saved.lines, variable, refused=True)
    if not any(line.span for line in lines):
        return None

    text = saved.text
    for line in reversed(lines):
        if line.span:
            assignment = POSIX.export(variable, value)
            if line.has_crlf:
                assignment = assignment.replace("\n", "\r\n")
            start, end = line.span
            text = text[:start] + assignment + text[end:]
    return text


def _warn_of_old_password(file: Path, variable: str, cause: str) -> None:
    click.echo(
        f"hsmbridge: {printable(file)} may still have the old password, since {cause}. "
        f"Change {variable} there yourself.",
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
    return next(filter(is_file, programs), None)
