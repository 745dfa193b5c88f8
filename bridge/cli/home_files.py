"""Files that let shells and JVMs find a home and the command ``hsmbridge``."""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Mapping
from contextlib import suppress
from importlib import metadata
from pathlib import Path

import click

from bridge.cli.file_io import read
from bridge.engine import Role
from bridge.quoting import for_shell, printable
from bridge.store.files import replace_file, write_new
from bridge.store.home import LOGIN
from bridge.text import decode_text, path_setting, setting, strip_bom_and_newline

ADMIN_PASSWORD, USER, PASSWORD = OF_LOGIN = "HSMBRIDGE_ADMIN_PASSWORD", "HSM_USER", "HSM_PASSWORD"
"""Variables that the file of a kept login sets."""

PASSWORD_OF = {Role.ADMIN: ADMIN_PASSWORD, Role.CRYPTO_USER: PASSWORD}

_VALUE = r"""((?:'[^']*'|"[^"]*"|[^\s'"])*)$"""
"""What follows ``export NAME=``, as :func:`write_login` quotes it."""


def write_login(path: Path, variables: Mapping[str, str]) -> None:
    """Write variables for POSIX shells to a new file, which only its owner can read; raises OSError.

    The file also puts ``hsmbridge`` on the ``PATH`` of a shell that does not find it, first, so that ``pip`` and
    ``python`` are those of its virtual environment too.
    """
    lines = [f"export {name}={shlex.quote(value)}" for name, value in variables.items()]
    if program := _installed_program():
        lines.append(f'command -v hsmbridge >/dev/null || export PATH={shlex.quote(str(program.parent))}:"$PATH"')
    write_new(path, "".join(f"{line}\n" for line in lines).encode("utf-8", "surrogateescape"))


def read_login(path: Path) -> dict[str, str]:
    """Return the variables that :func:`write_login` wrote; none if there is no such file."""
    if not path.exists():
        return {}
    text = path.read_bytes().decode("utf-8", "surrogateescape")
    found = re.findall(rf"^export (\w+)={_VALUE}", text, re.MULTILINE)
    return {name: "".join(shlex.split(value)) for name, value in found}


def first_login(home: Path | None = None) -> dict[str, str]:
    """Return the logins to the cluster that ``hsmbridge aws --ready`` makes.

    Files that ``NAME_FILE`` names, as containers get secrets, count most; then variables; then what the home keeps.
    """
    files = {
        name: strip_bom_and_newline(decode_text(read(file)))
        for name in OF_LOGIN
        if (file := path_setting(f"{name}_FILE"))
    }
    kept, user = read_login(home / LOGIN) if home else {}, setting(USER)
    given = {name: os.environ.get(name, "") for name in OF_LOGIN} | {USER: user}
    # The first user's password is not tried for another one, whom that could lock out.
    own = (USER, PASSWORD) if user and user.lower() != (kept | files).get(USER, user).lower() else ()
    found = {name: given[name] if name in own else files.get(name) or given[name] or kept.get(name) for name in given}
    return {name: value for name, value in found.items() if value}


def set_aside(file: Path, variable: str) -> None:
    """Rename a variable in the file of a kept login, so that a password that was refused locks nobody out."""
    with suppress(OSError):
        replace_file(file, file.read_bytes().replace(f"export {variable}=".encode(), f"REFUSED_{variable}=".encode()))


def renew_login(home: Path | None, role: Role, name: str, password: bytes) -> None:
    """Put a user's new password into the kept login of a home on this machine, if it has that user's; and say so."""
    if home is None or not (file := home / LOGIN).is_file():
        return
    variable = PASSWORD_OF.get(role, PASSWORD)
    try:
        old = file.read_bytes().decode("utf-8", "surrogateescape")
        user = "admin" if role is Role.ADMIN else read_login(file).get(USER, "")
        if user.lower() != name.lower():
            return
        line = f"export {variable}={shlex.quote(password.decode('utf-8', 'surrogateescape'))}"
        new = re.sub(f"^export {variable}={_VALUE}", lambda _: line, old, flags=re.MULTILINE)
        if new == old:
            return
        replace_file(file, new.encode("utf-8", "surrogateescape"))
    except OSError as error:
        why = f"{printable(file)} may still have the old password, since it cannot be changed ({error.strerror})."
        click.echo(f"hsmbridge: {why} Change {variable} there yourself.", err=True)
        return
    click.echo(
        f"hsmbridge: {printable(file)} has the new password now. Terminals that have the old one get it with "
        f"`. {for_shell(file)}`.",
        err=True,
    )


def write_command(home: Path) -> None:
    """Write into a new home where the command is, for a JVM that finds it neither on its PATH nor near its jar."""
    if program := _installed_program():
        write_new(home / "command", os.fsencode(program))


def _installed_program() -> Path | None:
    """Return where this installation has its command; None if it is not installed."""
    try:
        files = metadata.files("hsmbridge") or []
    except metadata.PackageNotFoundError:
        return None
    programs = (Path(os.path.normpath(file.locate())) for file in files if file.name == "hsmbridge")
    return next(filter(Path.is_file, programs), None)
