"""A plugin of pytest whose option ``--file-times`` shows where the time of a run goes."""

from collections import Counter

import pytest

_LEAST_SECONDS = 1


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--file-times", action="store_true", help="list the seconds of each file, with its fixtures")


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    if not config.getoption("--file-times"):
        return

    seconds = Counter[str]()
    for reports in terminalreporter.stats.values():
        for report in reports:
            if isinstance(report, pytest.TestReport):
                seconds[report.fspath] += report.duration

    terminalreporter.section("seconds of each file; the workers run side by side")
    for file, total in seconds.most_common():
        if total >= _LEAST_SECONDS:
            terminalreporter.line(f"{total:6.0f} s  {file}")
