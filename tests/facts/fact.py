"""A fact: one behaviour of AWS, and the program that shows it."""

from __future__ import annotations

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
    """A fact does not begin with the three header lines."""


_SUFFIXES = {Door.JAVA: "*.java", Door.PKCS11: "*.c", Door.CLI: "*.sh", Door.AWS: "*.py"}
_HEAD = re.compile(
    r"(?:#|//) (?P<summary>.+)\n"
    r"(?:#|//) Source: (?P<source>seen|documented|inferred)(?P<where>.*)\n"
    r"(?:#|//) Prints: (?P<prints>.+)\n"
    r"(?:(?:#|//) Prints in FIPS mode: (?P<in_fips>.+)\n)?"
)


@dataclass(frozen=True)
class Fact:
    """The header of a program. ``prints`` and ``in_fips`` are its output with AWS, where ``…`` matches any text."""

    path: Path
    summary: str
    source: Source
    where: str
    prints: str
    in_fips: str

    @property
    def name(self) -> str:
        return self.path.stem

    def expected(self, fips: bool) -> str:
        return self.in_fips if fips else self.prints

    def holds(self, seen: str, fips: bool) -> bool:
        """Return whether the output matches the output with AWS."""
        parts = self.expected(fips).split("…")
        return re.fullmatch(".*".join(map(re.escape, parts)), seen, re.DOTALL) is not None


def read(path: Path) -> Fact:
    """Parse the header of a program."""
    head = _HEAD.match(path.read_text(encoding="utf-8"))
    if head is None:
        raise Malformed(f"{path}: the first lines must say what AWS does, then 'Source: …' and 'Prints: …'.")
    prints = head["prints"]
    where = head["where"].lstrip(", ")
    return Fact(path, head["summary"], Source(head["source"]), where, prints, head["in_fips"] or prints)


def facts_of(door: Door, only: Iterable[str] = ()) -> list[Fact]:
    """Return the facts of a door, sorted by name; with ``only``, just those."""
    wanted = set(only)
    files = sorted(door.folder.glob(_SUFFIXES[door]))
    return [read(file) for file in files if not wanted or file.stem in wanted]
