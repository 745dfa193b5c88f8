"""``pytest -p mutation.plugin --mutate FILE TESTS``: list the mistakes in a file that the tests do not notice.

The tests run once, to learn which lines each reaches. Then each mutant gets a fork of this process, which runs only
the tests that reach the mistake. Programs that a test starts keep the right code.

mutmut leaves out decorated functions, as most operations of a session are. Cosmic Ray starts the tests anew for each
mutant.
"""

import gc
import os
import signal
import sys
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from types import CodeType, FunctionType

import pytest
from _pytest.runner import runtestprotocol

from mutation.mutants import Mutant, mutants_of

_SPARE_SECONDS = 20
"""A mutant counts as killed if it makes a test take that much longer: it loops or waits for ever."""


@dataclass(frozen=True, eq=False)
class TracedTest:
    """A test that passes without a mutant, with the lines that it reaches in each file."""

    item: pytest.Item
    seconds: float
    lines: dict[str, set[int]]

    def reaches(self, mutant: Mutant) -> bool:
        return not self.lines[mutant.code.co_filename].isdisjoint(mutant.lines)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--mutate", type=Path, action="append", default=[], help="a source file; may be repeated")


def pytest_runtestloop(session: pytest.Session) -> bool:
    if session.testsfailed:
        raise session.Interrupted("mend the tests that cannot be collected")

    say = session.config.get_terminal_writer().line
    files = session.config.getoption("--mutate")
    names = {str(file.resolve()) for file in files}
    tests = [_trace(item, names) for item in session.items]

    killed = 0
    survived = 0
    for file in files:
        say(f"Mutating {file}", bold=True)
        for mutant, killer in _try_mutants(file, tests):
            if killer is None:
                survived += 1
                say(f"survived: {mutant}")
            else:
                killed += 1

    say(f"{killed} mutants killed, {survived} survived")
    return True


def _try_mutants(file: Path, tests: list[TracedTest]) -> Iterator[tuple[Mutant, TracedTest | None]]:
    """Yield each mutant of a file, and the test that kills it."""
    functions = _functions_of(file)
    tests = _most_telling_first(file, tests)
    for mutant in mutants_of(file):
        candidates = [test for test in tests if test.reaches(mutant)]
        killer = _find_killer(mutant, functions, candidates)
        if killer is not None:
            # The next mutant is near this one, so the same test may kill it.
            tests.remove(killer)
            tests.insert(0, killer)
        yield mutant, killer


def _most_telling_first(file: Path, tests: list[TracedTest]) -> list[TracedTest]:
    """Sort tests in rounds. Each round has one test of each test file for each way through the source file."""
    name = str(file.resolve())
    rounds = {}
    seen = Counter()
    for test in tests:
        kind = (test.item.path, frozenset(test.lines[name]))
        rounds[test] = seen[kind]
        seen[kind] += 1

    return sorted(tests, key=lambda test: (rounds[test], test.seconds))


def _passes(item: pytest.Item) -> bool:
    # With the session as the next item, only the session's fixtures stay. So any test may follow.
    reports = runtestprotocol(item, log=False, nextitem=item.session)
    return not any(report.failed for report in reports)


def _trace(item: pytest.Item, files: set[str]) -> TracedTest:
    lines = defaultdict(set)

    def note_line(frame, event, argument):
        if frame.f_code.co_filename not in files:
            return None
        lines[frame.f_code.co_filename].add(frame.f_lineno)
        return note_line

    start = time.monotonic()
    threading.settrace(note_line)
    sys.settrace(note_line)
    passed = _passes(item)
    sys.settrace(None)
    threading.settrace(None)
    seconds = time.monotonic() - start

    # A test that cannot run twice in a process would seem to kill every mutant.
    if not passed or not _passes(item):
        pytest.exit(f"{item.nodeid} fails without a mutant")
    return TracedTest(item, seconds, lines)


def _functions_of(file: Path) -> list[FunctionType]:
    """Return the loaded functions of a file, also those that a decorator has wrapped."""
    name = str(file.resolve())
    gc.unfreeze()  # frozen objects are not listed
    functions = [each for each in gc.get_objects() if type(each) is FunctionType]
    gc.freeze()
    return [function for function in functions if function.__code__.co_filename == name]


def _find_killer(mutant: Mutant, functions: list[FunctionType], tests: list[TracedTest]) -> TracedTest | None:
    """Return the first of the tests that fails with a mutant."""
    reader, writer = os.pipe()
    child = os.fork()
    if child == 0:
        try:
            _install(mutant, functions)
            _run_until_failure(tests, writer)
        finally:
            os._exit(0)

    os.close(writer)
    with open(reader, "rb") as pipe:
        passed = len(pipe.read())
    os.waitpid(child, 0)

    if passed == len(tests):
        return None
    return tests[passed]


def _run_until_failure(tests: Iterable[TracedTest], pipe: int) -> None:
    """Write one byte for each test that passes."""
    signal.signal(signal.SIGALRM, signal.SIG_DFL)
    for test in tests:
        signal.alarm(round(test.seconds) + _SPARE_SECONDS)
        if not _passes(test.item):
            return
        os.write(pipe, b".")


def _install(mutant: Mutant, functions: Iterable[FunctionType]) -> None:
    """Give the functions the mutant's code in place, so that all who have imported them get it."""
    mutated = {_identity(code): code for code in _named_codes(mutant.code)}
    for function in functions:
        function.__code__ = mutated.get(_identity(function.__code__), function.__code__)


def _named_codes(parent: CodeType) -> Iterator[CodeType]:
    for code in parent.co_consts:
        if isinstance(code, CodeType) and code.co_name.isidentifier():
            yield code
            yield from _named_codes(code)


def _identity(code: CodeType) -> tuple[object, ...]:
    return code.co_qualname, code.co_firstlineno, code.co_freevars
