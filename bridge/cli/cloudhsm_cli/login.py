"""``login`` and ``logout``."""

from __future__ import annotations

from pathlib import Path
from typing import cast, override

import click

from bridge.cli.cloudhsm_cli.command_classes import HsmCommand, HsmGroup
from bridge.cli.cloudhsm_cli.common_options import password_option, user_options
from bridge.cli.formats.token_files import read_mfa, write_mfa
from bridge.cli.session.envelope import JsonCommand
from bridge.cli.session.login import Credentials, interactive_session, named_credentials, session_without_login
from bridge.cli.session.prompts import ask_path
from bridge.cli.terminal.options import file_option
from bridge.engine import HsmError, ReturnCode, Role

SIGNED_FILE = "Enter signed token file path (press enter if same as the unsigned token file)"


class _Login(HsmGroup, JsonCommand):
    """``login`` is both a command and a group, whose only member is ``mfa-token-sign``."""

    where = HsmCommand.where

    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        # Help about the second factor needs no user.
        for option in set(ctx.help_option_names).intersection(args):
            before_help = args[: args.index(option)]
            if any(name in before_help for name in self.commands):
                ctx.resilient_parsing = True
        return super().parse_args(ctx, args)


@click.group("login", cls=_Login, invoke_without_command=True)
@user_options
@password_option("The password", "this user's variable, the kept login (not in a client tree)")
@click.pass_context
def login(context: click.Context, username: str, role: Role, password: str | None) -> dict[str, str] | None:
    """Log in to the HSM.

    In interactive mode you stay logged in until `logout`. Otherwise this only checks the password: each single command
    logs in by itself. To get the variables for a container, use `hsmbridge aws login`.
    """
    if context.invoked_subcommand is not None:
        return None

    with session_without_login() as session:
        credentials = named_credentials(session, role, username, password)
        credentials.log_in(session)
    return _complete_login(credentials)


@login.command("mfa-token-sign")
@file_option("--token", required=True, text="File for the token that you sign.")
@click.pass_context
def mfa_token_sign(context: click.Context, token: Path) -> dict[str, str]:
    """Log in with the second factor too.

    The command writes a token. Sign it with your second factor, then enter the path of the signed token.

    Example:
      hsmbridge login --username alice --role crypto-user mfa-token-sign --token login.json
    """
    login_options = cast(click.Context, context.parent).params
    role = login_options["role"]
    name = login_options["username"]

    with session_without_login() as session:
        credentials = named_credentials(session, role, name, login_options["password"])

        write_mfa(token, session.mfa_token())
        signed = ask_path(SIGNED_FILE, default=token)
        credentials.log_in(session, read_mfa(signed))
    return _complete_login(credentials)


@click.command("logout", cls=HsmCommand)
def logout() -> str:
    """Log out of interactive mode. This deletes your session keys.

    Example:
      { echo login --username alice --role crypto-user; echo logout; } | hsmbridge interactive
    """
    interactive = interactive_session()
    if interactive is None:
        why = "Nobody is logged in: a single command logs in and out by itself. Use `hsmbridge interactive`."
        raise HsmError(ReturnCode.USER_NOT_LOGGED_IN, why)

    interactive.session.logout()
    interactive.role = None
    return "Logout successful"


def _complete_login(credentials: Credentials) -> dict[str, str]:
    """Remember the role in interactive mode, and return the command's answer."""
    if interactive := interactive_session():
        interactive.role = credentials.role
    return {"username": credentials.name.lower(), "role": credentials.role.value}
