"""``hsmbridge aws control``."""

from __future__ import annotations

import sys

import click

from bridge.cli.commands.aws.identities import existing_database
from bridge.cli.commands.aws.model import load_first_cluster
from bridge.cli.session.selection import home_option
from bridge.cli.terminal.help import environment
from bridge.cli.terminal.progress import exit_on_signals
from bridge.engine import HsmError, ReturnCode
from bridge.store import default_home
from bridge.system.process_privacy import forget_secrets
from bridge.text import lines


@click.command(epilog=environment("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE"))
@home_option
def control() -> None:
    """Let a test reset the cluster of --ready, inject faults and run drills.

    This is for test frameworks; HsmBridgeContainer runs it in the container. A second one is refused. It first prints
    {"cluster": NAME} with its "protocol" and "release". Then it answers the requests about NAME as
    `hsmbridge temporary` does, except accept and check.
    "NAME reset" returns the cluster and the resources of AWS's API to their state at the start of this command.
    So keep it running for all your tests, and send one request per line, such as "NAME --fail sign".

    A reset also restores faults, but not destroyed KMS key material. It does not touch IAM, the clock, logs, the
    report, or other clusters and backups that existed at the start. Programs stay logged in, unless it removes their
    user. The requests save and restore cover only the cluster's contents.

    Example:
      docker exec -i hsm hsmbridge aws control
    """
    from bridge.aws.cloudhsm.cluster_files import Homes
    from bridge.cli.commands.fault import parse_fault_options
    from bridge.testing.servers.first_cluster_server import FirstClusterServer, exclusive_control

    forget_secrets(but_passphrase=True)
    with exit_on_signals(), existing_database() as records:
        first = None if records is None else load_first_cluster(records)
        if records is None or first is None or not first["ready"]:
            raise HsmError(
                ReturnCode.TOKEN_NOT_PRESENT, "There is no first cluster: run `hsmbridge aws --ready` in a new home."
            )

        homes = Homes(default_home())
        requests = lines(sys.stdin.buffer)
        with exclusive_control(homes.home):
            FirstClusterServer(records, homes, first["cluster"], requests, sys.stdout, parse_fault_options).serve()
