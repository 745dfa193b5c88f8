"""Read the table of rules. The build loads this file too, so it imports only the standard library."""

import re
from pathlib import Path

TABLE = Path(__file__).with_name("rules.properties")
RULES: dict[str, str] = dict(re.findall(r"(?m)^([\w.]+) = (.*)$", TABLE.read_text("utf-8").replace("\\\\", "\\")))


def rule_list(name: str) -> list[str]:
    """Return the items of a rule that is a list."""
    return RULES[name].split(", ")
