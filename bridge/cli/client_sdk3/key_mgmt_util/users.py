"""Commands of ``key_mgmt_util`` for logins, users and information about the HSM."""

from __future__ import annotations

from collections.abc import Mapping

import click

from bridge.cli.client_sdk3.hsm_info import certificate, hsm_info_text, parse_user_type, user_type_name, yes_or_no
from bridge.cli.client_sdk3.key_mgmt_util.tool import SUCCESS, KeyTool, return_code_text, with_status, without_status
from bridge.cli.client_sdk3.syntax import Arguments, Command, CommandError, quit_tool
from bridge.cli.session.prompts import encode_password
from bridge.cluster.hsm_lifecycle import membership_of
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.limits import MAX_PASSWORD_LENGTH, MIN_PASSWORD_LENGTH
from bridge.engine.model.quorum import Service

_TITLES = f"{'Index':<12}{'User ID':<12}{'User Type':<16}{'User Name':<20}{'MofnPubKey':<14}{'LoginFailureCnt':<24}2FA"


def _log_in(tool: KeyTool, args: Arguments) -> None:
    if parse_user_type(args["-u"]) is not Role.CRYPTO_USER:
        raise HsmError(ReturnCode.USER_TYPE_INVALID, "Only a CU uses keys.")

    if "-hpswd" in args:
        password = tool.terminal.secret("Enter password: ")
    else:
        password = args.get("-p", "")
    tool.session.login(Role.CRYPTO_USER, args["-s"], encode_password(password))


def _log_out(tool: KeyTool, args: Arguments) -> None:
    tool.session.logout()


def _list(tool: KeyTool, args: Arguments) -> str:
    users = tool.session.users()
    rows = "".join(
        f"\t{index:<9}{user.number:>9}{'':6}{user_type_name(user):<16}{user.name:<26}"
        f"{yes_or_no(user.quorum):<3}{user.failures:>15}{yes_or_no(user.mfa):>17}\n"
        for index, user in enumerate(users, 1)
    )
    return f"\n\tNumber Of Users found {len(users)}\n\n\t{_TITLES}\n{rows}"


def _log_in_status(tool: KeyTool, args: Arguments) -> None:
    if tool.session.logged_in:
        click.echo("\n\tCU has logged-in\n")
    else:
        click.echo("\n\tNo user has logged-in\n")


def _describe(tool: KeyTool, args: Arguments) -> None:
    click.echo(hsm_info_text(tool.session), nl=False)


def _describe_partition(tool: KeyTool, args: Arguments) -> None:
    hsm = tool.cluster.first()
    values = tool.session.quorum_values()
    users = len(hsm.users())

    rows = {
        "name": membership_of(hsm).identifier,
        "status": "occupied",
        "FIPS state": tool.session.hsm_info()["fips-state"],
        "MaxUsers": hsm.profile.users,
        "AvailableUsers": hsm.profile.users - users,
        "MaxKeys": hsm.profile.keys,
        "OccupiedTokenKeys": hsm.key_count,
        "MaxPswdLen": MAX_PASSWORD_LENGTH,
        "MinPswdLen": MIN_PASSWORD_LENGTH,
        "MValue[   USER_MGMT]": values[Service.USER],
        "MValue[     MISC_CO]": values[Service.QUORUM],
    }

    text = "".join(f"\t{name:<28}:{value:>5} \n" for name, value in rows.items())
    click.echo(f"\n\tGetting Partition Info\n{text}")


def _certificate(tool: KeyTool, args: Arguments) -> None:
    if "-s" in args:
        kind = args.number("-s")
    elif "-t" in args:
        kind = args.number("-t")
    else:
        raise CommandError("-s is missing.")

    args.write("-f", certificate(tool.cluster.home, kind))
    click.echo(f"\nCfm3GetCert() returned 0 :{SUCCESS.text}")


def _explain(tool: KeyTool, args: Arguments) -> None:
    number = args.number("-r")
    click.echo(f"\n\tError Code {number:x} maps to {return_code_text(number)}\n")


COMMANDS: Mapping[str, Command[KeyTool]] = {
    "loginHSM": Command(
        with_status("Cfm3LoginHSM", _log_in),
        "Log in as a CU.",
        "-u <user-type> -s <user-name> [-p <password>] [-hpswd]",
    ),
    "logoutHSM": Command(with_status("Cfm3LogoutHSM", _log_out), "Log out."),
    "listUsers": Command(without_status("Cfm3ListUsers", _list), "List the users."),
    "loginStatus": Command(_log_in_status, "Show whether a CU is logged in."),
    "getHSMInfo": Command(_describe, "Describe the HSM. No login is needed."),
    "getPartitionInfo": Command(_describe_partition, "Show the HSM's capacity and quorum values."),
    "getCert": Command(
        _certificate,
        "Save the customer's root (4) or cluster certificate (8).",
        "-f <file> [-s <certificate-type>] [-t <certificate-type>]",
    ),
    "exit": Command(quit_tool, "End the tool."),
    "quit": Command(quit_tool, "End the tool."),
    "Error2String": Command(_explain, "Explain a return code.", "-r <code>"),
}
