"""Run the chosen benchmarks, and report their results."""

import json
import os
import sys
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from subprocess import CalledProcessError

import click

from benchmarks import chart, earlier_commit, limit_formats
from benchmarks.checking import EFFORT, check, confirm
from benchmarks.limits import (
    BENCHMARKS,
    BOUND_BESIDE_A_COMMIT,
    BY_DEFAULT,
    EARLIER_COMMIT,
    ONLY_THIS_CHECKOUT,
    further_tests_with,
)
from benchmarks.tasks import Task
from benchmarks.verdicts import Limit, Row, Verdict, time_at_most
from bridge.cli.terminal.progress import exit_on_signals
from bridge.engine import HsmError
from bridge.speed.measurement import Effort
from bridge.system.resources import processor_count

Benchmarks = Mapping[str, Sequence[Limit]]

_RESULTS = Path("build/bench")


@click.command()
@click.argument("commit", required=False)
@click.option("--benchmark", "names", multiple=True, type=click.Choice([*BENCHMARKS, "earlier_commit"]), help="BENCH.")
@click.option("--only", default="", metavar="TEXT", help="Measure only the work whose name contains this.")
@click.option("--rounds", type=click.IntRange(5, 1000), default=EFFORT.rounds, help="The least number of rounds.")
@click.option("--seconds", type=click.FloatRange(0.01, 10), default=EFFORT.seconds, help="The length of a turn.")
@click.option("--keys", type=click.IntRange(1), help="The size of the twin in further_tests.")
def bench(commit: str | None, names: tuple[str, ...], only: str, rounds: int, seconds: float, keys: int | None) -> None:
    """Check the limits of speed. With COMMIT, that commit takes the place of each peer.

    The exit code is 1 if a limit is missed, or a benchmark fails.
    """
    load, _, _ = os.getloadavg()
    click.echo(f"The load is {load:.1f} on {processor_count()} processors. The limits are for a quiet machine.")

    known = dict(BENCHMARKS)
    if keys:
        known["further_tests"] = further_tests_with(keys)

    began = time.monotonic()
    with exit_on_signals():
        rows, failed = _run(_choose(known, names, commit, only), Effort(rounds, seconds))

    _RESULTS.mkdir(parents=True, exist_ok=True)
    (_RESULTS / "results.json").write_text(json.dumps(limit_formats.as_json(rows), indent=2))
    if not commit:
        (_RESULTS / "speed.svg").write_text(chart.draw(rows), encoding="utf-8")
        (_RESULTS / "service.svg").write_text(chart.draw_service(rows), encoding="utf-8")

    click.echo(f"\n== Summary after {time.monotonic() - began:.0f} s; the results are in {_RESULTS}")
    click.echo(limit_formats.summary(rows))
    if failed:
        click.echo(f"These benchmarks failed: {', '.join(failed)}")
    if failed or any(row.verdict is Verdict.MISSED for row in rows):
        sys.exit(1)


def _choose(known: Benchmarks, names: Sequence[str], commit: str | None, only: str) -> Benchmarks:
    if commit:
        named = _beside_commit(known, names or ["earlier_commit"], commit)
    elif "earlier_commit" in names:
        raise click.UsageError("earlier_commit needs BENCH_ARGS=COMMIT.")
    else:
        named = {name: known[name] for name in names or BY_DEFAULT}

    chosen = {}
    for name, limits in named.items():
        if matching := [limit for limit in limits if only in limit.ours.name]:
            chosen[name] = matching
    if not chosen:
        raise click.UsageError(f"No work has {only!r} in its name.")
    return chosen


def _beside_commit(known: Benchmarks, names: Sequence[str], commit: str) -> Benchmarks:
    tasks = {}
    for name in names:
        if name in ONLY_THIS_CHECKOUT:
            raise click.UsageError(f"{name} cannot be compared with a commit.")
        if name == "earlier_commit":
            tasks = EARLIER_COMMIT | tasks
        else:
            tasks[name] = [limit.ours for limit in known[name]]

    try:
        installation = earlier_commit.install(commit)
    except (HsmError, CalledProcessError) as error:
        raise click.ClickException(f"The commit {commit} cannot be built: {error}") from error

    def limit_for(task: Task) -> Limit:
        return time_at_most(BOUND_BESIDE_A_COMMIT, task, earlier_commit.done_by(installation, commit, task))

    return {name: [limit_for(task) for task in dict.fromkeys(own)] for name, own in tasks.items()}


def _run(benchmarks: Benchmarks, effort: Effort) -> tuple[list[Row], list[str]]:
    """Print each result when it is known. Return the results, and the names of the benchmarks that failed."""
    rows = []
    failed = []
    click.echo(limit_formats.HEADING)
    for name, limits in benchmarks.items():
        click.echo(f"\n== {name}")
        try:
            for row in check(limits, effort):
                click.echo(limit_formats.line(row))
                rows.append(row)
        except Exception as error:  # One broken benchmark must not cost the results of the others.
            click.echo(f"{name} failed: {type(error).__name__}: {error}", err=True)
            failed.append(name)
    return [_confirmed(row, effort) for row in rows], failed


def _confirmed(row: Row, effort: Effort) -> Row:
    if row.verdict is not Verdict.MISSED:
        return row

    click.echo("\n== A missed limit, measured again")
    try:
        second = confirm(row, effort)
    except Exception as error:  # The miss stands, and the other results are kept.
        click.echo(f"{row.limit.ours.name} failed: {type(error).__name__}: {error}", err=True)
        return row
    click.echo(limit_formats.line(second))
    return second
