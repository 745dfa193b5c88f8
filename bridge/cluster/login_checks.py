"""Checks and error messages of a cluster for logins, activation and new users."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing, suppress
from pathlib import Path

from bridge.engine import Hsm, HsmError, ReturnCode, Role
from bridge.engine.errors import NO_FINDING
from bridge.engine.findings.rules.refusals import restated
from bridge.engine.model.passwords import password_is_right
from bridge.engine.model.users import FIRST_ADMIN
from bridge.quoting import for_shell
from bridge.store import open_home
from bridge.store.disk.layout import (
    CERTIFICATE,
    CUSTOMER_CA,
    IDENTITY,
    LOGIN,
    clusters_in,
    options_for_hsm,
    outer_home,
)
from bridge.store.disk.sqlite import DATABASE
from bridge.system.path_checks import exists, is_dir, is_file
from bridge.system.shells import SHELL

WHICH_HSM = " This is the HSM in "
"""Begins what :func:`login_error` adds to a message."""


class NotActivated(HsmError):
    """No login is possible yet, because the admin has no password."""

    def __init__(self, home: Path) -> None:
        super().__init__(
            ReturnCode.PIN_INCORRECT,
            f"The HSM in {home} was not activated yet, and has no users who can log in: "
            f"first give its admin a password with `hsmbridge cluster activate{options_for_hsm(home)}`.",
        )


def login_error(error: HsmError, home: Path, hsms: Sequence[Hsm], is_owner: bool) -> HsmError:
    """Add the home to the error of a failed login: people have several HSMs, with similar passwords."""
    if any(hsm.has_user(Role.UNACTIVATED_ADMIN, FIRST_ADMIN) for hsm in hsms):
        return NotActivated(home)

    hint = ""
    if is_owner and is_file(SHELL.script(home / LOGIN)):
        hint = f"; `{SHELL.read_script(home / LOGIN)}` sets the login that was kept there"
    return restated(error, message=f"{error.message}{WHICH_HSM}{home}{hint}.")


def require_initialized(home: Path) -> None:
    """Check that a cluster may be activated.

    Raises:
        HsmError: ``ACTION_PROHIBITED`` for a cluster of AWS's API before ``initialize-cluster``.
    """
    identity = home / IDENTITY
    if is_dir(identity) and not any(exists(identity / name) for name in (CUSTOMER_CA, CERTIFICATE)):
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            "The cluster has not been initialized: "
            "sign its certificate first, and give it to `aws cloudhsmv2 initialize-cluster`. "
            "Clients know the cluster by it.",
        )


def require_same_password(hsms: Sequence[Hsm], role: Role, name: str, password: bytes) -> None:
    """Check the password for creating a user whom only some of the HSMs have.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if one of them has the user with another password.
    """
    users = {hsm: hsm.find_user(role, name.lower()) for hsm in hsms}
    if None not in users.values():
        return

    for hsm, user in users.items():
        if user is not None and not password_is_right(user.password, password):
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"HSM {hsm.membership.identifier} has the {role} {name!r} with another password, "
                "and others miss this user: give that password, or delete the user first.",
                finding=NO_FINDING,
            )


def require_own_password(home: Path, hsms: Sequence[Hsm], role: Role, name: str, password: bytes) -> None:
    """Refuse the password of another home's HSM without counting it, so that a mix-up locks no account.

    This reveals which passwords are right, so call it only for the owner of the folders.

    Raises:
        HsmError: ``PIN_INCORRECT`` if the password is wrong here, and right in a neighbouring home.
    """
    others = _neighbours(home)
    if not hsms or not others:
        return
    if any(_is_right(hsm, role, name, password) for hsm in hsms):
        return
    other = _home_with_password(others, role, name, password)
    if other is None:
        return

    remedy = ""
    if not any(hsm.has_user(role, name.lower()) for hsm in hsms):
        create = f"hsmbridge user create --username {for_shell(name)} --role {role.value}{options_for_hsm(home)}"
        remedy = f": there is no such user, and `{create}` makes one"
    raise HsmError(
        ReturnCode.PIN_INCORRECT,
        f"This is the password of the {role.value} {name!r} of another HSM, that in {other}. "
        f"It was not tried here{remedy}.",
    )


def _home_with_password(homes: Sequence[Path], role: Role, name: str, password: bytes) -> Path | None:
    for home in homes:
        # Skip a home that cannot be opened, such as one with a passphrase.
        with suppress(HsmError), closing(open_home(home)) as hsm:
            if _is_right(hsm, role, name, password):
                return home
    return None


def _neighbours(home: Path) -> list[Path]:
    top = outer_home(home)

    folders = []
    if exists(top / DATABASE):
        folders.append(top)
    folders.extend(clusters_in(top).values())
    return [folder for folder in folders if folder != home]


def _is_right(hsm: Hsm, role: Role, name: str, password: bytes) -> bool:
    user = hsm.find_user(role, name.lower())
    return user is not None and password_is_right(user.password, password)
