"""Format the report as text; the report itself is JSON already."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator, Sequence

from bridge.engine.limits import MAX_HSMS
from bridge.production.report import SECTIONS, Report
from bridge.quoting import printable

_MAX_SHOWN = 3
VERDICTS = {
    "fails": "This would fail in production.",
    "may-fail": "This may fail in production.",
    "passes": "Nothing was used that AWS is known to refuse.",
    "empty": "Nothing has been recorded: run your tests first.",
}


def lines(report: Report) -> Iterator[str]:
    """Return the report as lines of text."""
    return map(printable, _lines(report))


def _lines(report: Report) -> Iterator[str]:
    yield VERDICTS[report["verdict"]]
    if report["verdict"] == "empty":
        return
    for section, title in SECTIONS.items():
        if report[section] or section == "needs":
            yield from ("", title)
        if section == "needs":
            mode = "FIPS or NON_FIPS mode" if report["mode"] == "any" else f"{report['mode']} mode"
            yield f"  {report['hsm-type'].replace('any', 'any type of HSM')}, in {mode}"
        for finding in report[section]:
            yield from _finding_lines(finding)
    if report["deprecated"]:
        yield from ("", "Deprecated at AWS")
        yield from (
            f"  {each['row']} (documented: compliance-dep-notif): {each['what']}." for each in report["deprecated"]
        )
    if report["operations"]:
        yield from ("", "Operations", *map(_operation_line, report["operations"]), *_wrap(_size_advice(report), "  "))
    yield from ("", "`hsmbridge report --table` prints all rows; docs/additions.md has them too.")


def _finding_lines(finding: Report) -> Iterator[str]:
    yield f"  {finding['row']} ({': '.join(filter(None, (finding['evidence'], finding['source'])))})"
    details = f": {_first_few(finding['details'])}" if finding["details"] else ""
    yield from _wrap(f"The program {finding['use']}{details}. AWS: {finding['at-aws']}. {finding['remedy']}.")
    places = finding["places"]
    yield from (f"    at {place}" for place in places[:_MAX_SHOWN])
    if len(places) > _MAX_SHOWN:
        yield f"    and at {len(places) - _MAX_SHOWN} more places"


def _first_few(words: Sequence[str]) -> str:
    return ", ".join(words[:_MAX_SHOWN]) + (", …" if words[_MAX_SHOWN:] else "")


def _wrap(text: str, indent: str = "    ") -> list[str]:
    return textwrap.wrap(text, 100, initial_indent=indent, subsequent_indent=indent, break_on_hyphens=False)


def _operation_line(each: Report) -> str:
    sized = f"{each['hsms']} HSMs ({each['evidence']}: {each['source']})" if "hsms" in each else ""
    return f"  {each['count']:>11,}  {each['operation']:10}{each['key']:18}{sized}".rstrip()


def _size_advice(report: Report) -> str:
    rate, hsms = report["rate"], report["hsms"]
    if rate is None:
        return "Name production's requests a second (--rate or HSMBRIDGE_RATE) to learn how many HSMs they take."
    if hsms is None:
        return "AWS publishes the speed of none of these operations: measure it with a cluster."
    more = f" A cluster has at most {MAX_HSMS}." if hsms > MAX_HSMS else " Add one, to survive the loss of an HSM."
    return (
        f"{rate:,} requests a second take {hsms} HSMs, if each does the slowest of these once.{more} AWS publishes "
        "the speed of signatures with RSA 2048 and secp256r1 only; longer keys take more HSMs."
    )
