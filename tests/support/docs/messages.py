"""The messages that docs/troubleshooting.md quotes. Each has a test that makes a real program print it."""

import re
from dataclasses import dataclass
from functools import cache

from support.docs.pages import ANY_TEXT, matches, text_of

PAGE = "docs/troubleshooting.md"


@dataclass(frozen=True)
class Message:
    """A part of a line that a program prints. ``…`` stands for any text."""

    text: str

    def is_in(self, output: str) -> bool:
        """Return whether one line of an output has the message."""
        return any(matches(f"{ANY_TEXT}{self.text}{ANY_TEXT}", line) for line in output.splitlines())

    def assert_in(self, output: str) -> None:
        assert self.is_in(output), f"{PAGE} quotes\n{self.text}\nwhich is not in\n{output}"


@cache
def messages() -> set[str]:
    """Return the code in the first column of each table."""
    cells = re.findall(r"(?m)^\|([^|]*)\|", text_of(PAGE))
    return {message for cell in cells for message in re.findall(r"`([^`]+)`", cell)}


def quoted(text: str) -> Message:
    """Return a message of the page. Write the text as one literal, so that a quick test finds the call."""
    assert text in messages(), f"{PAGE} does not quote {text!r}"
    return Message(text)
