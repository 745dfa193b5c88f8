"""``hsmbridge status``: the HSM in use, the other clusters, and the daemon's state and counters."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

import click

from bridge import __version__
from bridge.cli.session.cluster_addresses import has_only_a_socket
from bridge.cli.session.cluster_home import warn_of_lost_cluster
from bridge.cli.session.envelope import print_envelope
from bridge.cli.session.explanation import hsms_in_use, sentences
from bridge.cli.session.known_clusters import KnownCluster, cluster_in, known_clusters
from bridge.cli.session.selection import daemon_home, hsm_options
from bridge.cli.terminal.help import environment
from bridge.cluster.cluster_lookup import clusters_from_environment
from bridge.engine import HsmError
from bridge.engine.findings.strict_mode import Strictness
from bridge.locate.default_hsm import default_hsm
from bridge.production.collection import collect
from bridge.production.report import report_of
from bridge.production.report_words import headline
from bridge.quoting import printable
from bridge.server.metrics import Requests, Scalar, Snapshot
from bridge.server.status import TIMEOUT, State, Status, read_status
from bridge.store import require_home
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import home_strictness, options_for_hsm, outer_home

# The same as systemctl's.
_EXIT_CODES = {State.RUNNING: 0, State.NOT_ANSWERING: 1, State.STOPPED: 3}


@click.command(epilog=environment("HSMBRIDGE_HOME"))
@hsm_options
@click.option("--json", "kind", flag_value="json", help="Print JSON, with error_code and data, as other commands do.")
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
    """Show which HSM commands and programs use, whether its daemon runs, and the daemon's counters.

    It also lists the clusters, with their IDs for --cluster-id and their regions in `hsmbridge aws`.

    The exit code is 0 if the daemon answers, 1 if it runs but does not answer, and 3 if it does not run. A daemon
    of another release answers too: the text names both releases, and the JSON has them under "problem".

    For Prometheus, run the third command below every minute, and let node_exporter's textfile collector read the file.
    If the daemon does not run, the file contains `hsmbridge_up 0`.

    Example:
      hsmbridge status
      hsmbridge status --json
      cd /var/lib/node_exporter && { hsmbridge status --prometheus > .new || true; } && mv .new hsmbridge.prom
    """
    home = daemon_home()
    with translate_errors(home):
        daemon = read_status(home, timeout)
    if daemon.state is State.STOPPED:
        try:
            require_home(home)
        except HsmError as error:
            daemon = replace(daemon, problem=error.message)

    if kind == "json":
        production = {note.field: note.value for note in _production_notes(home)}
        clusters = [_cluster_json(cluster) for cluster in _clusters(home)]
        print_envelope(_json(daemon) | {"uses": hsms_in_use(), "clusters": clusters} | production)
    elif kind == "prometheus":
        from bridge.server.prometheus import exposition  # slow to load

        click.echo(exposition(daemon), nl=False)
    else:
        warn_of_lost_cluster()
        notes = [note.sentence for note in _production_notes(home)]
        daemon_lines = [*_explain_daemon(home), *_text_lines(daemon)]
        for line in (*sentences(hsms_in_use()), *notes, *daemon_lines, *_cluster_lines(home)):
            click.echo(printable(line))

    context.exit(_EXIT_CODES[daemon.state])


class _Note(NamedTuple):
    """A fact about a home: as a field of the JSON, and as a sentence of the text."""

    field: str
    value: str
    sentence: str


def _production_notes(home: Path) -> Iterator[_Note]:
    """Yield the strictness and the verdict of a home, if any."""
    with suppress(HsmError):
        strictness = home_strictness(home)
        if strictness is not Strictness.OFF:
            sentence = f"The HSM is strict. `hsmbridge strict off{options_for_hsm(home)}` ends that."
            yield _Note("as-aws", strictness.value, sentence)

        uses = collect(home)
        if not uses:
            return

        report = report_of(uses)
        sentence = f"{headline(report)} `hsmbridge report{options_for_hsm(home)}` has the details."
        yield _Note("production", report["verdict"], sentence)


def _clusters(home: Path) -> list[KnownCluster]:
    """Return the clusters of a home, and those that ``$HSMBRIDGE_CLUSTERS`` names."""
    found = {cluster.identifier: cluster for cluster in known_clusters(outer_home(home))}
    with suppress(HsmError):
        for identifier, folder in (clusters_from_environment() or {}).items():
            known = cluster_in(folder) or KnownCluster(identifier, folder)
            found[identifier] = known._replace(identifier=identifier)
    return list(found.values())


def _cluster_json(cluster: KnownCluster) -> dict[str, object]:
    home = str(cluster.home) if cluster.home else None
    return {"cluster-id": cluster.identifier, "region": cluster.region, "name": cluster.name, "home": home}


def _cluster_lines(home: Path) -> Iterator[str]:
    clusters = _clusters(home)
    if clusters:
        yield ""
        yield "Clusters:"

    for cluster in clusters:
        line = f"  {cluster.identifier:19}  {cluster.region or 'no region yet':14}  {cluster.home or 'no HSM'}"
        if cluster.name:
            line += f"  ({cluster.name})"
        yield line


def _json(daemon: Status) -> dict[str, object]:
    data: dict[str, object] = {"state": daemon.state.value, "home": str(daemon.home)}
    if daemon.problem:
        data["problem"] = daemon.problem
    if daemon.info:
        data |= {"mode": daemon.info.get("MODE"), "answered-after-seconds": round(daemon.seconds, 6)}

    data |= daemon.facts
    if daemon.facts.get("version", __version__) != __version__:
        data["command-version"] = __version__

    if daemon.counters:
        data |= {scalar.name.lower().replace("_", "-"): value for scalar, value in daemon.counters.scalars.items()}
    if daemon.hsm_metrics:
        data["metrics"] = daemon.hsm_metrics
    if daemon.counters:
        data["requests"] = {method: _request_json(requests) for method, requests in _used_methods(daemon.counters)}
    return data


def _request_json(requests: Requests) -> dict[str, object]:
    return {
        "succeeded": requests.succeeded,
        "failed": requests.failed,
        "seconds": round(requests.seconds, 6),
        # JSON has no infinity.
        "p50-seconds": _finite(requests.quantile(0.5)),
        "p99-seconds": _finite(requests.quantile(0.99)),
    }


def _finite(seconds: float) -> float | None:
    if seconds == float("inf"):
        return None
    return seconds


def _used_methods(counters: Snapshot) -> list[tuple[str, Requests]]:
    return [(method, requests) for method, requests in counters.requests.items() if any(requests.buckets)]


def _explain_daemon(home: Path) -> Iterator[str]:
    """Explain which daemon is shown, if the default HSM is a cluster in another folder."""
    with suppress(HsmError):
        hsm = default_hsm()
        if hsm.cluster is None or home != hsm.daemon_home or home == hsm.home:
            return

        if has_only_a_socket(hsm.cluster):
            yield f"Programs reach the cluster {hsm.cluster} through the daemon of {home}:"
        else:
            yield (
                f"The cluster {hsm.cluster} has a daemon of its own, which "
                f"`hsmbridge status{options_for_hsm(hsm.home)}` shows. This is the daemon of the HSM in {home}:"
            )


def _text_lines(daemon: Status) -> Iterator[str]:
    if daemon.state is State.STOPPED:
        command = f"`hsmbridge serve{options_for_hsm(daemon.home)}`"
        yield daemon.problem or f"The daemon of {daemon.home} does not run: {command} starts it."
        return

    facts = daemon.facts
    pid = facts.get("pid", "unknown")
    if daemon.state is State.RUNNING:
        yield f"The daemon of {daemon.home} runs (pid {pid})."
    else:
        yield f"The daemon of {daemon.home} runs, but does not answer (pid {pid})."
    if daemon.problem:
        yield f"  {daemon.problem}"

    if daemon.info:
        yield _row("version", f"{daemon.info.get('VERSION')}, mode {daemon.info.get('MODE')}")
    if facts.get("version", __version__) != __version__ and not daemon.is_other_release:
        stop = f"`hsmbridge serve --stop{options_for_hsm(daemon.home)}`"
        yield _row("", f"This command has version {__version__}: {stop} ends that daemon.")

    if daemon.started:
        yield _row("started", f"{daemon.started:%Y-%m-%d %H:%M:%S %Z}, {_age(daemon.started)} ago")
    if "daemon-as-aws" in facts:
        yield _row("strict", f"{facts['daemon-as-aws']}, with the programs that connect to it")
    if "socket" in facts:
        yield _row("socket", facts["socket"])
    if "port" in facts:
        yield _row("local port", f"127.0.0.1:{facts['port']}, for programs that cannot use a socket in this home")
    yield _row("TLS", ", ".join(facts.get("listen") or ["not listening"]))

    if "worker" in facts:
        yield _row("worker", f"pid {facts['worker']}, restarts: {facts.get('restarts', 0)}")
    if daemon.counters:
        yield from _counter_lines(daemon.counters)


def _counter_lines(counters: Snapshot) -> Iterator[str]:
    scalars = counters.scalars
    yield _row("sessions", f"{scalars[Scalar.SESSIONS]} open")
    yield _row(
        "connections",
        f"{scalars[Scalar.CONNECTIONS]} open, {scalars[Scalar.ACCEPTED]} accepted, {scalars[Scalar.REFUSED]} refused, "
        f"{scalars[Scalar.MALFORMED]} malformed",
    )

    methods = _used_methods(counters)
    if methods:
        yield ""
        yield f"  {'method':18}{'done':>10}{'refused':>10}{'mean ms':>10}{'p99 ms <=':>10}"
    for method, requests in methods:
        number = sum(requests.buckets)
        mean = requests.seconds / number * 1e3
        p99 = requests.quantile(0.99) * 1e3
        yield f"  {method:18}{requests.succeeded:>10}{requests.failed:>10}{mean:>10.3f}{p99:>10.3f}"


def _row(name: str, value: str) -> str:
    return f"  {name:13}{value}"


def _age(moment: datetime) -> str:
    seconds = max(int((datetime.now(UTC) - moment).total_seconds()), 0)
    for unit, name in ((86400, "d"), (3600, "h"), (60, "min")):
        if seconds >= unit:
            return f"{seconds // unit} {name}"
    return f"{seconds} s"
