"""What we know of libraries, whose calls a team cannot change. tests/junit/trials shows each row with the real one."""

import re
from collections.abc import Collection, Sequence

from bridge.engine.findings.places import Place
from bridge.engine.findings.rules.libraries import data, documents, signing, tls, tokens, unknown
from bridge.engine.findings.rules.libraries.remedy import LibraryRemedy, path_of
from bridge.engine.findings.rules.rule import FindingRule
from bridge.engine.findings.rules.ways import Way, way_of
from bridge.manual import link

# Two parts of a package tell its makers, but Apache has many projects.
_MAKERS = re.compile(r"((?:org\.apache|\w+)\.\w+)[\w.]*")

LIBRARIES: Sequence[LibraryRemedy] = [
    row for table in (tls, tokens, documents, signing, data, unknown) for row in table.REMEDIES
]
"""The first row that fits applies, so a library stands before those that it calls."""


def remedy_at(rule: FindingRule, places: Sequence[Place], details: Collection[str]) -> str:
    """Return the remedies that work at the places of a finding with these details, each once."""
    own = {way: _own_remedy(rule, way, details) for way in set(map(way_of, places))}
    remedies = (_library_remedy(rule, place, details) or own[way_of(place)] for place in places)
    return ". ".join(dict.fromkeys(remedies)) or rule.remedy_for(details)


def _own_remedy(rule: FindingRule, way: Way, details: Collection[str]) -> str:
    remedy = rule.remedy_for(details, way)
    return f"{remedy} (see {link(rule.manual)})" if rule.manual and remedy == rule.remedy else remedy


def _library_remedy(rule: FindingRule, place: Place, details: Collection[str]) -> str:
    way = way_of(place)
    if way not in (Way.CODE, Way.LIBRARY):
        return ""

    methods = " ".join(f"{frame.type}.{frame.method}" for frame in (place.library or place.own, place.entry) if frame)
    for row in LIBRARIES:
        fits = any(each in methods for each in row.classes) if row.classes else way is Way.LIBRARY
        if fits and rule.name in row.findings and (not row.detail or row.detail in details):
            return f"{_way_to(row, place)}{row.remedy} (see {link(path_of(row.see))})"
    return ""


def _way_to(row: LibraryRemedy, place: Place) -> str:
    """Return a sentence if the team reaches the row's library only through another."""
    entry = place.entry.outer_class if place.entry else ""
    makers = _MAKERS.fullmatch(entry)
    if makers is None or not row.classes or any(makers[1] in each for each in row.classes):
        return ""
    return f"You reach this library through `{entry}`. "
