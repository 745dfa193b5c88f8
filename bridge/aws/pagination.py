"""Pages of lists, and the tokens with which callers ask for the next one, which they may have changed."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Iterable, Mapping, Sequence
from operator import itemgetter
from typing import Any

from bridge.aws.errors import AwsError
from bridge.aws.records import Record

_LARGEST = {50: 100, 100: 1000}
"""The largest page of KMS, by its usual size; that a higher Limit is no error is inferred."""


def number_in(token: str) -> int | None:
    """Return the number that a token is; None if it is none that a page can have."""
    return int(token) if re.fullmatch(r"[0-9]{1,18}", token) else None


def page(
    records: Iterable[Record], given: Mapping[str, Any], most: int, *by: str, newest: bool = True
) -> tuple[Sequence[Record], dict[str, str]]:
    """Return a page of records as CloudHSM has it, and the token of the next one as answers have that.

    The records are sorted by the members ``by``, in which no two are the same; with ``newest`` the greatest comes
    first. A page has ``most`` records if the call does not say. Raises ``CloudHsmInvalidRequestException`` for a wrong
    token.
    """

    def order(record: Record) -> list[Any]:
        return [record[member] for member in by]

    listed = sorted(records, key=order, reverse=newest)
    if token := given.get("NextToken"):
        try:
            last = json.loads(base64.urlsafe_b64decode(token))
            listed = [record for record in listed if (order(record) < last if newest else order(record) > last)]
        except (ValueError, TypeError):
            raise AwsError(
                "CloudHsmInvalidRequestException", "The NextToken is not one that the service gave."
            ) from None
    size = given.get("MaxResults") or most
    if len(listed) <= size:
        return listed, {}
    last = json.dumps(order(listed[size - 1])).encode()
    return listed[:size], {"NextToken": base64.urlsafe_b64encode(last).decode()}


def kms_page_bounds(given: Mapping[str, Any], most: int = 100) -> tuple[str, int]:
    """Return after which record a call's page begins, and how many records show whether there is another page.

    A page has ``most`` records if the call does not say. Raises ``InvalidMarkerException`` for a wrong marker.
    """
    try:
        last = base64.b64decode(given.get("Marker") or "", validate=True).decode()
    except ValueError:
        raise AwsError("InvalidMarkerException", "") from None
    return last, min(given.get("Limit") or most, _LARGEST[most]) + 1


def kms_page(member: str, records: Iterable[Record], given: Mapping[str, Any], by: str, most: int = 100) -> Record:
    """Return a KMS output with one page of records in ``member``, sorted by the unique text member ``by``.

    ``records`` must include at least those that :func:`kms_page_bounds` asks for.
    """
    last, enough = kms_page_bounds(given, most)
    listed = sorted((record for record in records if record[by] > last), key=itemgetter(by))
    if len(listed) < enough:
        return {member: listed, "Truncated": False}
    return {member: listed[: enough - 1], "Truncated": True, "NextMarker": kms_marker(listed[enough - 2][by])}


def kms_marker(last: str) -> str:
    """Return KMS's marker for the page that begins after a text."""
    return base64.b64encode(last.encode()).decode()
