"""``user``: users, their passwords, second factors and approvers' keys."""

from __future__ import annotations

from functools import partial
from pathlib import Path

import click

from bridge.cli.cloudhsm_cli import replicate
from bridge.cli.cloudhsm_cli.command_classes import group
from bridge.cli.cloudhsm_cli.common_options import approval_option, password_option, user_options
from bridge.cli.cloudhsm_cli.login import SIGNED_FILE
from bridge.cli.formats.json import brief_user, user_json
from bridge.cli.formats.token_files import read_mfa, read_registration, write_mfa
from bridge.cli.session.login import local_home, new_password, session_with_login, session_without_login
from bridge.cli.session.login_file import renew_login
from bridge.cli.session.prompts import ask_path
from bridge.cli.terminal.files import read
from bridge.cli.terminal.options import file_option
from bridge.cli.terminal.output_files import output_option
from bridge.engine import Role
from bridge.engine.limits import APPROVER_KEY_BITS
from bridge.engine.model.quorum import Approval

_switch = partial(click.option, type=bool, is_flag=False, flag_value=True, default=False, metavar="[true|false]")
mfa = group("change-mfa", "Change a user's second factor.")
approver_key = group("token-sign", "Change the key that a user approves with.")
quorum = group("change-quorum", "Register the key that a user approves with.", approver_key)
user = group("user", "Manage users.", mfa, quorum, replicate.user)


@user.command("create")
@user_options
@password_option("The new password")
@approval_option()
def create(username: str, role: Role, password: str | None, approval: Approval | None) -> dict[str, object]:
    """Create a user. You must be an admin."""
    with session_with_login(Role.ADMIN) as session:
        new = new_password(username, password)
        created = session.create_user(role, username, new, approval=approval)
        renew_login(local_home(), role, username, new)
        return brief_user(created)


@user.command("delete")
@user_options
@approval_option()
def delete(username: str, role: Role, approval: Approval | None) -> dict[str, object]:
    """Delete a user. You must be an admin, and the user must own no keys and not be logged in.

    It refuses if a key or a service would have too few approvers. AWS does not document that.
    """
    with session_with_login(Role.ADMIN) as session:
        deleted = session.delete_user(role, username, approval=approval)
        return brief_user(deleted)


@user.command("list")
def list_() -> dict[str, object]:
    """List the users. No login is needed.

    A field is "inconsistent" where the running HSMs differ. Passwords are not compared. For cluster-coverage, repeat
    the command that an HSM missed. For role, delete the user in both roles, and create it again. For locked or mfa, set
    a new password.
    """
    with session_without_login() as session:
        missed = session.partial_users()
        unequal = session.unequal_users()
        return {"users": [user_json(user, missed, unequal) for user in session.users()]}


@user.command("change-password")
@user_options
@password_option("The new password")
@_switch("--deregister-mfa", expose_value=False, help="Remove the second factor, as every new password does.")
@_switch("--deregister-quorum", help="Remove the key that the user approves with.")
@approval_option()
def change_password(
    username: str, role: Role, password: str | None, deregister_quorum: bool, approval: Approval | None
) -> dict[str, object]:
    """Set your password or, as an admin, anybody's.

    This also unlocks the account, and the user keeps all keys. Stop the user's programs first: you cannot change the
    password of a user who is logged in to another session. If `hsmbridge init` saved the login in env.sh, that file is
    updated too.

    A new password removes a second factor, and with it the approver's key. AWS documents that only with
    --deregister-mfa.

    A single command logs in as an admin, unless CLOUDHSM_ROLE is crypto-user.
    """
    with session_with_login(Role.ADMIN) as session:
        new = new_password(username, password)
        changed = session.change_password(role, username, new, approval, deregister_quorum)
        renew_login(local_home(), role, username, new)
        return brief_user(changed)


@mfa.command("token-sign")
@user_options
@click.option(
    "--change-password", metavar="PASSWORD", help="The new password. By default $HSMBRIDGE_NEW_PASSWORD, or a prompt."
)
@output_option("--token", text="File for the token that the new key signs.")
@click.option("--deregister", "--disable", is_flag=True, help="Remove the key; set a password only if one is given.")
@click.option("--change-quorum", is_flag=True, help="With --deregister: also remove a key that only approves.")
@approval_option()
def change_mfa(
    username: str,
    role: Role,
    change_password: str | None,
    token: Path | None,
    deregister: bool,
    change_quorum: bool,
    approval: Approval | None,
) -> dict[str, object]:
    """Register or remove a user's second factor, an RSA key.

    The command writes a token. Sign it with the new key, then enter the paths of the signed token and the public key.

    The key always becomes the approver's key too; AWS has --change-quorum for that. Unlike AWS's, --deregister asks
    for no new password.

    Example:
      hsmbridge user change-mfa token-sign --username alice --role crypto-user --token mfa.json
      hsmbridge user change-mfa token-sign --username alice --role crypto-user --deregister
    """
    if (token is None) is not deregister:
        raise click.UsageError("Give either --token or --deregister.")

    with session_with_login(Role.ADMIN) as session:
        if token is None and change_password is None:
            deregistered = session.deregister_mfa(role, username, approval, change_quorum)
            return brief_user(deregistered)

        password = new_password(username, change_password)
        if token is None:
            changed = session.change_password(role, username, password, approval, change_quorum)
        else:
            write_mfa(token, session.mfa_token())
            signed_file = ask_path(SIGNED_FILE, default=token)
            signature = read_mfa(signed_file)
            key_file = ask_path("Enter public key PEM file path")
            public_key = read(key_file)
            changed = session.change_mfa(role, username, password, public_key, signature, approval=approval)

        renew_login(local_home(), role, username, password)
        return brief_user(changed)


@approver_key.command("register")
@file_option("--public-key", required=True, text=f"PEM file with your RSA-{APPROVER_KEY_BITS} public key.")
@file_option("--signed-token", required=True, text="Token for the registration, signed with that key.")
def register(public_key: Path, signed_token: Path) -> dict[str, object]:
    """Register the key that you approve with.

    `hsmbridge quorum token-sign generate --service registration` writes the token. Signing it proves that you have the
    private key. A token ends with its login, so type both commands in `hsmbridge interactive`, without the program's
    name.
    """
    approval_data, signature = read_registration(signed_token)
    with session_with_login(Role.ADMIN) as session:
        approver = session.register_approver_key(read(public_key), approval_data, signature)
        return brief_user(approver)
