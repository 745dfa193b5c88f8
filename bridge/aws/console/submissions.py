"""Let a form act once, however often a browser sends it.

Each form that a page shows has a random field of its own. So two requests are equal only if they come from the same
view of a page, with the same input.
"""

from __future__ import annotations

import json
import threading
from collections import deque
from collections.abc import Callable
from hashlib import sha256
from typing import NamedTuple

from bridge.aws.console.responses import Fields
from bridge.aws.core.errors import AwsError

_SECOND_CLICK_SECONDS = 5.0  # from the end of the first click's work
_MAX_REMEMBERED = 1000


class Destination(NamedTuple):
    """The page that follows a form, and the notice at its top."""

    address: str
    notice: str


Outcome = Destination | AwsError


class _Submission(NamedTuple):
    digest: bytes
    outcome: Outcome
    ended: float


class Submissions:
    """The forms that one session has sent. Thread-safe: they run one after the other."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._lock = threading.Lock()
        self._latest: _Submission | None = None
        self._done: deque[bytes] = deque(maxlen=_MAX_REMEMBERED)

    def run_once(self, address: str, fields: Fields, act: Callable[[], Outcome]) -> Outcome:
        """Run a form, unless it has run before.

        A second click gets the outcome of the first, even a refusal: a wrong password must count only once. A later
        repetition is refused, since the old outcome may no longer be true.
        """
        digest = sha256(json.dumps([address, fields]).encode()).digest()
        with self._lock:
            latest = self._latest
            if latest and latest.digest == digest and self._clock() - latest.ended < _SECOND_CLICK_SECONDS:
                return latest.outcome
            if digest in self._done:
                message = "You have sent this form before, so nothing was done. To repeat it, send it from this page."
                return AwsError("ValidationException", message, 409)

            outcome = act()
            self._latest = _Submission(digest, outcome, self._clock())
            if isinstance(outcome, Destination):
                self._done.append(digest)
            return outcome
