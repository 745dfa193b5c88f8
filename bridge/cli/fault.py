"""``hsmbridge fault``: what goes wrong with HSMs on order, for tests."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from typing import Any

import click

from bridge.cli.connection import hsm_home, hsm_options
from bridge.cli.help import environment
from bridge.cli.json_envelope import JsonCommand
from bridge.cli.options import Decorator
from bridge.cli.prompts import ask_passphrase
from bridge.cluster import Cluster
from bridge.cluster.faults import KINDS, current_faults, order
from bridge.engine import HsmError, ReturnCode


def _flag(name: str, text: str) -> Decorator:
    return click.option(name, is_flag=True, default=None, help=text)


def _number(name: str, metavar: str, text: str, most: int = 2**31 - 1) -> Decorator:
    return click.option(name, type=click.IntRange(1, most), metavar=metavar, help=text)


@click.command(cls=JsonCommand, epilog=environment("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE"))
@hsm_options
@click.option("--hsm", metavar="HSM", help="Identifier or address of one HSM; by default all of the cluster.")
@_flag("--unreachable", "Nobody reaches it.")
@_flag("--busy", "It answers DEVICE_BUSY, as an HSM does that is throttled.")
@_flag("--full", "It has no room for persistent keys, and answers DEVICE_MEMORY.")
@_number("--slow", "MS", "Each operation takes so many milliseconds longer.")
@_number("--limit", "N", "It answers DEVICE_BUSY to more than N operations a second.")
@_flag(
    "--real-limit", "It answers DEVICE_BUSY to more private-key operations a second than the real HSM of its type does."
)
@click.option("--fail", metavar="KIND", help=f"Operations of this kind fail: {', '.join(KINDS)}.")
@click.option("--code", metavar="CODE", help="The return code of those that fail; by default DEVICE_ERROR.")
@_number("--times", "N", "Only the next N operations of the kind; by default all.")
@_number("--percent", "P", "Only so many in a hundred of them, chosen at random.", 100)
@_number("--seed", "N", "Another choice; the same number makes the same one.")
@_flag("--clear", "End all that was ordered.")
def fault(**options: Any) -> dict[str, object]:
    """Order that something goes wrong with an HSM, to test what your programs do then. Without an option, show what is
    ordered.

    Programs that run meet it with their next operation. An order takes the place of the one before it for the same HSM,
    and changes no key, user or policy.

    Example:
      hsmbridge fault --busy --times 3
      hsmbridge fault --fail sign --percent 10 --seed 7
      hsmbridge fault --hsm 127.0.1.2 --slow 200
      hsmbridge fault --clear
    """
    given = _given(**options)
    with closing(Cluster(hsm_home(), ask_passphrase)) as cluster:
        if options["clear"] or given.keys() - {"hsm"}:
            order(cluster, **given)
        return {"faults": current_faults(cluster, given.get("hsm", ""))}


def parse_fault_options(words: Sequence[str]) -> dict[str, Any]:
    """Return what the command's options mean to :func:`bridge.cluster.faults.order`; raises ``ARGUMENTS_BAD``."""
    try:
        with fault.make_context("fault", list(words)) as context:
            return _given(**context.params)
    except click.UsageError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, error.format_message()) from None


def _given(clear: bool | None, **options: Any) -> dict[str, Any]:
    given = {name: value for name, value in options.items() if value is not None}
    if clear and given.keys() - {"hsm"}:
        raise click.UsageError("--clear ends what was ordered, and orders nothing: leave the other options out.")
    return given
