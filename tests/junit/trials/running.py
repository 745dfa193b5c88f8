"""Run a team's JUnit tests of real libraries, in the strict mode. The trials of one folder share a JVM."""

import json
import os
import shlex
import sys
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path
from typing import NamedTuple

from bridge.engine.findings.observations import Observation
from bridge.production.judge import Finding, judge
from bridge.production.report_file import observations_from_json
from junit.runs import JUnit, jars_of
from junit.trials.known_keys import known_keys
from support.examples.projects import libraries
from support.paths import ROOT
from support.short_lived import compile_java

HERE = Path(__file__).parent
REMEDIES = ROOT / "examples/remedies"


class Result(StrEnum):
    """How the way ends that a library's own documentation shows."""

    WORKS = "works"
    MAY_FAIL = "may fail with AWS"  # the library does its work, and the finding fails the test
    FAILS = "fails"
    DELETES = "**deletes your key**"


@dataclass(frozen=True)
class Trial:
    """One use of a library, and a row of the manual's table.

    Attributes:
        artifact: the jar whose version the table shows; empty for the JDK.
        usual: the test of the documented way, as ``Class.method``.
        finding: what hsmbridge says of that way, unless it works.
        remedied: the test with the remedy, which passes; empty if there is no remedy.
        see: the remedy's file in examples/remedies, or else its section in the manual's page, such as ``#kafka``.
        message: a part of the failure. It is needed where no finding shows that the test fails for the right reason.
        link: what the failure names in place of ``see``, if the HSM cannot tell this use from another; empty for the
            advice for any library.
        is_alone: ``remedied`` has another cluster, and so a JVM of its own.
        options: those of the JVM for ``remedied``, which then has a JVM of its own. ``{remedies}`` is the group's
            folder in examples/remedies.
        versions: a subfolder with the library in another release, and with both tests.
    """

    library: str
    artifact: str
    use: str
    usual: str
    result: Result = Result.WORKS
    finding: str = ""
    remedied: str = ""
    see: str = ""
    options: tuple[str, ...] = ()
    is_alone: bool = False
    message: str = ""
    link: str | None = None
    versions: str = ""

    def __str__(self) -> str:
        return self.usual


@dataclass(frozen=True)
class Outcome:
    """What one test has done. ``trace`` is its failure as JUnit prints it, and empty after a pass."""

    trace: str
    observations: Counter[Observation]

    def findings(self) -> dict[str, Finding]:
        """Return the findings by their names; of two with one name, the one that fails a test."""
        mildest_first = sorted(judge(self.observations).findings, key=lambda each: each["verdict"] != "passes")
        return {each["row"]: each for each in mildest_first}


class _Jvm(NamedTuple):
    options: tuple[str, ...]
    is_alone: bool


def jars_in(folder: Path) -> list[Path]:
    """Return the libraries that a folder's ``pom.xml`` names."""
    return libraries(folder, os.environ)


def comparisons_in(folder: Path) -> list[str]:
    """Return the classes that compare a remedy with the library's usual way. All their tests must pass."""
    return sorted(file.stem for file in folder.glob("*RemedyTest.java"))


def run_trials(
    folder: Path, trials: Sequence[Trial], extension: Path, work: Path, shared_options: Sequence[str] = ()
) -> dict[str, Outcome]:
    """Compile and run a folder's tests, and return their outcomes by ``Class.method``.

    ``shared_options`` are those of the JVM for all tests that have none of their own.
    """
    remedies = REMEDIES / folder.name
    junit = _compiled([*folder.glob("*.java"), *remedies.glob("*.java")], jars_in(folder), extension, work)

    shared = _Jvm((), is_alone=False)
    classes_by_jvm = defaultdict[_Jvm, list[str]](list)
    for trial in (each for each in trials if not each.versions):
        classes_by_jvm[shared].append(_class_of(trial.usual))
        if trial.remedied:
            classes_by_jvm[_Jvm(trial.options, trial.is_alone)].append(_class_of(trial.remedied))

    named = {name for names in classes_by_jvm.values() for name in names}
    classes_by_jvm[shared] += [name for name in comparisons_in(folder) if name not in named]

    outcomes: dict[str, Outcome] = {}
    for jvm, names in classes_by_jvm.items():
        options = [option.format(remedies=remedies) for option in jvm.options or shared_options]
        outcomes |= _run(junit, folder, dict.fromkeys(names), options)
    return outcomes


def run_with_other_versions(versions: Path, classes: Sequence[str], extension: Path, work: Path) -> dict[str, Outcome]:
    """Run a comparison with the libraries of a subfolder's ``pom.xml``.

    Beside the subfolder's own tests, only ``classes`` are compiled: tests, and the helpers and remedies that they need.
    The subfolder's tests run, or else the first of ``classes``.
    """
    folder = versions.parent
    files = [*folder.glob("*.java"), *(REMEDIES / folder.name).glob("*.java")]
    own = sorted(versions.glob("*.java"))
    junit = _compiled([*own, *(file for file in files if file.stem in classes)], jars_in(versions), extension, work)
    return _run(junit, folder, [file.stem for file in own] or classes[:1], ())


def _compiled(files: Sequence[Path], of_libraries: Sequence[Path], extension: Path, work: Path) -> JUnit:
    junit = [
        jar for jar in jars_of("newest") if jar.name.startswith(("junit-", "opentest4j", "apiguardian", "jspecify"))
    ]
    jars = [extension, *junit, *of_libraries]
    sources = [*files, *HERE.glob("common/*.java")]
    # The libraries have annotations of others, which nobody needs at run time.
    classes = compile_java(sources, work / "classes", "--release", "17", "-Xlint:all,-classfile,-path", libraries=jars)
    return JUnit("newest", classes, jars, work)


def _class_of(test: str) -> str:
    return test.rpartition(".")[0]


def _run(junit: JUnit, folder: Path, classes: Iterable[str], options: Sequence[str]) -> dict[str, Outcome]:
    saved = junit.project / "observations"
    saved.write_text("")
    command = junit.project / "hsmbridge"
    words = ["env", f"OBSERVATIONS_OF_TESTS={saved}", sys.executable, str(HERE / "recording_command.py")]
    command.write_text(f'#!/bin/sh\nexec {shlex.join(words)} "$@"\n')
    command.chmod(0o700)

    run = junit.run(
        *classes,
        options=options,
        spring=True,
        file=(folder / "hsmbridge.properties").read_text(),
        beside=known_keys(),
        variables={"HSMBRIDGE_COMMAND": str(command)},
    )
    with (junit.project / "output.txt").open("a") as output:  # for whoever writes a trial
        print(
            *(f"{test}\n{''.join(traces)}" for test, traces in run.failures().items()),
            run.errors,
            sep="\n",
            file=output,
        )

    observations = defaultdict[str, Counter[Observation]](Counter)
    for test, rows in map(json.loads, saved.read_text().splitlines()):
        observations[test] += observations_from_json(rows)
    return {test: Outcome("".join(traces), observations[test]) for test, traces in run.traces.items()}
