"""``login`` and ``logout``."""

from __future__ import annotations

from pathlib import Path

import click

from bridge.cli.cloudhsm_cli.command_classes import HsmCommand, HsmGroup
from bridge.cli.cloudhsm_cli.common_options import password_option, user_options
from bridge.cli.json_envelope import JsonCommand
from bridge.cli.options import file_option
from bridge.cli.prompts import ask_path
from bridge.cli.sessions import Credentials, anybody, kept, login_password
from bridge.cli.token_files import read_mfa, write_mfa
from bridge.engine import HsmError, ReturnCode, Role
from bridge.overriding import override

SIGNED_FILE = "Enter signed token file path (press enter if same as the unsigned token file)"


class _Login(HsmGroup, JsonCommand):
    """``login``, which is a command, and a group with the second factor as its only member."""

    where = HsmCommand.where

    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        # Help about the second factor needs no user.
        asks_for_help = "--help" in args and any(name in args[: args.index("--help")] for name in self.commands)
        ctx.resilient_parsing = ctx.resilient_parsing or asks_for_help
        return super().parse_args(ctx, args)


@click.group("login", cls=_Login, invoke_without_command=True)
@user_options
@password_option()
@click.pass_context
def login(context: click.Context, username: str, role: Role, password: str | None) -> dict[str, str] | None:
    """Log in.

    In interactive mode the login stays until `logout`. Otherwise this shows whether the login would succeed.
    """
    if context.invoked_subcommand is not None:
        return None
    with anybody() as session:
        given = Credentials(role, username, login_password(role, username, password))
        given.log_in(session)
    return _who(given)


@login.command("mfa-token-sign")
@file_option("--token", required=True, text="File for the token that you sign.")
@click.pass_context
def mfa_token_sign(context: click.Context, token: Path) -> dict[str, str]:
    """Log in with the second factor too.

    The command writes a token. Sign it with your second factor, then enter the path of the signed token.

    Example:
      hsmbridge login --username alice --role crypto-user mfa-token-sign --token login.json
    """
    if context.parent is None:
        raise AssertionError("this is a command of login")
    role, name, password = (context.parent.params[option] for option in ("role", "username", "password"))
    with anybody() as session:
        given = Credentials(role, name, login_password(role, name, password))
        write_mfa(token, session.mfa_token())
        given.log_in(session, read_mfa(ask_path(SIGNED_FILE, default=token)))
    return _who(given)


@click.command("logout", cls=HsmCommand)
def logout() -> str:
    """Log out of interactive mode. This deletes your session keys."""
    if not (stays := kept()):
        raise HsmError(
            ReturnCode.USER_NOT_LOGGED_IN,
            "Nobody is logged in: a command of its own logs in and out by itself; `hsmbridge interactive` stays.",
        )
    stays.session.logout()
    return "Logout successful"


def _who(given: Credentials) -> dict[str, str]:
    return {"username": given.name.lower(), "role": given.role.value}
