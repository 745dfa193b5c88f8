"""Commands of ``key_mgmt_util`` for logins, those that describe the HSM, and those that explain."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

import click

from bridge.cli.client_sdk3.hsm_info import certificate, described, numbered, role_of, type_of, yes
from bridge.cli.client_sdk3.key_mgmt_util.tool import SUCCESS, KeyTool, answer, call, text_of
from bridge.cli.client_sdk3.syntax import Command, Given, Misused, end
from bridge.cli.file_io import write
from bridge.cli.prompts import encode_password
from bridge.cluster.members import membership_of
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.limits import MAX_PASSWORD_LENGTH, MIN_PASSWORD_LENGTH
from bridge.engine.quorum import Service

_TITLES = f"{'Index':<12}{'User ID':<12}{'User Type':<16}{'User Name':<20}{'MofnPubKey':<14}{'LoginFailureCnt':<24}2FA"


def _log_in(tool: KeyTool, given: Given) -> None:
    if role_of(given["-u"]) is not Role.CRYPTO_USER:
        raise HsmError(ReturnCode.USER_TYPE_INVALID, "Only a CU uses keys.")
    password = tool.terminal.secret("Enter password: ") if "-hpswd" in given else given.get("-p", "")
    tool.session.login(Role.CRYPTO_USER, given["-s"], encode_password(password))


def _log_out(tool: KeyTool, given: Given) -> None:
    tool.session.logout()


def _list(tool: KeyTool, given: Given) -> str:
    users = numbered(tool.session)
    rows = "".join(
        f"\t{index:<9}{number:>9}{'':6}{type_of(user):<16}{user.name:<26}{yes(user.quorum):<3}{user.failures:>15}"
        f"{yes(user.mfa):>17}\n"
        for index, (number, user) in enumerate(users.items(), 1)
    )
    return f"\n\tNumber Of Users found {len(users)}\n\n\t{_TITLES}\n{rows}"


def _log_in_status(tool: KeyTool, given: Given) -> None:
    click.echo(f"\n\t{'CU' if tool.session.logged_in else 'No user'} has logged-in\n")


def _describe(tool: KeyTool, given: Given) -> None:
    click.echo(described(tool.session), nl=False)


def _describe_partition(tool: KeyTool, given: Given) -> None:
    hsm, values = tool.cluster.first(), tool.session.quorum_values()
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


def _certificate(tool: KeyTool, given: Given) -> None:
    kind = next((option for option in ("-s", "-t") if option in given), None)
    if kind is None:
        raise Misused("-s is missing.")
    write(Path(given["-f"]), certificate(tool.cluster.home, given.number(kind)))
    click.echo(f"\nCfm3GetCert() returned 0 :{SUCCESS}")


def _explain(tool: KeyTool, given: Given) -> None:
    number = given.number("-r")
    click.echo(f"\n\tError Code {number:x} maps to {text_of(number)}\n")


COMMANDS: Mapping[str, Command[KeyTool]] = {
    "loginHSM": Command(
        call("Cfm3LoginHSM", _log_in), "Log in as a CU.", "-u <user-type> -s <user-name> [-p <password>] [-hpswd]"
    ),
    "logoutHSM": Command(call("Cfm3LogoutHSM", _log_out), "Log out."),
    "listUsers": Command(answer("Cfm3ListUsers", _list), "List the users."),
    "loginStatus": Command(_log_in_status, "Tell whether a CU is logged in."),
    "getHSMInfo": Command(_describe, "Describe the HSM. No login is needed."),
    "getPartitionInfo": Command(_describe_partition, "Tell how much the HSM holds, and of whom it wants approvals."),
    "getCert": Command(
        _certificate,
        "Save a certificate: the customer's root is 4, the cluster's certificate 8.",
        "-f <file> [-s <certificate-type>] [-t <certificate-type>]",
    ),
    **dict.fromkeys(("exit", "quit"), Command(end, "End the tool.")),
    "Error2String": Command(_explain, "Explain a return code.", "-r <code>"),
}
