"""CloudWatch with the metrics of the HSMs (CloudHSM user guide, "hsm-metrics-cw"; CloudWatch API reference)."""

from __future__ import annotations

import re
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from math import ceil
from pathlib import Path
from typing import Any

from bridge.aws.cloudhsm import Homes
from bridge.aws.cloudwatch_metrics import MINUTE, REQUESTS, Samples, take
from bridge.aws.errors import AwsError
from bridge.aws.pagination import number_in
from bridge.aws.records import Place, Record, Records
from bridge.aws.service_interface import Call, Resource, Service

NAMESPACE, OWN_NAMESPACE = "AWS/CloudHSM", "hsmbridge"
"""AWS's, and that of metrics which AWS does not have."""

_UNIT = "Count"
_LISTED = 500
_MOST_POINTS = 1440
"""Points that GetMetricStatistics returns."""

_MOST_DATA = 100_800
"""Points that GetMetricData returns on a page."""

_TWO_WEEKS, _THREE_HOURS = 14 * 24 * 3600, 3 * 3600

_STATISTICS: Mapping[str, Callable[[Sequence[float]], float]] = {
    "SampleCount": len,
    "Average": lambda values: sum(values) / len(values),
    "Sum": sum,
    "Minimum": min,
    "Maximum": max,
}

_Periods = Sequence[tuple[int, Sequence[float]]]
"""The values of each period, after the time at which it begins."""

_Result = tuple[str, str, Sequence[tuple[int, float]]]
"""The identifier and the label of a query, and its points."""


class CloudWatch(Service):
    """Metrics, which are sampled once a minute; other namespaces are empty."""

    source = "monitoring.amazonaws.com"
    denied = "AccessDenied"

    def __init__(
        self, records: Records, homes: Homes, samples: Samples, clock: Callable[[], float] = time.time
    ) -> None:
        """The clock gives the real time."""
        self._records = records
        self._homes = homes
        self._samples = samples
        self._answered: dict[Path, int] = {}
        self._clock = clock
        self._sampling = threading.Lock()
        self._next = 0.0

    def run_due_tasks(self, now: float) -> None:
        """Take samples once a minute of the real time, by which clients ask for them."""
        if self._clock() >= self._next and self._sampling.acquire(blocking=False):
            try:
                moment = self._clock()
                self._next = moment // MINUTE * MINUTE + MINUTE
                take(self._records, self._homes, self._samples, self._answered, moment)
            finally:
                self._sampling.release()

    def close(self) -> None:
        """Close the samples."""
        self._samples.close()

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        yield f"cloudwatch:{call.operation}", Resource()

    def list_metrics(self, call: Call) -> Record:
        """See ListMetrics; there is a metric for each HSM, and one for all HSMs of a cluster."""
        given, found = call.params, set[tuple[str, str, tuple[tuple[str, str], ...]]]()
        since = self._clock() - (_THREE_HOURS if given.get("RecentlyActive") else _TWO_WEEKS)
        for sample in self._samples.newest(call.place, since):
            cluster = ("ClusterId", sample.cluster)
            of = ((cluster,), (cluster, ("HsmId", sample.hsm))) if sample.hsm else ((cluster,),)
            found |= {(_namespace(name), name, dimensions) for name in sample.values for dimensions in of}
        wanted = [(each["Name"], each.get("Value")) for each in given.get("Dimensions") or ()]
        metrics = [
            {
                "Namespace": namespace,
                "MetricName": name,
                "Dimensions": [{"Name": key, "Value": value} for key, value in dimensions],
            }
            for namespace, name, dimensions in sorted(found)
            if given.get("Namespace") in (None, namespace)
            and given.get("MetricName") in (None, name)
            and all(key in dict(dimensions) and value in (None, dict(dimensions)[key]) for key, value in wanted)
        ]
        start = _offset(given)
        return {"Metrics": metrics[start : start + _LISTED], **_following(start + _LISTED, len(metrics))}

    def get_metric_statistics(self, call: Call) -> Record:
        given, period = call.params, _period(call.params["Period"])
        names, extended = given.get("Statistics") or [], given.get("ExtendedStatistics") or []
        if not names and not extended:
            raise AwsError("MissingParameter", "The request must have Statistics or ExtendedStatistics.")
        start, end = _times(given)
        if (end - start) / period > _MOST_POINTS:
            raise AwsError(
                "InvalidParameterCombination",
                f"You have requested up to {ceil((end - start) / period)} datapoints, which exceeds the limit of "
                f"{_MOST_POINTS}. Ask for a longer period or a shorter time.",
            )
        points = []
        for moment, values in self._points(call.place, given, period, start, end):
            point = {"Timestamp": moment, "Unit": _UNIT, **{name: _statistic(name)(values) for name in names}}
            if extended:
                point["ExtendedStatistics"] = {name: _statistic(name)(values) for name in extended}
            points.append(point)
        return {"Label": given["MetricName"], "Datapoints": points}

    def get_metric_data(self, call: Call) -> Record:
        """See GetMetricData, without expressions."""
        given, results = call.params, list[_Result]()
        start, end = _times(given)
        for query in given["MetricDataQueries"]:
            asked = query.get("MetricStat")
            if asked is None:
                raise AwsError(
                    "ValidationError", f"The query {query['Id']} has an expression; hsmbridge has metrics only."
                )
            statistic = _statistic(asked["Stat"])
            metric = asked["Metric"] | {"Unit": asked.get("Unit")}
            points = self._points(call.place, metric, _period(asked["Period"]), start, end)
            if given.get("ScanBy") != "TimestampAscending":
                points = points[::-1]
            if query.get("ReturnData", True):
                label = query.get("Label") or metric["MetricName"]
                results.append((query["Id"], label, [(moment, statistic(values)) for moment, values in points]))
        return _data_page(results, _offset(given), min(given.get("MaxDatapoints") or _MOST_DATA, _MOST_DATA))

    def _points(self, place: Place, metric: Mapping[str, Any], period: int, start: float, end: float) -> _Periods:
        dimensions = {each["Name"]: each["Value"] for each in metric.get("Dimensions") or ()}
        there = dimensions.pop("Region", place.region) == place.region
        name = str(metric.get("MetricName"))
        if (
            metric.get("Namespace") != _namespace(name)
            or metric.get("Unit") not in (None, _UNIT)
            or not there
            or dimensions.keys() not in ({"ClusterId"}, {"ClusterId", "HsmId"})
        ):
            return []
        found = defaultdict[int, list[float]](list)
        first, cluster = start // period * period, dimensions["ClusterId"]
        for sample in self._samples.between(place, cluster, first, end, dimensions.get("HsmId", "")):
            if name in sample.values:
                found[sample.time // period * period].append(sample.values[name])
        return list(found.items())


def _namespace(metric: str) -> str:
    return OWN_NAMESPACE if metric == REQUESTS else NAMESPACE


def _times(given: Mapping[str, Any]) -> tuple[float, float]:
    start, end = given["StartTime"].timestamp(), given["EndTime"].timestamp()
    if start >= end:
        raise AwsError("ValidationError", "The parameter StartTime must be less than the parameter EndTime.")
    return start, end


def _period(seconds: int) -> int:
    if seconds < MINUTE or seconds % MINUTE:
        raise AwsError("InvalidParameterValue", f"The period {seconds} is no multiple of {MINUTE}.")
    return seconds


def _statistic(name: str) -> Callable[[Sequence[float]], float]:
    """Return a statistic by its name, such as ``Average`` or ``p99.9``."""
    if name in _STATISTICS:
        return _STATISTICS[name]
    found = re.fullmatch(r"p(\d{1,2}(?:\.\d{1,10})?|100)", name)
    if found is None:
        raise AwsError("InvalidParameterValue", f"The value {name!r} is no statistic that hsmbridge has.")
    share = float(found[1]) / 100
    return lambda values: sorted(values)[max(ceil(share * len(values)) - 1, 0)]


def _offset(given: Mapping[str, Any]) -> int:
    number = number_in(given.get("NextToken") or "0")
    if number is None:
        raise AwsError("InvalidNextToken", "The token is none of this service.")
    return number


def _following(end: int, length: int) -> dict[str, str]:
    return {"NextToken": str(end)} if end < length else {}


def _data_page(results: Sequence[_Result], start: int, most: int) -> Record:
    """Return as many points as fit on a page, from the one on with which it starts; all queries are on each page."""
    page, before = [], 0
    for identifier, label, points in results:
        part = points[max(start - before, 0) : max(start + most - before, 0)]
        before += len(points)
        page.append(
            {
                "Id": identifier,
                "Label": label,
                "Timestamps": [moment for moment, _ in part],
                "Values": [value for _, value in part],
                "StatusCode": "Complete" if before <= start + most else "PartialData",
            }
        )
    return {"MetricDataResults": page, "Messages": [], **_following(start + most, before)}
