"""CloudWatch's API for the HSMs' metrics (CloudHSM user guide, "hsm-metrics-cw"; CloudWatch API reference)."""

from __future__ import annotations

import re
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from math import ceil
from pathlib import Path
from typing import Any, NamedTuple

from bridge.aws.cloudhsm import Homes
from bridge.aws.cloudwatch.samples import MINUTE, REQUESTS, Samples, take_samples
from bridge.aws.core.errors import AwsError
from bridge.aws.core.pagination import next_token, offset_of
from bridge.aws.core.records import Place, Record, Records
from bridge.aws.core.service import Call, Resource, Service

NAMESPACE = "AWS/CloudHSM"
OWN_NAMESPACE = "hsmbridge"  # for the metrics that AWS lacks

_UNIT = "Count"
_LIST_PAGE_SIZE = 500
_MAX_STATISTICS_POINTS = 1440
_MAX_DATA_POINTS = 100_800  # per page of GetMetricData
_TWO_WEEKS = 14 * 24 * 3600
_THREE_HOURS = 3 * 3600

_STATISTICS: Mapping[str, Callable[[Sequence[float]], float]] = {
    "SampleCount": len,
    "Average": lambda values: sum(values) / len(values),
    "Sum": sum,
    "Minimum": min,
    "Maximum": max,
}

_Periods = Sequence[tuple[int, Sequence[float]]]  # each period's start time and values


class _Metric(NamedTuple):
    """A metric that ListMetrics can list. The order of the fields is that of the list."""

    namespace: str
    name: str
    dimensions: tuple[tuple[str, str], ...]  # names and values

    def matches(self, params: Mapping[str, Any]) -> bool:
        if params.get("Namespace") not in (None, self.namespace) or params.get("MetricName") not in (None, self.name):
            return False

        values = dict(self.dimensions)
        for wanted in params.get("Dimensions") or ():
            name = wanted["Name"]
            if name not in values or wanted.get("Value") not in (None, values[name]):
                return False
        return True

    def describe(self) -> Record:
        dimensions = [{"Name": name, "Value": value} for name, value in self.dimensions]
        return {"Namespace": self.namespace, "MetricName": self.name, "Dimensions": dimensions}


class _Result(NamedTuple):
    """The answer to one query of GetMetricData."""

    identifier: str
    label: str
    points: Sequence[tuple[int, float]]  # times and values


class CloudWatch(Service):
    """The service ``cloudwatch``. ``clock`` is the real time. Other namespaces are empty.

    Attributes:
        session_sources: functions that return a cluster's ID for each session that this server keeps with it.
    """

    source = "monitoring.amazonaws.com"
    denied = "AccessDenied"

    def __init__(
        self, records: Records, homes: Homes, samples: Samples, clock: Callable[[], float] = time.time
    ) -> None:
        self._records = records
        self._homes = homes
        self._samples = samples
        self._request_totals: dict[Path, int] = {}
        self._clock = clock
        self._sampling = threading.Lock()
        self._next_sample = 0.0
        self.session_sources: list[Callable[[], Iterable[str]]] = []

    def run_due_tasks(self, now: float) -> None:
        """Take samples once per minute of real time, since clients query by real time."""
        if self._clock() >= self._next_sample and self._sampling.acquire(blocking=False):
            try:
                timestamp = self._clock()
                self._next_sample = timestamp // MINUTE * MINUTE + MINUTE
                sessions = Counter(cluster for source in self.session_sources for cluster in source())
                take_samples(self._records, self._homes, self._samples, self._request_totals, sessions, timestamp)
            finally:
                self._sampling.release()

    def close(self) -> None:
        self._samples.close()

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        yield f"cloudwatch:{call.operation}", Resource()

    def list_metrics(self, call: Call) -> Record:
        """List each metric once per HSM, and once for the whole cluster."""
        params = call.params
        age = _THREE_HOURS if params.get("RecentlyActive") else _TWO_WEEKS

        found = set[_Metric]()
        for sample in self._samples.newest(call.place, self._clock() - age):
            cluster = ("ClusterId", sample.cluster)
            for name in sample.values:
                found.add(_Metric(_namespace(name), name, (cluster,)))
                if sample.hsm:
                    found.add(_Metric(_namespace(name), name, (cluster, ("HsmId", sample.hsm))))
        metrics = [metric.describe() for metric in sorted(found) if metric.matches(params)]

        start = _offset(params)
        end = start + _LIST_PAGE_SIZE
        return {"Metrics": metrics[start:end], **next_token("NextToken", end, len(metrics))}

    def get_metric_statistics(self, call: Call) -> Record:
        params = call.params
        period = _period(call.params["Period"])
        names = params.get("Statistics") or []
        extended = params.get("ExtendedStatistics") or []
        if not names and not extended:
            raise AwsError("MissingParameter", "The request must have Statistics or ExtendedStatistics.")

        start, end = _time_range(params)
        count = ceil((end - start) / period)
        if count > _MAX_STATISTICS_POINTS:
            raise AwsError(
                "InvalidParameterCombination",
                f"You have requested up to {count} datapoints, which exceeds the limit of {_MAX_STATISTICS_POINTS}. "
                "Ask for a longer period or a shorter time.",
            )

        points = []
        functions = {name: _statistic(name) for name in (*names, *extended)}
        for timestamp, values in self._points(call.place, params, period, start, end):
            point = {"Timestamp": timestamp, "Unit": _UNIT, **{name: functions[name](values) for name in names}}
            if extended:
                point["ExtendedStatistics"] = {name: functions[name](values) for name in extended}
            points.append(point)
        return {"Label": params["MetricName"], "Datapoints": points}

    def get_metric_data(self, call: Call) -> Record:
        """Return metric data. Expressions are not supported."""
        params = call.params
        start, end = _time_range(params)

        results = list[_Result]()
        for query in params["MetricDataQueries"]:
            metric_stat = query.get("MetricStat")
            if metric_stat is None:
                raise AwsError("ValidationError", f"Query {query['Id']}: hsmbridge does not support expressions.")

            statistic = _statistic(metric_stat["Stat"])
            metric = metric_stat["Metric"] | {"Unit": metric_stat.get("Unit")}
            points = self._points(call.place, metric, _period(metric_stat["Period"]), start, end)
            if params.get("ScanBy") != "TimestampAscending":
                points = points[::-1]
            if query.get("ReturnData", True):
                label = query.get("Label") or metric["MetricName"]
                computed = [(timestamp, statistic(values)) for timestamp, values in points]
                results.append(_Result(query["Id"], label, computed))

        limit = min(params.get("MaxDatapoints") or _MAX_DATA_POINTS, _MAX_DATA_POINTS)
        return _data_page(results, _offset(params), limit)

    def _points(self, place: Place, metric: Mapping[str, Any], period: int, start: float, end: float) -> _Periods:
        dimensions = {each["Name"]: each["Value"] for each in metric.get("Dimensions") or ()}
        in_region = dimensions.pop("Region", place.region) == place.region
        name = str(metric.get("MetricName"))
        if (
            metric.get("Namespace") != _namespace(name)
            or metric.get("Unit") not in (None, _UNIT)
            or not in_region
            or dimensions.keys() not in ({"ClusterId"}, {"ClusterId", "HsmId"})
        ):
            return []

        found = defaultdict[int, list[float]](list)
        first = start // period * period
        cluster = dimensions["ClusterId"]
        for sample in self._samples.between(place, cluster, first, end, dimensions.get("HsmId", "")):
            if name in sample.values:
                found[sample.time // period * period].append(sample.values[name])
        return list(found.items())


def _namespace(metric: str) -> str:
    if metric == REQUESTS:
        return OWN_NAMESPACE
    return NAMESPACE


def _time_range(params: Mapping[str, Any]) -> tuple[float, float]:
    start = params["StartTime"].timestamp()
    end = params["EndTime"].timestamp()
    if start >= end:
        raise AwsError("ValidationError", "The parameter StartTime must be less than the parameter EndTime.")
    return start, end


def _period(seconds: int) -> int:
    if seconds < MINUTE or seconds % MINUTE:
        raise AwsError("InvalidParameterValue", f"The period {seconds} is not a multiple of {MINUTE}.")
    return seconds


def _statistic(name: str) -> Callable[[Sequence[float]], float]:
    if name in _STATISTICS:
        return _STATISTICS[name]

    found = re.fullmatch(r"p(\d{1,2}(?:\.\d{1,10})?|100)", name)
    if found is None:
        raise AwsError("InvalidParameterValue", f"hsmbridge does not support the statistic {name!r}.")

    share = float(found[1]) / 100

    def percentile(values: Sequence[float]) -> float:
        rank = max(ceil(share * len(values)), 1)
        return sorted(values)[rank - 1]

    return percentile


def _offset(params: Mapping[str, Any]) -> int:
    return offset_of(params.get("NextToken"), AwsError("InvalidNextToken", "The NextToken is invalid."))


def _data_page(results: Sequence[_Result], start: int, limit: int) -> Record:
    """Return up to ``limit`` points from offset ``start``, counted across all queries. Each page lists every query."""
    end = start + limit
    page = []
    before = 0
    for identifier, label, points in results:
        part = points[max(start - before, 0) : max(end - before, 0)]
        before += len(points)
        status = "Complete" if before <= end else "PartialData"
        page.append(
            {
                "Id": identifier,
                "Label": label,
                "Timestamps": [timestamp for timestamp, _ in part],
                "Values": [value for _, value in part],
                "StatusCode": status,
            }
        )

    return {"MetricDataResults": page, "Messages": [], **next_token("NextToken", end, before)}
