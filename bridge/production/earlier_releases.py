"""Read the counts of earlier releases, in folders and in files of runs, as today's observations."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping

from bridge.engine.findings.habits import FEW
from bridge.engine.findings.observations import LOST, Observation, Outcome
from bridge.engine.findings.places import NOWHERE
from bridge.engine.findings.rules.table import FORBIDDEN, RETIRED
from bridge.production.declarations import ACCEPTED, TOO_FEW_HSMS
from bridge.production.twin_cluster import TWIN_KEYS

_SERVED = "served-operations"
"""They counted the operations after a habit's requests, and dropped the habit if each request had served many."""


def upgraded(stored: Mapping[Observation, int]) -> Counter[Observation]:
    """Return the observations; those of this release are unchanged."""
    observations = Counter[Observation]()
    for each, count in stored.items():
        if not each.outcome and stored.get(Observation(_SERVED, each.name, each.place), 0) > FEW * count:
            continue

        if each.name == "login":  # it had a mark in the place
            each = each._replace(place=NOWHERE)
        if each.name == TWIN_KEYS and each.place:  # it had the number of a key there
            each = Observation(TWIN_KEYS, f"{each.detail} {each.place.test}")
        if each.name in ("older-client", "older-daemon"):  # the counts are incomplete, and must not begin to pass
            each = each._replace(name=LOST)
        if each.name == "fips-weak-hash":
            each = each._replace(name="ecdsa-weak-hash")
        if each.detail == FORBIDDEN and not each.outcome:
            each = each._replace(outcome=Outcome.REFUSED)
        if each.name == TOO_FEW_HSMS and each.declared:
            each = each._replace(outcome=ACCEPTED)
        if each.name not in (_SERVED, "large-cipher", *RETIRED):
            observations[each] += count
    return observations
