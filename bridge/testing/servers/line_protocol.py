"""The protocol of the test fixtures of other languages: a line for each request, a line of JSON for each answer."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from typing import TextIO

from bridge.contract.release import GREETING
from bridge.engine import HsmError
from bridge.system import real_time
from bridge.system.processes import Parent
from bridge.system.streams import has_lost_reader
from bridge.testing.servers.hsm_requests import Answer, DrillStopped
from bridge.testing.temporary_folder import translate_full_disk
from bridge.text import strip_bom_and_newline

_SECONDS_TO_DIE = 0.2  # a killed client's pipes close before the system shows that it has ended


class LineProtocol:
    """The serving side of one conversation. ``handle`` answers a request, or raises the error for the client."""

    def __init__(self, requests: Iterator[str], responses: TextIO, handle: Callable[[str], Answer]) -> None:
        self._requests = requests
        self._responses = responses
        self._handle = handle
        self._client = Parent()

    def send(self, answer: Answer) -> None:
        """Write a line to the client. It is ASCII, so the stream's encoding does not matter."""
        print(json.dumps(answer), file=self._responses, flush=True)

    def serve_until(self, *ends: str) -> str:
        """Handle requests until one starts with one of ``ends``, and return it. Return "" at the end of the input."""
        for line in map(strip_bom_and_newline, self._requests):
            if line.startswith(ends):
                return line

            try:
                with translate_full_disk():
                    answer = GREETING if line == "hello" else self._handle(line)
            except (HsmError, OSError, ValueError, AssertionError) as error:
                answer = {"error": str(error)}

            self.send(answer)
        return ""

    def has_client(self) -> bool:
        """Return whether the client outlives the end of its requests, which also end if it is killed.

        The parent alone does not show that: it may be a script between the client and this command.
        """
        if self._client.is_running():
            real_time.sleep(_SECONDS_TO_DIE)
        return self._client.is_running() and not has_lost_reader(self._responses.fileno())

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
