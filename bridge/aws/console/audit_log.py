"""The page of a cluster's audit log, the newest events first, with a search."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from bridge.aws.cloudwatch_logs import PREFIX
from bridge.aws.console.page import HOUR, SPANS, Page, Visit
from bridge.aws.pagination import number_in

_PAGE = 100
_SECONDS = 2.0
"""How long a page searches; the next one goes on from there."""

_FIRST, _GROWTH, _LONGEST = 60_000, 4, 6 * HOUR * 1000
"""Milliseconds that are searched at once."""


def _show(visit: Visit) -> Mapping[str, Any]:
    cluster, last, search = visit.described(), visit.span(), visit.query.get("search", "")
    content = {"cluster": cluster, "last": last, "spans": list(SPANS), "search": search}
    group, now = f"{PREFIX}{cluster['ClusterId']}", int(time.time() * 1000)
    if not visit.ask("logs", "DescribeLogGroups", logGroupNamePrefix=group)["logGroups"]:
        return content
    end = min(number_in(visit.query.get("after", "")) or now + 1, now + 1)
    events, left = _newest(visit, {"logGroupName": group, "filterPattern": search}, now - SPANS[last] * 1000, end)
    return content | {"events": [_shown(event) for event in events], "after": left}


def _newest(
    visit: Visit, asked: Mapping[str, Any], start: int, end: int
) -> tuple[Sequence[Mapping[str, Any]], int | None]:
    """Return the last events from one time on and before another, the newest first, and before which time more may be.

    CloudWatch Logs gives the oldest first, so this asks for one part of the time after another, backwards.
    """
    found: list[Mapping[str, Any]] = []
    length, until = _FIRST, time.monotonic() + _SECONDS
    while end > start and len(found) < _PAGE and time.monotonic() < until:
        begin = max(end - length, start)
        found = [*_between(visit, asked, begin, end), *found]
        end, length = begin, min(length * _GROWTH, _LONGEST)
    if len(found) > _PAGE:
        # Events of the same millisecond stay together, as the next page begins before it.
        end = found[-_PAGE]["timestamp"]
        found = [event for event in found if event["timestamp"] >= end]
    return found[::-1], end if end > start else None


def _between(visit: Visit, asked: Mapping[str, Any], start: int, end: int) -> Iterator[Mapping[str, Any]]:
    token = None
    while True:
        page = visit.ask("logs", "FilterLogEvents", **asked, startTime=start, endTime=end - 1, nextToken=token)
        yield from page["events"]
        token = page.get("nextToken")
        if token is None:
            return


def _shown(event: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return what a row says of an event."""
    lines = event["message"].strip().splitlines()
    fields = dict(line.split(" : ", 1) for line in lines if " : " in line)
    return {
        "time": event["timestamp"] / 1000,
        "hsm": event["logStreamName"],
        "what": fields.get("Opcode", "").partition(" ")[0],
        "who": fields.get("User Name", ""),
        "answer": fields.get("Response", "").rpartition(": ")[2],
        "lines": lines,
    }


PAGES = (Page("/clusters/{cluster}/log", "log.html", _show),)
