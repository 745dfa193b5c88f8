"""The paths of a tree and of its components. The rules ``tree.*`` name them, for Java and C too."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path

from bridge.locate.rules import RULES, rule_list
from bridge.quoting import for_shell

COMPONENTS = rule_list("tree.components")
NO_ADDRESS = RULES["tree.no_address"]


@dataclass(frozen=True)
class Tree:
    """A tree, by its absolute path; it need not exist yet."""

    root: Path

    @property
    def marker(self) -> Path:
        """The file that tells this tree from AWS's real client."""
        return self.root / RULES["tree.marker"]

    @property
    def ca(self) -> Path:
        """The CA that its components trust, unless their files name another."""
        return self.root / RULES["tree.ca"]

    def sdk_version(self) -> str:
        """Return the version of AWS's client that the tree stands for, such as 5.18.1."""
        return str(json.loads(self.marker.read_bytes())["sdk-version"])


@dataclass(frozen=True)
class Component:
    """One of a tree's :data:`COMPONENTS`, each of which has its own configuration."""

    tree: Tree
    name: str

    @property
    def config(self) -> Path:
        """Its configuration file."""
        return self.tree.root / (RULES["tree.config"] % self.name)

    @property
    def log(self) -> Path:
        """Its log file, unless the configuration names another."""
        return self.tree.root / (RULES["tree.log"] % self.name)

    @property
    def tool(self) -> Path:
        """Its configure tool."""
        return self.tree.root / (RULES["tree.tool"] % self.name)

    def advice(self, error: str, file: Path) -> str:
        """Return the message of a rule ``error.*`` that names a file and the configure tool."""
        return RULES[f"error.{error}"] % (file, for_shell(self.tool)) + "."
