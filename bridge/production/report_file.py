"""The file of a run: its report in JSON, with a part for each process that has written to it.

Results add up. Those of a named run are judged apart from other named runs, and a finding of a run without a name ends
when the classes that caused it change. A test of pytest that runs again replaces its own results.
"""

from __future__ import annotations

import errno
import os
import re
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence, Set
from datetime import UTC, datetime
from pathlib import Path
from types import MappingProxyType
from typing import Any, NamedTuple

from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import Declared, Observation
from bridge.engine.findings.places import Place, place_as_fields, place_from_fields
from bridge.engine.findings.rules.table import FINDINGS, RETIRED
from bridge.locate.runs import KEPT_RUNS, RUN, is_named
from bridge.production.code_versions import Code, Versions
from bridge.production.declarations import VERBS, Declarations
from bridge.production.earlier_releases import upgraded
from bridge.production.judge import SECTIONS
from bridge.production.report import Report, report_of
from bridge.quoting import printable_json
from bridge.store.disk.private_files import replace_file
from bridge.system.path_checks import exists, is_dir, is_file
from bridge.text import MAX_FILE_BYTES, file_bytes, json_value

UNFINISHED = "unfinished"
"""The verdict of a run in which a process is still working, or was killed."""

MAX_RATE = 10**9

JsonObservations = list[Sequence[Any]]
"""Observations for a file or a pipe: name, detail, place, count, and any outcome and declaration."""

_SEPARATE_PARTS = 32
_MAX_COUNT = 2**63
_LAST_TIME = datetime(9999, 1, 1, tzinfo=UTC).timestamp()
_UNKNOWN = "a release before 0.5.0"
_PAIRS = re.compile(r"(?:[0-9]{1,19}+:[0-9]{1,19}+ ?)*+")
_NOTHING: Mapping[Any, Any] = MappingProxyType({})


class Part(NamedTuple):
    """What one process has written.

    Attributes:
        writer: random digits.
        run: the name of its run, or else words for the process.
        written: seconds since 1970.
        versions: of its code; none in a named run, which tests one version.
        tests: the share of each test in ``observations``; only pytest names its tests.
        folder: the one in which the process ran.
    """

    writer: str
    run: str
    written: float
    is_finished: bool
    observations: Mapping[Observation, int]
    versions: Versions
    tests: Mapping[str, Counter[Observation]] = _NOTHING
    folder: str = ""

    def without_tests(self, names: Set[str]) -> Part:
        """Return this part without the observations of some tests."""
        observations = Counter(self.observations)
        for name in names & self.tests.keys():
            observations.subtract(self.tests[name])
        return self._replace(
            observations=+observations, tests={name: own for name, own in self.tests.items() if name not in names}
        )


class ReportFile(NamedTuple):
    """The content of a file, with the parts in the order of writing; ``rate`` is that of its last writer."""

    parts: Sequence[Part]
    rate: int | None = None

    @property
    def observations(self) -> Counter[Observation]:
        """The sum of all parts."""
        observations = Counter[Observation]()
        for part in self.parts:
            observations.update(part.observations)
        return observations

    @property
    def modules(self) -> dict[Place, str]:
        """For each place, the folder in which its tests ran."""
        return {each.place: part.folder for part in self.parts for each in part.observations}

    def of_run(self, run: str) -> ReportFile:
        """Return the parts of a named run, with those without a name that came later.

        Without such a run, return all since the latest named one began.
        """
        runs = [part.run for part in self.parts]
        if run in runs:
            parts = [part for part in self.parts[runs.index(run) :] if part.run == run or not is_named(part.run)]
            return self._replace(parts=parts)

        latest = next(filter(is_named, reversed(runs)), runs[0])
        return self._replace(parts=self.parts[runs.index(latest) :])

    def report(self, declarations: Declarations, of_home: Mapping[Observation, int] = _NOTHING) -> Report:
        """Return the report of all parts, with these further declarations and observations."""
        report = report_of(declarations.applied_to(self.observations + Counter(of_home)), self.rate)
        if not all(part.is_finished for part in self.parts):
            report["verdict"] = UNFINISHED

        last = max(self.parts, key=lambda part: part.written)
        written = datetime.fromtimestamp(last.written, UTC).isoformat(timespec="seconds")
        return {**report, "run": last.run, "written": written}

    def why_outdated(self, run: str) -> str:
        """Return a sentence if the parts are not of this run, if it has a name, or of today's code; else nothing."""
        first = self.parts[0].run
        if run and first == _UNKNOWN:
            return "A release before 0.5.0 wrote it, and those name no run. Run the tests with this release."
        if run and first != run:
            return (
                f"It is from {first}, but this run is {run}. Run the tests first; "
                f"if they do not see the same variables as this command, give both the same {RUN}."
            )

        latest = {path: digests for part in self.parts for path, digests in part.versions.items()}
        if changed := Code().changed_path(latest):
            return f"{changed} has changed since. Run its tests again, or delete the report."
        return ""


def still_valid(parts: Sequence[Part], code: Code) -> list[Part]:
    """Return the parts of the latest runs, without what came from code that has changed. Old parts are joined."""
    runs = list(dict.fromkeys(part.run for part in reversed(parts) if is_named(part.run)))
    valid: dict[object, Part] = {}
    for number, part in enumerate(parts):
        if part.run in runs[KEPT_RUNS:] or (not part.is_finished and code.changed_path(part.versions)):
            continue

        outdated = code.outdated_places(part.versions, {each.place for each in part.observations})
        observations = Counter({each: n for each, n in part.observations.items() if each.place not in outdated})
        tests = {name: own & observations for name, own in part.tests.items()}
        is_old = part.is_finished and not is_named(part.run) and number < len(parts) - _SEPARATE_PARTS
        key = tuple(part.versions) if is_old else number
        if earlier := valid.pop(key, None):
            observations.update(earlier.observations)
            tests |= {name: own + tests.get(name, Counter()) for name, own in earlier.tests.items()}
            versions = {path: {**earlier.versions[path], **digests} for path, digests in part.versions.items()}
            part = part._replace(versions=versions)
        valid[key] = part._replace(observations=observations, tests=tests)
    return list(valid.values())


def update_report_file(
    file: Path,
    rate: int | None,
    change: Callable[[Sequence[Part]], Sequence[Part]],
    then: Callable[[ReportFile], None] = lambda _: None,
) -> None:
    """Replace the parts of a file, which other processes may write too. They wait while ``then`` gets the latest run.

    Raises:
        OSError, HsmError: if it cannot be locked or written.
        ValueError: as :func:`read_report_file`.
    """
    path = Path(os.path.realpath(file))
    if exists(path) and not is_file(path) and not is_dir(path):
        raise OSError(errno.EINVAL, "it is a device or a pipe; name a regular file")

    path.parent.mkdir(parents=True, exist_ok=True)
    with InterProcessLock(path.parent):
        has_parts = is_file(path) and path.stat().st_size
        parts = change(read_report_file(path).parts if has_parts else [])
        latest = ReportFile(parts, rate).of_run("")
        content = latest.report(Declarations()) | {
            "uses": observations_as_json(latest.observations),
            "parts": list(map(_as_json, parts)),
        }
        replace_file(path, f"{printable_json(content, indent=2)}\n".encode(), private=False)
        then(latest)


def _as_json(part: Part) -> Report:
    return {
        "writer": part.writer,
        "run": part.run,
        "folder": part.folder,
        "versions": part.versions,
        "written": part.written,
        "finished": part.is_finished,
        "uses": observations_as_json(part.observations),
        "tests": _shares_as_json(part),
    }


def _shares_as_json(part: Part) -> dict[str, str]:
    """Return a line for each test, of pairs ``ROW:COUNT``; most tests have the same rows."""
    row_of = {each: number for number, each in enumerate(part.observations)}
    return {name: " ".join(f"{row_of[each]}:{n}" for each, n in own.items()) for name, own in part.tests.items() if own}


def _parse_share(pairs: str, rows: Sequence[Any]) -> Counter[Observation]:
    """Undo :func:`_shares_as_json` for one test."""
    if not _PAIRS.fullmatch(pairs):
        raise TypeError
    numbers = (map(int, pair.split(":")) for pair in pairs.split())
    return observations_from_json([*rows[row][:3], count, *rows[row][4:]] for row, count in numbers)


def observations_as_json(observations: Mapping[Observation, int]) -> JsonObservations:
    """Return observations for JSON."""
    rows: JsonObservations = []
    for each, count in observations.items():
        row = (each.name, each.detail, place_as_fields(each.place), count)
        if each.declared:
            rows.append((*row, str(each.outcome), each.declared))
        else:
            rows.append((*row, str(each.outcome)) if each.outcome else row)
    return rows


def observations_from_json(rows: Iterable[Any]) -> Counter[Observation]:
    """Undo :func:`observations_as_json`, and add up equal observations.

    Raises:
        LookupError, TypeError: if a row has another form.
    """
    observations = Counter[Observation]()
    for row in rows:
        name, _, kind_and_reason = _typed(row[0], str).partition(" is ")
        declared = Declared(*(_typed(part, str) for part in row[5])) if row[5:] else None
        if kind_and_reason:  # up to version 0.8.0
            kind, _, reason = kind_and_reason.partition(": ")
            declared = Declared(kind, name, reason)
        if declared and declared.kind not in VERBS:
            raise TypeError

        place = place_in(row[2]) if isinstance(row[2], str) else place_from_fields(row[2])
        observation = Observation(name, _typed(row[1], str), place, "".join(row[4:5]), declared)
        observations[observation] += _number(_typed(row[3], int), 1, _MAX_COUNT)
    return observations


def read_report_file(path: Path) -> ReportFile:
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
    except LookupError, TypeError:
        raise ValueError("it is damaged") from None


def _parse(content: Report, changed: float) -> ReportFile:
    rate = content.get("rate")
    if rate is not None:
        rate = _number(rate, 1, MAX_RATE)

    if "parts" not in content:
        observations = upgraded(observations_from_json(content["uses"]))
        return ReportFile(
            [Part(writer="", run=_UNKNOWN, written=changed, is_finished=True, observations=observations, versions={})],
            rate,
        )

    # Such a finding would be taken for an operation, and pass.
    names = {finding["row"] for section in SECTIONS for finding in content.get(section, ())}
    if names - FINDINGS.keys() - RETIRED:
        raise ValueError("it has findings of a newer release of hsmbridge, which you need to judge it")
    if not content["parts"]:
        raise ValueError("it is damaged")
    return ReportFile(list(map(_parse_part, content["parts"])), rate)


def _parse_part(part: Any) -> Part:
    observations = upgraded(observations_from_json(part["uses"]))
    shares = _typed(part.get("tests", {}), dict)
    return Part(
        writer=_typed(part["writer"], str),
        run=_typed(part["run"], str),
        written=_number(part["written"], 0, _LAST_TIME),
        is_finished=_typed(part["finished"], bool),
        observations=observations,
        versions={path: _typed(digests, dict) for path, digests in _typed(part.get("versions", {}), dict).items()},
        folder=_typed(part.get("folder", ""), str),
        tests={name: upgraded(_parse_share(pairs, part["uses"])) & observations for name, pairs in shares.items()},
    )


def _typed[V](value: object, kind: type[V]) -> V:
    if not isinstance(value, kind):
        raise TypeError
    return value


def _number(value: Any, least: float, most: float) -> Any:
    if not least <= value <= most:
        raise TypeError
    return value
