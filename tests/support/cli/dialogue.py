"""An interactive session that a test drives through pipes."""

import json
import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any, TextIO

from support.cli.command import clean_environment
from support.forking import start
from support.waiting import PATIENCE


class Dialogue:
    def __init__(self, stdin: TextIO, output: TextIO) -> None:
        self._input = stdin
        self._output = output

    def send(self, line: str) -> None:
        self._input.write(f"{line}\n")
        self._input.flush()

    def answer(self) -> dict[str, Any]:
        """Return the next envelope."""
        text = ""
        for line in self._output:
            text += line
            if line == "}\n":
                envelope: dict[str, Any] = json.loads(text)
                return envelope
        raise AssertionError(f"the session ended after {text!r}")

    def done(self, line: str) -> Any:
        """Enter a command that succeeds, and return its data."""
        self.send(line)
        envelope = self.answer()
        assert envelope["error_code"] == 0, envelope
        return envelope["data"]

    def refused(self, line: str) -> str:
        """Enter a command that is refused, and return the message."""
        self.send(line)
        envelope = self.answer()
        assert envelope["error_code"] == 1, envelope
        return str(envelope["data"])


@contextmanager
def dialogue(home: Path, environment: Mapping[str, str] | None = None) -> Iterator[Dialogue]:
    commands, enter = os.pipe()
    answers, say = os.pipe()
    arguments = ["-m", "bridge.cli", "interactive"]
    process = start(arguments, clean_environment(home, environment or {}), stdin=commands, stdout=say, stderr=2)
    os.close(commands)
    os.close(say)
    with open(answers, encoding="utf-8") as output:
        with open(enter, "w", encoding="utf-8") as stdin:
            yield Dialogue(stdin, output)
            stdin.write("quit\n")
        output.read()
    assert process.wait(PATIENCE) == 0
