"""Names, secrets and paths that a command takes from the environment, or asks for."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

import click

from bridge.cli.connection import connection, home_of, hsm_home
from bridge.cli.login_file import LOGIN_VARIABLES
from bridge.engine import HsmError
from bridge.engine.users import require_password
from bridge.quoting import for_shell
from bridge.store.home import LOGIN
from bridge.text import setting, strip_bom_and_newline

Check = Callable[[str], object]
"""Raises HsmError for a value that breaks a rule."""


def ask(variable: str, prompt: str, check: Check = str) -> str:
    """Return the value of a variable or, if it is empty or not set, what the user types.

    A value in the variable that fails the check is refused with the check's HsmError. One that is typed is asked for
    again. Without a terminal to ask on, click.UsageError is raised.
    """
    if value := setting(variable):
        check(value)
        return value
    return _typed(variable, prompt, check)


def ask_secret(
    variable: str, prompt: str, *, new: bool | str = False, may_be_empty: bool = False, check: Check = str
) -> str:
    """Return a secret as :func:`ask` does; the terminal does not show what is typed.

    A ``new`` secret is being chosen: it is typed twice, and a string is the second prompt. It loses what a file or a
    command added to the variable. An empty variable counts as not set, unless the secret ``may_be_empty``.
    """
    value = os.environ.get(variable)
    if value and new:
        value = strip_bom_and_newline(value)
    if value or (may_be_empty and value is not None):
        check(value)
        return value
    empty = "" if may_be_empty else None
    return _typed(variable, prompt, check, hide_input=True, confirmation_prompt=new, default=empty, show_default=False)


def _typed(variable: str, prompt: str, check: Check, **how: Any) -> str:
    hint = _kept_login() if variable in LOGIN_VARIABLES else ""
    if not sys.stdin.isatty():
        raise click.UsageError(
            f"{variable} is not set, and standard input is no terminal to ask on.{hint and ' '}{hint}"
        )
    _say_once(hint)

    def checked(value: str) -> str:
        check(value)
        return value

    while True:
        try:
            return str(click.prompt(prompt, err=True, value_proc=checked, **how))
        except HsmError as error:
            click.echo(error.message, err=True)


def _say_once(hint: str) -> None:
    """Show a hint above the first question of a command."""
    if hint and __name__ not in (said := click.get_current_context().meta):
        said[__name__] = True
        click.echo(hint, err=True)


def _kept_login() -> str:
    """Return a sentence with the command that sets the login of the HSM, if it was kept; otherwise nothing."""
    with suppress(HsmError, click.UsageError):
        home = home_of(connection())
        if home is not None and (home / LOGIN).is_file():
            return f"`. {for_shell(home / LOGIN)}` sets the login that was kept for this HSM."
    return ""


def encode_password(secret: str) -> bytes:
    """Return a password as the engine takes it; bytes of the environment that are not UTF-8 stay as they are."""
    return secret.encode("utf-8", "surrogateescape")


def password_rule(name: str) -> Check:
    """Return the check of a new password for the user of that name."""
    return lambda password: require_password(name, encode_password(password))


def ask_passphrase(home: Path | None = None) -> str:
    """Return the passphrase of a home, by default of the one that options and variables name."""
    return ask_secret("HSMBRIDGE_PASSPHRASE", f"Passphrase of {home or hsm_home()}")


def ask_login(*, may_be_nobody: bool = False) -> tuple[str, str] | None:
    """Return the name and the password that a crypto user types, for a tool that reads the environment itself.

    Returns None if the environment has both, or there is no terminal. With ``may_be_nobody`` an empty name gives None
    too: the program logs in itself.
    """
    if (os.environ.get("HSM_USER") and os.environ.get("HSM_PASSWORD")) or not sys.stdin.isatty():
        return None
    if may_be_nobody and not os.environ.get("HSM_USER"):
        _say_once(_kept_login())
        question = "Crypto user (empty if the program logs in itself)"
        name = str(click.prompt(question, default="", show_default=False, err=True))
        if not name:
            return None
    else:
        name = ask("HSM_USER", "Crypto user")
    return name, ask_secret("HSM_PASSWORD", f"Password of crypto user {name}")


def ask_path(prompt: str, default: Path | None = None) -> Path:
    """Return the path that the user types, or the next line of standard input if that is no terminal.

    An empty line means the default; without one it is wrong usage.
    """
    if sys.stdin.isatty():
        text = click.prompt(prompt, default="" if default else None, show_default=False, prompt_suffix=":", err=True)
    else:
        text = sys.stdin.readline()
    if text := str(text).strip():
        return Path(text)
    if default is None:
        raise click.UsageError(f"{prompt}: no path was given.")
    return default
