"""The page of a cluster's audit log, newest events first, with a search.

CloudWatch's text of an event does not say who acted, so the page shows the HSMs' own records of these events.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import closing
from typing import Any, NamedTuple

from bridge.aws.cloudwatch.logs import PREFIX, Logs, StreamEvent
from bridge.aws.console.page import SPANS, Page, Visit
from bridge.aws.console.responses import format_time
from bridge.aws.core.pagination import parse_token
from bridge.aws.core.records import Place
from bridge.engine.model.audit import Event, Opcode
from bridge.engine.model.audit_text import format_record, format_response
from bridge.quoting import printable

_PAGE_SIZE = 100
_SEARCH_SECONDS = 2.0  # per page; the next page continues the search
_REFUSED = "Refused"

_ACTIONS: Mapping[Opcode, str] = {
    Opcode.INIT_TOKEN: "Initialize HSM",
    Opcode.INIT_DONE: "Finish initializing",
    Opcode.LOGIN: "Log in",
    Opcode.LOGOUT: "Log out",
    Opcode.CREATE_CO: "Create admin",
    Opcode.CHANGE_PSWD: "Change password",
    Opcode.CREATE_OBJECT: "Import key",
    Opcode.MODIFY_OBJECT: "Change key",
    Opcode.SHARE_OBJECT: "Share or unshare key",
    Opcode.TOMBSTONE_OBJECT: "Delete key",
    Opcode.DESTROY_OBJECT: "Delete session key",
    Opcode.FIND_OBJECTS: "Find keys",
    Opcode.NIST_AES_WRAP: "Export key",
    Opcode.EXTRACT_MASKED_OBJECT_USER: "Copy key from HSM",
    Opcode.INSERT_MASKED_OBJECT_USER: "Copy key to HSM",
    Opcode.EXTRACT_MASKED_USER: "Copy user from HSM",
    Opcode.INSERT_MASKED_USER: "Copy user to HSM",
    Opcode.SET_M_VALUE: "Set quorum value",
    Opcode.GET_TOKEN: "Get quorum token",
    Opcode.DELETE_TOKEN: "Delete quorum token",
    Opcode.LIST_TOKENS: "List quorum tokens",
    Opcode.GET_MFA_TOKEN: "Get MFA token",
    Opcode.REGISTER_MFA_KEY: "Register MFA key",
    Opcode.DEREGISTER_MFA_KEY: "Deregister MFA key",
    Opcode.CERT_AUTH_STORE_CERT: "Add trust anchor",
    Opcode.CERT_AUTH_REMOVE_CERT: "Remove trust anchor",
    Opcode.CERT_AUTH_SET_ENFORCEMENT: "Set mTLS enforcement",
}
"""Plain words for the opcodes whose names are not."""


class _Target(NamedTuple):
    """A key or a user that an event is about."""

    kind: str
    name: str


class _Row(NamedTuple):
    """An event in the page's table."""

    time: str
    hsm: str
    action: str
    user: str  # who acted; empty if nobody was logged in
    targets: Sequence[_Target]
    response: str
    is_refusal: bool
    opcode: str  # CloudWatch's name of the action
    message: str  # as in CloudWatch

    def shows(self, words: Iterable[str]) -> bool:
        """Return whether the row shows all these words, in any case.

        Of the folded message, only the whole opcode counts: its other words, such as "Key", are in most events.
        """
        targets = map(" ".join, self.targets)
        verdict = _REFUSED if self.is_refusal else ""
        cells = [self.time, self.action, self.user, *targets, verdict, self.response, self.hsm]
        text = " ".join(map(printable, cells)).casefold()
        return all(word in text or word == self.opcode.casefold() for word in map(str.casefold, words))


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

    start = now - SPANS[last] * 1000
    end = now + 1
    if after := parse_token(visit.query.get("after", "")):
        end = min(after, end)

    # The user needs the permission for a search in CloudWatch, and CloudTrail logs it.
    visit.call("logs", "FilterLogEvents", logGroupName=group, startTime=now, limit=1)
    words = search.split()

    def is_wanted(row: _Row) -> bool:
        return (row.is_refusal or not only_refusals) and row.shows(words)

    logs = visit.api.services["logs"]
    assert isinstance(logs, Logs)  # noqa: S101 - for mypy
    with closing(logs.newest_first(Place(visit.caller.account, visit.region), group, start, end)) as events:
        rows, next_end = _one_page(events, is_wanted)
    return content | {"events": rows, "after": next_end, "refused": _REFUSED}


def _one_page(events: Iterable[StreamEvent], is_wanted: Callable[[_Row], bool]) -> tuple[Sequence[_Row], int | None]:
    """Return the rows of a page, and the millisecond before which the next page starts, or None."""
    rows: list[_Row] = []
    deadline = time.monotonic() + _SEARCH_SECONDS
    previous = None
    for event in events:
        millisecond = event.record.event.time // 1000
        is_done = len(rows) >= _PAGE_SIZE or time.monotonic() > deadline
        # Keep events of the same millisecond together, since the next page starts before it.
        if is_done and previous not in (None, millisecond):
            return rows, previous
        previous = millisecond

        row = _row(event)
        if is_wanted(row):
            rows.append(row)
    return rows, None


def _row(found: StreamEvent) -> _Row:
    event = found.record.event
    user = event.user if event.opcode is Opcode.LOGIN else event.actor
    return _Row(
        time=format_time(event.time / 1_000_000, ":%S"),
        hsm=found.stream,
        action=_ACTIONS.get(event.opcode) or event.opcode.name.replace("_", " ").capitalize(),
        user=user.name if user else "",
        targets=_targets(event),
        response=format_response(event).rpartition(": ")[2],
        is_refusal=bool(event.response),
        opcode=f"CN_{event.opcode.name}",
        message=format_record(found.record),
    )


def _targets(event: Event) -> Sequence[_Target]:
    """Return an event's keys, by the references that the list of keys has, and the user whom it changed."""
    handles = {"key": event.key, "public key": event.public_key, "using key": event.by}
    targets = [_Target(kind, f"0x{handle:016x}") for kind, handle in handles.items() if handle]
    if event.user and event.opcode not in (Opcode.LOGIN, Opcode.LOGOUT):
        targets.append(_Target("user", event.user.name))
    return targets


PAGES = (Page("/clusters/{cluster}/log", "log.html", _show),)
