"""A daemon's status and counters in Prometheus' text format."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import accumulate
from types import SimpleNamespace

from prometheus_client import core, generate_latest

from bridge.server.metrics import BOUNDS, Scalar, Snapshot
from bridge.server.status import HSM_METRICS, State, Status

_BOUNDS = [repr(bound) for bound in BOUNDS] + ["+Inf"]

_TOTALS = {
    Scalar.ACCEPTED: ("hsmbridge_connections_accepted", "Connections that were accepted."),
    Scalar.REFUSED: ("hsmbridge_connections_refused", "Connections that were refused before a session."),
    Scalar.MALFORMED: ("hsmbridge_connections_malformed", "Connections that were ended for a malformed frame."),
    Scalar.BUSY: ("hsmbridge_requests_busy", "Times that requests had to wait, because the system refused a thread."),
    Scalar.BYTES_IN: ("hsmbridge_received_bytes", "Bytes of requests."),
    Scalar.BYTES_OUT: ("hsmbridge_sent_bytes", "Bytes of answers."),
}


def exposition(status: Status) -> bytes:
    """Return all metrics of a daemon, which may be stopped."""
    return generate_latest(SimpleNamespace(collect=lambda: _families(status)))


def _families(status: Status) -> Iterator[core.Metric]:
    up = status.state is State.RUNNING
    yield core.GaugeMetricFamily("hsmbridge_up", "Whether the daemon answers.", value=up)
    if status.info:
        labels = {"version": status.info.get("VERSION", ""), "mode": status.info.get("MODE", "")}
        yield core.InfoMetricFamily("hsmbridge_daemon", "The daemon's version and its HSM's mode.", value=labels)
    if started := status.started:
        yield core.GaugeMetricFamily("hsmbridge_start_time_seconds", "When it was started.", started.timestamp())

    facts = status.facts
    if "restarts" in facts:
        yield core.CounterMetricFamily("hsmbridge_worker_restarts", "Workers replaced.", value=facts["restarts"])

    for name, value in status.hsm_metrics.items():
        snake = re.sub(r"[A-Z]", lambda capital: f"_{capital[0].lower()}", name)
        yield core.GaugeMetricFamily(f"hsmbridge{snake}", f"{HSM_METRICS[name]} CloudWatch: {name}.", value=value)
    if status.counters:
        yield from _counter_families(status.counters)


def _counter_families(counters: Snapshot) -> Iterator[core.Metric]:
    yield core.GaugeMetricFamily("hsmbridge_connections", "Open connections.", counters.scalars[Scalar.CONNECTIONS])
    yield core.GaugeMetricFamily("hsmbridge_sessions", "Open sessions.", counters.scalars[Scalar.SESSIONS])
    for scalar, (name, documentation) in _TOTALS.items():
        yield core.CounterMetricFamily(name, documentation, value=counters.scalars[scalar])

    requests = core.CounterMetricFamily("hsmbridge_requests", "Requests answered.", labels=["method", "outcome"])
    seconds = core.HistogramMetricFamily("hsmbridge_request_seconds", "Time from request to answer.", labels=["method"])
    for method, counts in counters.requests.items():
        requests.add_metric([method, "success"], counts.succeeded)
        requests.add_metric([method, "refusal"], counts.failed)
        if any(counts.buckets):
            buckets = list(zip(_BOUNDS, accumulate(counts.buckets), strict=True))
            seconds.add_metric([method], buckets, counts.seconds)
    yield requests
    yield seconds
