"""Checks and error messages of a cluster for logins, activation and new users."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing, suppress
from pathlib import Path

from bridge.engine import Hsm, HsmError, ReturnCode, Role
from bridge.engine.model.passwords import password_is_right
from bridge.engine.model.users import FIRST_ADMIN
from bridge.quoting import for_shell
from bridge.store import open_home
from bridge.store.disk.layout import CERTIFICATE, CLUSTERS, CUSTOMER_CA, IDENTITY, LOGIN, clusters_in, options_for_hsm
from bridge.store.disk.sqlite import DATABASE


class NotActivated(HsmError):
    """No login is possible yet, because the admin has no password."""

    def __init__(self, home: Path) -> None:
        super().__init__(
            ReturnCode.PIN_INCORRECT,
            f"The HSM in {home} was not activated yet, and has no users who can log in: first give its admin a "
            f"password with `hsmbridge cluster activate{options_for_hsm(home)}`.",
        )


def login_error(error: HsmError, home: Path, hsms: Sequence[Hsm], is_owner: bool) -> HsmError:
    """Add the home to the error of a failed login: people have several HSMs, with similar passwords."""
    if any(hsm.has_user(Role.UNACTIVATED_ADMIN, FIRST_ADMIN) for hsm in hsms):
        return NotActivated(home)
    hint = f"; `. {for_shell(home / LOGIN)}` sets the login that was kept there"
    has_login = is_owner and (home / LOGIN).is_file()
    return HsmError(error.code, f"{error.message} This is the HSM in {home}{hint if has_login else ''}.")


def require_initialized(home: Path) -> None:
    """Refuse to activate a cluster of AWS's API before ``initialize-cluster``."""
    identity = home / IDENTITY
    if identity.is_dir() and not any((identity / name).exists() for name in (CUSTOMER_CA, CERTIFICATE)):
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            "The cluster has not been initialized: sign its certificate first, and give it to "
            "`aws cloudhsmv2 initialize-cluster`. Clients know the cluster by it.",
        )


def require_same_password(hsms: Sequence[Hsm], role: Role, name: str, password: bytes) -> None:
    """Refuse to create a user whom some of the HSMs have with another password: ``ARGUMENTS_BAD``."""
    users = {hsm: hsm.find_user(role, name.lower()) for hsm in hsms}
    for hsm, user in users.items() if None in users.values() else ():
        if user is not None and not password_is_right(user.password, password):
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"HSM {hsm.membership.identifier} has the {role} {name!r} with another password, and "
                "others miss this user: give that password, or delete the user first.",
            )


def require_own_password(home: Path, hsms: Sequence[Hsm], role: Role, name: str, password: bytes) -> None:
    """Refuse the password of another home's HSM without counting it, so that a mix-up locks no account.

    This reveals which passwords are right, so call it only for the owner of the folders. Raises ``PIN_INCORRECT``.
    """
    others = _neighbours(home)
    if not (hsms and others) or any(_is_right(hsm, role, name, password) for hsm in hsms):
        return
    for other in others:
        # Skip a home that cannot be opened, such as one with a passphrase.
        with suppress(HsmError), closing(open_home(other)) as hsm:
            if _is_right(hsm, role, name, password):
                break
    else:
        return
    exists = any(hsm.has_user(role, name.lower()) for hsm in hsms)
    create = f"hsmbridge user create --username {for_shell(name)} --role {role.value}{options_for_hsm(home)}"
    remedy = "" if exists else f": there is no such user, and `{create}` makes one"
    raise HsmError(
        ReturnCode.PIN_INCORRECT,
        f"This is the password of the {role.value} {name!r} of another HSM, that in {other}. "
        f"It was not tried here{remedy}.",
    )


def _neighbours(home: Path) -> list[Path]:
    top = home.parent.parent if home.parent.name == CLUSTERS else home
    folders = [top, *clusters_in(top).values()] if (top / DATABASE).exists() else clusters_in(top).values()
    return [folder for folder in folders if folder != home]


def _is_right(hsm: Hsm, role: Role, name: str, password: bytes) -> bool:
    user = hsm.find_user(role, name.lower())
    return user is not None and password_is_right(user.password, password)
