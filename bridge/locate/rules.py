"""Read the table of rules. The build loads this file too, so it imports only the standard library."""

import re
from pathlib import Path

TABLE = Path(__file__).with_name("rules.properties")
_TEXT = TABLE.read_text("utf-8").replace("\\\\", "\\")  # Java's properties double each backslash
RULES: dict[str, str] = dict(re.findall(r"(?m)^([\w.]+) = (.*)$", _TEXT))


def rule_list(name: str) -> list[str]:
    """Return the items of a rule that is a list."""
    return RULES[name].split(", ")
