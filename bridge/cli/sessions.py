"""Open sessions for commands, and log in."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, closing, contextmanager, nullcontext, suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

import click

from bridge.cli.additions import note_command, note_login
from bridge.cli.cluster_home import find_home
from bridge.cli.connection import DEFAULT_HSM, Connection, connection, home_of
from bridge.cli.login_file import (
    ADMIN_PASSWORD,
    PASSWORD,
    PASSWORD_VARIABLES,
    USER,
    disable_password,
    first_login,
    read_login,
)
from bridge.cli.prompts import ask, ask_passphrase, ask_secret, encode_password, password_rule
from bridge.cluster import Cluster
from bridge.cluster.login_checks import NotActivated
from bridge.engine import HsmError, ReturnCode, Role, Session, SessionRules
from bridge.engine.strictness import strictness_from_env
from bridge.locate.config_file import ConfigFile
from bridge.locate.default_hsm import config_path
from bridge.store.home import CLUSTERS, LOGIN, default_home
from bridge.text import setting

_ROLE = "CLOUDHSM_ROLE"
_PIN = "CLOUDHSM_PIN"
_PASSWORDS = ("DESTINATION_CLOUDHSM_PIN", _PIN, ADMIN_PASSWORD, PASSWORD)


@dataclass(frozen=True)
class Credentials:
    """The user who logs in, and the password; ``kept_in`` is the file of the first start, if that has it."""

    role: Role
    name: str
    password: bytes = field(repr=False)
    kept_in: Path | None = None

    def log_in(self, session: Session, mfa_signature: bytes | None = None) -> None:
        """Log in to a session; a refusal says which variable a wrong password came from."""
        try:
            session.login(self.role, self.name, self.password, mfa_signature)
        except HsmError as error:
            source = self.kept_in or _variable_of(self.password)
            if error.code is not ReturnCode.PIN_INCORRECT or isinstance(error, NotActivated) or source is None:
                raise
            if self.kept_in:
                disable_password(self.kept_in, PASSWORD_VARIABLES[self.role])
                source = f"the cluster's first start, and is not tried again: set {PASSWORD_VARIABLES[self.role]}"
            raise HsmError(error.code, f"{error.message} The password came from {source}.") from None


def _variable_of(password: bytes) -> str | None:
    """Return the variable that has a password, with a name in front of it or not; None if it was typed."""
    text = password.decode("utf-8", "surrogateescape")
    values = ((name, os.environ.get(name, "")) for name in _PASSWORDS)
    return next((name for name, value in values if text and text in (value, value.partition(":")[2])), None)


@dataclass(frozen=True)
class Kept:
    """The session of the interactive mode, which all its commands share.

    ``home`` is the HSM's folder, resolved, if it is on this machine.
    """

    session: Session
    where: Connection = DEFAULT_HSM
    home: Path | None = None


def kept() -> Kept | None:
    """Return the session of the interactive mode; None outside it."""
    found: Kept | None = click.get_current_context().find_root().obj
    return found


def home_here() -> Path | None:
    """Return the home of the HSM that a command is for, resolved; None if a daemon has it."""
    stays = kept()
    return stays.home if stays else home_of(connection())


@contextmanager
def opened(where: Connection = DEFAULT_HSM) -> Iterator[Session]:
    """Open a session for the block; nobody is logged in to it.

    Raises as :func:`bridge.store.open_home` and :func:`bridge.server.client.connect`.
    """
    least, repeats = None, True
    # Without a usable configuration file, these stay.
    with suppress(HsmError):
        file = ConfigFile(config_path())
        least, repeats = file.min_hsms(where.cluster), file.repeats(where.cluster)
    if where.endpoint is not None:
        # Imported here, because commands without a daemon do not need it.
        from bridge.server.client import connect

        with closing(connect(**where._asdict(), min_hsms=least)) as remote:
            note_command(remote)
            yield remote
        return
    home = find_home(where.cluster)
    with closing(Cluster(home, partial(ask_passphrase, home))) as cluster:
        session = cluster.open_session(SessionRules(min_hsms=least, repeats=repeats, as_aws=strictness_from_env()))
        note_command(session)
        yield session


def anybody() -> AbstractContextManager[Session]:
    """Give a session that needs no login."""
    if stays := kept():
        note_command(stays.session)
    return nullcontext(stays.session) if stays else opened(connection())


@contextmanager
def logged_in(default: Role, *, only: bool = False) -> Iterator[Session]:
    """Give a session for the block, with a login.

    In interactive mode it is the login that the user has made, and the HSM refuses what that may not do. The role is
    ``default`` if the environment names none. With ``only``, a login of another role in the environment is passed over.
    """
    with anybody() as session:
        if not kept():
            passed_over = only and setting(_ROLE).lower() != default.value
            given = _own_credentials(default) if passed_over else credentials(default)
            given.log_in(session)
            note_login(session)
        yield session


@contextmanager
def login_session(role: Role = Role.CRYPTO_USER, where: Connection | None = None) -> Iterator[tuple[Session, str]]:
    """Log in the user admin, or the crypto user of ``HSM_USER``, for the block; give the user's name too."""
    with opened(where or connection()) as session:
        given = _own_credentials(role, where)
        given.log_in(session)
        yield session, given.name.lower()


def credentials(default: Role, prefix: str = "") -> Credentials:
    """Return who logs in: what ``CLOUDHSM_PIN`` says, or else hsmbridge's own variables or the user.

    The role is ``default`` if ``CLOUDHSM_ROLE`` is not set. For the second cluster of a copy, these two variables have
    the prefix ``DESTINATION_``.
    """
    text = setting(prefix + _ROLE) or default.value
    if text.lower() not in (Role.ADMIN.value, Role.CRYPTO_USER.value):
        raise click.UsageError(f"{prefix + _ROLE} is admin or crypto-user, not {text!r}.")
    role = Role(text.lower())
    if not (pin := os.environ.get(prefix + _PIN)):
        return _own_credentials(role)
    name, colon, password = pin.partition(":")
    if not name or not colon:
        raise click.UsageError(f"{prefix + _PIN} is a user's name, a colon, and the password.")
    return Credentials(role, name, encode_password(password))


def _own_credentials(role: Role, where: Connection | None = None) -> Credentials:
    """Return the user admin, or the crypto user of ``HSM_USER``, with the password of the variable or the terminal."""
    home, variable = home_of(where) if where else home_here(), PASSWORD_VARIABLES[role]
    # Nobody has typed the passwords of the cluster that `hsmbridge aws --ready` makes.
    known = first_login(home) if home and home.parent == default_home().resolve() / CLUSTERS else {}
    name = "admin" if role is Role.ADMIN else known.get(USER) or ask(USER, "Crypto user")
    if home and variable in known and not os.environ.get(variable):
        is_kept = read_login(home / LOGIN).get(variable) == known[variable]
        return Credentials(role, name, encode_password(known[variable]), home / LOGIN if is_kept else None)
    who = name if role is Role.ADMIN else f"crypto user {name}"
    return Credentials(role, name, encode_password(ask_secret(variable, f"Password of {who}")))


def new_password(name: str, option: str | None) -> bytes:
    """Return the password that a command sets for a user: of an option, of a variable, or typed twice."""
    check = password_rule(name)
    new = option or ask_secret("HSMBRIDGE_NEW_PASSWORD", "Enter password", new="Confirm password", check=check)
    return encode_password(new)


def login_password(role: Role, name: str, option: str | None) -> bytes:
    """Return the password of a user who logs in: of an option, of the variables if they are that user's, or typed."""
    password = option or _known_password(role, name.lower())
    if password is None:
        if not sys.stdin.isatty():
            raise click.UsageError("--password is not given, and standard input is no terminal to ask on.")
        password = click.prompt("Enter password", hide_input=True, err=True)
    return encode_password(str(password))


def _known_password(role: Role, name: str) -> str | None:
    user, _, password = os.environ.get(_PIN, "").partition(":")
    if user.lower() == name and (setting(_ROLE) or role.value).lower() == role.value:
        return password
    own = "admin" if role is Role.ADMIN else setting(USER).lower()
    return os.environ.get(PASSWORD_VARIABLES.get(role, PASSWORD)) if name == own else None
