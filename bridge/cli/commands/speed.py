"""``hsmbridge speed``: benchmarks of the bridge and its alternatives."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click
from click.core import ParameterSource

from bridge.cli.commands.serve import Seconds
from bridge.cli.terminal.help import environment
from bridge.cli.terminal.progress import exit_on_signals, progress_line
from bridge.engine import HsmError, ReturnCode
from bridge.speed import comparison, measurement
from bridge.speed.comparison import PEERS
from bridge.speed.measurement import Effort, Progress
from bridge.speed.operations import OPERATIONS, TRANSPORTS, Case
from bridge.speed.plot import check_can_plot, draw_plot
from bridge.system.resources import processor_count

if TYPE_CHECKING:
    from benchmarks.verdicts import Limit, Row

_DEFAULT_OPERATIONS = ("p256-sign", "rsa2048-sign", "aes256-gcm", "hmac-sha256")
_PROFILED = tuple(name for name, row in OPERATIONS.items() if row.profiled)
_SIZE = click.IntRange(1, 1 << 30)
_NO_SIZES = (0,)  # of an operation to which --size does not apply
_BLOCK = 16


def _list(item: click.ParamType[object]) -> Callable[[object], tuple[object, ...]]:
    """Return a parser for comma-separated values. It passes a tuple, the default, through."""

    def parse(value: object) -> tuple[object, ...]:
        if isinstance(value, tuple):
            return value
        items = [item(part.strip()) for part in str(value).split(",")]
        return tuple(dict.fromkeys(items))

    return parse


@click.command(epilog=environment("JAVA_HOME"))
@click.argument("operations", nargs=-1, type=click.Choice(list(OPERATIONS)), metavar="[OPERATION]...")
@click.option("--size", type=_list(_SIZE), metavar="N,…", help="Bytes per operation; for find-label, keys in the HSM.")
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
    help="Number of rounds; by default 5. --limits adds rounds while a result is too noisy. "
    "--profile splits each round into five.",
)
@click.option(
    "--seconds",
    type=Seconds(0.05, 600),
    metavar="S",
    help="Length of a round; by default 1, with --limits 0.1. openssl speed uses whole seconds.",
)
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@click.option("--plot", type=click.Path(dir_okay=False, path_type=Path), metavar="FILE", help="Draw an .svg or .png.")
@click.option("--profile", type=click.Choice(_PROFILED), metavar="OPERATION", help="Split a call's time by layer.")
@click.option("--limits", is_flag=True, help="Check all speed limits. This takes about three minutes.")
@click.option("--check", is_flag=True, help="With --limits: exit with 1 if one is missed by more than the noise.")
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
    """Measure operations on a temporary HSM, and compare with alternatives.

    Every contender runs in every round, so that a slow moment of the machine affects all of them. Every JVM is a
    separate process, and Java is timed inside the JVM. The output shows medians, and ratios of the times.

    OPERATION is one of
      p256-sign, p256-verify, rsa2048-sign, rsa2048-verify
      aes256-gcm, aes256-cbc, aes256-ctr, hmac-sha256
      p256-generate, rsa2048-generate, aes256-generate, find-label
    The default is p256-sign, rsa2048-sign, aes256-gcm, hmac-sha256.

    Example:
      hsmbridge speed
      hsmbridge speed p256-sign rsa2048-sign --threads 1,8 --against softhsm2,openssl
      hsmbridge speed aes256-gcm --size 32,16000 --transport in-process --plot gcm.svg
      hsmbridge speed --profile p256-sign
      hsmbridge speed --limits --json
    """
    _reject_unused_options(click.get_current_context().params)

    if limits or profile:
        from benchmarks import checking, limit_formats, profiling
        from benchmarks.verdicts import Verdict

    default = checking.EFFORT if limits else Effort()
    effort = Effort(rounds or default.rounds, seconds or default.seconds)
    processes = workers or processor_count()

    rows: list[Row] = []
    output: object
    with exit_on_signals(), progress_line() as progress:
        if limits:
            rows = _check_limits(workers or checking.WORKERS, effort, progress)
            output = limit_formats.as_json(rows)
            text = limit_formats.table(rows)
        elif profile:
            sizes = size or OPERATIONS[profile].sizes
            case = Case(profile, sizes[0])
            profiles = comparison.profile(case, transport, processes, effort, progress)
            output = profiling.as_json(case, profiles)
            text = profiling.table(case, profiles)
        else:
            if plot:
                check_can_plot(plot)
            cases = _cases(operations or _DEFAULT_OPERATIONS, size, threads)
            results = comparison.compare(cases, transport, against, processes, effort, progress)
            if plot:
                draw_plot(results, plot)
            output = measurement.as_json(results)
            text = measurement.table(results)

    if as_json:
        text = json.dumps(output, indent=2)
    click.echo(text)

    for row in rows:
        if row.verdict is Verdict.NOT_MEASURED:
            raise HsmError(ReturnCode.FUNCTION_FAILED, row.note)
    if check and any(row.verdict is Verdict.MISSED for row in rows):
        click.get_current_context().exit(1)


def _check_limits(workers: int, effort: Effort, progress: Progress) -> list[Row]:
    from benchmarks import checking, speed_limits

    def announced() -> Iterator[Limit]:
        for number, limit in enumerate(speed_limits.LIMITS):
            progress(limit.ours.name, number, len(speed_limits.LIMITS))
            yield limit

    rows = list(checking.check(announced(), effort, workers))
    return [checking.confirm(row, effort, workers) for row in rows]


def _cases(operations: Sequence[str], chosen_sizes: tuple[int, ...] | None, threads: Sequence[int]) -> list[Case]:
    cases = []
    for name in operations:
        sizes = OPERATIONS[name].sizes
        if chosen_sizes and sizes != _NO_SIZES:
            sizes = chosen_sizes
        cases += [Case(name, size, count) for size in sizes for count in threads]
    return cases


def _reject_unused_options(options: Mapping[str, Any]) -> None:
    profile = options["profile"]
    size = options["size"]
    limits = options["limits"]

    if options["check"] and not limits:
        raise click.UsageError("--check requires --limits.")
    if limits:
        _reject_options("--limits", "operations", "size", "threads", "transport", "against", "plot", "profile")

    if profile:
        _reject_options("--profile", "operations", "threads", "against", "plot")
    if profile and profile.endswith("-sign"):
        _reject_options("--profile of a signature", "size")
    if profile and size and len(size) > 1:
        raise click.UsageError("--profile accepts only one size.")
    if profile == "aes256-cbc" and size and size[0] % _BLOCK:
        raise click.UsageError(f"--profile aes256-cbc needs whole blocks: --size must be a multiple of {_BLOCK}.")

    if size and options["operations"] and all(name.endswith("-generate") for name in options["operations"]):
        raise click.UsageError("Key generation has no --size: leave it out.")

    uses_workers = limits or "socket" in options["transport"] or "openssl" in options["against"]
    if options["workers"] and not uses_workers:
        raise click.UsageError("--workers are the processes of openssl speed: add --against openssl.")


def _reject_options(job: str, *parameters: str) -> None:
    context = click.get_current_context()
    for name in parameters:
        if context.get_parameter_source(name) is ParameterSource.COMMANDLINE and context.params[name]:
            if name == "operations":
                raise click.UsageError(f"{job} cannot be combined with an operation.")
            raise click.UsageError(f"{job} cannot be combined with --{name}.")
