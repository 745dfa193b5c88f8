"""``hsmbridge speed``: benchmarks of the bridge and its alternatives."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource

from bridge.cli.help import environment
from bridge.cli.progress import exit_on_signals, progress_line
from bridge.cli.serve import Seconds
from bridge.engine.concurrency import processor_count
from bridge.speed import comparison, layers
from bridge.speed import limits as limited
from bridge.speed import plot as drawing
from bridge.speed import rounds as measured
from bridge.speed.comparison import PEERS
from bridge.speed.operations import OPERATIONS, TRANSPORTS, Case
from bridge.speed.rounds import Effort

_USUAL = ("p256-sign", "rsa2048-sign", "aes256-gcm", "hmac-sha256")
_PROFILED = tuple(name for name, row in OPERATIONS.items() if row.profiled)
_LARGEST = 1 << 30
_BLOCK = 16
_WORKERS_OF_THE_LIMITS = 2
"""The number does not depend on the machine, so that figures of several can be compared."""
_EFFORT_OF_THE_LIMITS = 15, 0.4
"""Rounds and seconds: medians of many short turns vary less where the machine's speed does."""


def _list(item: click.ParamType[object]) -> Callable[[object], tuple[object, ...]]:
    """Return what reads several values of a type in one word, separated by commas; a tuple is the default."""

    def read(value: object) -> tuple[object, ...]:
        if isinstance(value, tuple):
            return value
        return tuple(dict.fromkeys(item(part.strip()) for part in str(value).split(",")))

    return read


@click.command(epilog=environment("JAVA_HOME"))
@click.argument("operations", nargs=-1, type=click.Choice(list(OPERATIONS)), metavar="[OPERATION]...")
@click.option(
    "--size",
    type=_list(click.IntRange(1, _LARGEST)),
    metavar="N,…",
    help="Bytes an operation; for find-label, keys in the HSM. Generation has none.",
)
@click.option("--threads", type=_list(click.IntRange(1, 256)), default="1", metavar="N,…", help="Java threads.")
@click.option(
    "--transport",
    type=_list(click.Choice(TRANSPORTS)),
    default=",".join(TRANSPORTS),
    show_default=True,
    metavar="NAME,…",
    help="How Java reaches the engine.",
)
@click.option(
    "--against",
    type=_list(click.Choice(PEERS)),
    default=(),
    metavar="NAME,…",
    help=f"Measure these in the same run, and print ratios: {', '.join(PEERS)}.",
)
@click.option(
    "--workers",
    type=click.IntRange(1, 64),
    metavar="N",
    help="Processes of openssl speed; by default one for each core, with --limits two.",
)
@click.option(
    "--rounds",
    type=click.IntRange(5, 1000),
    metavar="N",
    help="Turns of each, with --profile of five parts; by default 5, with --limits 15: so often it also opens a home, "
    "and signs each jar.",
)
@click.option(
    "--seconds",
    type=Seconds(0.05, 600),
    metavar="S",
    help="Of each turn; by default 1, with --limits 0.4. openssl speed has whole ones only.",
)
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@click.option("--plot", type=click.Path(dir_okay=False, path_type=Path), metavar="FILE", help="Draw an .svg or .png.")
@click.option("--profile", type=click.Choice(_PROFILED), metavar="OPERATION", help="Say where the time of a call goes.")
@click.option("--limits", is_flag=True, help="Measure all that has a limit; it takes some seven minutes.")
@click.option("--check", is_flag=True, help="With --limits: exit with 1 if one is missed.")
def speed(
    operations: tuple[str, ...],
    size: tuple[int, ...] | None,
    threads: tuple[int, ...],
    transport: tuple[str, ...],
    against: tuple[str, ...],
    workers: int | None,
    rounds: int | None,
    seconds: float | None,
    as_json: bool,
    plot: Path | None,
    profile: str | None,
    limits: bool,
    check: bool,
) -> None:
    """Measure operations on an HSM made for it, beside what you would use instead.

    Every contender has its turn in every round, so that a slow moment of the machine hits all, and every JVM is a
    process of its own. What is printed are medians, and ratios of the times. Java is measured inside the JVM.

    OPERATION is one of
      p256-sign, p256-verify, rsa2048-sign, rsa2048-verify
      aes256-gcm, aes256-cbc, aes256-ctr, hmac-sha256
      p256-generate, rsa2048-generate, aes256-generate, find-label
    and if none is named: p256-sign, rsa2048-sign, aes256-gcm, hmac-sha256.

    Example:
      hsmbridge speed
      hsmbridge speed p256-sign rsa2048-sign --threads 1,8 --against softhsm2,openssl
      hsmbridge speed aes256-gcm --size 32,16000 --transport in-process --plot gcm.svg
      hsmbridge speed --profile p256-sign
      hsmbridge speed --limits --json
    """
    _require_use(click.get_current_context().params)
    usual = Effort(*_EFFORT_OF_THE_LIMITS) if limits else Effort()
    effort, hands, missed = (
        Effort(rounds or usual.rounds, seconds or usual.seconds),
        workers or processor_count(),
        False,
    )
    found: object
    with exit_on_signals(), progress_line() as progress:
        if limits:
            rows = limited.limits(workers or _WORKERS_OF_THE_LIMITS, effort, progress)
            found, text, missed = limited.as_json(rows), limited.table(rows), not all(row.met for row in rows)
        elif profile:
            case = Case(profile, (size or OPERATIONS[profile].sizes)[0])
            profiles = comparison.profiled(case, transport, hands, effort, progress)
            found, text = layers.as_json(case, profiles), layers.table(case, profiles)
        else:
            if plot:
                drawing.require_plot(plot)
            cases = [
                Case(name, each, count)
                for name in operations or _USUAL
                for each in (size if size and OPERATIONS[name].sizes != (0,) else OPERATIONS[name].sizes)
                for count in threads
            ]
            results = comparison.compared(cases, transport, against, hands, effort, progress)
            if plot:
                drawing.plot(results, plot)
            found, text = measured.as_json(results), measured.table(results)
    click.echo(json.dumps(found, indent=2) if as_json else text)
    if check and missed:
        click.get_current_context().exit(1)


def _require_use(given: Mapping[str, Any]) -> None:
    """Refuse options that would be ignored."""
    profile, size, limits = given["profile"], given["size"], given["limits"]
    if given["check"] and not limits:
        raise click.UsageError("--check goes with --limits.")
    if limits:
        _refuse_given("--limits", "operations", "size", "threads", "transport", "against", "plot", "profile")
    if profile:
        _refuse_given("--profile", "operations", "threads", "against", "plot")
    if profile and profile.endswith("-sign"):
        _refuse_given("--profile of a signature", "size")
    if profile and size and len(size) > 1:
        raise click.UsageError("--profile is of one size.")
    if profile == "aes256-cbc" and size and size[0] % _BLOCK:
        raise click.UsageError(f"--profile aes256-cbc is of whole blocks: give a --size that {_BLOCK} divides.")
    if size and given["operations"] and all(name.endswith("-generate") for name in given["operations"]):
        raise click.UsageError("Generation has no --size: leave it out.")
    if given["workers"] and not limits and "socket" not in given["transport"] and "openssl" not in given["against"]:
        raise click.UsageError("--workers are the processes of openssl speed: add --against openssl.")


def _refuse_given(job: str, *parameters: str) -> None:
    context = click.get_current_context()
    for name in parameters:
        if context.get_parameter_source(name) is ParameterSource.COMMANDLINE and context.params[name]:
            given = "an operation" if name == "operations" else f"--{name}"
            raise click.UsageError(f"{job} knows what it measures: do not give {given}.")
