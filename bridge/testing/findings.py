"""The report at the end of a test run."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine.additions import ADDITIONS
from bridge.production.report import collect, lines, report_of
from bridge.store.files import replace_file
from bridge.store.use_counts import Use
from bridge.text import absolute_path, setting

Rows = list[Sequence[Any]]
"""Uses as they travel between processes: name, detail, place, and how often."""


def rows_of(home: Path) -> Rows:
    """Return the uses of a home, but for the access key and the configuration, which fixtures choose themselves."""
    return [(*use, n) for use, n in collect(home).items() if use.name not in ("test-login", "no-configuration")]


def in_test(test: str, rows: Rows) -> Rows:
    """Give the name of a test to the uses of additions that have no place, and are not about the machine."""
    named = ADDITIONS.keys() - {"other-system", "other-jdk"}
    return [(name, detail, place or (test if name in named else ""), times) for name, detail, place, times in rows]


def report_with(rows: Rows, rate: int | None = None) -> dict[str, Any]:
    """Return the report, with the rows that it is made of."""
    uses = Counter[Use]()
    for *use, times in rows:
        uses[Use(*use)] += times
    return {**report_of(uses, rate), "uses": [(*use, times) for use, times in uses.items()]}


def publish(rows: Rows, file: str = "", rate: str = "", *, adding: bool = False) -> str:
    """Return the report as text, and write its JSON or add to it; file and rate default to their variables."""
    file, rate = file or setting("HSMBRIDGE_REPORT"), (rate or setting("HSMBRIDGE_RATE")).strip()
    number = int(rate) if rate.isdecimal() else 0
    text = list(lines(report_with(rows, number or None))) if rows else []
    if rate and not number:
        text.append(f"The rate {rate!r} is left out: give the requests a second as a whole number above 0.")
    try:
        if file:
            path = absolute_path(file)
            path.parent.mkdir(parents=True, exist_ok=True)
            with InterProcessLock(path.parent):
                before = path.read_bytes() if adding and path.is_file() else b""
                report = report_with(rows + (json.loads(before)["uses"] if before else []), number or None)
                replace_file(path, f"{json.dumps(report, indent=2)}\n".encode(), private=False)
    except OSError as error:
        text.append(f"The report cannot be written to {file}: {error.strerror}.")
    except (ValueError, LookupError, TypeError):
        text.append(f"The report is not added to {file}, which holds something else: delete it, or name another file.")
    return "".join(f"{line}\n" for line in text)
