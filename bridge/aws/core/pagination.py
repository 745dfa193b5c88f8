"""Pagination of lists. Tokens come from callers, so they may be invalid."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Iterable, Mapping, Sequence
from operator import itemgetter
from typing import Any

from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Record

_MAX_KMS_PAGE = {50: 100, 100: 1000}  # by default size; that a higher Limit is not an error is inferred


def parse_token(token: str) -> int | None:
    """Parse a numeric token; None if it is invalid."""
    if not re.fullmatch(r"[0-9]{1,18}", token):
        return None
    return int(token)


def offset_of(token: str | None, error: AwsError) -> int:
    """Return the offset in a numeric token, or 0 without a token.

    Raises:
        AwsError: ``error``, if the token is invalid.
    """
    offset = parse_token(token or "0")
    if offset is None:
        raise error
    return offset


def next_token(member: str, end: int, length: int) -> dict[str, str]:
    """Return the output member with the numeric token of the next page; empty after the last page."""
    if end < length:
        return {member: str(end)}
    return {}


def cloudhsm_page[T: Mapping[str, Any]](
    records: Iterable[T], params: Mapping[str, Any], default_size: int, *by: str, newest: bool = True
) -> tuple[Sequence[T], dict[str, str]]:
    """Return a page of CloudHSM records, and the member ``NextToken`` if another page follows.

    Args:
        by: the members to sort by. Together they must be unique.
        newest: put the highest values first.

    Raises:
        AwsError: ``CloudHsmInvalidRequestException`` if the request's token is invalid.
    """

    def order(record: T) -> list[Any]:
        return [record[member] for member in by]

    ordered = sorted(records, key=order, reverse=newest)
    if token := params.get("NextToken"):
        try:
            last = json.loads(base64.urlsafe_b64decode(token))
            if newest:
                ordered = [record for record in ordered if order(record) < last]
            else:
                ordered = [record for record in ordered if order(record) > last]
        except ValueError, TypeError:
            raise AwsError("CloudHsmInvalidRequestException", "The NextToken is invalid.") from None

    size = params.get("MaxResults") or default_size
    if len(ordered) <= size:
        return ordered, {}

    position = json.dumps(order(ordered[size - 1])).encode()
    return ordered[:size], {"NextToken": base64.urlsafe_b64encode(position).decode()}


def kms_page_bounds(params: Mapping[str, Any], default_size: int = 100) -> tuple[str, int]:
    """Return the name after which a page starts, and its size plus one, which shows whether another follows.

    Raises:
        AwsError: ``InvalidMarkerException`` if the request's marker is invalid.
    """
    try:
        last = base64.b64decode(params.get("Marker") or "", validate=True).decode()
    except ValueError:
        raise AwsError("InvalidMarkerException", "") from None

    size = min(params.get("Limit") or default_size, _MAX_KMS_PAGE[default_size])
    return last, size + 1


def kms_page(
    member: str, records: Iterable[Mapping[str, Any]], params: Mapping[str, Any], by: str, default_size: int = 100
) -> Record:
    """Return a KMS output with one page of records in ``member``, sorted by the unique text member ``by``.

    ``records`` must include at least those that :func:`kms_page_bounds` asks for.

    Raises:
        AwsError: ``InvalidMarkerException`` if the request's marker is invalid.
    """
    last, fetch_count = kms_page_bounds(params, default_size)
    ordered = sorted((record for record in records if record[by] > last), key=itemgetter(by))
    if len(ordered) < fetch_count:
        return {member: ordered, "Truncated": False}

    page = ordered[: fetch_count - 1]
    return {member: page, "Truncated": True, "NextMarker": kms_marker(page[-1][by])}


def kms_marker(last: str) -> str:
    """Return KMS's marker for the page that starts after a name."""
    return base64.b64encode(last.encode()).decode()
