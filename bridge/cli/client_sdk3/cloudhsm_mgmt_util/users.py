"""Commands of ``cloudhsm_mgmt_util`` for users."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

import click

from bridge.cli.client_sdk3.cloudhsm_mgmt_util.servers import Server
from bridge.cli.client_sdk3.cloudhsm_mgmt_util.tool import Management
from bridge.cli.client_sdk3.hsm_info import numbered, role_of, type_of, yes
from bridge.cli.client_sdk3.syntax import Command, Given, Misused
from bridge.cli.file_io import base64_text, read, write
from bridge.cli.login_file import renew_login
from bridge.cli.prompts import encode_password
from bridge.cluster.login_checks import require_initialized
from bridge.cluster.members import membership_of
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.quorum import Service
from bridge.engine.users import FIRST_ADMIN
from bridge.text import base64_bytes, json_value

_QUESTION = """
Sign each digest in the file with the RSA key of the second factor: RSA PKCS#1 v1.5, taking it as a SHA-256. Add the
signatures in Base64 and, if it is to be registered, the public key.
Enter filename (empty for the same file): """


def _ask_second_factor(tool: Management, given: Given) -> tuple[bytes, Mapping[int, bytes]]:
    """Write digests to the file that a command names, if any, and read it when the user has added signatures.

    Returns the public key in PEM, if the file has it, and the signatures by number of the HSM.
    """
    if _FACTOR not in given:
        return b"", {}
    path = given[_FACTOR]
    servers = tool.targets()
    data = [
        {"HsmId": membership_of(each.hsm).identifier, "Digest": base64_text(each.session.mfa_token()), "Signature": ""}
        for each in servers
    ]
    content = json.dumps({"Version": "1.0", "PublicKey": "", "Data": data}, indent=4)
    write(Path(path), f"{content}\n".encode(), private=True)
    signed = tool.terminal.ask(_QUESTION).strip() or path
    try:
        file = json_value(read(Path(signed)))
        signatures = [base64_bytes(entry["Signature"]) for entry in file["Data"]]
        by_number = {each.number: signature for each, signature in zip(servers, signatures, strict=True)}
        return file["PublicKey"].encode(), by_number
    except (ValueError, KeyError, TypeError, AttributeError):
        raise Misused(f"{signed} is not the file that the tool wrote, with a signature for each HSM.") from None


TYPE, NAME, PASSWORD = "user-type", "user-name", "password|-hpswd"
_USER = f"<{TYPE}> <{NAME}>"
_HIDDEN = "-hpswd"
_FACTOR = "-2fa"
_WITH_FACTOR = f"{_USER} <{PASSWORD}> [{_FACTOR} <file>]"

_TITLES = f"{'User Id':>11}{'':13}{'User Type':<16}{'User Name':<35}{'MofnPubKey':<14}{'LoginFailureCnt':<24}2FA"


def _log_in(tool: Management, given: Given) -> None:
    role = role_of(given[TYPE])
    password = given[PASSWORD]
    if password == _HIDDEN:
        password = tool.terminal.secret("Enter password: ")
    _, signatures = _ask_second_factor(tool, given)

    def log_in(server: Server) -> None:
        if role is not Role.UNACTIVATED_ADMIN:
            server.session.login(role, given[NAME], encode_password(password), signatures.get(server.number))
        elif not any(user.role is role for user in server.session.users()):
            raise HsmError(ReturnCode.PIN_INCORRECT, "This HSM has been activated: its admin is a CO with a password.")
        # The admin of an HSM that nobody has activated has no password, and sets one with changePswd.
        server.login = _named(given)

    tool.each("loginHSM", log_in)


def _log_out(tool: Management, given: Given) -> None:
    def log_out(server: Server) -> None:
        if server.session.logged_in or not server.login:
            server.session.logout()
        server.login = ""

    tool.each("logoutHSM", log_out)


def _new_password(tool: Management, given: Given) -> bytes:
    """Return the new password that a command gives, or that is typed twice."""
    if given[PASSWORD] != _HIDDEN:
        return encode_password(given[PASSWORD])
    password = tool.terminal.secret("Enter new password: ")
    if tool.terminal.secret("Re-enter new password: ") != password:
        raise Misused("The passwords differ.")
    return encode_password(password)


def _create(tool: Management, given: Given) -> None:
    role, password = role_of(given[TYPE]), _new_password(tool, given)
    approval = tool.approvals.get(Service.USER)

    def create(server: Server) -> None:
        server.session.create_user(role, given[NAME], password, approval)
        renew_login(server.cluster.home, role, given[NAME], password)

    if tool.confirmed():
        click.echo(f"Creating User {_named(given)} on {len(tool.targets())} nodes")
        tool.each("createUser", create, asks=True, failed="creating user on server {server} failed")


def _delete(tool: Management, given: Given) -> None:
    role, approval = role_of(given[TYPE]), tool.approvals.get(Service.USER)
    masked: dict[int, bytes] = {}

    def delete(server: Server) -> None:
        masked[server.number] = server.session.extract_masked_user(role, given[NAME])
        server.session.delete_user(role, given[NAME], approval)

    click.echo(f"Deleting user {_named(given)} on {len(tool.targets())} nodes")
    tool.each("deleteUser", delete, lambda server: server.session.insert_masked_user(masked[server.number]), asks=True)


def _change_password(tool: Management, given: Given) -> None:
    role, password = role_of(given[TYPE]), _new_password(tool, given)
    approval = tool.approvals.get(Service.USER)
    public_key, signatures = _ask_second_factor(tool, given)

    def change(server: Server) -> None:
        if signatures:
            signature = signatures[server.number]
            server.session.change_mfa(role, given[NAME], password, public_key, signature, approval)
        elif role is not Role.UNACTIVATED_ADMIN:
            server.session.change_password(role, given[NAME], password, approval)
        if role is not Role.UNACTIVATED_ADMIN:
            renew_login(server.cluster.home, role, given[NAME], password)
            return
        require_initialized(server.cluster.home)
        server.session.activate(password)
        if server.login and not server.session.logged_in:
            server.session.login(Role.ADMIN, FIRST_ADMIN, password)
            server.login = f"{FIRST_ADMIN}(PCO)"

    if tool.confirmed():
        click.echo(f"Changing password for {_named(given)} on {len(tool.targets())} nodes")
        tool.each("changePswd", change, asks=True)


def _list(tool: Management, given: Given) -> None:
    def users(server: Server) -> str:
        found = numbered(server.session)
        rows = [
            f"{number:>10}{'':14}{type_of(user):<16}{user.name:<40}{yes(user.quorum):>3}{user.failures:>16}"
            f"{yes(user.mfa):>17}\n"
            for number, user in found.items()
        ]
        return f"Users on server {server}:\nNumber of users found:{len(rows)}\n\n{_TITLES}\n{''.join(rows)}"

    tool.report("listUsers", users)


def _named(given: Given) -> str:
    return f"{given[NAME]}({given[TYPE]})"


COMMANDS: Mapping[str, Command[Management]] = {
    "loginHSM": Command(_log_in, "Log in.", _WITH_FACTOR),
    "logoutHSM": Command(_log_out, "Log out."),
    "createUser": Command(_create, "Create a user. You must be a CO.", f"{_USER} <{PASSWORD}>"),
    "deleteUser": Command(_delete, "Delete a user. You must be a CO.", _USER),
    "changePswd": Command(
        _change_password, "Set your password or, as a CO, anybody's; this unlocks the account.", _WITH_FACTOR
    ),
    "listUsers": Command(_list, "List the users. No login is needed."),
}
