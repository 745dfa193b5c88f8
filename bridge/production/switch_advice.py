"""The switches of AWS's client that the remedies of findings ask for."""

from __future__ import annotations

from collections.abc import Collection
from typing import TypedDict

from bridge.engine.findings.rules.rule import FindingRule
from bridge.engine.findings.rules.ways import Way
from bridge.locate.rules import rule_list

_COMPONENTS = {Way.PKCS11: ("pkcs11",), Way.SUNPKCS11: ("pkcs11",), Way.COMMAND: (), Way.SDK3: ()}


class Switch(TypedDict):
    """A switch, and its tool: ``configure-jce`` or ``configure-pkcs11``. Both are keys of hsmbridge.properties."""

    tool: str
    switch: str


def switches_for(rule: FindingRule, details: Collection[str], ways: Collection[Way]) -> list[Switch]:
    """Return the rule's switch for the tool of each way in, if that tool has it."""
    option = rule.switch.removeprefix("--").replace("-", "_")
    tools = set()
    for way in ways:
        if option and (not rule.switch_only_for or rule.switch_only_for in (way, *details)):
            having = [
                each for each in _COMPONENTS.get(way, ("jce", "pkcs11")) if option in rule_list(f"switches.{each}")
            ]
            tools.update(having[:1])
    return [{"tool": f"configure-{tool}", "switch": rule.switch} for tool in sorted(tools)]
