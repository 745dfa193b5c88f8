"""The production cluster that a twin stands for, as its files describe it. The report judges a run against it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from bridge.engine.findings.rules.table import FORBIDDEN, needs_hsm2m, needs_non_fips
from bridge.engine.model.profiles import HsmType, Mode
from bridge.store.disk.private_files import replace_file
from bridge.store.home.use_counts import Observation

TWIN = "twin"
"""The name of the file in a home, and of the use that carries its content to the report."""


class Production(NamedTuple):
    """A real cluster; ``hsms`` is 0 if the files list none."""

    hsm_type: HsmType
    mode: Mode
    hsms: int

    def __str__(self) -> str:
        return f"{self.hsm_type.value} {self.mode.value} {self.hsms}"

    def refuses(self, row: str) -> bool:
        """Return whether its type or mode lacks what a row of the findings needs."""
        if needs_non_fips(row):
            return self.mode is Mode.FIPS
        return needs_hsm2m(row) and self.hsm_type is HsmType.HSM1_MEDIUM


def production_of(text: str) -> Production | None:
    """Parse the text of a :class:`Production`; None if it is damaged."""
    try:
        hsm_type, mode, hsms = text.split()
        return Production(HsmType(hsm_type), Mode(mode), int(hsms))
    except ValueError:
        return None


def write_production(home: Path, production: Production) -> None:
    """Mark a home as the twin of a cluster.

    Raises:
        OSError: if the file cannot be written.
    """
    replace_file(home / TWIN, f"{production}\n".encode())


def judged_by_twin(home: Path, uses: Mapping[Observation, int]) -> Counter[Observation]:
    """Return a twin's cluster as a use, and what it would refuse; nothing for another or an unused home.

    Raises:
        OSError: if the twin's file cannot be read.
    """
    judged = Counter[Observation]()
    file = home / TWIN
    if not uses or not file.is_file():
        return judged

    production = production_of(file.read_text("ascii", "replace"))
    if production is None:
        return judged

    judged[Observation(TWIN, str(production))] = 1
    for use, count in uses.items():
        # The test has met a refusal of its own HSM, and may have gone another way.
        if production.refuses(use.name) and use.detail != FORBIDDEN:
            judged[Observation("unlike-the-twin", use.name, use.place)] += count
    return judged
