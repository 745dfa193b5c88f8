"""CloudWatch Logs' API for the audit logs: one log group per cluster, one stream per HSM.

CloudHSM user guide, "understand-audit-logs"; CloudWatch Logs API reference. Times are milliseconds of real time.
"""

from __future__ import annotations

import re
import time
from bisect import bisect_left
from collections.abc import Generator, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing, suppress
from functools import partial
from heapq import merge
from itertools import islice
from pathlib import Path
from shutil import rmtree
from typing import Any, NamedTuple, TypedDict

from bridge.aws.cloudhsm import Homes
from bridge.aws.cloudhsm.resource_records import CLUSTER
from bridge.aws.cloudwatch.filter_patterns import compile_filter
from bridge.aws.core.errors import AwsError
from bridge.aws.core.pagination import next_token, offset_of
from bridge.aws.core.records import Place, Record, RecordKind, Records
from bridge.aws.core.service import Call, Resource, Service
from bridge.engine import HsmError
from bridge.engine.model import audit
from bridge.engine.model.audit_text import format_record
from bridge.store.home.audit_reader import AuditReader

PREFIX = "/aws/cloudhsm/"  # of log group names

_LIST_PAGE_SIZE = 50  # groups or streams
_MAX_PAGE_EVENTS = 2500  # about AWS's 1 MB
_MAX_SEARCHED_EVENTS = 10_000  # per call; the next page continues the search
_READ_BATCH = 500

_NEWEST_FIRST_SINCE = 1_704_067_200_000  # FilterLogEvents goes backward only with a startTime in 2024 or later

_DAY = 24 * 60 * 60 * 1000
_YEARS = (365, 400, 545, 731, 1096, 1827, 2192, 2557, 2922, 3288, 3653)  # the retentions of a year or more, in days
_RETENTION_DAYS = (1, 3, 5, 7, 14, 30, 60, 90, 120, 150, 180, *_YEARS)


_invalid = partial(AwsError, "InvalidParameterException")
_wrong_token = partial(_invalid, "The specified nextToken is invalid.")


class LogGroupRecord(TypedDict, total=False):
    """The stored settings of a log group, under its name. A group that was never changed has no record."""

    retentionInDays: int | None  # None keeps the events forever
    _since: int  # just after the last DeleteLogGroup; older events are hidden


LOG_GROUP = RecordKind[LogGroupRecord]("log-group")


class StreamEvent(NamedTuple):
    """A record of the audit log of the HSM whose ID is ``stream``."""

    stream: str
    position: int
    record: audit.Record


class Logs(Service):
    """The service ``logs``. Only HSMs write events."""

    source = "logs.amazonaws.com"

    def __init__(self, records: Records, homes: Homes) -> None:
        self._records = records
        self._homes = homes

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """Return the permissions, as the service authorization reference lists them.

        It has no resource for DescribeLogGroups; AWS's denials name a group with an empty name. Actions on a whole
        group were seen to be allowed by its ARN with and without a final ``:*``.
        """
        params = call.params
        action = f"logs:{call.operation}"
        group = _arn(call, _group_name(params) or "")
        stream = group
        if "resourceArn" not in params:
            stream += f":log-stream:{params.get('logStreamName', '')}"

        if call.operation in ("DescribeLogGroups", "GetLogEvents"):
            yield action, Resource(stream, legacy_arn=stream)
        else:
            yield action, Resource(group, legacy_arn=stream)

    def describe_log_groups(self, call: Call) -> Record:
        params = call.params
        place = call.place
        available = self._homes.all() & self._records.all(CLUSTER, place).keys()
        names = [f"{PREFIX}{cluster}" for cluster in sorted(available | self._homes.clusters_with_logs(place))]

        prefix = params.get("logGroupNamePrefix") or ""
        pattern = params.get("logGroupNamePattern") or ""
        if prefix and pattern:
            raise _invalid("LogGroup name prefix and LogGroup name pattern are mutually exclusive parameters.")

        named = {identifier.rpartition(":log-group:")[2] for identifier in params.get("logGroupIdentifiers") or ()}
        chosen = [
            name
            for name in names
            if name.startswith(prefix)
            and pattern in name
            and params.get("logGroupClass") in (None, "STANDARD")
            and (not named or name in named)
        ]

        page, token_member = _page(chosen, params)
        return {"logGroups": [self._describe_group(call, name) for name in page], **token_member}

    def describe_log_streams(self, call: Call) -> Record:
        params = call.params
        by_time = params.get("orderBy") == "LastEventTime"
        if by_time and params.get("logStreamNamePrefix"):
            raise _invalid("Cannot order by LastEventTime with a logStreamNamePrefix.")

        name, folders = self._require_group(call)
        streams = [
            _describe_stream(f"{_arn(call, name)}:log-stream:{stream}", stream, folder)
            for stream, folder in folders.items()
            if stream.startswith(params.get("logStreamNamePrefix") or "")
        ]

        order = "lastEventTimestamp" if by_time else "logStreamName"
        streams.sort(key=lambda stream: stream.get(order, 0), reverse=bool(params.get("descending")))
        page, token_member = _page(streams, params)
        return {"logStreams": page, **token_member}

    def get_log_events(self, call: Call) -> Record:
        """Return a stream's events. A token holds the direction and the position."""
        params = call.params
        group, folders = self._require_group(call)
        folder = folders.get(params["logStreamName"])
        if folder is None:
            raise AwsError("ResourceNotFoundException", "The specified log stream does not exist.")

        limit = min(params.get("limit") or _MAX_PAGE_EVENTS, _MAX_PAGE_EVENTS)
        with closing(AuditReader(folder)) as log:
            available = _window(
                log, self._oldest_time(call.place, group, params.get("startTime")), params.get("endTime")
            )
            forward, at = _get_position(params, available)
            at = _clamp(at, available)
            if forward:
                first = at
                last = min(at + limit, available.stop)
            else:
                first = max(at - limit, available.start)
                last = at
            records = log.read(first, last - first)

        return {
            "events": [_event(record) for record in records],
            "nextForwardToken": f"f/{last}",
            "nextBackwardToken": f"b/{first}",
        }

    def filter_log_events(self, call: Call) -> Record:
        """Search events. A token holds the direction and the position in each stream."""
        params = call.params
        group, folders = self._require_group(call)
        names = _select_streams(folders, params)
        matches = compile_filter(params.get("filterPattern") or "")
        limit = min(params.get("limit") or _MAX_PAGE_EVENTS, _MAX_PAGE_EVENTS)
        forward, positions = _filter_positions(params)
        until = params.get("endTime")
        if until is not None:
            until += 1  # unlike GetLogEvents, this operation includes its end time

        events = list[Record]()
        with ExitStack() as stack:
            streams = []
            in_order = names if forward else names[::-1]
            for name in in_order:
                log = stack.enter_context(closing(AuditReader(folders[name])))
                available = _window(log, self._oldest_time(call.place, group, params.get("startTime")), until)
                positions[name], remaining = _resume(available, positions.get(name), forward=forward)
                streams.append(_read_events(name, log, remaining))

            merged = merge(*streams, key=lambda found: found.record.event.time, reverse=not forward)
            for name, position, record in islice(merged, _MAX_SEARCHED_EVENTS):
                positions[name] = position + 1 if forward else position
                if matches(format_record(record)):
                    identifier = f"{record.event.time:020}{record.sequence:012}"
                    events.append({**_event(record), "logStreamName": name, "eventId": identifier})
                    if len(events) == limit:
                        break
            has_more = next(merged, None) is not None

        output: Record = {"events": events, "searchedLogStreams": []}
        if has_more:
            output["nextToken"] = _filter_token(names, positions, forward=forward)
        return output

    def newest_first(self, place: Place, group: str, start: int, end: int) -> Generator[StreamEvent]:
        """Yield a group's events from ``start`` up to but excluding ``end``. This checks no policies."""
        since = self._oldest_time(place, group, start)
        with ExitStack() as stack:
            streams = []
            for name, folder in self._log_folders(place, group).items():
                log = stack.enter_context(closing(AuditReader(folder)))
                streams.append(_read_events(name, log, _window(log, since, end)[::-1]))

            yield from merge(*streams, key=lambda found: found.record.event.time, reverse=True)

    def put_retention_policy(self, call: Call) -> None:
        group, _ = self._require_group(call)
        days = call.params["retentionInDays"]
        if days not in _RETENTION_DAYS:
            raise _invalid(f"Invalid retention value. Valid values are: {list(_RETENTION_DAYS)}")

        self._update_settings(call.place, group, {"retentionInDays": days})

    def delete_retention_policy(self, call: Call) -> None:
        group, _ = self._require_group(call)
        self._update_settings(call.place, group, {"retentionInDays": None})

    def delete_log_group(self, call: Call) -> None:
        """Delete a group. If its cluster has HSMs, the group reappears at once without the old events."""
        name, _ = self._require_group(call)
        self._update_settings(call.place, name, {"_since": _now() + 1, "retentionInDays": None})
        for folder in self._homes.logs(call.place, name.removeprefix(PREFIX)).values():
            rmtree(folder, ignore_errors=True)

    def _oldest_time(self, place: Place, group: str, start: int | None) -> int:
        """Return the time of the oldest visible event from ``start`` on. The HSMs' own logs are never cut."""
        stored = self._settings(place, group)
        oldest = max(start or 0, stored.get("_since", 0))

        days = stored.get("retentionInDays")
        if days is None:
            return oldest
        return max(oldest, _now() - days * _DAY)

    def _settings(self, place: Place, group: str) -> LogGroupRecord:
        return self._records.get(LOG_GROUP, place, group) or {}

    def _update_settings(self, place: Place, group: str, members: LogGroupRecord) -> None:
        with self._records.transaction():
            self._records.put(LOG_GROUP, place, group, self._settings(place, group) | members)

    def list_tags_for_resource(self, call: Call) -> Record:
        """Return no tags: log groups have none."""
        return {"tags": {}}

    def _describe_group(self, call: Call, name: str) -> Record:
        days = self._settings(call.place, name).get("retentionInDays")
        begins = []
        # A damaged log must not hide the other groups.
        with suppress(HsmError):
            for folder in self._log_folders(call.place, name).values():
                with closing(AuditReader(folder)) as log:
                    begins += [_time_of(record) for record in log.read(0, 1)]

        arn = _arn(call, name)
        group: Record = {
            "logGroupName": name,
            "arn": f"{arn}:*",
            "logGroupArn": arn,
            "logGroupClass": "STANDARD",
            "creationTime": min(begins, default=0),
            "metricFilterCount": 0,
        }
        if not call.params.get("logGroupNamePattern"):
            group["storedBytes"] = 0
            if days is not None:
                group["retentionInDays"] = days
        return group

    def _log_folders(self, place: Place, group: str) -> Mapping[str, Path]:
        """Return the audit log folders of a group's HSMs by HSM ID; empty if the cluster does not exist."""
        cluster = group.removeprefix(PREFIX)
        present = {}
        if self._records.get(CLUSTER, place, cluster) and cluster in self._homes.all():
            present = {hsm.membership.identifier: hsm.folder for hsm in self._homes.devices(cluster)}
        return {**self._homes.logs(place, cluster), **present}

    def _require_group(self, call: Call) -> tuple[str, Mapping[str, Path]]:
        name = _group_name(call.params)
        if name is None:
            raise _invalid("Either logGroupName or logGroupIdentifier is required.")
        if call.params.get("logGroupName") and call.params.get("logGroupIdentifier"):
            raise AwsError("ValidationException", "LogGroup name and LogGroup ARN are mutually exclusive parameters.")

        if name.startswith(PREFIX) and (folders := self._log_folders(call.place, name)):
            return name, folders
        raise AwsError("ResourceNotFoundException", "The specified log group does not exist.")


def _now() -> int:
    return int(time.time() * 1000)


def _group_name(params: Mapping[str, Any]) -> str | None:
    identifier = params.get("logGroupName") or params.get("logGroupIdentifier") or params.get("resourceArn")
    if identifier is None:
        return None
    return str(identifier).rpartition(":log-group:")[2].removesuffix(":*")


def _arn(call: Call, group: str) -> str:
    return call.place.arn("logs", f"log-group:{group}")


def _select_streams(folders: Mapping[str, Path], params: Mapping[str, Any]) -> Sequence[str]:
    wanted = params.get("logStreamNames")
    prefix = params.get("logStreamNamePrefix") or ""
    if wanted and prefix:
        raise _invalid("logStreamNames and logStreamNamePrefix are mutually exclusive parameters.")
    if unknown := set(wanted or ()) - folders.keys():
        raise AwsError("ResourceNotFoundException", f"The specified log stream does not exist: {min(unknown)}")

    return [name for name in wanted or folders if name.startswith(prefix)]


def _describe_stream(arn: str, name: str, folder: Path) -> Record:
    stream: Record = {"logStreamName": name, "arn": arn, "storedBytes": 0}
    with closing(AuditReader(folder)) as log:
        length = log.length()
        if not length:
            return stream

        for first in log.read(0, 1):
            stream["creationTime"] = _time_of(first)
            stream["firstEventTimestamp"] = _time_of(first)
        for last in log.read(length - 1, 1):
            stream["lastEventTimestamp"] = _time_of(last)
            stream["lastIngestionTime"] = _time_of(last)
    return stream


def _page[T](items: Sequence[T], params: Mapping[str, Any]) -> tuple[Sequence[T], dict[str, str]]:
    start = offset_of(params.get("nextToken"), _wrong_token())
    end = start + (params.get("limit") or _LIST_PAGE_SIZE)
    return items[start:end], next_token("nextToken", end, len(items))


def _time_of(record: audit.Record) -> int:
    return record.event.time // 1000  # the audit log counts microseconds


def _event(record: audit.Record) -> Record:
    moment = _time_of(record)
    return {"timestamp": moment, "message": format_record(record), "ingestionTime": moment}


def _window(log: AuditReader, since: int, until: int | None) -> range:
    """Return the positions of the events from ``since`` up to but excluding ``until``."""
    length = log.length()

    def first(moment: int) -> int:
        return bisect_left(range(length), moment, key=lambda position: _time_of(log.read(position, 1)[0]))

    start = first(since) if since else 0
    if until is None:
        return range(start, length)
    return range(start, max(start, first(until)))


def _clamp(position: int, window: range) -> int:
    return min(max(position, window.start), window.stop)


def _get_position(params: Mapping[str, Any], available: range) -> tuple[bool, int]:
    """Return whether GetLogEvents goes forward, and its start position."""
    token = params.get("nextToken")
    if token is None:
        if params.get("startFromHead"):
            return True, available.start
        return False, available.stop

    found = re.fullmatch(r"([fb])/([0-9]{1,18})", token)
    if found is None:
        raise _wrong_token()
    return found[1] == "f", int(found[2])


def _filter_positions(params: Mapping[str, Any]) -> tuple[bool, dict[str, int]]:
    """Return whether FilterLogEvents goes forward, and its start position in each stream."""
    token = params.get("nextToken")
    if token is None:
        forward = params.get("startFromHead") is not False
        if not forward and (params.get("startTime") or 0) < _NEWEST_FIRST_SINCE:
            raise _invalid("startFromHead can be false only with a startTime on or after Jan 1, 2024 00:00:00 UTC.")
        return forward, {}

    if "=" not in token:
        raise _wrong_token()
    positions = re.findall(r"([^;=]+)=([0-9]{1,18})(?=;|$)", token)
    return not token.startswith("b;"), {name: int(position) for name, position in positions}


def _filter_token(streams: Sequence[str], positions: Mapping[str, int], *, forward: bool) -> str:
    """Return the token that :func:`_filter_positions` reads."""
    token = ";".join(f"{name}={positions[name]}" for name in streams)
    if forward:
        return token
    return f"b;{token}"


def _resume(available: range, position: int | None, *, forward: bool) -> tuple[int, range]:
    """Return where a search goes on in a stream, and the positions left to read. None means the first page."""
    if position is None:
        position = available.start if forward else available.stop
    position = _clamp(position, available)

    if forward:
        return position, range(position, available.stop)
    return position, range(available.start, position)[::-1]


def _read_events(stream: str, log: AuditReader, available: range) -> Iterator[StreamEvent]:
    """Yield the event at each position. The range may descend."""
    for start in range(0, len(available), _READ_BATCH):
        batch = available[start : start + _READ_BATCH]
        first = min(batch)
        numbered = list(enumerate(log.read(first, len(batch)), first))
        for position, record in numbered[:: available.step]:
            yield StreamEvent(stream, position, record)
