"""Links that open the console without a password, each of them once."""

from __future__ import annotations

import secrets
import time
from hashlib import sha256

from bridge.aws.credentials_file import FIRST_USER
from bridge.aws.identities import Identities
from bridge.aws.records import Place, Records

PATH = "/console"
"""Where the console is."""

_KIND, _NOWHERE = "console-link", Place("", "")
_SECONDS = 600.0


def new_link(records: Records, url: str) -> str:
    """Return a link that opens the console for the first user, once, within ten minutes.

    If that user has no access key, it leads to the login with another's.
    """
    users = Identities(records).users()
    key = next((key for user in users if user["user"] == FIRST_USER for key in user["access-keys"]), None)
    if key is None:
        return f"{url}{PATH}/login"
    code, now = secrets.token_urlsafe(24), time.time()
    with records.transaction():
        for name, link in records.all(_KIND, _NOWHERE).items():
            if link["until"] < now:
                records.delete(_KIND, _NOWHERE, name)
        records.put(_KIND, _NOWHERE, _name(code), {"key": key, "until": now + _SECONDS})
    return f"{url}{PATH}/login?code={code}"


def redeem(records: Records, code: str) -> str | None:
    """Return the access key that a link stands for, which then is used up; None if it is not valid."""
    with records.transaction():
        link = records.get(_KIND, _NOWHERE, _name(code))
        records.delete(_KIND, _NOWHERE, _name(code))
    return link["key"] if link and link["until"] >= time.time() else None


def _name(code: str) -> str:
    """Return the name of a link's record, from which nobody learns the link."""
    return sha256(code.encode()).hexdigest()
