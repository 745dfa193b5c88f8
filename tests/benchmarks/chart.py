"""The charts of docs/reference/speed.md: how many times as fast as its peers hsmbridge is."""

import math
from collections.abc import Iterator, Sequence
from html import escape
from typing import NamedTuple

from benchmarks import service
from benchmarks.verdicts import Row

_GROUPS = {
    "Beside the JDK's tools with a PKCS#12 file": ("stock jarsigner", "stock keytool"),
    "Beside SoftHSM2": ("softhsm2",),
    "Beside moto": ("moto",),
}
_TITLE = "hsmbridge's speed divided by its peer's"

# In pixels.
_WIDTH = 760
_LINE = 19
_MARGIN = 14
_TOP = 58
_NAMES = 180  # the first column of a service's chart
_COLUMN = 190
_FIGURE = 44


class _Axis(NamedTuple):
    """A logarithmic axis. In pixels: where the figures end, where the ratio 1 is, and the length of a doubling."""

    ticks: Sequence[float]
    figures: int
    equal: int
    doubling: float

    def x(self, ratio: float) -> int:
        """Return a ratio's place, or the nearer end."""
        shown = min(max(ratio, self.ticks[0]), self.ticks[-1])
        return round(self.equal + self.doubling * math.log2(shown))


_AXIS = _Axis((0.25, 0.5, 1, 2, 4, 8), figures=372, equal=530, doubling=68)


def draw(rows: Sequence[Row]) -> str:
    """Return an SVG picture with a bar for each result, in groups by peer."""
    shapes = []
    y = _TOP
    for heading, peers in _GROUPS.items():
        group = [row for row in rows if row.rounds and row.limit.theirs.name in peers]
        if not group:
            continue

        shapes.append(_text(_MARGIN, y, heading, weight="bold"))
        for row in sorted(group, key=_order):
            y += _LINE
            shapes += [_text(_MARGIN, y, row.limit.ours.name), *_bar(row, _AXIS, y)]
        y += _LINE + _MARGIN

    top = 2 * _MARGIN
    heading = [
        _text(_MARGIN, top, _TITLE),
        _text(_AXIS.equal - _MARGIN, top, "← slower", anchor="end"),
        _text(_AXIS.equal + _MARGIN, top, "faster →"),
    ]
    return _picture([*heading, *_grid(_AXIS, top + _MARGIN, y - _MARGIN + 4), *shapes], y)


def draw_service(rows: Sequence[Row]) -> str:
    """Return an SVG picture with a line for each operation of a service, and a column for each way to the HSM."""
    results = {row.limit.ours.name: row for row in rows if row.rounds and row.limit.theirs.name == service.PEER}
    lines = {name: _TOP + _LINE * number for number, name in enumerate(service.OPERATIONS, 1)}
    bottom = max(lines.values()) + _LINE + _MARGIN

    shapes = [_text(_MARGIN, 2 * _MARGIN, f"{_TITLE}, SoftHSM2: slower to the left, faster to the right")]
    shapes += [_text(_MARGIN, y, name) for name, y in lines.items()]
    for number, way in enumerate(service.WAYS):
        figures = _NAMES + _FIGURE + number * _COLUMN
        axis = _Axis((0.01, 1, 100), figures, equal=figures + (_COLUMN - _FIGURE) // 2, doubling=9.5)
        shapes += [_text(axis.equal, _TOP - 4, way, anchor="middle", weight="bold"), *_grid(axis, _TOP + 4, bottom)]
        for name, y in lines.items():
            if row := results.get(f"{name}, {way}"):
                shapes += _bar(row, axis, y)
    return _picture(shapes, bottom + _MARGIN)


def _picture(shapes: Sequence[str], height: int) -> str:
    """It has a background of its own, so it is readable on light and dark pages."""
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{_WIDTH}" height="{height}"'
            f' viewBox="0 0 {_WIDTH} {height}"'
            ' font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#1f2328">',
            f"<title>{_TITLE}</title>",
            f'<rect width="{_WIDTH}" height="{height}" rx="6" fill="#f6f8fa"/>',
            *shapes,
            "</svg>\n",
        ]
    )


def _order(row: Row) -> list[str]:
    """Sort by the operation, and then by the way to the HSM."""
    operation, *details = row.limit.ours.name.split(", ")
    return [operation, *details[-1:]]


def _grid(axis: _Axis, top: int, bottom: int) -> Iterator[str]:
    for tick in axis.ticks:
        colour = "#59636e" if tick == 1 else "#d1d9e0"
        yield f'<path d="M{axis.x(tick)} {top}V{bottom - _MARGIN}" stroke="{colour}"/>'
        yield _text(axis.x(tick), bottom, str(tick), anchor="middle")


def _bar(row: Row, axis: _Axis, y: int) -> Iterator[str]:
    rates = row._replace(limit=row.limit._replace(of_time=False))
    low, high = rates.interval
    colour = "#54a0e8" if rates.value >= 1 else "#f0a04b"

    yield _text(axis.figures, y, f"{rates.value:.{0 if rates.value >= 10 else 2}f}", anchor="end")
    yield f'<path d="M{axis.equal} {y - 4}H{axis.x(rates.value)}" stroke="{colour}" stroke-width="12"/>'
    yield f'<path d="M{axis.x(low)} {y - 4}H{axis.x(high)}" stroke="#1f2328"/>'


def _text(x: int, y: int, text: str, anchor: str = "start", weight: str = "normal") -> str:
    return f'<text x="{x}" y="{y}" text-anchor="{anchor}" font-weight="{weight}">{escape(text)}</text>'
