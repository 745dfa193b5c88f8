"""``hsmbridge speed``: benchmarks of the bridge and its alternatives."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from pathlib import Path

import click

from bridge.cli.commands.serve import Seconds
from bridge.cli.terminal.help import environment
from bridge.cli.terminal.output_files import OutputOption
from bridge.cli.terminal.progress import exit_on_signals, progress_line
from bridge.speed import comparison, measurement
from bridge.speed.comparison import PEERS
from bridge.speed.measurement import Effort
from bridge.speed.operations import OPERATIONS, TRANSPORTS, Case
from bridge.speed.plot import check_can_plot, draw_plot
from bridge.system.resources import processor_count

_DEFAULT_OPERATIONS = ("p256-sign", "rsa2048-sign", "aes256-gcm", "hmac-sha256")
_SIZE = click.IntRange(1, 1 << 30)
_NO_SIZES = (0,)  # of an operation to which --size does not apply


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
    help="Processes of openssl speed; by default one for each core.",
)
@click.option("--rounds", type=click.IntRange(5, 1000), default=5, metavar="N", help="Number of rounds; by default 5.")
@click.option(
    "--seconds",
    type=Seconds(0.05, 600),
    default=1.0,
    metavar="S",
    help="Length of a round; by default 1. openssl speed uses whole seconds.",
)
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
@click.option(
    "--plot",
    cls=OutputOption,
    type=click.Path(dir_okay=False, path_type=Path),
    metavar="FILE",
    help="Draw an .svg or .png.",
)
def speed(
    operations: tuple[str, ...],
    size: tuple[int, ...] | None,
    threads: tuple[int, ...],
    transport: tuple[str, ...],
    against: tuple[str, ...],
    workers: int | None,
    rounds: int,
    seconds: float,
    as_json: bool,
    plot: Path | None,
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
    """
    if size and operations and all(OPERATIONS[name].sizes == _NO_SIZES for name in operations):
        raise click.UsageError("Key generation has no --size: leave it out.")
    if workers and "openssl" not in against:
        raise click.UsageError("--workers are the processes of openssl speed: add --against openssl.")
    if plot:
        check_can_plot(plot)

    cases = _cases(operations or _DEFAULT_OPERATIONS, size, threads)
    processes = workers or processor_count()
    with exit_on_signals(), progress_line() as progress:
        results = comparison.compare(cases, transport, against, processes, Effort(rounds, seconds), progress)
        if plot:
            draw_plot(results, plot)

    if as_json:
        click.echo(json.dumps(measurement.as_json(results), indent=2))
    else:
        click.echo(measurement.table(results))


def _cases(operations: Sequence[str], chosen_sizes: tuple[int, ...] | None, threads: Sequence[int]) -> list[Case]:
    cases = []
    for name in operations:
        sizes = OPERATIONS[name].sizes
        if chosen_sizes and sizes != _NO_SIZES:
            sizes = chosen_sizes
        cases += [Case(name, size, count) for size in sizes for count in threads]
    return cases
