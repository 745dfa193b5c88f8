"""The file of a run: its report in JSON, with a part for each process that has written to it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

from bridge.engine.findings.rules.table import FINDINGS
from bridge.production.acceptance import Reasons, with_reasons
from bridge.production.report import SECTIONS, Report, report_of
from bridge.production.runs import RUN, Origin, code_files, named_run
from bridge.production.settled_uses import replace_former_rows
from bridge.store.home.use_counts import Observation
from bridge.text import MAX_FILE_BYTES, file_bytes, json_value

UNFINISHED = "unfinished"
"""The verdict of a run in which a process is still working, or was killed."""

MAX_RATE = 10**9

_MAX_COUNT = 2**63
_LAST_TIME = datetime(9999, 1, 1, tzinfo=UTC).timestamp()
_UNKNOWN = Origin("a release before 0.5.0")

_Value = TypeVar("_Value")


class Part(NamedTuple):
    """What one process has written.

    Attributes:
        writer: the identity of that process, a ``#``, and random digits.
        written: seconds since 1970.
    """

    writer: str
    origin: Origin
    written: float
    is_finished: bool
    uses: Mapping[Observation, int]


class RunFile(NamedTuple):
    """The content of a file; ``rate`` is that of its last writer."""

    parts: Sequence[Part]
    rate: int | None = None

    @property
    def uses(self) -> Counter[Observation]:
        """The sum of all parts."""
        uses = Counter[Observation]()
        for part in self.parts:
            uses.update(part.uses)
        return uses

    def report(self, reasons: Reasons) -> Report:
        """Return the report, in which these further findings are accepted."""
        report = report_of(with_reasons(self.uses, reasons), self.rate)
        if not all(part.is_finished for part in self.parts):
            report["verdict"] = UNFINISHED

        last = max(self.parts, key=lambda part: part.written)
        written = datetime.fromtimestamp(last.written, UTC).isoformat(timespec="seconds")
        return {**report, "run": last.origin.run, "written": written}

    def as_json(self) -> Report:
        """Return what :func:`read_run_file` reads."""
        return {**self.report({}), "uses": _rows(self.uses), "parts": list(map(_part_as_json, self.parts))}

    def why_outdated(self) -> str:
        """Return a sentence if the file is not of the latest run, as far as that can be known; else nothing."""
        run = named_run()
        for part in self.parts:
            if run and part.origin == _UNKNOWN:
                return "A release before 0.5.0 wrote it, and those name no run. Run the tests with this release."
            if run and part.origin.run != run:
                return (
                    f"It is from {part.origin.run}, but this run is {run}. Run the tests first; "
                    f"if they do not see the same variables as this command, give both the same {RUN}."
                )
            if not part.is_finished:
                continue

            for file, changed in code_files(part.origin.code):
                if changed > part.written:
                    return f"{file} has changed since. Delete the report, and run the tests again."
        return ""


def _part_as_json(part: Part) -> Report:
    return {
        "writer": part.writer,
        **part.origin._asdict(),
        "written": part.written,
        "finished": part.is_finished,
        "uses": _rows(part.uses),
    }


def _rows(uses: Mapping[Observation, int]) -> list[Sequence[object]]:
    return [(*use, count) for use, count in uses.items()]


def read_run_file(path: Path) -> RunFile:
    """Read a file of this or an earlier release. It has at least one part.

    Raises:
        OSError: if it cannot be read, or is too large.
        ValueError: if it holds something else. The text is a clause for the user.
    """
    content = json_value(file_bytes(path, MAX_FILE_BYTES))
    if not isinstance(content, dict) or not {"verdict", "uses"} <= content.keys():
        raise ValueError("it is not a report that pytest or a JVM has written")

    try:
        return _parse(content, path.stat().st_mtime)
    except (LookupError, TypeError):
        raise ValueError("it is damaged") from None


def _parse(content: Report, changed: float) -> RunFile:
    rate = content.get("rate")
    if rate is not None:
        rate = _number(rate, 1, MAX_RATE)

    if "parts" not in content:
        uses = _parse_uses(content["uses"])
        replace_former_rows(uses)
        return RunFile([Part(writer="", origin=_UNKNOWN, written=changed, is_finished=True, uses=uses)], rate)

    # Such a row would be taken for an operation, and pass.
    if any(finding["row"] not in FINDINGS for section in SECTIONS for finding in content[section]):
        raise ValueError("it has findings of a newer release of hsmbridge, which you need to judge it")
    if not content["parts"]:
        raise ValueError("it is damaged")
    return RunFile(list(map(_parse_part, content["parts"])), rate)


def _parse_part(part: Any) -> Part:
    origin = Origin(
        run=_typed(part["run"], str),
        program=_typed(part["program"], str),
        launch=_typed(part["launch"], str),
        code=[_typed(path, str) for path in _typed(part["code"], list)],
    )
    return Part(
        writer=_typed(part["writer"], str),
        origin=origin,
        written=_number(part["written"], 0, _LAST_TIME),
        is_finished=_typed(part["finished"], bool),
        uses=_parse_uses(part["uses"]),
    )


def _parse_uses(rows: Iterable[Any]) -> Counter[Observation]:
    uses = Counter[Observation]()
    for row in rows:
        use = Observation(name=_typed(row[0], str), detail=_typed(row[1], str), place=_typed(row[2], str))
        uses[use] += _number(_typed(row[3], int), 1, _MAX_COUNT)
    return uses


def _typed(value: object, kind: type[_Value]) -> _Value:
    if not isinstance(value, kind):
        raise TypeError
    return value


def _number(value: Any, least: float, most: float) -> Any:
    if not least <= value <= most:
        raise TypeError
    return value
