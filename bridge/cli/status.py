"""``hsmbridge status``: whether the daemon runs, and what it has done."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import click

from bridge.cli.cluster_home import has_only_a_socket, tell_of_a_lost_cluster
from bridge.cli.connection import hsm_options, served_home
from bridge.cli.help import environment
from bridge.cli.json_envelope import print_envelope
from bridge.cli.used_hsms import lines, used_hsms
from bridge.cluster.default_hsm import usual
from bridge.engine import HsmError
from bridge.engine.strictness import Strictness
from bridge.production.report import VERDICTS, collect, report_of
from bridge.quoting import printable
from bridge.server.metrics import Requests, Scalar, Snapshot
from bridge.server.status import TIMEOUT, State, Status, read_status
from bridge.store import require_home
from bridge.store.errors import translate_errors
from bridge.store.home import AS_AWS, home_strictness, options_for_hsm

# As systemctl has them.
_EXIT_CODES = {State.RUNNING: 0, State.NOT_ANSWERING: 1, State.STOPPED: 3}


@click.command(epilog=environment("HSMBRIDGE_HOME"))
@hsm_options
@click.option("--json", "kind", flag_value="json", help="Print JSON, in the envelope of the other verbs.")
@click.option("--prometheus", "kind", flag_value="prometheus", help="Print metrics in Prometheus' text format.")
@click.option(
    "--timeout",
    metavar="SECONDS",
    type=click.FloatRange(min=0.001),
    default=TIMEOUT,
    show_default=True,
    help="How long to wait for the daemon's answer.",
)
@click.pass_context
def status(context: click.Context, kind: str | None, timeout: float) -> None:
    """Show which HSM commands and programs use, whether its daemon runs, and what that has done since its start.

    The exit code is 0 if the daemon answers, 1 if it runs but does not answer, and 3 if it does not run.

    For Prometheus, run the third command below every minute, and let node_exporter's textfile collector read the file.
    If the daemon does not run, the file says `hsmbridge_up 0`.

    Example:
      hsmbridge status
      hsmbridge status --json
      cd /var/lib/node_exporter && { hsmbridge status --prometheus > .new || true; } && mv .new hsmbridge.prom
    """
    home = served_home()
    with translate_errors(home):
        seen = read_status(home, timeout)
    if seen.state is State.STOPPED:
        try:
            require_home(home)
        except HsmError as error:
            seen = replace(seen, problem=error.message)
    if kind == "json":
        print_envelope(_data(seen) | {"uses": used_hsms()} | {field: value for field, value, _ in _production(home)})
    elif kind == "prometheus":
        # Loaded only now: nothing else needs it.
        from bridge.server.prometheus import exposition

        click.echo(exposition(seen), nl=False)
    else:
        tell_of_a_lost_cluster()
        production = [sentence for _, _, sentence in _production(home)]
        for line in (*lines(used_hsms()), *production, *_whose(home), *_lines(seen)):
            click.echo(printable(line))
    context.exit(_EXIT_CODES[seen.state])


def _production(home: Path) -> Iterator[tuple[str, str, str]]:
    """Give the home's strictness and the report's verdict, where there are any: a field, its value, and a sentence."""
    with suppress(HsmError):
        if (strictness := home_strictness(home)) is not Strictness.OFF:
            yield "as-aws", strictness.value, f"The HSM is strict with all programs while {home / AS_AWS} exists."
        if uses := collect(home):
            verdict = report_of(uses)["verdict"]
            yield "production", verdict, f"{VERDICTS[verdict]} `hsmbridge report{options_for_hsm(home)}` says more."


def _data(seen: Status) -> dict[str, object]:
    data: dict[str, object] = {"state": seen.state.value, "home": str(seen.home)}
    if seen.problem:
        data["problem"] = seen.problem
    if seen.info:
        data |= {"mode": seen.info.get("MODE"), "answered-after-seconds": round(seen.seconds, 6)}
    data |= seen.facts
    if seen.counters:
        data |= {scalar.name.lower().replace("_", "-"): value for scalar, value in seen.counters.scalars.items()}
    if seen.hsm_metrics:
        data["metrics"] = seen.hsm_metrics
    if seen.counters:
        data["requests"] = {method: _numbers(counted) for method, counted in _called(seen.counters)}
    return data


def _numbers(counted: Requests) -> dict[str, object]:
    return {
        "succeeded": counted.succeeded,
        "failed": counted.failed,
        "seconds": round(counted.seconds, 6),
        # JSON has no infinity.
        "p50-seconds": _finite(counted.quantile(0.5)),
        "p99-seconds": _finite(counted.quantile(0.99)),
    }


def _finite(seconds: float) -> float | None:
    return None if seconds == float("inf") else seconds


def _called(counters: Snapshot) -> list[tuple[str, Requests]]:
    return [(method, counted) for method, counted in counters.requests.items() if any(counted.buckets)]


def _whose(home: Path) -> Iterator[str]:
    """Say what a daemon has to do with the cluster that commands use, if that has another folder."""
    with suppress(HsmError):
        chosen = usual()
        if chosen.cluster is None or home != chosen.served_in or home == chosen.home:
            return
        if has_only_a_socket(chosen.cluster):
            yield f"Programs reach the cluster {chosen.cluster} through the daemon of {home}:"
        else:
            yield (
                f"The cluster {chosen.cluster} has a daemon of its own, which "
                f"`hsmbridge status{options_for_hsm(chosen.home)}` shows. This is that of the HSM in {home}:"
            )


def _lines(seen: Status) -> Iterator[str]:
    if seen.state is State.STOPPED:
        yield (
            seen.problem
            or f"The daemon of {seen.home} does not run: `hsmbridge serve{options_for_hsm(seen.home)}` starts it."
        )
        return
    facts = seen.facts
    answers = "runs" if seen.state is State.RUNNING else "runs, but does not answer"
    yield f"The daemon of {seen.home} {answers} (pid {facts.get('pid', 'unknown')})."
    if seen.problem:
        yield f"  {seen.problem}"
    if seen.info:
        yield _row("version", f"{seen.info.get('VERSION')}, mode {seen.info.get('MODE')}")
    if seen.started:
        yield _row("started", f"{seen.started:%Y-%m-%d %H:%M:%S %Z}, {_age(seen.started)} ago")
    if "daemon-as-aws" in facts:
        yield _row("strict", f"{facts['daemon-as-aws']}, with the programs that connect to it")
    yield _row("socket", str(facts.get("socket", "")))
    yield _row("TLS", ", ".join(facts.get("listen") or ["not listening"]))
    workers = facts.get("workers", [])
    yield _row("workers", f"{len(workers)} (pids {', '.join(map(str, workers))}), {facts.get('restarts', 0)} replaced")
    if not seen.counters:
        return
    scalars = seen.counters.scalars
    yield _row("sessions", f"{scalars[Scalar.SESSIONS]} open")
    yield _row(
        "connections",
        f"{scalars[Scalar.CONNECTIONS]} open, {scalars[Scalar.ACCEPTED]} accepted, {scalars[Scalar.REFUSED]} refused, "
        f"{scalars[Scalar.MALFORMED]} malformed",
    )
    called = _called(seen.counters)
    if called:
        yield ""
        yield f"  {'method':18}{'done':>10}{'refused':>10}{'mean ms':>10}{'p99 ms ≤':>10}"
    for method, counted in called:
        number = sum(counted.buckets)
        mean, p99 = counted.seconds / number * 1e3, counted.quantile(0.99) * 1e3
        yield f"  {method:18}{counted.succeeded:>10}{counted.failed:>10}{mean:>10.3f}{p99:>10.3f}"


def _row(name: str, value: str) -> str:
    return f"  {name:13}{value}"


def _age(moment: datetime) -> str:
    seconds = max(int((datetime.now(UTC) - moment).total_seconds()), 0)
    for unit, name in ((86400, "d"), (3600, "h"), (60, "min")):
        if seconds >= unit:
            return f"{seconds // unit} {name}"
    return f"{seconds} s"
