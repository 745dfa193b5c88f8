"""The page of a cluster's metrics, as plots over time."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from itertools import count
from typing import Any

from bridge.aws.cloudwatch.samples import MINUTE, REQUESTS
from bridge.aws.cloudwatch.service import NAMESPACE, OWN_NAMESPACE
from bridge.aws.console.page import SPANS, Page, Visit

_MAX_POINTS = 360

_METRICS = {
    "requests": ("Requests per minute", OWN_NAMESPACE, REQUESTS, "Average"),
    "keys": ("Keys", NAMESPACE, "HsmKeysTokenOccupied", "Maximum"),
    "session_keys": ("Session keys", NAMESPACE, "HsmKeysSessionOccupied", "Maximum"),
    "sessions": ("Sessions", NAMESPACE, "HsmSessionCount", "Maximum"),
}
"""Each plot's title, namespace, metric and statistic."""

_WIDTH, _HEIGHT = 600, 120  # in SVG units; the page stretches the drawing
_MAX_GAP_PERIODS = 2.5  # a longer gap between values breaks the line


def _show(visit: Visit) -> Mapping[str, Any]:
    cluster = visit.describe()
    last = visit.span()
    period = -(-SPANS[last] // _MAX_POINTS // MINUTE) * MINUTE
    end = time.time() // MINUTE * MINUTE + MINUTE
    start = end - SPANS[last]
    dimensions = [{"Name": "ClusterId", "Value": cluster["ClusterId"]}]
    queries = []
    for identifier, (_, namespace, name, statistic) in _METRICS.items():
        metric = {"Namespace": namespace, "MetricName": name, "Dimensions": dimensions}
        queries.append({"Id": identifier, "MetricStat": {"Metric": metric, "Period": period, "Stat": statistic}})
    found = visit.call(
        "cloudwatch",
        "GetMetricData",
        MetricDataQueries=queries,
        StartTime=datetime.fromtimestamp(start, UTC),
        EndTime=datetime.fromtimestamp(end, UTC),
        ScanBy="TimestampAscending",
    )["MetricDataResults"]
    plots = [
        _plot(_METRICS[each["Id"]][0], list(zip(each["Timestamps"], each["Values"], strict=True)), start, end, period)
        for each in found
    ]
    drawing = {"width": _WIDTH, "height": _HEIGHT, "start": start, "end": end}
    return {"cluster": cluster, "last": last, "spans": list(SPANS), "plots": plots, **drawing}


def _plot(
    title: str, points: Sequence[tuple[float, float]], start: float, end: float, period: float
) -> Mapping[str, Any]:
    """Return a plot's SVG lines, the value at its top edge, and its newest value."""
    top = _round_up(max((value for _, value in points), default=0))
    lines: list[list[str]] = []
    previous = None
    for timestamp, value in points:
        if previous is None or timestamp - previous > _MAX_GAP_PERIODS * period:
            lines.append([])
        x = _WIDTH * (timestamp - start) / (end - start)
        y = _HEIGHT * (1 - value / top)
        # A line needs two points, even for a single value.
        lines[-1] += [f"{x:.1f},{y:.1f}"] if lines[-1] else [f"{x - 1:.1f},{y:.1f}", f"{x:.1f},{y:.1f}"]
        previous = timestamp
    drawn = [" ".join(line) for line in lines]
    return {"title": title, "lines": drawn, "top": top, "last": points[-1][1] if points else None}


def _round_up(value: float) -> float:
    """Round up to 1, 2 or 5 times a power of ten."""
    return next(float(step * 10**power) for power in count() for step in (1, 2, 5) if value <= step * 10**power)


PAGES = (Page("/clusters/{cluster}/metrics", "metrics.html", _show),)
