"""The subject of a declaration: ``NAME`` for a finding anywhere, or ``NAME@SCOPE`` for one class or package."""

from __future__ import annotations

import re

from bridge.engine.findings.places import Place

SCOPE = re.compile(r"[^\W\d]\w*(?:\.\w+)*")
"""A package, or a class with its package. A dot also stands before a nested class."""


def name_of(subject: str) -> str:
    """Return the name of the finding."""
    return subject.partition("@")[0]


def subjects_at(name: str, place: Place) -> list[str]:
    """Return all subjects that cover a finding at a place, the narrowest first.

    A scope covers the code that makes the call. The test that has called it, and the origin of its key, are others.
    """
    scopes = set[str]()
    for frame in filter(None, (place.own, place.library, place.entry)):
        parts = frame.type.replace("$", ".").split(".")
        scopes.update(".".join(parts[: end + 1]) for end in range(len(parts)))
    return [*(f"{name}@{scope}" for scope in sorted(scopes, key=lambda each: (-each.count("."), each))), name]


def narrowest_scope(place: Place) -> str:
    """Return the class that has made a call: the team's, or on a library's thread the library's; else nothing."""
    frame = place.own or place.library
    return frame.outer_class if frame and SCOPE.fullmatch(frame.outer_class) else ""
