"""The chart of docs/reference/speed.md: how many times as fast as its peers hsmbridge is."""

import math
from collections.abc import Iterator, Sequence
from html import escape

from benchmarks.verdicts import Row

_GROUPS = {
    "Beside the JDK's tools with a PKCS#12 file": ("stock jarsigner", "stock keytool"),
    "Beside SoftHSM2": ("softhsm2",),
    "Beside moto": ("moto",),
}
_TITLE = "hsmbridge's speed divided by its peer's"
_TICKS = (0.25, 0.5, 1, 2, 4, 8)

# In pixels.
_WIDTH = 760
_LINE = 19
_MARGIN = 14
_TOP = 58
_FIGURES = 372
_EQUAL = 530
_DOUBLING = 68


def draw(rows: Sequence[Row]) -> str:
    """Return an SVG picture. It has a background of its own, so it is readable on light and dark pages."""
    shapes = []
    y = _TOP
    for heading, peers in _GROUPS.items():
        group = [row for row in rows if row.rounds and row.limit.theirs.name in peers]
        if not group:
            continue

        shapes.append(_text(_MARGIN, y, heading, weight="bold"))
        for row in sorted(group, key=_order):
            y += _LINE
            shapes += _bar(row, y)
        y += _LINE + _MARGIN

    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{_WIDTH}" height="{y}" viewBox="0 0 {_WIDTH} {y}"'
            ' font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#1f2328">',
            f"<title>{_TITLE}</title>",
            f'<rect width="{_WIDTH}" height="{y}" rx="6" fill="#f6f8fa"/>',
            *_axis(y - _MARGIN + 4),
            *shapes,
            "</svg>\n",
        ]
    )


def _order(row: Row) -> list[str]:
    """Sort by the operation, and then by the way to the HSM."""
    operation, *details = row.limit.ours.name.split(", ")
    return [operation, *details[-1:]]


def _axis(bottom: int) -> Iterator[str]:
    top = 2 * _MARGIN
    yield _text(_MARGIN, top, _TITLE)
    yield _text(_EQUAL - _MARGIN, top, "← slower", anchor="end")
    yield _text(_EQUAL + _MARGIN, top, "faster →")
    for tick in _TICKS:
        colour = "#59636e" if tick == 1 else "#d1d9e0"
        yield f'<path d="M{_x(tick)} {top + _MARGIN}V{bottom - _MARGIN}" stroke="{colour}"/>'
        yield _text(_x(tick), bottom, str(tick), anchor="middle")


def _bar(row: Row, y: int) -> Iterator[str]:
    rates = row._replace(limit=row.limit._replace(of_time=False))
    low, high = rates.interval
    colour = "#54a0e8" if rates.value >= 1 else "#f0a04b"

    yield _text(_MARGIN, y, row.limit.ours.name)
    yield _text(_FIGURES, y, f"{rates.value:.2f}", anchor="end")
    yield f'<path d="M{_EQUAL} {y - 4}H{_x(rates.value)}" stroke="{colour}" stroke-width="12"/>'
    yield f'<path d="M{_x(low)} {y - 4}H{_x(high)}" stroke="#1f2328"/>'


def _x(ratio: float) -> int:
    """Return a ratio's place on the logarithmic axis, or the nearer end."""
    shown = min(max(ratio, _TICKS[0]), _TICKS[-1])
    return round(_EQUAL + _DOUBLING * math.log2(shown))


def _text(x: int, y: int, text: str, anchor: str = "start", weight: str = "normal") -> str:
    return f'<text x="{x}" y="{y}" text-anchor="{anchor}" font-weight="{weight}">{escape(text)}</text>'
