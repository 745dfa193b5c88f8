"""The form of a rule."""

from collections.abc import Collection, Iterable, Mapping
from enum import StrEnum
from types import MappingProxyType
from typing import NamedTuple

from bridge.engine.errors import ReturnCode
from bridge.engine.findings.rules.ways import Way


class Effect(StrEnum):
    """The effect of a finding in production."""

    REFUSE = "refuse"
    LIMIT = "limit"
    HABIT = "habit"  # it works, and harms a program in production
    LOSS = "loss"  # it works, and its result is of no use to anybody
    HIDE = "hide"  # it keeps uses from the report
    NEED = "need"  # production needs a type, a mode or a setting
    TELL = "tell"  # it can only be reported


class Evidence(StrEnum):
    """The evidence for AWS's behaviour."""

    PROBED = "seen on your cluster"  # no rule has it: it comes from the result in a twin's folder
    SEEN = "seen"
    DOCUMENTED = "documented"
    INFERRED = "inferred"
    UNKNOWN = "unknown"


class FindingRule(NamedTuple):
    """What a finding means.

    Attributes:
        use: the program's action.
        brief: for a finding that can leave the verdict as it is, the one sentence that a short report has.
        source: the address of the page that says or shows what AWS does; empty if there is none.
        fact: a conformance check that tries it on a real cluster; empty if there is none.
        text: AWS's error message, with ``{}`` for the detail; empty if it is not known.
        unless_refused: advice that is added to the remedy only if the program has not met the refusal.
        remedies: for some details, such as an algorithm, a remedy that replaces the general one.
        by_way: for some ways in, a remedy that replaces both, because their users cannot follow those.
        sources: for some details, a page that replaces the general one.
        pages: for some ways in, a page that replaces both.
        loses_data: no message then offers to accept it.
        manual: a section of our own manual that has more on the general remedy.
        switch: that of ``configure-jce`` or ``configure-pkcs11`` which the remedy asks for.
        switch_only_for: the detail or the way in whose remedy alone asks for it.
    """

    name: str
    effect: Effect
    evidence: Evidence
    use: str
    at_aws: str
    remedy: str
    source: str = ""
    fact: str = ""
    text: str = ""
    code: ReturnCode = ReturnCode.FUNCTION_NOT_SUPPORTED
    unless_refused: str = ""
    remedies: Mapping[str, str] = MappingProxyType({})
    by_way: Mapping[Way, str] = MappingProxyType({})
    sources: Mapping[str, str] = MappingProxyType({})
    pages: Mapping[Way, str] = MappingProxyType({})
    brief: str = ""
    loses_data: bool = False
    manual: str = ""
    switch: str = ""
    switch_only_for: str = ""

    def source_for(self, details: Collection[str], ways: Collection[Way] = (Way.CODE,)) -> str:
        """Return the page that fits all these details and ways in, or else the general one."""
        fitting = {
            _of_way(self.pages, way) or self.sources.get(detail, self.source) for detail in details for way in ways
        }
        return fitting.pop() if len(fitting) == 1 else self.source

    def remedy_for(self, details: Iterable[str], way: Way = Way.CODE) -> str:
        """Return the remedy of a way in, or else those that fit these details, each once."""
        fitting = {self.remedies.get(detail, self.remedy) for detail in details}
        return _of_way(self.by_way, way) or ". ".join(sorted(fitting)) or self.remedy


def _of_way(texts: Mapping[Way, str], way: Way) -> str:
    """Return the text for a way in; empty if it has none. What holds for PKCS#11 also holds for SunPKCS11."""
    if way is Way.SUNPKCS11 and way not in texts:
        way = Way.PKCS11
    return texts.get(way, "")
