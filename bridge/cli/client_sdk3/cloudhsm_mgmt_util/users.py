"""Commands of ``cloudhsm_mgmt_util`` for users."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

import click

from bridge.cli.client_sdk3.cloudhsm_mgmt_util.servers import Server
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.tool import ManagementTool
from bridge.cli.client_sdk3.hsm_info import parse_user_type, user_type_name, yes_or_no
from bridge.cli.client_sdk3.syntax import Arguments, Command, CommandError
from bridge.cli.session.login_file import renew_login
from bridge.cli.session.prompts import encode_password
from bridge.cli.terminal.files import base64_text, read
from bridge.cluster.hsm_lifecycle import membership_of
from bridge.cluster.login_checks import require_initialized
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.model.quorum import Service
from bridge.engine.model.users import FIRST_ADMIN
from bridge.text import WrongEncoding, base64_bytes, json_value

TYPE = "user-type"
NAME = "user-name"
PASSWORD = "password|-hpswd"  # noqa: S105
_USER = f"<{TYPE}> <{NAME}>"
_HIDDEN = "-hpswd"
_FACTOR = "-2fa"
_WITH_FACTOR = f"{_USER} <{PASSWORD}> [{_FACTOR} <file>]"

_TITLES = f"{'User Id':>11}{'':13}{'User Type':<16}{'User Name':<35}{'MofnPubKey':<14}{'LoginFailureCnt':<24}2FA"

_QUESTION = """
Sign each digest in the file with the RSA key of the second factor: RSA PKCS#1 v1.5, taking it as a SHA-256. Add the
signatures in Base64 and, if it is to be registered, the public key.
Enter filename (empty for the same file): """


def _ask_second_factor(tool: ManagementTool, args: Arguments) -> tuple[bytes, Mapping[int, bytes]]:
    """Write digests to the ``-2fa`` file, and let the user sign them.

    Returns:
        The public key that the user adds, and the signatures by server number. Both are empty without ``-2fa``.
    """
    if _FACTOR not in args:
        return b"", {}

    servers = tool.targets()
    data = []
    for server in servers:
        identifier = membership_of(server.hsm).identifier
        digest = server.session.mfa_token()
        data.append({"HsmId": identifier, "Digest": base64_text(digest), "Signature": ""})

    content = json.dumps({"Version": "1.0", "PublicKey": "", "Data": data}, indent=4)
    args.write(_FACTOR, f"{content}\n".encode(), private=True)

    signed = tool.terminal.ask(_QUESTION).strip() or args[_FACTOR]
    try:
        file = json_value(read(Path(signed)))
        signatures = [base64_bytes(entry["Signature"]) for entry in file["Data"]]
        by_number = {each.number: signature for each, signature in zip(servers, signatures, strict=True)}
        return file["PublicKey"].encode(), by_number
    except WrongEncoding as error:
        raise CommandError(f"{signed}: {error}.") from None
    except ValueError, KeyError, TypeError, AttributeError:
        raise CommandError(f"{signed} is not the file that the tool wrote, with a signature for each HSM.") from None


def _log_in(tool: ManagementTool, args: Arguments) -> None:
    role = parse_user_type(args[TYPE])
    password = args[PASSWORD]
    if password == _HIDDEN:
        password = tool.terminal.secret("Enter password: ")
    _, signatures = _ask_second_factor(tool, args)

    def log_in(server: Server) -> None:
        if role is not Role.UNACTIVATED_ADMIN:
            server.session.login(role, args[NAME], encode_password(password), signatures.get(server.number))
        elif not any(user.role is role for user in server.session.users()):
            raise HsmError(ReturnCode.PIN_INCORRECT, "This HSM has been activated: its admin is a CO with a password.")

        # The admin of an unactivated HSM has no password, and sets one with changePswd.
        server.login = _name_and_type(args)

    tool.run_on_each("loginHSM", log_in)


def _log_out(tool: ManagementTool, args: Arguments) -> None:
    def log_out(server: Server) -> None:
        if server.session.logged_in or not server.login:
            server.session.logout()
        server.login = ""

    tool.run_on_each("logoutHSM", log_out)


def _new_password(tool: ManagementTool, args: Arguments) -> bytes:
    if args[PASSWORD] != _HIDDEN:
        return encode_password(args[PASSWORD])

    password = tool.terminal.secret("Enter new password: ")
    if tool.terminal.secret("Re-enter new password: ") != password:
        raise CommandError("The passwords differ.")
    return encode_password(password)


def _create(tool: ManagementTool, args: Arguments) -> None:
    role = parse_user_type(args[TYPE])
    password = _new_password(tool, args)
    approval = tool.approvals.get(Service.USER)

    def create(server: Server) -> None:
        server.session.create_user(role, args[NAME], password, approval)
        renew_login(server.cluster.home, role, args[NAME], password)

    if tool.confirm():
        click.echo(f"Creating User {_name_and_type(args)} on {len(tool.targets())} nodes")
        tool.run_on_each("createUser", create, prompt_on_error=True, failed="creating user on server {server} failed")


def _delete(tool: ManagementTool, args: Arguments) -> None:
    role = parse_user_type(args[TYPE])
    approval = tool.approvals.get(Service.USER)
    masked: dict[int, bytes] = {}

    def delete(server: Server) -> None:
        masked[server.number] = server.session.extract_masked_user(role, args[NAME])
        server.session.delete_user(role, args[NAME], approval)

    def restore(server: Server) -> None:
        server.session.insert_masked_user(masked[server.number])

    click.echo(f"Deleting user {_name_and_type(args)} on {len(tool.targets())} nodes")
    tool.run_on_each("deleteUser", delete, restore, prompt_on_error=True)


def _change_password(tool: ManagementTool, args: Arguments) -> None:
    role = parse_user_type(args[TYPE])
    password = _new_password(tool, args)
    approval = tool.approvals.get(Service.USER)
    public_key, signatures = _ask_second_factor(tool, args)

    def change(server: Server) -> None:
        if signatures:
            signature = signatures[server.number]
            server.session.change_mfa(role, args[NAME], password, public_key, signature, approval)
        elif role is not Role.UNACTIVATED_ADMIN:
            server.session.change_password(role, args[NAME], password, approval)

        if role is Role.UNACTIVATED_ADMIN:
            _activate(server, password)
        else:
            renew_login(server.cluster.home, role, args[NAME], password)

    if tool.confirm():
        click.echo(f"Changing password for {_name_and_type(args)} on {len(tool.targets())} nodes")
        tool.run_on_each("changePswd", change, prompt_on_error=True)


def _activate(server: Server, password: bytes) -> None:
    """Set the first admin's password. A login as PRECO becomes that admin's."""
    require_initialized(server.cluster.home)
    server.session.activate(password)

    if server.login and not server.session.logged_in:
        server.session.login(Role.ADMIN, FIRST_ADMIN, password)
        server.login = f"{FIRST_ADMIN}(PCO)"


def _list(tool: ManagementTool, args: Arguments) -> None:
    def users(server: Server) -> str:
        rows = [
            f"{user.number:>10}{'':14}{user_type_name(user):<16}{user.name:<40}"
            f"{yes_or_no(user.quorum):>3}{user.failures:>16}{yes_or_no(user.mfa):>17}\n"
            for user in server.session.users()
        ]
        return f"Users on server {server}:\nNumber of users found:{len(rows)}\n\n{_TITLES}\n{''.join(rows)}"

    tool.report("listUsers", users)


def _name_and_type(args: Arguments) -> str:
    return f"{args[NAME]}({args[TYPE]})"


COMMANDS: Mapping[str, Command[ManagementTool]] = {
    "loginHSM": Command(_log_in, "Log in.", _WITH_FACTOR),
    "logoutHSM": Command(_log_out, "Log out."),
    "createUser": Command(_create, "Create a user. You must be a CO.", f"{_USER} <{PASSWORD}>"),
    "deleteUser": Command(_delete, "Delete a user. You must be a CO.", _USER),
    "changePswd": Command(_change_password, "Set your password or, as a CO, anybody's; also unlocks.", _WITH_FACTOR),
    "listUsers": Command(_list, "List the users. No login is needed."),
}
