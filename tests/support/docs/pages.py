"""The manual's pages and their fenced blocks. docs/development/writing.md explains a block's marks."""

import re
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from textwrap import dedent

from support.paths import ROOT

PAGES = sorted(
    str(file.relative_to(ROOT))
    for pattern in ("README.md", "CHANGELOG.md", "CONTRIBUTING.md", "docs/**/*.md", "examples/*.md", "examples/*/*.md")
    for file in ROOT.glob(pattern)
)
ANY_TEXT = "…"

_HEADING_OR_BLOCK = re.compile(r"^#+ (?P<heading>[^\n]*)|^ *```(?P<info>[^\n]*)\n(?P<text>.*?)^ *```$", re.M | re.S)


@dataclass(frozen=True)
class Block:
    """A fenced block.

    Attributes:
        place: the page and the line, for messages.
        heading: the nearest one above the block.
        marks: the words after the language, such as ``exit=3``. A word without a value has an empty one.
    """

    place: str
    heading: str
    language: str
    marks: dict[str, str]
    text: str

    def assert_shows(self, actual: str) -> None:
        """Assert that the block is the whole text. ``…`` stands for any text, and all white space is alike."""
        assert matches(self.text, actual), f"{self.place} shows\n{self.text}\nbut it is\n{actual}"

    def assert_part_of(self, actual: str) -> None:
        """Assert the same for a part of a longer text, such as a source file or a stack trace."""
        excerpt = f"{ANY_TEXT}{self.text}{ANY_TEXT}"
        assert matches(excerpt, actual), f"{self.place} shows\n{self.text}\nwhich is not in\n{actual}"

    def assert_lines_in(self, log: str) -> None:
        """Assert that a build's log has each line, in any order. Builds mix several streams with lines of their own."""
        missing = [line for line in self.text.splitlines() if not matches(f"{ANY_TEXT}{line}{ANY_TEXT}", log)]
        assert missing == [], f"{self.place} shows lines that are not in\n{log}"


def matches(shown: str, actual: str) -> bool:
    """Return whether a text fits what a page shows."""
    parts = [re.escape(" ".join(part.split())) for part in shown.split(ANY_TEXT)]
    actual = " ".join(actual.split())
    if len(parts) == 1:
        return re.fullmatch(parts[0], actual) is not None

    # Atomic groups keep a mismatch in a long log from taking hours.
    first, *middle, last = parts
    pattern = first + "".join(f"(?>.*?{part})" for part in middle) + f".*{last}"
    return re.fullmatch(pattern, actual) is not None


def anchors_of(page: Path) -> set[str]:
    """Return what a link to a page may have after its ``#``."""
    text = page.read_text(encoding="utf-8")
    headings = {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in re.findall(r"(?m)^#+ (.*)", text)}
    return headings | set(re.findall(r'<a id="([^"]+)">', text))


def parse(page: str, text: str) -> list[Block]:
    """Return the blocks of a text in Markdown."""
    found = []
    heading = ""
    for match in _HEADING_OR_BLOCK.finditer(text):
        if match["heading"]:
            heading = match["heading"]
            continue

        language, _, words = match["info"].partition(" ")
        marks = {name: value for name, _, value in (word.partition("=") for word in words.split())}
        line = text.count("\n", 0, match.start()) + 1
        found.append(Block(f"{page}:{line}", heading, language, marks, dedent(match["text"])))
    return found


def text_of(page: str) -> str:
    return (ROOT / page).read_text(encoding="utf-8")


def prose_of(page: str) -> str:
    """Return a page without its blocks."""
    return re.sub(r"(?ms)^ *```.*?^ *```$", "", text_of(page))


@cache
def blocks(page: str) -> list[Block]:
    return parse(page, text_of(page))


def block(name: str) -> Block:
    """Return the one block of the manual that is marked ``id=NAME``."""
    found = [each for page in PAGES for each in blocks(page) if each.marks.get("id") == name]
    assert len(found) == 1, f"{len(found)} blocks are marked id={name}"
    return found[0]
