"""One-time links that open the console without a password."""

from __future__ import annotations

import secrets
import time
from hashlib import sha256
from typing import TypedDict

from bridge.aws.core.records import GLOBAL, RecordKind, Records
from bridge.aws.iam.credentials_file import FIRST_USER
from bridge.aws.iam.identities import Identities

PATH = "/console"
_VALID_SECONDS = 600.0


class _LinkRecord(TypedDict):
    """A stored link, under the hash of its code."""

    key: str  # the ID of the access key that it logs in
    until: float  # seconds since 1970, in real time


_KIND = RecordKind[_LinkRecord]("console-link")


def new_link(records: Records, url: str) -> str:
    """Return a link that logs the first user in, or a link to the login page if that user has no access key."""
    users = Identities(records).users()
    key = next((key for user in users if user["user"] == FIRST_USER for key in user["access-keys"]), None)
    if key is None:
        return f"{url}{PATH}/login"

    code = secrets.token_urlsafe(24)
    now = time.time()
    with records.transaction():
        for name, link in records.all(_KIND, GLOBAL).items():
            if link["until"] < now:
                records.delete(_KIND, GLOBAL, name)
        records.put(_KIND, GLOBAL, _record_name(code), _LinkRecord(key=key, until=now + _VALID_SECONDS))

    return f"{url}{PATH}/login?code={code}"


def redeem(records: Records, code: str) -> str | None:
    """Use up a link and return its access key; None if the link is invalid."""
    with records.transaction():
        link = records.get(_KIND, GLOBAL, _record_name(code))
        records.delete(_KIND, GLOBAL, _record_name(code))

    if link and link["until"] >= time.time():
        return link["key"]
    return None


def _record_name(code: str) -> str:
    """Return the name of a link's record, which does not reveal the link."""
    return sha256(code.encode()).hexdigest()
