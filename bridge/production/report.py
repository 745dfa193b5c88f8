"""The report: whether the recorded uses would work in production, and its requirements for them."""

from __future__ import annotations

import math
import textwrap
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from bridge.cluster.fault_injection import RATES
from bridge.engine import KeyType
from bridge.engine.additions import ADDITIONS, DEPRECATED, FORBIDDEN, Effect, Evidence
from bridge.engine.limits import MAX_HSMS, MIN_KEY_COPIES
from bridge.engine.settings import HsmType
from bridge.quoting import printable
from bridge.store.errors import translate_errors
from bridge.store.home import SERVICE, clusters_in
from bridge.store.use_counts import Use, read_uses

__all__ = ["VERDICTS", "Report", "Use", "collect", "folders_of", "lines", "report_of"]

Report = dict[str, Any]  # as in JSON; docs/production.md explains the fields

_RATES_OF_SIX = {
    HsmType.HSM1_MEDIUM: {KeyType.RSA: 5000, KeyType.EC: 1500},
    HsmType.HSM2M_MEDIUM: {KeyType.RSA: 5000, KeyType.EC: 7000},
}
"""Signatures per second of six HSMs; only the first three add their whole rate (user guide, "performance")."""

_PUBLISHED = {("sign", "RSA 2048"), ("sign", "EC secp256r1")}
_MAX_SHOWN = 3

_SECTIONS = {
    "refused": "AWS refuses",
    "may-be-refused": "AWS may refuse",
    "limits": "Above AWS's limits",
    "needs": "Production needs",
    "notes": "Check yourself",
}
VERDICTS = {
    "fails": "This would fail in production.",
    "may-fail": "This may fail in production.",
    "passes": "Nothing was used that AWS is known to refuse.",
    "empty": "Nothing has been recorded: run your tests first.",
}


def folders_of(home: Path) -> list[Path]:
    """Return the folders with the counts of a home: its own, its clusters' and that of AWS's API."""
    return [home, *clusters_in(home).values(), home / SERVICE]


def collect(home: Path) -> Counter[Use]:
    """Return the uses in all :func:`folders_of` a home."""
    with translate_errors(home):
        return sum(map(read_uses, folders_of(home)), Counter[Use]())


def report_of(uses: Mapping[Use, int], rate: int | None = None) -> Report:
    """Build the report; ``rate`` is production's number of requests per second."""
    used = {use.name for use in uses}
    found: Report = {section: [] for section in _SECTIONS}
    for name in ADDITIONS:
        # These two appear only under "deprecated".
        if name in used - {"hsm1", "sdk3"}:
            found[_section(name)].append(_finding(name, [use for use in uses if use.name == name]))
    non_fips = any(name.startswith("fips-") for name in used)
    hsm_type = HsmType.HSM1_MEDIUM if "hsm1" in used else HsmType.HSM2M_MEDIUM
    operations = [
        {"operation": use.name, "key": use.detail, "count": count, **_sizing(use, hsm_type, rate)}
        for use, count in sorted(uses.items(), key=lambda item: (-item[1], item[0]))
        if use.name not in ADDITIONS
    ]
    # It is unknown whether production reaches a limit that a test reached, and whether it retries then.
    doubts = found["may-be-refused"] or found["limits"] or any(use.detail == FORBIDDEN for use in uses)
    return {
        "verdict": "fails" if found["refused"] else "may-fail" if doubts else "passes" if uses else "empty",
        **found,
        # An hsm1.medium is always in FIPS mode.
        "hsm-type": HsmType.HSM2M_MEDIUM.value if non_fips or "hsm2m-only" in used else "any",
        "mode": "NON_FIPS" if non_fips else "any",
        "deprecated": [{**_finding(name, []), "what": what} for name, what in DEPRECATED.items() if name in used],
        "operations": operations,
        "rate": rate,
        "hsms": max((each["hsms"] for each in operations if "hsms" in each), default=None),
    }


def _section(name: str) -> str:
    row = ADDITIONS[name]
    if row.effect is Effect.REFUSE:
        return "refused" if row.evidence in (Evidence.SEEN, Evidence.DOCUMENTED) else "may-be-refused"
    return {Effect.LIMIT: "limits", Effect.NEED: "needs", Effect.TELL: "notes"}[row.effect]


def _finding(name: str, uses: Sequence[Use]) -> Report:
    row = ADDITIONS[name]
    return {
        "row": name,
        "evidence": row.evidence.value,
        "source": row.source,
        "see": f"docs/additions.md#{name}",
        "use": row.use,
        "at-aws": row.at_aws,
        "remedy": row.remedy,
        "details": sorted({use.detail for use in uses} - {""}),
        "places": sorted({use.place for use in uses} - {""}),
    }


def _sizing(use: Use, hsm_type: HsmType, rate: int | None) -> Report:
    """Return the number of HSMs for the rate, at one such operation per request; nothing if AWS publishes no speed."""
    kind = {"RSA": KeyType.RSA, "EC": KeyType.EC}.get(use.detail.partition(" ")[0])
    if rate is None or kind is None or use.name not in ("sign", "decrypt", "unwrap", "derive"):
        return {}
    one = RATES[hsm_type][kind]
    further = (_RATES_OF_SIX[hsm_type][kind] - 3 * one) / 3
    hsms = rate / one if rate <= 3 * one else 3 + (rate - 3 * one) / further
    hsms = max(MIN_KEY_COPIES, math.ceil(round(hsms, 6)))
    evidence = Evidence.DOCUMENTED if use[:2] in _PUBLISHED and hsms <= 6 else Evidence.INFERRED
    return {"hsms": hsms, "evidence": evidence.value, "source": "performance"}


def lines(report: Report) -> Iterator[str]:
    """Return the report as lines of text."""
    return map(printable, _lines(report))


def _lines(report: Report) -> Iterator[str]:
    yield VERDICTS[report["verdict"]]
    if report["verdict"] == "empty":
        return
    for section, title in _SECTIONS.items():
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
