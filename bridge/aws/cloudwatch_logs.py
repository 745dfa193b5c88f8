"""CloudWatch Logs with the audit logs: a group for each cluster, and in it a stream for each HSM.

CloudHSM user guide, "understand-audit-logs"; CloudWatch Logs API reference.
"""

from __future__ import annotations

import re
import time
from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing, suppress
from functools import partial
from heapq import merge
from itertools import islice
from pathlib import Path
from shutil import rmtree
from typing import Any

from bridge.aws.cloudhsm import Homes
from bridge.aws.cloudhsm.resource_records import CLUSTER
from bridge.aws.errors import AwsError
from bridge.aws.pagination import number_in
from bridge.aws.records import Place, Record, Records
from bridge.aws.service_interface import Call, Resource, Service
from bridge.engine import HsmError, audit
from bridge.engine.audit_text import format_record
from bridge.store.audit_reading import AuditReader

PREFIX = "/aws/cloudhsm/"
"""How the names of groups begin."""

_LISTED = 50
"""Groups or streams of a page, unless the caller wants fewer."""

_PAGE = 2500
"""Events of a page at most: about the megabyte that AWS's have."""

_SEARCHED = 10_000
"""Events that one call looks at; the next page goes on from there."""

_AT_ONCE = 500
"""Events that are read at once."""

_TERM = re.compile(r'\s*(?P<kind>[?-]?)(?:"(?P<quoted>(?:[^"\\]|\\.)*)"|(?P<plain>[^\s"]+))')

_UNQUOTED = re.compile(r"[*:@\[`\\]+")
"""Characters that AWS was seen to refuse in a term without quotation marks."""

_NEWEST_FIRST_SINCE = 1_704_067_200_000
"""The start of 2024: FilterLogEvents goes backward only from a ``startTime`` since then."""

_KIND = "log-group"
_DAY = 24 * 60 * 60 * 1000
"""Milliseconds, as all times here, which are those of the real clock."""

_YEARS = (365, 400, 545, 731, 1096, 1827, 2192, 2557, 2922, 3288, 3653)
_DAYS = (1, 3, 5, 7, 14, 30, 60, 90, 120, 150, 180, *_YEARS)
"""For which events can be kept."""

_invalid = partial(AwsError, "InvalidParameterException")
_wrong_token = partial(_invalid, "The specified nextToken is invalid.")


class Logs(Service):
    """The groups and streams; only HSMs write into them."""

    source = "logs.amazonaws.com"

    def __init__(self, records: Records, homes: Homes) -> None:
        self._records = records
        self._homes = homes

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """See :meth:`Service.required_permissions`; the resources are those of the service authorization reference.

        It has none for DescribeLogGroups. AWS's refusals of that are about a group without a name. What is done to a
        whole group was seen to be allowed by its ARN both with and without ``:*`` at the end.
        """
        given, group = call.params, _arn(call, _group_name(call.params) or "")
        stream = "" if "resourceArn" in given else f":log-stream:{given.get('logStreamName', '')}"
        whole = call.operation not in ("DescribeLogGroups", "GetLogEvents")
        yield f"logs:{call.operation}", Resource(group if whole else group + stream, legacy_arn=group + stream)

    def describe_log_groups(self, call: Call) -> Record:
        given, place = call.params, call.place
        there = self._homes.all() & self._records.all(CLUSTER, place).keys()
        names = [f"{PREFIX}{cluster}" for cluster in sorted(there | self._homes.logged(place))]
        if (prefix := given.get("logGroupNamePrefix")) and given.get("logGroupNamePattern"):
            raise _invalid("LogGroup name prefix and LogGroup name pattern are mutually exclusive parameters.")
        named = {identifier.rpartition(":log-group:")[2] for identifier in given.get("logGroupIdentifiers") or ()}
        chosen = [
            name
            for name in names
            if name.startswith(prefix or "")
            and (given.get("logGroupNamePattern") or "") in name
            and given.get("logGroupClass") in (None, "STANDARD")
            and (not named or name in named)
        ]
        page, following = _page(chosen, given)
        return {"logGroups": [self._group(call, name) for name in page], **following}

    def describe_log_streams(self, call: Call) -> Record:
        given = call.params
        by_time = given.get("orderBy") == "LastEventTime"
        if by_time and given.get("logStreamNamePrefix"):
            raise _invalid("Cannot order by LastEventTime with a logStreamNamePrefix.")
        name, folders = self._folders(call)
        streams = [
            _stream(f"{_arn(call, name)}:log-stream:{stream}", stream, folder)
            for stream, folder in folders.items()
            if stream.startswith(given.get("logStreamNamePrefix") or "")
        ]
        order = "lastEventTimestamp" if by_time else "logStreamName"
        streams.sort(key=lambda stream: stream.get(order, 0), reverse=bool(given.get("descending")))
        page, following = _page(streams, given)
        return {"logStreams": page, **following}

    def get_log_events(self, call: Call) -> Record:
        """See GetLogEvents; a token says in which direction to go on from which event."""
        given = call.params
        group, folders = self._folders(call)
        folder = folders.get(given["logStreamName"])
        if folder is None:
            raise AwsError("ResourceNotFoundException", "The specified log stream does not exist.")
        most = min(given.get("limit") or _PAGE, _PAGE)
        with closing(AuditReader(folder)) as log:
            there = _window(log, self._since(call, group), given.get("endTime"))
            forward, at = _position(given, there)
            at = min(max(at, there.start), there.stop)
            first, last = (at, min(at + most, there.stop)) if forward else (max(at - most, there.start), at)
            records = log.read(first, last - first)
        return {
            "events": [_event(record) for record in records],
            "nextForwardToken": f"f/{last}",
            "nextBackwardToken": f"b/{first}",
        }

    def filter_log_events(self, call: Call) -> Record:
        """See FilterLogEvents; a token has the direction, and the place at which each stream goes on."""
        given = call.params
        group, folders = self._folders(call)
        names, matches = _chosen(folders, given), _matcher(given.get("filterPattern") or "")
        most, events = min(given.get("limit") or _PAGE, _PAGE), list[Record]()
        (forward, places), until, streams = _places(given), given.get("endTime"), []
        with ExitStack() as stack:
            for name in names if forward else names[::-1]:
                log = stack.enter_context(closing(AuditReader(folders[name])))
                there = _window(log, self._since(call, group), None if until is None else until + 1)
                at = places[name] = min(max(places.get(name, 0 if forward else there.stop), there.start), there.stop)
                streams.append(
                    _following(name, log, range(at, there.stop) if forward else range(there.start, at)[::-1])
                )
            ahead = merge(*streams, key=lambda found: found[2].event.time, reverse=not forward)
            for name, place, record in islice(ahead, _SEARCHED):
                places[name] = place + forward
                if matches(format_record(record)):
                    identifier = f"{record.event.time:020}{record.sequence:012}"
                    events.append({**_event(record), "logStreamName": name, "eventId": identifier})
                    if len(events) == most:
                        break
            left = next(ahead, None) is not None
        token = ("" if forward else "b;") + ";".join(f"{name}={places[name]}" for name in names)
        return {"events": events, "searchedLogStreams": [], **({"nextToken": token} if left else {})}

    def put_retention_policy(self, call: Call) -> None:
        group, days = self._folders(call)[0], call.params["retentionInDays"]
        if days not in _DAYS:
            raise _invalid(f"Invalid retention value. Valid values are: {list(_DAYS)}")
        self._change(call.place, group, retentionInDays=days)

    def delete_retention_policy(self, call: Call) -> None:
        self._change(call.place, self._folders(call)[0], retentionInDays=None)

    def delete_log_group(self, call: Call) -> None:
        """See DeleteLogGroup; that of a cluster with HSMs is there again at once, without the events until now."""
        name, _ = self._folders(call)
        self._change(call.place, name, _since=_now() + 1, retentionInDays=None)
        for folder in self._homes.logs(call.place, name.removeprefix(PREFIX)).values():
            rmtree(folder, ignore_errors=True)

    def _since(self, call: Call, group: str) -> int:
        """Return the time from which on a call may have events; the HSMs' own logs stay whole."""
        known = self._said(call.place, group)
        days = known.get("retentionInDays")
        kept = 0 if days is None else _now() - int(days) * _DAY
        return max(call.params.get("startTime") or 0, int(known.get("_since", 0)), kept)

    def _said(self, place: Place, group: str) -> Record:
        """Return what users have said of a group."""
        return self._records.get(_KIND, place, group) or {}

    def _change(self, place: Place, group: str, **members: int | None) -> None:
        with self._records.transaction():
            self._records.put(_KIND, place, group, self._said(place, group) | members)

    def list_tags_for_resource(self, call: Call) -> Record:
        """See ListTagsForResource; the groups have none."""
        return {"tags": {}}

    def _group(self, call: Call, name: str) -> Record:
        arn, begins, days = _arn(call, name), [], self._said(call.place, name).get("retentionInDays")
        # One that is damaged keeps nobody from seeing the others.
        with suppress(HsmError):
            for folder in self._logs(call.place, name).values():
                with closing(AuditReader(folder)) as log:
                    begins += [_event(record)["timestamp"] for record in log.read(0, 1)]
        stored = {"storedBytes": 0, **({} if days is None else {"retentionInDays": days})}
        return {
            "logGroupName": name,
            "arn": f"{arn}:*",
            "logGroupArn": arn,
            "logGroupClass": "STANDARD",
            "creationTime": min(begins, default=0),
            "metricFilterCount": 0,
            **({} if call.params.get("logGroupNamePattern") else stored),
        }

    def _logs(self, place: Place, group: str) -> Mapping[str, Path]:
        """Return the folders with the audit logs of a cluster's HSMs, by their identifiers; none for no cluster."""
        cluster = group.removeprefix(PREFIX)
        known = self._records.get(CLUSTER, place, cluster) and cluster in self._homes.all()
        there = self._homes.devices(cluster) if known else ()
        return {**self._homes.logs(place, cluster), **{hsm.membership.identifier: hsm.folder for hsm in there}}

    def _folders(self, call: Call) -> tuple[str, Mapping[str, Path]]:
        """Return the name of the group that a call is about, and the folders of its streams."""
        name = _group_name(call.params)
        if name is None:
            raise _invalid("Either logGroupName or logGroupIdentifier is required.")
        if call.params.get("logGroupName") and call.params.get("logGroupIdentifier"):
            raise AwsError("ValidationException", "LogGroup name and LogGroup ARN are mutually exclusive parameters.")
        folders = self._logs(call.place, name) if name.startswith(PREFIX) else {}
        if not folders:
            raise AwsError("ResourceNotFoundException", "The specified log group does not exist.")
        return name, folders


def _now() -> int:
    return int(time.time() * 1000)


def _group_name(given: Mapping[str, Any]) -> str | None:
    """Return the group that a call names, by its name or its Amazon resource name."""
    identifier = given.get("logGroupName") or given.get("logGroupIdentifier") or given.get("resourceArn")
    return identifier and str(identifier).rpartition(":log-group:")[2].removesuffix(":*")


def _arn(call: Call, group: str) -> str:
    return call.place.arn("logs", f"log-group:{group}")


def _chosen(folders: Mapping[str, Path], given: Mapping[str, Any]) -> Sequence[str]:
    """Return the streams that a call wants."""
    wanted, prefix = given.get("logStreamNames"), given.get("logStreamNamePrefix") or ""
    if wanted and prefix:
        raise _invalid("logStreamNames and logStreamNamePrefix are mutually exclusive parameters.")
    if unknown := set(wanted or ()) - folders.keys():
        raise AwsError("ResourceNotFoundException", f"The specified log stream does not exist: {min(unknown)}")
    return [name for name in wanted or folders if name.startswith(prefix)]


def _stream(arn: str, name: str, folder: Path) -> Record:
    with closing(AuditReader(folder)) as log:
        length = log.length()
        ends = [_event(record)["timestamp"] for at in (0, length - 1) for record in log.read(at, 1)] if length else []
    names = ("creationTime", "firstEventTimestamp"), ("lastEventTimestamp", "lastIngestionTime")
    times = {name: end for end, each in zip(ends, names, strict=False) for name in each}
    return {"logStreamName": name, "arn": arn, "storedBytes": 0, **times}


def _page(items: Sequence[Any], given: Mapping[str, Any]) -> tuple[Sequence[Any], dict[str, str]]:
    """Return the items of a page, and the token of the next one if there is one."""
    start, most = number_in(given.get("nextToken") or "0"), given.get("limit") or _LISTED
    if start is None:
        raise _wrong_token()
    end = start + most
    return items[start:end], {"nextToken": str(end)} if end < len(items) else {}


def _event(record: audit.Record) -> Record:
    """Return a record as an event; times are in milliseconds."""
    moment = record.event.time // 1000
    return {"timestamp": moment, "message": format_record(record), "ingestionTime": moment}


def _window(log: AuditReader, since: int, until: int | None) -> range:
    """Return the places of the events from one time on and before another; None for no end."""
    length = log.length()

    def first(moment: int) -> int:
        return bisect_left(range(length), moment, key=lambda place: log.read(place, 1)[0].event.time // 1000)

    start = first(since) if since else 0
    return range(start, max(start, length if until is None else first(until)))


def _position(given: Mapping[str, Any], there: range) -> tuple[bool, int]:
    """Return whether a page goes forward, and from which place, by GetLogEvents' token or the end that is asked for."""
    token = given.get("nextToken")
    if token is None:
        return (True, there.start) if given.get("startFromHead") else (False, there.stop)
    found = re.fullmatch(r"([fb])/([0-9]{1,18})", token)
    if found is None:
        raise _wrong_token()
    return found[1] == "f", int(found[2])


def _places(given: Mapping[str, Any]) -> tuple[bool, dict[str, int]]:
    """Return whether FilterLogEvents goes forward, and the place in each stream that its token knows."""
    token = given.get("nextToken")
    if token is None:
        forward = given.get("startFromHead") is not False
        if not forward and (given.get("startTime") or 0) < _NEWEST_FIRST_SINCE:
            raise _invalid("startFromHead can be false only with a startTime on or after Jan 1, 2024 00:00:00 UTC.")
        return forward, {}
    if "=" not in token:
        raise _wrong_token()
    places = re.findall(r"([^;=]+)=([0-9]{1,18})(?=;|$)", token)
    return not token.startswith("b;"), {name: int(place) for name, place in places}


def _following(stream: str, log: AuditReader, there: range) -> Iterator[tuple[str, int, audit.Record]]:
    """Return the events at places of a stream, which may descend, each with the stream's name and its own place."""
    for start in range(0, len(there), _AT_ONCE):
        part = there[start : start + _AT_ONCE]
        for place, record in list(enumerate(log.read(min(part), len(part)), min(part)))[:: there.step]:
            yield stream, place, record


def _matcher(pattern: str) -> Callable[[str], bool]:
    """Return what tells whether a message fits a filter pattern of terms.

    All plain terms are in it, no ``-term``, and one of the ``?terms`` if there are some (CloudWatch Logs user guide,
    "FilterAndPatternSyntax"). Patterns for JSON and columns raise ``InvalidParameterException``.
    """
    terms: dict[str, list[str]] = {"": [], "-": [], "?": []}
    whole = pattern.strip()
    if whole.startswith(("{", "[", "%")) or _TERM.sub("", whole):
        raise _invalid("Invalid filter pattern: only terms can be looked for here.")
    for found in _TERM.finditer(whole):
        quoted = found["quoted"]
        if wrong := _UNQUOTED.search(found["plain"] or ""):
            raise _invalid(f"Invalid character(s) in term '{wrong[0]}'. Put the term in quotation marks.")
        terms[found["kind"]].append(found["plain"] if quoted is None else re.sub(r"\\(.)", r"\1", quoted))
    return lambda message: (
        all(term in message for term in terms[""])
        and not any(term in message for term in terms["-"])
        and (not terms["?"] or any(term in message for term in terms["?"]))
    )
