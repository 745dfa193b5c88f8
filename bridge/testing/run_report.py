"""The report at the end of a test run."""

from __future__ import annotations

import errno
import itertools
import json
import os
import secrets
import time
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine.errors import HsmError
from bridge.engine.findings.rules.table import FINDINGS
from bridge.production.acceptance import split_reason
from bridge.production.ancestors import ancestors, find_process, is_running
from bridge.production.report import collect, report_of
from bridge.production.report_file import MAX_RATE, Part, RunFile, read_run_file
from bridge.production.report_formats import VERBOSE, lines
from bridge.production.report_removal import remove_report
from bridge.production.runs import Origin, named_run, origin_of
from bridge.store.disk.private_files import replace_file
from bridge.store.home.use_counts import Observation
from bridge.text import TRUE_WORDS, absolute_path, setting

Rows = list[Sequence[Any]]  # Uses in the form that is sent between processes: name, detail, place, count.


_CHOSEN_BY_FIXTURES = frozenset({"test-login", "no-configuration"})
_PLACED_IN_TESTS = FINDINGS.keys() - {"other-system", "other-jdk"}
_MAX_RATE_DIGITS = 19


def usage_rows(home: Path) -> Rows:
    """Return the uses of a home, as :func:`rows_of` does."""
    return rows_of(collect(home))


def rows_of(uses: Mapping[Observation, int]) -> Rows:
    """Return uses as rows, except those of the access key and the configuration, which the fixtures choose."""
    return [(*use, times) for use, times in uses.items() if use.name not in _CHOSEN_BY_FIXTURES]


def with_test_name(test: str, rows: Rows) -> Rows:
    """Set the test as the place of each finding that has no place and does not concern the machine."""
    named: Rows = []
    for name, detail, place, times in rows:
        row, _ = split_reason(name)
        if not place and row in _PLACED_IN_TESTS:
            place = test
        named.append((name, detail, place, times))
    return named


def added_up(rows: Rows) -> Rows:
    """Return one row for each use, so that the rows of a run do not grow with the number of its tests."""
    return [(*use, times) for use, times in uses_of(rows).items()]


def uses_of(rows: Rows) -> Counter[Observation]:
    """Return the sum of the rows for each use."""
    uses = Counter[Observation]()
    for *use, times in rows:
        uses[Observation(*use)] += times
    return uses


def build_report(rows: Rows, rate: int | None = None) -> dict[str, Any]:
    """Return the report, including its rows."""
    return {**report_of(uses_of(rows), rate), "uses": added_up(rows)}


def report_lines(report: dict[str, Any]) -> list[str]:
    """Return a report as text, in the form that the environment asks for."""
    verbose = setting(VERBOSE).strip().lower() in TRUE_WORDS
    return list(lines(report, verbose=verbose, how_to_ask=f"{VERBOSE}=true"))


def publish(rows: Rows, file: str = "", rate: str = "", *, is_finished: bool = True) -> str:
    """Return pytest's report as text, and write it. File and rate default to variables.

    In a named run it is added to the file; otherwise it is a whole run, and replaces the file.
    """
    if named_run():
        return RunReport(file, rate).publish(rows, is_finished=is_finished)

    part = Part(_this_process(), Origin("pytest"), time.time(), is_finished, uses_of(rows))
    return _publish(rows, file or setting("HSMBRIDGE_REPORT"), rate, lambda _: [part])


def remove_unless_of_run(path: Path, run: str) -> None:
    """Remove a report unless this named run has written to it.

    Raises:
        OSError: if it cannot be read or removed.
    """
    path_of_writers = Path(os.path.realpath(path))
    with suppress(HsmError), InterProcessLock(path_of_writers.parent):
        try:
            parts = _parts_in(path)
        except ValueError:
            parts = []
        if not any(part.origin.run == run for part in parts):
            remove_report(path)


class RunReport:
    """The report of a process that runs tests. Other processes may add to the same file.

    From its construction until :meth:`publish`, the file says that the run is unfinished.
    """

    def __init__(self, file: str = "", rate: str = "") -> None:
        """File and rate default to variables."""
        self._rows: Rows = []
        self._file = file or setting("HSMBRIDGE_REPORT")
        self._rate = rate
        if self._file:
            self._writer = _this_process()
            self._origin = _origin_of_client()
            # An error is reported at the end, when it occurs again.
            _publish([], self._file, rate, self._with_beginning)

    def add(self, rows: Rows) -> None:
        """Add the uses of an HSM that is removed."""
        self._rows = added_up(self._rows + rows)

    def publish(self, open_rows: Rows, *, is_finished: bool = True) -> str:
        """Return the report as text, and add it to the file. ``open_rows`` are the uses of the HSMs that remain."""
        rows = self._rows + open_rows
        return _publish(rows, self._file, self._rate, lambda path: self._with_result(path, rows, is_finished))

    def _with_beginning(self, path: Path) -> list[Part]:
        kept = [part for part in _parts_in(path) if not self._is_obsolete(part)]
        return [*kept, Part(self._writer, self._origin, time.time(), is_finished=False, uses={})]

    def _is_obsolete(self, part: Part) -> bool:
        # What works at the same time as this process is no earlier run.
        is_working = not part.is_finished and is_running(part.writer.partition("#")[0])
        return not is_working and self._origin.replaces(part.origin)

    def _with_result(self, path: Path, rows: Rows, is_finished: bool) -> list[Part]:
        others = [part for part in _parts_in(path) if part.writer != self._writer]
        return [*others, Part(self._writer, self._origin, time.time(), is_finished, uses_of(rows))]


def _this_process() -> str:
    """Return a new name for a writer. It has a random end, because processes in two containers may look the same."""
    process = find_process(os.getpid())
    identity = process.identity if process else ""
    return f"{identity}#{secrets.token_hex(8)}"


def _origin_of_client() -> Origin:
    run = named_run()
    if run:
        return Origin(run)

    # The client may have started this command through a script.
    processes = itertools.dropwhile(lambda process: "temporary" in process.command[-2:], ancestors())
    return origin_of(list(processes), Path.cwd())


def _parts_in(path: Path) -> Sequence[Part]:
    if path.is_file() and path.stat().st_size:
        return read_run_file(path).parts
    return []


def _parse_rate(text: str) -> int | None:
    """Return the requests per second; None if the text is empty or invalid."""
    if text.isdecimal() and len(text) <= _MAX_RATE_DIGITS and 0 < int(text) <= MAX_RATE:
        return int(text)
    return None


def _publish(rows: Rows, file: str, rate: str, new_parts: Callable[[Path], Sequence[Part]]) -> str:
    """Return the text for the rows, and write the file, if there is one. ``new_parts`` is called under its lock."""
    rate = (rate or setting("HSMBRIDGE_RATE")).strip()
    number = _parse_rate(rate)

    text = []
    if rows:
        text = report_lines(build_report(rows, number))
    if rate and number is None:
        text.append(f"The rate {rate!r} is left out: give the requests per second as a whole number above 0.")

    try:
        if file:
            _write(file, number, new_parts)
    except OSError as error:
        text.append(f"The report cannot be written to {file}: {error.strerror}.")
    except HsmError as error:
        text.append(f"The report cannot be written to {file}: {error.message}")
    except ValueError:
        text.append(f"The report is not added to {file}, which holds something else: delete it, or name another file.")

    return "".join(f"{line}\n" for line in text)


def _write(file: str, rate: int | None, new_parts: Callable[[Path], Sequence[Part]]) -> None:
    path = Path(os.path.realpath(absolute_path(file)))
    if path.exists() and not path.is_file() and not path.is_dir():
        raise OSError(errno.EINVAL, "it is a device or a pipe; name a regular file")

    path.parent.mkdir(parents=True, exist_ok=True)
    with InterProcessLock(path.parent):
        parts = new_parts(path)
        content = json.dumps(RunFile(parts, rate).as_json(), indent=2)
        replace_file(path, f"{content}\n".encode(), private=False)
