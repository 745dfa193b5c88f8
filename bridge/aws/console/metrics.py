"""The page of a cluster's metrics, as plots over time."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from math import ceil
from typing import Any, NamedTuple

from bridge.aws.cloudwatch.samples import MINUTE, REQUESTS
from bridge.aws.cloudwatch.service import NAMESPACE, OWN_NAMESPACE
from bridge.aws.console.page import SPANS, Page, Visit

_MAX_POINTS = 360


class _Metric(NamedTuple):
    """What a plot shows."""

    title: str
    counts: str  # what it counts; commands are in backticks
    namespace: str
    name: str
    statistic: str


class _Plot(NamedTuple):
    """A drawn metric."""

    metric: _Metric
    lines: Sequence[str]  # the points of each SVG polyline
    top: float  # the value at the top edge
    last: float | None  # the newest value, if there is one


_METRICS = {
    "requests": _Metric(
        "Requests per minute",
        "Only requests to the cluster's daemon. KMS and programs that open the home themselves, such as "
        "`hsmbridge java`, do not count.",
        OWN_NAMESPACE,
        REQUESTS,
        "Average",
    ),
    "keys": _Metric(
        "Keys", "The token keys of all users, on the HSM with the most.", NAMESPACE, "HsmKeysTokenOccupied", "Maximum"
    ),
    "session_keys": _Metric(
        "Session keys",
        "Only session keys of programs that use the daemon, on the HSM with the most.",
        NAMESPACE,
        "HsmKeysSessionOccupied",
        "Maximum",
    ),
    "sessions": _Metric(
        "Sessions",
        "Only sessions with the daemon, and those of this console, KMS and the external key store proxy.",
        NAMESPACE,
        "HsmSessionCount",
        "Maximum",
    ),
}

# In SVG units; the page stretches the drawing.
_WIDTH = 600
_HEIGHT = 120

_MAX_GAP_PERIODS = 2.5  # a longer gap between values breaks the line


def _show(visit: Visit) -> Mapping[str, Any]:
    cluster = visit.describe()
    last = visit.span()
    period = ceil(SPANS[last] / (_MAX_POINTS * MINUTE)) * MINUTE
    end = time.time() // MINUTE * MINUTE + MINUTE
    start = end - SPANS[last]

    dimensions = [{"Name": "ClusterId", "Value": cluster["ClusterId"]}]
    queries = []
    for identifier, shown in _METRICS.items():
        metric = {"Namespace": shown.namespace, "MetricName": shown.name, "Dimensions": dimensions}
        queries.append({"Id": identifier, "MetricStat": {"Metric": metric, "Period": period, "Stat": shown.statistic}})

    found = visit.call(
        "cloudwatch",
        "GetMetricData",
        MetricDataQueries=queries,
        StartTime=datetime.fromtimestamp(start, UTC),
        EndTime=datetime.fromtimestamp(end, UTC),
        ScanBy="TimestampAscending",
    )["MetricDataResults"]

    plots = []
    for result in found:
        points = list(zip(result["Timestamps"], result["Values"], strict=True))
        plots.append(_plot(_METRICS[result["Id"]], points, start, end, period))

    drawing = {"width": _WIDTH, "height": _HEIGHT, "start": start, "end": end}
    return {"cluster": cluster, "last": last, "spans": list(SPANS), "plots": plots, **drawing}


def _plot(metric: _Metric, points: Sequence[tuple[float, float]], start: float, end: float, period: float) -> _Plot:
    top = _round_up(max((value for _, value in points), default=0))
    lines: list[list[str]] = []
    previous = None
    for timestamp, value in points:
        if previous is None or timestamp - previous > _MAX_GAP_PERIODS * period:
            lines.append([])

        x = _WIDTH * (timestamp - start) / (end - start)
        y = _HEIGHT * (1 - value / top)
        if not lines[-1]:
            # A line needs two points, even for a single value.
            lines[-1].append(f"{x - 1:.1f},{y:.1f}")
        lines[-1].append(f"{x:.1f},{y:.1f}")
        previous = timestamp

    drawn = [" ".join(line) for line in lines]
    last = points[-1][1] if points else None
    return _Plot(metric, drawn, top, last)


def _round_up(value: float) -> float:
    """Round up to 1, 2 or 5 times a power of ten."""
    power = 1
    while True:
        for step in (1, 2, 5):
            if value <= step * power:
                return float(step * power)
        power *= 10


PAGES = (Page("/clusters/{cluster}/metrics", "metrics.html", _show),)
