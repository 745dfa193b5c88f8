"""The commands of ``hsmbridge aws`` that set up what no call of the API can: faults, shared keys, a later time."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from contextlib import closing

import click

from bridge.aws.core.clock import Clock
from bridge.aws.http.server_files import aws_folder
from bridge.cli.commands.aws.identities import open_database
from bridge.cli.session.selection import home_command
from bridge.cli.terminal.help import CommandGroup
from bridge.engine.findings.strict_mode import Strictness, record_finding
from bridge.store import default_home
from bridge.store.home.stored_counts import StoredCounts
from bridge.store.home.unseen_changes import let_time_pass

UNITS: Mapping[str, int] = {"s": 1, "m": 60, "h": 3600, "d": 86400}

scenarios = CommandGroup()


def _parse_duration(text: str) -> float:
    match = re.fullmatch(r"([0-9]{1,6})([smhd])", text)
    if not match:
        raise ValueError(f"{text!r} is not a duration: write a number and s, m, h or d, such as 25h.")
    return float(match[1]) * UNITS[match[2]]


@home_command(scenarios, "fault")
@click.argument("service")
@click.argument("operation")
@click.argument("error")
@click.option("--times", type=click.IntRange(0), default=1, show_default=True, help="Number of calls; 0 cancels.")
def fault(service: str, operation: str, error: str, times: int) -> None:
    """Make the next calls of an operation fail.

    Use it to test your program's error handling. ERROR is one that AWS documents for the operation, or
    ThrottlingException.

    Example:
      hsmbridge aws fault cloudhsmv2 describe-clusters CloudHsmInternalFailureException --times 2
    """
    from bridge.aws.faults import Faults

    with open_database() as records:
        Faults(records).order(service, operation, error, times)


@home_command(scenarios, "share-key")
@click.argument("arn")
@click.argument("accounts", nargs=-1, metavar="[ACCOUNT]...")
def share_key(arn: str, accounts: Sequence[str]) -> None:
    """Share a KMS key with other accounts, as AWS RAM does.

    They can list it, and encrypt and decrypt with it. Accounts that you leave out lose access.

    The key gets a second policy, AWS_RAM. A Deny in its default policy still applies. The other accounts' users also
    need permission in their own IAM policy. They find the key with `list-keys --resource-owners
    OTHER_ACCOUNTS_VIA_RAM`.
    """
    from bridge.aws.kms.key_sharing import share

    with open_database() as records:
        share(records, arn, accounts)


@home_command(scenarios, "move-clock")
@click.argument("time", type=_parse_duration)
def move_clock(time: float) -> None:
    """Move the clock of clusters, backups and KMS keys forward.

    This cannot be undone. TIME is a number with s, m, h or d. For example, a deleted backup is gone after 7d.
    aws:CurrentTime in policies moves too. Logs, metrics and request signatures keep the real time.
    """
    with open_database() as records, closing(StoredCounts(aws_folder(default_home()))) as observations:
        Clock(records).move(time)
        let_time_pass(default_home(), time)
        record_finding(observations, Strictness.OFF, "clock")
