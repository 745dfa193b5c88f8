"""Findings that a team has accepted, with its reasons.

The reason becomes a part of the use's name. So it travels with the counts, and only the uses that were made while a
finding was accepted have it.
"""

from __future__ import annotations

import difflib
from collections import Counter
from collections.abc import Iterable, Mapping

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.rules.table import FINDINGS
from bridge.store.home.use_counts import Observation

Reasons = Mapping[str, str]
"""The reason for each accepted row."""

TOO_FEW_HSMS = "too-few-hsms"
"""The one finding that has no uses: it follows from the rate, when the report is built."""

_ACCEPTED = " is accepted: "
_MAX_NAME_LENGTH = 64  # of an unknown row in a message


def checked_reasons(reasons: Mapping[str, object]) -> dict[str, str]:
    """Return the reasons, each on one line.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for an unknown row or a blank reason.
    """
    checked = {}
    for name, reason in reasons.items():
        if name not in FINDINGS:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, _unknown_row(str(name)))
        if not isinstance(reason, str) or not reason.strip():
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD, f"The finding {name} is accepted without a reason: say why it does no harm."
            )
        checked[name] = " ".join(reason.split())
    return checked


def parse_reasons(texts: Iterable[str]) -> dict[str, str]:
    """Parse texts of the form ``NAME=REASON``.

    Raises:
        HsmError: as :func:`checked_reasons`.
    """
    reasons = {}
    for text in texts:
        name, _, reason = text.partition("=")
        reasons[name.strip()] = reason
    return checked_reasons(reasons)


def _unknown_row(name: str) -> str:
    name = name[:_MAX_NAME_LENGTH]
    sentences = [f"There is no finding {name!r} to accept."]
    if nearest := difflib.get_close_matches(name.lower(), FINDINGS, n=1):
        sentences.append(f"Did you mean {nearest[0]}?")
    sentences.append("`hsmbridge report --table` lists all names.")
    return " ".join(sentences)


def with_reasons(uses: Mapping[Observation, int], reasons: Reasons) -> Counter[Observation]:
    """Return the uses, with those of the accepted rows marked."""
    marked = Counter[Observation]()
    for use, count in uses.items():
        marked[_marked(use, reasons)] += count
    if uses and TOO_FEW_HSMS in reasons:
        marked[_marked(Observation(TOO_FEW_HSMS), reasons)] = 1
    return marked


def _marked(use: Observation, reasons: Reasons) -> Observation:
    reason = reasons.get(use.name)
    if reason is None:
        return use
    return use._replace(name=f"{use.name}{_ACCEPTED}{reason}")


def split_reason(name: str) -> tuple[str, str]:
    """Return the row in the name of a use, and the reason for accepting it; that is empty if it is not accepted."""
    row, _, reason = name.partition(_ACCEPTED)
    return row, reason
