"""Pages of lists, and the tokens with which callers ask for the next one, which they may have changed."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Iterable, Mapping, Sequence
from operator import itemgetter
from typing import Any

from bridge.aws.errors import AwsError
from bridge.aws.state import Record


def number_in(token: str) -> int | None:
    """Return the number that a token is; None if it is none that a page can have."""
    return int(token) if re.fullmatch(r"[0-9]{1,18}", token) else None


def page(
    records: Iterable[Record], given: Mapping[str, Any], most: int, *by: str, newest: bool = True
) -> tuple[Sequence[Record], dict[str, str]]:
    """Return a page of records as CloudHSM has it, and the token of the next one as answers have that.

    Args:
        most: how many a page has if the call does not say.
        by: the members by which they are sorted; no two records have the same.
        newest: whether the greatest comes first.

    Raises:
        AwsError: ``CloudHsmInvalidRequestException`` if the call's token is none.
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


def next_of(given: Mapping[str, Any], most: int = 100) -> tuple[str, int]:
    """Return after which record a call's page begins, and how many records show whether there is another page.

    Args:
        most: how many a page has if the call does not say.

    Raises:
        AwsError: ``InvalidMarkerException`` if the call's marker is none.
    """
    try:
        last = base64.b64decode(given.get("Marker") or "", validate=True).decode()
    except ValueError:
        raise AwsError("InvalidMarkerException", "Could not deserialize marker.") from None
    return last, (given.get("Limit") or most) + 1


def kms_page(member: str, records: Iterable[Record], given: Mapping[str, Any], by: str, most: int = 100) -> Record:
    """Return an output of KMS with a page of records; raises as :func:`next_of`.

    Args:
        member: the output's member that has them.
        records: all of them, or at least those that :func:`next_of` tells.
        by: the member by which they are sorted, a text; no two records have the same.
        most: how many a page has if the call does not say.
    """
    last, enough = next_of(given, most)
    listed = sorted((record for record in records if record[by] > last), key=itemgetter(by))
    if len(listed) < enough:
        return {member: listed, "Truncated": False}
    listed = listed[: enough - 1]
    return {member: listed, "Truncated": True, "NextMarker": base64.b64encode(listed[-1][by].encode()).decode()}
