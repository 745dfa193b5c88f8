"""The paths of a tree and of its components. The rules ``tree.*`` name them, for Java and C too."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path

from bridge.locate.rules import RULES, rule_list
from bridge.quoting import for_shell

COMPONENTS = rule_list("tree.components")

_HEAD_BYTES = 128  # of a script, with its signature


def is_our_script(path: Path) -> bool:
    """Return whether ``hsmbridge install-client`` has written a file; False if it cannot be read."""
    try:
        with path.open("rb") as file:
            return RULES["tree.signature"].encode() in file.read(_HEAD_BYTES)
    except OSError:
        return False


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

    def sdk_version(self) -> str | None:
        """Return the version of AWS's client that the tree stands for, such as 5.18.1; None without a valid marker."""
        try:
            return str(json.loads(self.marker.read_bytes())["sdk-version"])
        except OSError, ValueError, LookupError, TypeError:
            return None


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

    def flaw(self) -> str | None:
        """Return a message if the tree is damaged, or AWS's package has replaced this component; otherwise None.

        Copies of our scripts and libraries outlive that, and must not follow AWS's file to production.
        """
        if self.tree.sdk_version() and is_our_script(self.tool):
            return None
        return (
            f"{self.tree.root} is not a whole client of hsmbridge, and the files of AWS's client are never read. "
            "Make it anew with `hsmbridge install-client`."
        )

    def config_advice(self, error: str, file: Path) -> str:
        """Return :meth:`advice` about a configuration file, which may be another than the one that the tool writes."""
        advice = self.advice(error, file)
        if file == self.config:
            return advice
        return f"{advice} That writes {self.config}: copy it, or name no other file."

    def advice(self, error: str, file: Path) -> str:
        """Return the message of a rule ``error.*`` that names a file and the configure tool."""
        return RULES[f"error.{error}"] % (file, for_shell(self.tool)) + "."
