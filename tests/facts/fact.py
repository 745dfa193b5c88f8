"""A fact: one behaviour of AWS, and the program that shows it."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path

HERE = Path(__file__).resolve().parent


class Door(StrEnum):
    """The interface that a program uses."""

    JAVA = "java"
    PKCS11 = "pkcs11"
    CLI = "cli"
    AWS = "aws"

    @property
    def folder(self) -> Path:
        """The folder of its facts. Java's are a part of the probe."""
        if self is Door.JAVA:
            return HERE.parents[1] / "java/src/probe/java/hsmbridge/probe/checks"
        return HERE / self


class Source(StrEnum):
    """The reliability of a fact."""

    SEEN = "seen"
    DOCUMENTED = "documented"
    INFERRED = "inferred"


class Malformed(Exception):
    """A fact lacks its description."""


_SUFFIXES = {Door.JAVA: "[A-Z]*.java", Door.PKCS11: "*.c", Door.CLI: "*.sh", Door.AWS: "*.py"}
_HEAD = re.compile(
    r"(?:#|//) (?P<summary>.+)\n"
    r"(?:#|//) Source: (?P<source>.+)\n"
    r"(?:#|//) Prints: (?P<prints>.+)\n"
    r"(?:(?:#|//) Prints in FIPS mode: (?P<inFips>.+)\n)?"
    r"(?:(?:#|//) Needs: (?P<needs>.+)\n)?"
)
_ANNOTATION = re.compile(r"^@Fact\((.*?)\)\nfinal class", re.DOTALL | re.MULTILINE)
_ELEMENT = re.compile(r'(\w+) =\s+("(?:[^"\\]|\\.)*"|true)')
_SOURCE = re.compile(r"(seen|documented|inferred)[, ]*(.*)")

_PERSISTENT = "persistent keys"
_NON_FIPS = "non-FIPS mode"


@dataclass(frozen=True)
class Fact:
    """The description of a program.

    Attributes:
        prints: its output with hsmbridge's strict mode, where ``…`` matches any text; ``in_fips`` for that mode.
        finding: the finding that it settles; empty if there is none.
        is_persistent: whether it creates persistent keys or lists the user's keys, and so runs only on request.
    """

    path: Path
    summary: str
    source: Source
    where: str
    prints: str
    in_fips: str
    finding: str
    is_persistent: bool
    needs_non_fips: bool

    @property
    def name(self) -> str:
        return self.path.stem

    def expected(self, fips: bool) -> str:
        return self.in_fips if fips else self.prints

    def holds(self, seen: str, fips: bool) -> bool:
        """Return whether the output is the expected one."""
        parts = self.expected(fips).split("…")
        return re.fullmatch(".*".join(map(re.escape, parts)), seen, re.DOTALL) is not None


def read(path: Path) -> Fact:
    """Parse the first lines of a program, or in Java its annotation; raises Malformed."""
    text = path.read_text(encoding="utf-8")
    head = _annotation(text) if path.suffix == ".java" else _first_lines(text)
    source = _SOURCE.fullmatch(head.get("source", ""))
    needs = set(filter(None, head.get("needs", "").split(", ")))
    if source is None or not needs <= {_PERSISTENT, _NON_FIPS}:
        raise Malformed(f"{path} must say what AWS does, its source and its output: see docs/development/tests.md.")

    return Fact(
        path,
        head["summary"],
        Source(source[1]),
        source[2],
        head["prints"],
        head.get("inFips") or head["prints"],
        head.get("finding", ""),
        is_persistent=_PERSISTENT in needs or "persistent" in head,
        needs_non_fips=_NON_FIPS in needs,
    )


def _first_lines(text: str) -> dict[str, str]:
    head = _HEAD.match(text)
    return head.groupdict("") if head else {}


def _annotation(text: str) -> dict[str, str]:
    elements = _ELEMENT.findall("".join(_ANNOTATION.findall(text)))
    return {name: str(json.loads(value)) for name, value in elements}


def facts_of(door: Door, only: Iterable[str] = ()) -> list[Fact]:
    """Return the facts of a door, sorted by name; with ``only``, just those."""
    wanted = set(only)
    files = sorted(door.folder.glob(_SUFFIXES[door]))
    return [read(file) for file in files if not wanted or file.stem in wanted]
