"""The page of a cluster's audit log, newest events first, with a search."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from bridge.aws.cloudwatch.logs import PREFIX
from bridge.aws.console.page import HOUR, SPANS, Page, Visit
from bridge.aws.core.pagination import parse_token

_PAGE_SIZE = 100
_SEARCH_SECONDS = 2.0  # per page; the next page continues the search
_FIRST_SLICE_MS = 60_000
_SLICE_GROWTH = 4
_MAX_SLICE_MS = 6 * HOUR * 1000
_REFUSAL = ":HSM Error:"  # in the response of every refused request


class _Row(NamedTuple):
    """An event in the page's table."""

    time: float  # seconds since 1970
    hsm: str
    opcode: str
    user: str
    response: str
    is_refusal: bool
    lines: Sequence[str]


def _show(visit: Visit) -> Mapping[str, Any]:
    cluster = visit.describe()
    last = visit.span()
    search = visit.query.get("search", "")
    only_refusals = "refusals" in visit.query
    content = {"cluster": cluster, "last": last, "spans": list(SPANS), "search": search, "refusals": only_refusals}

    group = f"{PREFIX}{cluster['ClusterId']}"
    now = int(time.time() * 1000)
    if not visit.call("logs", "DescribeLogGroups", logGroupNamePrefix=group)["logGroups"]:
        return content

    end = now + 1
    if after := parse_token(visit.query.get("after", "")):
        end = min(after, end)

    pattern = search
    if only_refusals:
        pattern += f' "{_REFUSAL}"'
    query = {"logGroupName": group, "filterPattern": pattern}
    events, next_end = _newest_events(visit, query, now - SPANS[last] * 1000, end)
    return content | {"events": [_row(event) for event in events], "after": next_end}


def _newest_events(
    visit: Visit, query: Mapping[str, Any], start: int, end: int
) -> tuple[Sequence[Mapping[str, Any]], int | None]:
    """Return the newest events before ``end``, and the ``end`` of the next page or None.

    Times are milliseconds. CloudWatch Logs returns the oldest first, so this searches slices of time backward.
    """
    found: list[Mapping[str, Any]] = []
    length = _FIRST_SLICE_MS
    deadline = time.monotonic() + _SEARCH_SECONDS
    while end > start and len(found) < _PAGE_SIZE and time.monotonic() < deadline:
        begin = max(end - length, start)
        found = [*_events_between(visit, query, begin, end), *found]
        end = begin
        length = min(length * _SLICE_GROWTH, _MAX_SLICE_MS)

    if len(found) > _PAGE_SIZE:
        # Keep events of the same millisecond together, since the next page starts before it.
        end = found[-_PAGE_SIZE]["timestamp"]
        found = [event for event in found if event["timestamp"] >= end]

    found.reverse()
    if end > start:
        return found, end
    return found, None


def _events_between(visit: Visit, query: Mapping[str, Any], start: int, end: int) -> Iterator[Mapping[str, Any]]:
    token = None
    while True:
        page = visit.call("logs", "FilterLogEvents", **query, startTime=start, endTime=end - 1, nextToken=token)
        yield from page["events"]
        token = page.get("nextToken")
        if token is None:
            return


def _row(event: Mapping[str, Any]) -> _Row:
    lines = event["message"].strip().splitlines()
    fields = dict(line.split(" : ", 1) for line in lines if " : " in line)
    return _Row(
        time=event["timestamp"] / 1000,
        hsm=event["logStreamName"],
        opcode=fields.get("Opcode", "").partition(" ")[0],
        user=fields.get("User Name", ""),
        response=fields.get("Response", "").rpartition(": ")[2],
        is_refusal=_REFUSAL in fields.get("Response", ""),
        lines=lines,
    )


PAGES = (Page("/clusters/{cluster}/log", "log.html", _show),)
