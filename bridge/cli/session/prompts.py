"""Read names, secrets and paths from the environment, or prompt for them."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

import click

from bridge.cli.session.login_file import LOGIN_VARIABLES, PASSPHRASE, PASSWORD, USER, kept_login, unusable_lines
from bridge.cli.session.selection import connection, home_of, hsm_home
from bridge.engine import HsmError
from bridge.engine.model.passwords import require_password
from bridge.store.disk.layout import KEYSTORE_PASSWORD
from bridge.system.streams import is_terminal
from bridge.text import MAX_TEXT_BYTES, setting, strip_bom_and_newline

Check = Callable[[str], object]
"""Raises HsmError for a value that breaks a rule."""


def ask(variable: str, prompt: str, check: Check = str) -> str:
    """Return the value of a variable, or prompt for it if the variable is empty or not set.

    Input that fails the check is asked for again.

    Raises:
        HsmError: the check's, if the variable fails it.
        click.UsageError: if a prompt is needed, and there is no terminal.
    """
    if value := setting(variable):
        check(value)
        return value
    return _prompt(variable, prompt, check)


def ask_secret(
    variable: str, prompt: str, *, new: bool | str = False, may_be_empty: bool = False, check: Check = str
) -> str:
    """Return a secret as :func:`ask` does, without echo.

    Args:
        new: the secret is typed twice; a string is the second prompt. From a variable, a new secret loses stray
            characters such as a trailing newline.
        may_be_empty: accept an empty secret. Otherwise an empty variable counts as not set.
    """
    value = os.environ.get(variable)
    if value and new:
        value = strip_bom_and_newline(value)
    if value or (may_be_empty and value is not None):
        check(value)
        return value

    empty = "" if may_be_empty else None
    return _prompt(variable, prompt, check, hide_input=True, confirmation_prompt=new, default=empty, show_default=False)


def _prompt(variable: str, prompt: str, check: Check, **settings: Any) -> str:
    hint = _saved_login_hint(variable)
    if not is_terminal(sys.stdin):
        raise click.UsageError(f"{variable} is not set, and standard input is not a terminal. {hint}".rstrip())
    _show_hint_once(hint)

    def validate(value: str) -> str:
        check(value)
        return value

    while True:
        try:
            return str(click.prompt(prompt, err=True, value_proc=validate, **settings))
        except HsmError as error:
            click.echo(error.message, err=True)


def _show_hint_once(hint: str) -> None:
    if not hint:
        return

    meta = click.get_current_context().meta
    if __name__ not in meta:
        meta[__name__] = True
        click.echo(hint, err=True)


def _saved_login_hint(variable: str) -> str:
    """Return why the kept login lacks a variable; empty if there is nothing to say."""
    if variable not in (*LOGIN_VARIABLES, KEYSTORE_PASSWORD):
        return ""
    home = _selected_home()
    if home is None:
        return ""

    # A crypto user's login needs both lines, whichever is asked for first.
    names = (USER, PASSWORD) if variable in (USER, PASSWORD) else (variable,)
    return " ".join(unusable_lines(home, names))


def _selected_home() -> Path | None:
    with suppress(HsmError, click.UsageError):
        return home_of(connection())
    return None


def _warn_of_unusable_lines(home: Path | None, *names: str) -> None:
    if home is not None:
        for message in unusable_lines(home, names):
            click.echo(f"hsmbridge: {message}", err=True)


def encode_password(secret: str) -> bytes:
    """Encode a password for the engine. Bytes from the environment that are not UTF-8 stay unchanged."""
    return secret.encode("utf-8", "surrogateescape")


def password_rule(name: str) -> Check:
    """Return the check for a new password of this user."""
    return lambda password: require_password(name, encode_password(password))


def ask_passphrase(home: Path | None = None) -> str:
    """Return the passphrase of a home, by default of the one that options and variables name."""
    home = home or hsm_home()
    if given := os.environ.get(PASSPHRASE) or kept_login(home).get(PASSPHRASE):
        return given

    _warn_of_unusable_lines(home, PASSPHRASE)
    return ask_secret(PASSPHRASE, f"Passphrase of {home}")


def ask_login(*, may_be_nobody: bool = False) -> tuple[str, str] | None:
    """Prompt for a crypto user's name and password, for a tool that reads the environment itself.

    Without a terminal, name the lines of the kept login that cannot be used.

    Returns:
        None if the environment has both, if there is no terminal, or if ``may_be_nobody`` and the name is empty.
    """
    if os.environ.get("HSM_USER") and os.environ.get("HSM_PASSWORD"):
        return None
    if not is_terminal(sys.stdin):
        _warn_of_unusable_lines(_selected_home(), USER, PASSWORD)
        return None

    if may_be_nobody and not os.environ.get("HSM_USER"):
        _show_hint_once(_saved_login_hint(USER))
        question = "Crypto user (empty if the program logs in itself)"
        name = str(click.prompt(question, default="", show_default=False, err=True))
        if not name:
            return None
    else:
        name = ask("HSM_USER", "Crypto user")

    return name, ask_secret("HSM_PASSWORD", f"Password of crypto user {name}")


def ask_path(prompt: str, default: Path | None = None) -> Path:
    """Prompt for a path, or read it from standard input. An empty line selects the default.

    Raises:
        click.UsageError: if the line is empty, and there is no default.
    """
    if is_terminal(sys.stdin):
        empty = "" if default else None
        text = click.prompt(prompt, default=empty, show_default=False, prompt_suffix=":", err=True)
    else:
        text = sys.stdin.readline(MAX_TEXT_BYTES)

    if text := str(text).strip():
        return Path(text)
    if default is None:
        raise click.UsageError(f"{prompt}: no path was given.")
    return default
