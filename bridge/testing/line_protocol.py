"""The protocol of the test fixtures of other languages: a line for each request, a line of JSON for each answer."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from typing import TextIO

from bridge.engine import HsmError
from bridge.testing.hsm_requests import Answer, DrillStopped
from bridge.text import strip_bom_and_newline


class LineProtocol:
    """The serving side of one conversation.

    ``handle`` answers a request, or raises the error for the client. ``after_answer`` runs while the client goes on.
    """

    def __init__(
        self,
        requests: Iterator[str],
        responses: TextIO,
        handle: Callable[[str], Answer],
        after_answer: Callable[[], None] = lambda: None,
    ) -> None:
        self._requests = requests
        self._responses = responses
        self._handle = handle
        self._after_answer = after_answer

    def send(self, answer: Answer) -> None:
        """Write a line to the client."""
        print(json.dumps(answer), file=self._responses, flush=True)

    def serve_until(self, *ends: str) -> str:
        """Handle requests until one starts with one of ``ends``, and return it. Return "" at the end of the input."""
        for line in map(strip_bom_and_newline, self._requests):
            if line.startswith(ends):
                return line

            try:
                answer = self._handle(line)
            except (HsmError, OSError, ValueError, AssertionError) as error:
                answer = {"error": str(error)}

            self.send(answer)
            self._after_answer()
        return ""

    def call_program(self) -> None:
        """Have the client call a drill's program. The client may send other requests meanwhile.

        Raises:
            ValueError: with the message of the program's exception.
            DrillStopped: if the client aborts the drill, or has gone.
        """
        self.send({"call": True})
        result, _, error = self.serve_until("returned", "threw", "stop").partition(" ")
        if result == "threw":
            raise ValueError(error)
        if result != "returned":
            raise DrillStopped
