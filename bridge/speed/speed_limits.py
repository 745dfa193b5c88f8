"""``--limits``: the speed that hsmbridge must reach, and the benchmarks that check it."""

from __future__ import annotations

import statistics
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from typing import Any, NamedTuple

from bridge.speed.comparison import running_contenders
from bridge.speed.contenders import Contender, start_in_process
from bridge.speed.measured_hsm import measured_hsm
from bridge.speed.measurement import Effort, Progress, Result, measure, ratio, spread
from bridge.speed.operations import MIB, TRANSPORTS, Case
from bridge.speed.program_benchmarks import time_jarsigner, time_opening
from bridge.typing_override import override

_THREADS = 8
_MANY = 16_000
_FEW = 100


class Limit(NamedTuple):
    """A limit for the ratio of two contenders: a maximum for times if ``of_time``, otherwise a minimum for rates."""

    case: Case
    ours: str
    theirs: str
    limit: float
    of_time: bool = True


LIMITS = (
    Limit(Case("p256-sign", 32), "in-process", "softhsm2", 0.75),
    Limit(Case("rsa2048-sign", 32), "in-process", "softhsm2", 0.70),
    Limit(Case("p256-sign", 32), "socket", "softhsm2", 1.43),
    Limit(Case("rsa2048-sign", 32), "socket", "softhsm2", 0.85),
    Limit(Case("rsa2048-sign", 32), "in-process", "cryptography", 1.06),
    Limit(Case("p256-sign", 32, _THREADS), "in-process", "softhsm2", 1.0, of_time=False),
    Limit(Case("rsa2048-sign", 32, _THREADS), "in-process", "softhsm2", 1.4, of_time=False),
    Limit(Case("aes256-gcm", 32), "in-process", "softhsm2", 1.0),
    Limit(Case("aes256-gcm", 1024), "in-process", "softhsm2", 1.1),
    Limit(Case("aes256-gcm", 16_000), "in-process", "softhsm2", 1.0),
    Limit(Case("aes256-cbc", 64 * MIB), "in-process", "softhsm2", 1.5),
    Limit(Case("aes256-ctr", 64 * MIB), "in-process", "softhsm2", 2.7),
    Limit(Case("hmac-sha256", 1024), "in-process", "softhsm2", 1.0),
    Limit(Case("p256-sign", 32, _THREADS), "socket", "softhsm2", 0.6, of_time=False),
    Limit(Case("rsa2048-sign", 32, _THREADS), "socket", "openssl", 0.6, of_time=False),
)


class Row(NamedTuple):
    """A limit (a maximum if ``at_most``, otherwise a minimum) and the measured value.

    The value is a ratio of medians or, if ``against`` is empty, the median time in seconds.
    """

    what: str
    against: str
    value: float
    spread: float
    limit: float
    at_most: bool
    note: str = ""

    @property
    def met(self) -> bool:
        """Whether the value is within the limit."""
        if self.at_most:
            return self.value <= self.limit
        return self.value >= self.limit


def measure_limits(workers: int, effort: Effort, progress: Progress) -> list[Row]:
    """Measure everything that has a limit."""
    rows = _operation_rows(workers, effort, progress)
    rows.append(_lookup_row(effort, progress))
    rows.append(_open_home_row(effort, progress))
    rows.extend(_jarsigner_rows(effort, progress))
    return rows


def _operation_rows(workers: int, effort: Effort, progress: Progress) -> list[Row]:
    cases = list(dict.fromkeys(limit.case for limit in LIMITS))
    results: dict[Case, Result] = {}
    peers = [name for name in _contender_names(LIMITS) if name not in TRANSPORTS]

    with measured_hsm() as hsm, running_contenders(hsm, TRANSPORTS, peers, workers) as contenders:
        for number, case in enumerate(cases):
            progress(str(case), number, len(cases))
            names = _contender_names([limit for limit in LIMITS if limit.case == case])
            (results[case],) = measure([case], [contenders[name] for name in names], effort, lambda *_: None)
    return [_row(limit, results[limit.case]) for limit in LIMITS]


def _contender_names(limits: Sequence[Limit]) -> list[str]:
    return list(dict.fromkeys(name for limit in limits for name in (limit.ours, limit.theirs)))


def _row(limit: Limit, result: Result) -> Row:
    if limit.of_time:
        compared = result.time_ratio(limit.ours, limit.theirs)
        against = f"{limit.theirs}, time"
    else:
        compared = result.time_ratio(limit.theirs, limit.ours)
        against = f"{limit.theirs}, rate"
    return Row(f"{limit.case}, {limit.ours}", against, *compared, limit.limit, at_most=limit.of_time)


class _Lookup(Contender):
    """A contender that finds one key among a fixed number of keys."""

    warms_up = True

    def __init__(self, jvm: Contender, keys: int) -> None:
        self.name = f"{keys} keys"
        self._jvm = jvm
        self._case = Case("find-label", keys)

    @override
    def supports(self, case: Case) -> bool:
        return True

    @override
    def rate(self, case: Case, seconds: float) -> float:
        return self._jvm.rate(self._case, seconds)


def _lookup_row(effort: Effort, progress: Progress) -> Row:
    with ExitStack() as stack:
        among = []
        for keys in (_MANY, _FEW):
            hsm = stack.enter_context(measured_hsm(keys))
            jvm = start_in_process(hsm)
            stack.callback(jvm.close)
            among.append(_Lookup(jvm, keys))
        (result,) = measure([Case("find-label", 0)], among, effort, progress)

    many, few = among
    compared = result.time_ratio(many.name, few.name)
    what = f"a key found by its label among {_MANY:,} keys"
    return Row(what, f"among {_FEW}, time", *compared, 1.5, at_most=True)


def _open_home_row(effort: Effort, progress: Progress) -> Row:
    with measured_hsm(_MANY) as hsm:
        progress("opening a large home", 0, 1)
        opened = time_opening(hsm, effort.rounds)

    what = f"opening a home of {opened[0].keys:,} keys, to the first signature"
    seconds = [each.seconds for each in opened]
    note = f"{statistics.median(each.memory for each in opened):.0f} MiB of memory"
    return Row(what, "", statistics.median(seconds), spread(seconds), 1.0, at_most=True, note=note)


def _jarsigner_rows(effort: Effort, progress: Progress) -> Iterator[Row]:
    with measured_hsm() as hsm:
        signed, stock = time_jarsigner(hsm, (1000, 5000), effort.rounds, progress)

    to_stock = ratio(signed[1000], stock)
    yield Row("hsmbridge jarsigner, 1,000 entries", "stock jarsigner, time", *to_stock, 1.3, at_most=True)

    to_smaller = ratio(signed[5000], signed[1000])
    yield Row("hsmbridge jarsigner, 5,000 entries", "1,000 entries, time", *to_smaller, 5.5, at_most=True)


def table(rows: Sequence[Row]) -> str:
    """Format rows as a table."""
    cells = [["what", "against", "is", "spread", "limit", ""]]
    cells += [_cells(row) for row in rows]

    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    lines = []
    for line in cells:
        padded = [cell.ljust(width) for cell, width in zip(line, widths, strict=True)]
        lines.append("  ".join(padded).rstrip())
    return "\n".join(lines)


def _cells(row: Row) -> list[str]:
    value = f"{row.value:.2f}"
    if not row.against:
        value += " s"

    bound = "at most" if row.at_most else "at least"
    verdict = "met" if row.met else "missed"
    if row.note:
        verdict += f" ({row.note})"
    return [row.what, row.against, value, f"±{row.spread / 2:.0%}", f"{bound} {row.limit:.2f}", verdict]


def as_json(rows: Sequence[Row]) -> list[dict[str, Any]]:
    """Return rows for ``--json``."""
    return [{**row._asdict(), "met": row.met} for row in rows]
