"""The copy of hsmbridge that is measured."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import NamedTuple

import bridge
from bridge.jvm import jar_path
from bridge.speed.contenders import SPEED_JAR


class Installation(NamedTuple):
    """A Python, and the folder of its package ``bridge``."""

    python: Path
    package: Path

    def module(self, name: str) -> list[str]:
        """Return the command that runs a module. It ignores a checkout in the current folder."""
        return [str(self.python), "-P", "-m", name]

    @property
    def command(self) -> list[str]:
        """The command ``hsmbridge``."""
        return self.module("bridge.cli")

    @property
    def jar(self) -> Path:
        """The provider's jar."""
        return self.package / "jvm" / jar_path().name

    @property
    def speed_jar(self) -> Path:
        """The jar of the program that measures providers."""
        return self.package / "speed" / SPEED_JAR.name


THIS = Installation(Path(sys.executable), Path(bridge.__file__).parent)
