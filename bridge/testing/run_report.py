"""The report at the end of a test run."""

from __future__ import annotations

import os
import secrets
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from bridge.engine.errors import HsmError
from bridge.engine.findings.clues import CLUE
from bridge.engine.findings.observations import FAILED, Observation
from bridge.engine.findings.rules.table import FINDINGS
from bridge.locate.runs import named_run
from bridge.production import report_folder
from bridge.production.code_versions import Code
from bridge.production.collection import collect
from bridge.production.report import report_of
from bridge.production.report_file import (
    MAX_RATE,
    Part,
    ReportFile,
    observations_as_json,
    still_valid,
    update_report_file,
)
from bridge.production.report_text import VERBOSE, lines
from bridge.production.report_words import Spelling
from bridge.properties.settings import Properties
from bridge.system import real_time
from bridge.system.working_directory import working_directory
from bridge.text import TRUE_WORDS, absolute_path, setting

PYTEST = "pytest"
STOPPED_PYTEST = "a pytest that has not run all tests"
"""It has lost no observation, unlike one that is killed, so a later pytest can finish the run."""

IN_TESTS = Spelling(verbose=f"{VERBOSE}=true", rate="HSMBRIDGE_RATE")

_CHOSEN_BY_FIXTURES = frozenset({"test-login", "no-configuration"})
_PLACED_IN_TESTS = {*FINDINGS, FAILED, CLUE} - {"other-system", "other-jdk"}
_MAX_RATE_DIGITS = 19
_COMPILED = ("target/classes", "target/test-classes", "build/classes/*/main", "build/classes/*/test")


def observations_in(home: Path, *, take: bool = False) -> Counter[Observation]:
    """Return the observations of a home, as :func:`of_test` does; with ``take``, count anew from here."""
    return of_test("", collect(home, take=take))


def of_test(test: str, observations: Mapping[Observation, int]) -> Counter[Observation]:
    """Add a test to the places of findings, failures and clues that have no line. Leave out what fixtures choose."""
    placed = Counter[Observation]()
    for each, count in observations.items():
        if each.name in _PLACED_IN_TESTS and not (each.place.frames or each.place.test):
            each = each._replace(place=each.place._replace(test=test))
        if each.name not in _CHOSEN_BY_FIXTURES:
            placed[each] += count
    return placed


def build_report(observations: Counter[Observation], rate: int | None = None) -> dict[str, Any]:
    """Return the report, including its observations."""
    return {**report_of(observations, rate), "uses": observations_as_json(observations)}


def report_lines(report: dict[str, Any], explained: Collection[str] = (), spelling: Spelling = IN_TESTS) -> list[str]:
    """Return a report as text, in the form that the environment asks for; see :func:`lines` for ``explained``."""
    return list(lines(report, verbose=_is_verbose(), spelling=spelling, explained=explained))


def _is_verbose() -> bool:
    return setting(VERBOSE).strip().lower() in TRUE_WORDS


class RunReport:
    """The report of a process that runs tests. Other processes may add to the same file.

    From its construction until :meth:`publish`, the file says that the run is unfinished.

    Attributes:
        code: the files and folders of the tested code.
        runner: stands for a run that has no name.
        began: when this process began its tests, in seconds since 1970.
        tests_run: their results replace those that other processes had written by then.
    """

    def __init__(
        self, file: str = "", rate: str = "", runner: str = "tests", code: Iterable[str] | None = None, folder: str = ""
    ) -> None:
        """File, rate, code and the folder for all formats default to variables."""
        self._observations = Counter[Observation]()
        self._tests = defaultdict[str, Counter[Observation]](Counter)
        self.tests_run: set[str] = set()
        self.began = real_time.time()
        self._file = file or setting("HSMBRIDGE_REPORT")
        self._folder = folder or setting(report_folder.VARIABLE)
        self._module = working_directory()
        self._rate = (rate or setting("HSMBRIDGE_RATE")).strip()
        self._writer = secrets.token_hex(8)
        self._run = named_run()
        self.runner = runner
        self._contents = Code()
        self.code = set(_class_path() if code is None else code)
        self.publish(is_finished=False)  # an error is reported at the end, when it occurs again

    @property
    def is_kept(self) -> bool:
        """Whether the report goes to a file."""
        return bool(self._file or self._folder)

    def follow(self, properties: Properties) -> None:
        """End the results when hsmbridge.properties changes, and write to its folder unless another is chosen."""
        self.code.update(str(line.file) for line in properties.lines.values())
        if properties.report_folder and not self._folder:
            self._folder = str(properties.report_folder.path)
            self.publish(is_finished=False)

    def add(self, observations: Counter[Observation]) -> None:
        """Add the observations of an HSM that is removed."""
        self._observations.update(observations)

    def add_of_test(self, test: str, observations: Counter[Observation]) -> None:
        """Add observations that end when a later process runs this test again."""
        self.add(observations)
        self._tests[test].update(observations)

    def publish(
        self,
        of_open: Counter[Observation] | None = None,
        *,
        is_finished: bool = True,
        explained: Collection[str] = (),
        spelling: Spelling = IN_TESTS,
    ) -> str:
        """Return the report as text, and add it to the file. ``of_open`` is what the remaining HSMs have observed."""
        observations = self._observations + Counter(of_open)
        rate = _parse_rate(self._rate)
        text = report_lines(report_of(observations, rate), explained, spelling) if observations else []
        if self._rate and rate is None:
            text.append(f"The rate {self._rate!r} is left out: give the requests per second as a whole number above 0.")

        if self.is_kept:
            own = self._part(observations, is_finished=is_finished)
            if self._file:
                text += self._write(self._file, rate, own, lambda _: None)
            if self._folder:
                text += self._write(os.path.join(self._folder, report_folder.JSON), rate, own, self._write_formats)
        return "".join(f"{line}\n" for line in text)

    def _write(self, file: str, rate: int | None, own: Part, then: Callable[[ReportFile], None]) -> list[str]:
        """Add this process's part to a file. Return a sentence if that fails."""
        try:
            update_report_file(absolute_path(file), rate, partial(self._with_part, own=own), then)
        except OSError as error:
            return [f"The report cannot be written to {file}: {error.strerror}."]
        except HsmError as error:
            return [f"The report cannot be written to {file}: {error.message}"]
        except ValueError:
            return [f"The report is not added to {file}, which holds something else: delete it, or name another file."]
        return []

    def _write_formats(self, content: ReportFile) -> None:
        report_folder.write_formats(absolute_path(self._folder), content, self._module, verbose=_is_verbose())

    def _part(self, observations: Counter[Observation], *, is_finished: bool) -> Part:
        paths = [] if self._run else sorted(self.code)
        versions = self._contents.versions(paths, (each.place for each in observations))
        run = self._run or self.runner
        return Part(self._writer, run, real_time.time(), is_finished, observations, versions, self._tests, self._module)

    def _with_part(self, parts: Sequence[Part], own: Part) -> list[Part]:
        if own.run == PYTEST and own.is_finished:
            parts = [part._replace(is_finished=True) if part.run == STOPPED_PYTEST else part for part in parts]
        if any(part.writer == own.writer for part in parts):
            others = [part for part in parts if part.writer != own.writer]
        else:
            others = still_valid(parts, self._contents)

        of_this_run = ReportFile([*others, own]).of_run(self._run).parts
        earlier = {part.writer for part in of_this_run if part.written <= self.began}
        return [*(part.without_tests(self.tests_run) if part.writer in earlier else part for part in others), own]


def _class_path() -> list[str]:
    """Return the code that a JVM has named, or else the classes of the Maven or Gradle module in the current folder."""
    named = filter(None, setting("HSMBRIDGE_CLASS_PATH").split(os.pathsep))
    compiled = [str(path) for pattern in _COMPILED for path in Path().glob(pattern)]
    return [os.path.abspath(path) for path in (*named, *compiled)]


def _parse_rate(text: str) -> int | None:
    """Return the requests per second; None if the text is empty or invalid."""
    if text.isdecimal() and len(text) <= _MAX_RATE_DIGITS and 0 < int(text) <= MAX_RATE:
        return int(text)
    return None
