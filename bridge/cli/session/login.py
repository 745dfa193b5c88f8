"""Open sessions for commands, and log in."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, nullcontext, suppress
from dataclasses import dataclass, field
from functools import partial
from itertools import chain
from pathlib import Path
from typing import TYPE_CHECKING, cast

import click

from bridge.cli.session import login_file
from bridge.cli.session.cluster_home import find_home
from bridge.cli.session.command_state import command_state
from bridge.cli.session.findings import command_place, note_command, note_finding, note_login, recording_errors
from bridge.cli.session.login_file import ADMIN_PASSWORD, PASSWORD, PASSWORD_VARIABLES, USER
from bridge.cli.session.prompts import ask, ask_passphrase, ask_secret, encode_password, password_rule
from bridge.cli.session.selection import DEFAULT_HSM, Connection, connection, home_of, named_cluster, tree_cli
from bridge.cluster import Cluster
from bridge.cluster.login_checks import WHICH_HSM, NotActivated
from bridge.engine import HsmError, ReturnCode, Role, Session, SessionRules
from bridge.engine.errors import NO_FINDING
from bridge.engine.findings.strict_mode import strictness_from_env
from bridge.engine.limits import MAX_FAILED_LOGINS
from bridge.engine.model.passwords import is_utf_8
from bridge.locate.config_file import ConfigFile
from bridge.locate.default_hsm import config_path
from bridge.locate.runs import named_run
from bridge.quoting import printable
from bridge.store.disk.layout import CLUSTERS, LOGIN, default_home
from bridge.system.streams import is_terminal
from bridge.text import setting

if TYPE_CHECKING:
    from bridge.client.target import Target
    from bridge.server.client import RemoteSession

_ROLE = "CLOUDHSM_ROLE"
_PIN = "CLOUDHSM_PIN"
_PASSWORDS = ("DESTINATION_CLOUDHSM_PIN", _PIN, ADMIN_PASSWORD, PASSWORD)


@dataclass(frozen=True)
class Credentials:
    """A user and a password. ``saved_in`` is the file of a home that it came from."""

    role: Role
    name: str
    password: bytes = field(repr=False)
    saved_in: Path | None = None

    def log_in(self, session: Session, mfa_signature: bytes | None = None) -> None:
        """Log in. A saved password that is refused is not tried again, and never locks the account.

        Raises:
            HsmError: as :meth:`Session.login`. With ``PIN_INCORRECT``, the message says where the password came from.
        """
        command_state().has_tried_login = True
        if self.saved_in is None:
            self._try(session, mfa_signature)
            return

        # Commands that run side by side would each try an old password before the first has disabled it.
        with login_file.locked(self.saved_in):
            self._require_safe_attempt(session, self.saved_in, has_second_factor=mfa_signature is not None)
            self._try(session, mfa_signature)

    def _require_safe_attempt(self, session: Session, file: Path, *, has_second_factor: bool) -> None:
        """Refuse to send a saved password where that must fail, or where one more failure would lock the account."""
        variable = PASSWORD_VARIABLES[self.role]
        not_tried = f"The password in {printable(file)} was not tried, because"
        if encode_password(login_file.read_login(file).get(variable, "")) != self.password:
            why = f"{not_tried} another command has just changed that file: run this command again."
            raise HsmError(ReturnCode.USER_NOT_LOGGED_IN, why, finding=NO_FINDING)

        for user in session.users():
            if (user.role, user.name) != (self.role, self.name.lower()):
                continue
            if user.mfa and not has_second_factor:
                why = (
                    f"{not_tried} the {user.role.value} {user.name!r} has a second factor: in `hsmbridge interactive`, "
                    f"type `login --username {user.name} --role {user.role.value} mfa-token-sign --token FILE`."
                )
                raise HsmError(ReturnCode.USER_NOT_LOGGED_IN, why, finding=NO_FINDING)
            if user.failures == MAX_FAILED_LOGINS - 1:
                why = (
                    f"{not_tried} one more wrong password would lock the {user.role.value} {user.name!r}: "
                    f"set {self._variables} for one command."
                )
                raise HsmError(ReturnCode.USER_NOT_LOGGED_IN, why, finding=NO_FINDING)

    def _try(self, session: Session, mfa_signature: bytes | None) -> None:
        try:
            session.login(self.role, self.name, self.password, mfa_signature)
        except HsmError as error:
            source = self.saved_in or _variable_of(self.password)
            if error.code is not ReturnCode.PIN_INCORRECT or isinstance(error, NotActivated) or source is None:
                raise

            # A password in another encoding cannot lock the account, and may be right once its file is converted.
            if self.saved_in and is_utf_8(self.password):
                variable = PASSWORD_VARIABLES[self.role]
                login_file.disable_password(self.saved_in, variable)
                # The HSM's own remedy is to load that very file.
                why = error.message.partition(WHICH_HSM)[0]
                raise HsmError(
                    error.code,
                    f"{why} The password came from {printable(self.saved_in)}, and is not tried again: "
                    f"set {self._variables}, or write `export {variable}=…` into that file.",
                ) from None
            raise HsmError(error.code, f"{error.message} The password came from {source}.") from None

    @property
    def _variables(self) -> str:
        return ADMIN_PASSWORD if self.role is Role.ADMIN else f"{PASSWORD} and {USER}"


def _variable_of(password: bytes) -> str | None:
    """Return the variable that holds a password, alone or after ``user:``; None if the password was typed."""
    text = password.decode("utf-8", "surrogateescape")
    if not text:
        return None

    for name in _PASSWORDS:
        value = os.environ.get(name, "")
        if text in (value, value.partition(":")[2]):
            return name
    return None


class InteractiveSession:
    """The sessions that the commands of interactive mode share: one for each cluster, each with its own login.

    A command's cluster is the one of its ``--cluster-id``, or else that of ``where``.
    """

    def __init__(self, where: Connection, stack: ExitStack) -> None:
        """Open the first session, unless the commands have to name their cluster. All sessions end with ``stack``."""
        self.where = where
        self.first_home = home_of(where)
        self.logs_in_by_cluster = False  # whether a `login` has had --cluster-id
        self._stack = stack
        self._sessions: dict[Target | Path | str | None, Session] = {}
        self._roles: dict[Session, Role | None] = {}

        if where.config is None or where.cluster is not None or len(ConfigFile(where.config).clusters()) < 2:
            self.session_at(None)

    @property
    def session(self) -> Session:
        """The session of the current command."""
        return self.session_at(named_cluster())

    @property
    def home(self) -> Path | None:
        """The home of the current command; None if a daemon has the HSM."""
        return self._home_at(named_cluster())

    @property
    def role(self) -> Role | None:
        """The role of the latest ``login`` to the current command's cluster; None after ``logout``."""
        return self._roles.get(self.session)

    @role.setter
    def role(self, role: Role | None) -> None:
        self._roles[self.session] = role
        self.logs_in_by_cluster |= named_cluster() is not None

    def session_at(self, cluster: str | None) -> Session:
        """Return the session with a cluster, or for None with the HSM of ``where``; open it on first use.

        Raises:
            HsmError: as :func:`open_session`.
        """
        where = self.where._replace(cluster=cluster or self.where.cluster)
        key = tree_target(where) or self._home_at(cluster) or where.cluster
        if key not in self._sessions:
            self._sessions[key] = self._open(where)
        return self._sessions[key]

    def _home_at(self, cluster: str | None) -> Path | None:
        if cluster is None:
            return self.first_home
        return home_of(self.where._replace(cluster=cluster))

    def _open(self, where: Connection) -> Session:
        with ExitStack() as opening:
            session = opening.enter_context(open_session(where))

            # Only the daemon knows whether an identifier names a cluster that is open already.
            if where.endpoint is not None:
                for known in self._sessions.values():
                    if _home_at_daemon(known) == _home_at_daemon(session):
                        return known

            self._stack.push(opening.pop_all())
        return session


def _home_at_daemon(session: Session) -> str:
    return cast("RemoteSession", session).cluster_home()


def interactive_session() -> InteractiveSession | None:
    """Return the shared session in interactive mode, otherwise None."""
    found: InteractiveSession | None = click.get_current_context().find_root().obj
    return found


def local_home() -> Path | None:
    """Return the resolved home of the command's HSM, or None if a daemon has the HSM."""
    interactive = interactive_session()
    if interactive:
        return interactive.home
    return home_of(connection())


def open_cluster(home: Path) -> closing[Cluster]:
    """Open a cluster for a block, prompting for its passphrase if needed."""
    return closing(Cluster(home, partial(ask_passphrase, home)))


def tree_target(where: Connection) -> Target | None:
    """Return the cluster that a tree's file names; None outside a tree.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the file lacks the cluster, or has several and none is named;
            ``FUNCTION_FAILED`` if the file is missing or unusable.
    """
    component = tree_cli()
    if component is None:
        return None

    from bridge.client.configuration import Configuration  # other commands need not load it

    return Configuration(component, where.config).target(where.cluster)


@contextmanager
def open_session(where: Connection = DEFAULT_HSM) -> Iterator[Session]:
    """Open a session, without a login, in a folder or at a daemon, and record the command in it."""
    with _connect(where) as session:
        note_command(session)
        yield session


@contextmanager
def _connect(where: Connection) -> Iterator[Session]:
    command_state().has_connected = True
    place = command_place()
    if target := tree_target(where):
        with closing(target.connect(place)) as remote, _delivering_records(remote):
            yield remote
        return

    min_hsms = None
    repeats = True
    with suppress(HsmError):  # an unusable configuration file leaves these defaults
        file = ConfigFile(config_path())
        min_hsms = file.min_hsms(where.cluster)
        repeats = file.repeats(where.cluster)

    if where.endpoint is not None:
        from bridge.server.client import connect  # local commands need not load it

        remote = connect(
            where.endpoint,
            ca=where.ca,
            certificate=where.certificate,
            key=where.key,
            cluster=where.cluster,
            min_hsms=min_hsms,
            failures="client",
            place=place,
        )
        with closing(remote), _delivering_records(remote):
            yield remote
        return

    with open_cluster(find_home(where.cluster)) as cluster:
        rules = SessionRules(
            min_hsms=min_hsms, repeats=repeats, as_aws=strictness_from_env(), run=named_run(), place=place
        )
        yield cluster.open_session(rules)


@contextmanager
def _delivering_records(session: Session) -> Iterator[None]:
    """Log in after a block that has recorded something without a login: a daemon drops what strangers record."""
    try:
        yield
    finally:
        state = command_state()
        has_variables = os.environ.get(_PIN) or (os.environ.get(USER) and os.environ.get(PASSWORD))
        if session in state.with_records and has_variables and not state.has_tried_login:
            with suppress(HsmError, click.UsageError):  # the command's own result matters more
                credentials(Role.CRYPTO_USER, None).log_in(session)


def bare_session() -> AbstractContextManager[Session]:
    """Provide the interactive session, or else a new one, without recording the command."""
    if interactive := interactive_session():
        command_state().has_connected = True
        return nullcontext(interactive.session)
    return _connect(connection())


@contextmanager
def session_without_login() -> Iterator[Session]:
    """Provide the interactive session, or else a new one. The command and its error are recorded in it."""
    with bare_session() as session, recording_errors(session):
        note_command(session)
        yield session


@contextmanager
def session_with_login(default: Role, *, only: bool = False) -> Iterator[Session]:
    """Provide a session that is logged in: the interactive one, or else a new one.

    The role is ``default`` unless the environment names one. With ``only``, a login with another role is ignored.
    """
    with session_without_login() as session:
        if not interactive_session():
            if only and setting(_ROLE).lower() != default.value:
                login = own_credentials(default, local_home())
            else:
                login = credentials(default, local_home())
            login.log_in(session)
            note_login(session)
        elif aws_login_role() is None:  # the HSM's own remedy names variables, which log nobody in here
            why = f"No user is logged in to this session: log in with `login --username NAME --role {default.value}`."
            raise HsmError(ReturnCode.USER_NOT_LOGGED_IN, why)
        yield session


def aws_login_role() -> Role | None:
    """Return the role that AWS's cloudhsm-cli would have: from ``login`` if interactive, else from its variables."""
    if interactive := interactive_session():
        return interactive.role
    if not os.environ.get(_PIN):
        return None
    if setting(_ROLE).lower() == Role.ADMIN.value:
        return Role.ADMIN
    return Role.CRYPTO_USER


def own_login_role() -> Role | None:
    """Return a role in which a single command can log in without a prompt, and without AWS's variables."""
    if interactive_session() or tree_cli() or os.environ.get(_PIN):
        return None

    given = (role for role, variable in PASSWORD_VARIABLES.items() if os.environ.get(variable))
    kept = (role for role in PASSWORD_VARIABLES if kept_credentials(role, local_home()))
    return next(chain(given, kept), None)


@contextmanager
def login_session(role: Role = Role.CRYPTO_USER, where: Connection | None = None) -> Iterator[tuple[Session, str]]:
    """Log in for one of hsmbridge's own commands; yield the session and the user's name.

    The user is admin, or the crypto user of ``HSM_USER`` or of the kept login.
    """
    with open_session(where or connection()) as session:
        home = home_of(where) if where else local_home()
        login = own_credentials(role, home)
        login.log_in(session)
        yield session, login.name.lower()


def kept_credentials(role: Role, home: Path | None) -> Credentials | None:
    """Return the login that a local home keeps; None if the environment gives a password, or another user."""
    variable = PASSWORD_VARIABLES[role]
    if home is None or os.environ.get(variable) or os.environ.get(f"{variable}_FILE"):
        return None

    kept = login_file.kept_login(home)
    name = "admin"
    if role is not Role.ADMIN:
        name = kept.get(USER, "")
        given = setting(USER)
        if not given and setting(_ROLE).lower() != Role.ADMIN.value:
            given = setting(_PIN).partition(":")[0]
        if given.lower() not in ("", name.lower()):
            return None

    if not name or not kept.get(variable):
        return None
    return Credentials(role, name, encode_password(kept[variable]), home / LOGIN)


def credentials(default: Role, home: Path | None, prefix: str = "") -> Credentials:
    """Return the login from ``CLOUDHSM_ROLE`` and ``CLOUDHSM_PIN``, or else that of hsmbridge's own commands.

    Args:
        default: the role if none is set.
        home: the one whose kept login applies; None if a daemon has the HSM.
        prefix: of both variables; ``DESTINATION_`` for the target of a replication.

    Raises:
        click.UsageError: if a variable is malformed, or a prompt is needed and there is no terminal.
        HsmError: ``USER_NOT_LOGGED_IN`` in a tree, without ``CLOUDHSM_PIN``.
    """
    role_variable = prefix + _ROLE
    text = setting(role_variable) or default.value
    if text.lower() not in (Role.ADMIN.value, Role.CRYPTO_USER.value):
        raise click.UsageError(f"{role_variable} must be admin or crypto-user, not {text!r}.")
    role = Role(text.lower())

    pin_variable = prefix + _PIN
    pin = os.environ.get(pin_variable)
    if not pin:
        if tree_cli():  # AWS's cloudhsm-cli knows no other variable, and asks only in interactive mode
            raise HsmError(
                ReturnCode.USER_NOT_LOGGED_IN,
                f"This command needs a login: set {role_variable}, and {pin_variable} to user:password.",
            )
        return own_credentials(role, home)

    name, colon, password = pin.partition(":")
    if not name or not colon:
        raise click.UsageError(f"{pin_variable} must be a user name, a colon, and the password.")
    return Credentials(role, name, encode_password(password))


def own_credentials(role: Role, home: Path | None) -> Credentials:
    """Return the login of admin or of a crypto user: from hsmbridge's variables, the kept login or a prompt."""
    if kept := kept_credentials(role, home):
        return kept

    variable = PASSWORD_VARIABLES[role]

    # `hsmbridge aws --ready` generates the passwords of its cluster, so the user cannot type them.
    known = {}
    if home and home.parent == default_home().resolve() / CLUSTERS:
        known = login_file.first_login(home)

    if role is Role.ADMIN:
        name = "admin"
        prompt = "Password of admin"
    else:
        name = known.get(USER) or ask(USER, "Crypto user")
        prompt = f"Password of crypto user {name}"

    saved_in = None
    if home and variable in known and not os.environ.get(variable):
        password = known[variable]
        if login_file.read_login(home / LOGIN).get(variable) == password:
            saved_in = home / LOGIN
    else:
        password = ask_secret(variable, prompt)
    return Credentials(role, name, encode_password(password), saved_in)


def new_password(name: str, option: str | None) -> bytes:
    """Return a user's new password: from an option, from a variable, or typed twice."""
    check = password_rule(name)
    new = option or ask_secret("HSMBRIDGE_NEW_PASSWORD", "Enter password", new="Confirm password", check=check)
    return encode_password(new)


def named_credentials(session: Session, role: Role, name: str, option: str | None) -> Credentials:
    """Return a user's login, with the password from an option, this user's variables, the kept login or a prompt.

    Raises:
        click.UsageError: if it has to be typed, and there is no terminal.
    """
    if password := option or _password_from_environment(role, name.lower()):
        return Credentials(role, name, encode_password(password))

    kept = kept_credentials(role, local_home())
    if kept and kept.name.lower() == name.lower():
        note_finding(session, "own-options", "a login with the kept password")
        return kept

    if not is_terminal(sys.stdin):
        raise click.UsageError("--password is not given, and standard input is not a terminal.")
    typed = click.prompt("Enter password", hide_input=True, err=True)
    return Credentials(role, name, encode_password(typed))


def _password_from_environment(role: Role, name: str) -> str | None:
    user, _, password = os.environ.get(_PIN, "").partition(":")
    if user.lower() == name and (setting(_ROLE) or role.value).lower() == role.value:
        return password

    if role is Role.ADMIN:
        own = "admin"
    else:
        own = setting(USER).lower()
    if name != own:
        return None
    return os.environ.get(PASSWORD_VARIABLES.get(role, PASSWORD))
