"""``hsmbridge fault``: inject faults into HSMs, for tests."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import click

from bridge.cli.session.envelope import JsonCommand
from bridge.cli.session.login import open_cluster
from bridge.cli.session.selection import hsm_home, hsm_options, warn_of_other_endpoint
from bridge.cli.terminal.help import environment
from bridge.cli.terminal.options import Decorator
from bridge.cluster.fault_settings import KINDS, current_faults, order
from bridge.engine import HsmError, ReturnCode


def _flag(name: str, text: str) -> Decorator:
    return click.option(name, is_flag=True, default=None, help=text)


def _number(name: str, metavar: str, text: str, maximum: int = 2**31 - 1) -> Decorator:
    return click.option(name, type=click.IntRange(1, maximum), metavar=metavar, help=text)


@click.command(cls=JsonCommand, epilog=environment("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE"))
@hsm_options
@click.option("--hsm", metavar="HSM", help="Identifier or address of one HSM; by default all of the cluster.")
@_flag("--unreachable", "The HSM cannot be reached.")
@_flag("--busy", "It returns DEVICE_BUSY, like a throttled HSM.")
@_flag("--full", "It has no room for persistent keys, and returns DEVICE_MEMORY.")
@_number("--slow", "MS", "Each operation takes MS milliseconds longer.")
@_number("--limit", "N", "It returns DEVICE_BUSY above N operations per second.")
@_flag(
    "--real-limit",
    "It returns DEVICE_BUSY above the real HSM's rate of private-key operations: 1,000 a second for RSA, and 1,500 for "
    "EC (250 on an hsm1.medium).",
)
@click.option("--fail", metavar="KIND", help=f"Operations of this kind fail: {', '.join(KINDS)}.")
@click.option("--code", metavar="CODE", help="The return code of failing operations; by default DEVICE_ERROR.")
@_number("--times", "N", "Only the next N operations of the kind fail; by default all.")
@_number("--percent", "P", "Only P percent of them fail, chosen at random.", 100)
@_number("--seed", "N", "Seed of the random choice, to repeat it.")
@_flag("--clear", "Remove all faults.")
def fault(**options: Any) -> dict[str, object]:
    """Inject a fault into an HSM, to test how your programs handle it. Without options, show the current faults.

    Running programs see the fault with their next operation. A new fault replaces the HSM's previous one. Keys, users
    and policies do not change.

    As with AWS, Java throws InternalException for a busy HSM, after three retries. For a full or unreachable HSM, it
    throws ProviderException.

    If only one HSM is busy, full, unreachable or broken, the others take over. That HSM then misses changes to users,
    and a new persistent key still needs two working HSMs.

    Example:
      hsmbridge fault --busy --times 3
      hsmbridge fault --fail sign --percent 10 --seed 7
      hsmbridge fault --hsm 127.0.1.2 --slow 200
      hsmbridge fault --clear
    """
    arguments = _fault_arguments(**options)
    warn_of_other_endpoint("fault OPTIONS")

    with open_cluster(hsm_home()) as cluster:
        if options["clear"] or arguments.keys() - {"hsm"}:
            order(cluster, **arguments)
        return {"faults": current_faults(cluster, arguments.get("hsm", ""))}


def parse_fault_options(words: Sequence[str]) -> dict[str, Any]:
    """Parse the command's options into the arguments of ``order``.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for wrong usage.
    """
    try:
        with fault.make_context("fault", list(words)) as context:
            return _fault_arguments(**context.params)
    except click.UsageError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, error.format_message()) from None


def _fault_arguments(clear: bool | None, **options: Any) -> dict[str, Any]:
    arguments = {name: value for name, value in options.items() if value is not None}
    if clear and arguments.keys() - {"hsm"}:
        raise click.UsageError("--clear only removes faults: leave the other options out.")
    return arguments
