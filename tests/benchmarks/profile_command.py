"""``make profile``."""

import json

import click

from benchmarks import profiling
from bridge.cli.terminal.progress import exit_on_signals, progress_line
from bridge.speed.measurement import Effort
from bridge.speed.operations import OPERATIONS, TRANSPORTS, Case

_BLOCK = 16


@click.command()
@click.argument("operation", type=click.Choice(profiling.PROFILED))
@click.option("--size", type=click.IntRange(1, 1 << 30), help="Bytes per operation.")
@click.option("--transport", type=click.Choice(TRANSPORTS), help="How Java reaches the engine; by default both ways.")
@click.option("--rounds", type=click.IntRange(1, 1000), default=5, help="The number of rounds; each has five turns.")
@click.option("--seconds", type=click.FloatRange(0.05, 600), default=1.0, help="The length of a round.")
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def profile(
    operation: str, size: int | None, transport: str | None, rounds: int, seconds: float, as_json: bool
) -> None:
    """Split the time of a call by layer."""
    if size and operation.endswith("-sign"):
        raise click.UsageError("The engine signs only a digest: leave --size out.")
    if size and operation == "aes256-cbc" and size % _BLOCK:
        raise click.UsageError(f"aes256-cbc needs whole blocks: --size must be a multiple of {_BLOCK}.")

    case = Case(operation, size or OPERATIONS[operation].sizes[0])
    transports = (transport,) if transport else TRANSPORTS
    with exit_on_signals(), progress_line() as progress:
        profiles = profiling.profile(case, transports, Effort(rounds, seconds), progress)

    if as_json:
        click.echo(json.dumps(profiling.as_json(case, profiles), indent=2))
    else:
        click.echo(profiling.table(case, profiles))


if __name__ == "__main__":
    profile(prog_name="make profile")
