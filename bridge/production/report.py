"""The report: whether the recorded uses would work in production, and its requirements for them."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from bridge.cluster.faults_and_rate_limits import RATES
from bridge.engine import KeyType
from bridge.engine.additions.rows import Effect, Evidence
from bridge.engine.additions.table import ADDITIONS, DEPRECATED, FORBIDDEN
from bridge.engine.hsm_types_and_modes import HsmType
from bridge.engine.limits import MIN_KEY_COPIES
from bridge.store.errors import translate_errors
from bridge.store.home_layout import SERVICE, clusters_in
from bridge.store.retired_uses import retired_folders
from bridge.store.use_counts import Use, read_uses

__all__ = ["Report", "Use", "collect", "folders_of", "report_of"]

Report = dict[str, Any]  # as in JSON; docs/production.md explains the fields

_RATES_OF_SIX = {
    HsmType.HSM1_MEDIUM: {KeyType.RSA: 5000, KeyType.EC: 1500},
    HsmType.HSM2M_MEDIUM: {KeyType.RSA: 5000, KeyType.EC: 7000},
}
"""Signatures per second of six HSMs; only the first three add their whole rate (user guide, "performance")."""

_PUBLISHED = {("sign", "RSA 2048"), ("sign", "EC secp256r1")}

SECTIONS = {
    "refused": "AWS refuses",
    "may-be-refused": "AWS may refuse",
    "limits": "Above AWS's limits",
    "needs": "Production needs",
    "notes": "Check yourself",
}


def folders_of(home: Path) -> list[Path]:
    """Return the folders with a home's counts: its own, its clusters', also deleted ones', and that of AWS's API."""
    return [home, *clusters_in(home).values(), *retired_folders(home), home / SERVICE]


def collect(home: Path) -> Counter[Use]:
    """Return the uses in all :func:`folders_of` a home."""
    with translate_errors(home):
        return sum(map(read_uses, folders_of(home)), Counter[Use]())


def report_of(uses: Mapping[Use, int], rate: int | None = None) -> Report:
    """Build the report; ``rate`` is production's number of requests per second."""
    used = {use.name for use in uses}
    found: Report = {section: [] for section in SECTIONS}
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
