"""The results for limits, as text and as JSON."""

from __future__ import annotations

from collections.abc import Sequence

from benchmarks.verdicts import Row, Verdict
from bridge.speed.measurement import spread, time_text

_COLUMNS = "{:<58} {:>11}  {:<26} {:>6}  {:<14} {:<14} {}"
HEADING = _COLUMNS.format("what", "time", "against", "is", "interval", "limit", "").rstrip()


def line(row: Row) -> str:
    """Format a result for the table below :data:`HEADING`."""
    what = row.limit.ours.name
    if not row.rounds:
        return _COLUMNS.format(what, "", _against(row), "", "", _bound(row), row.verdict)

    low, high = row.interval
    cells = [what, time_text(row.seconds), _against(row), f"{row.value:.2f}", f"{low:.2f} to {high:.2f}", _bound(row)]
    text = _COLUMNS.format(*cells, row.verdict)
    if row.note:
        text += f" ({row.note})"
    return text


def _against(row: Row) -> str:
    quantity = "time" if row.limit.of_time else "rate"
    return f"{row.limit.theirs.name}, {quantity}"


def _bound(row: Row) -> str:
    if row.limit.bound is None:
        return ""
    side = "at most" if row.limit.of_time else "at least"
    return f"{side} {row.limit.bound:.2f}"


def summary(rows: Sequence[Row]) -> str:
    """Count the verdicts, and name each limit that is not met."""
    lines = []
    for verdict in Verdict:
        found = [row for row in rows if row.verdict is verdict]
        if found:
            lines.append(f"{len(found)} {verdict}")

        if verdict is Verdict.NOT_MEASURED:
            lines += [f"  {row.limit.ours.name}" for row in found]
            lines += dict.fromkeys(row.note for row in found)
        elif verdict in (Verdict.MISSED, Verdict.TOO_NOISY):
            lines += [f"  {row.limit.ours.name}: {row.value:.2f} ({_against(row)}, {_bound(row)})" for row in found]
    return "\n".join(lines)


def as_json(rows: Sequence[Row]) -> list[dict[str, object]]:
    """Return the results that were measured.

    Each has its ``ratio``. Its ``value`` and ``limit`` are ratios too, or seconds if ``against`` is empty. Such a
    ``limit`` is the time that the ratio allows in this run.
    """
    return [_json_of(row) for row in rows if row.rounds]


def _json_of(row: Row) -> dict[str, object]:
    fields: dict[str, object] = {
        "what": row.limit.ours.name,
        "against": _against(row),
        "value": row.value,
        "spread": spread(row.ratios),
        "limit": row.limit.bound,
        "at_most": row.limit.of_time,
        "note": row.note,
        "met": row.limit.allows(row.value),
        "verdict": row.verdict,
        "ratio": row.value,
        "interval": row.interval,
        "rounds": len(row.rounds),
        "seconds": row.seconds,
    }
    if row.limit.in_seconds and row.limit.bound is not None:
        fields["against"] = ""
        fields["value"] = row.seconds
        fields["spread"] = spread([ours for ours, _ in row.rounds])
        fields["limit"] = row.seconds * row.limit.bound / row.value  # the time that the bound allows in this run
    return fields
