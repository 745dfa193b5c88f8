"""The limits of ``hsmbridge speed --limits``, and what is measured for them."""

from __future__ import annotations

import statistics
from collections.abc import Iterator, Sequence
from contextlib import closing
from typing import Any, NamedTuple

from bridge.overriding import override
from bridge.speed.comparison import running_contenders
from bridge.speed.contenders import Contender, in_process
from bridge.speed.measured_hsm import measured_hsm
from bridge.speed.operations import MIB, TRANSPORTS, Case
from bridge.speed.programs import opening, signing
from bridge.speed.rounds import Effort, Progress, Result, measure, ratio, spread

_THREADS = 8
_MANY, _FEW = 16_000, 100


class Limit(NamedTuple):
    """A limit for a ratio of two contenders: with ``of_time`` the most for times, otherwise the least for rates."""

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
    """One limit, which is the most that the value may be if ``at_most``, else the least; and what was measured.

    The value is the ratio of the medians ``against`` something or, if that is empty, the median of the seconds.
    ``spread`` says by how much of their own median the rounds' ratios, or seconds, differ.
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
        """Whether the limit is kept."""
        return self.value <= self.limit if self.at_most else self.value >= self.limit


def limits(workers: int, effort: Effort, progress: Progress) -> list[Row]:
    """Measure everything that has a limit."""
    return [
        *_operations(workers, effort, progress),
        _lookup(effort, progress),
        _opened(effort, progress),
        *_jars(effort, progress),
    ]


def _operations(workers: int, effort: Effort, progress: Progress) -> Iterator[Row]:
    cases = list(dict.fromkeys(limit.case for limit in LIMITS))
    results: dict[Case, Result] = {}
    names = [name for limit in LIMITS for name in (limit.ours, limit.theirs)]
    transports = [name for name in dict.fromkeys(names) if name in TRANSPORTS]
    peers = [name for name in dict.fromkeys(names) if name not in TRANSPORTS]
    with measured_hsm() as place, running_contenders(place, transports, peers, workers) as there:
        for number, case in enumerate(cases):
            wanted = dict.fromkeys(
                name for limit in LIMITS if limit.case == case for name in (limit.ours, limit.theirs)
            )
            (results[case],) = measure([case], [there[name] for name in wanted], effort, _part(progress, number, cases))
    for limit in LIMITS:
        yield _row(limit, results[limit.case])


def _row(limit: Limit, result: Result) -> Row:
    pair = limit.ours, limit.theirs
    compared = result.time_ratio(*(pair if limit.of_time else reversed(pair)))
    against = f"{limit.theirs}, {'time' if limit.of_time else 'rate'}"
    return Row(f"{limit.case}, {limit.ours}", against, *compared, limit.limit, limit.of_time)


def _part(progress: Progress, number: int, cases: Sequence[Case]) -> Progress:
    return lambda what, _done, _total: progress(what, number, len(cases))


class _Among(Contender):
    """A contender that looks for one key among so many."""

    warms_up = True

    def __init__(self, jvm: Contender, keys: int) -> None:
        self.name = f"{keys} keys"
        self._jvm = jvm
        self._case = Case("find-label", keys)

    @override
    def does(self, case: Case) -> bool:
        return True

    @override
    def rate(self, case: Case, seconds: float) -> float:
        return self._jvm.rate(self._case, seconds)


def _lookup(effort: Effort, progress: Progress) -> Row:
    with (
        measured_hsm(_MANY) as large,
        measured_hsm(_FEW) as small,
        closing(in_process(large)) as many,
        closing(in_process(small)) as few,
    ):
        among = [_Among(many, _MANY), _Among(few, _FEW)]
        (result,) = measure([Case("find-label", 0)], among, effort, progress)
    compared = result.time_ratio(*(each.name for each in among))
    what = f"a key found by its label among {_MANY:,} keys"
    return Row(what, f"among {_FEW}, time", *compared, 1.5, at_most=True)


def _opened(effort: Effort, progress: Progress) -> Row:
    with measured_hsm(_MANY) as place:
        progress("opening a large home", 0, 1)
        opened = opening(place, effort.rounds)
    what = f"opening a home of {opened[0].keys:,} keys, to the first signature"
    seconds = [each.seconds for each in opened]
    note = f"{statistics.median(each.memory for each in opened):.0f} MiB of memory"
    return Row(what, "", statistics.median(seconds), spread(seconds), 1.0, at_most=True, note=note)


def _jars(effort: Effort, progress: Progress) -> Iterator[Row]:
    with measured_hsm() as place:
        signed, stock = signing(place, (1000, 5000), effort.rounds, progress)
    for what, against, ours, theirs, limit in (
        ("1,000 entries", "stock jarsigner, time", signed[1000], stock, 1.3),
        ("5,000 entries", "1,000 entries, time", signed[5000], signed[1000], 5.5),
    ):
        yield Row(f"hsmbridge jarsigner, {what}", against, *ratio(ours, theirs), limit, at_most=True)


def table(rows: Sequence[Row]) -> str:
    """Lay rows out for people."""
    cells = [["what", "against", "is", "spread", "limit", ""]]
    for row in rows:
        value = f"{row.value:.2f}" if row.against else f"{row.value:.2f} s"
        limit = f"{'at most' if row.at_most else 'at least'} {row.limit:.2f}"
        verdict = ("met" if row.met else "missed") + (f" ({row.note})" if row.note else "")
        cells.append([row.what, row.against, value, f"±{row.spread / 2:.0%}", limit, verdict])
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    return "\n".join(
        "  ".join(cell.ljust(width) for cell, width in zip(line, widths, strict=True)).rstrip() for line in cells
    )


def as_json(rows: Sequence[Row]) -> list[dict[str, Any]]:
    """Return rows as JSON holds them."""
    return [{**row._asdict(), "met": row.met} for row in rows]
