"""The production cluster that a twin stands for, as its files describe it. The report judges a run against it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from bridge.engine.findings.observations import PROBED, Observation, Outcome
from bridge.engine.findings.rules.table import FORBIDDEN, needs_hsm2m, needs_non_fips
from bridge.engine.model.profiles import HsmType, Mode
from bridge.store.disk.private_files import replace_file
from bridge.store.home.probed_findings import read_probed
from bridge.system.path_checks import is_file

TWIN = "twin"
"""The name of the file in a home, and of the observation that carries its content to the report."""

TWIN_KEYS = "twin-keys"
"""The same for the handles of its keys. The detail is their number, and after a space that of one that was used."""

ALLOWED_BY_PROBE = "allowed-by-probe"
"""The name of the observation for a finding, its detail, that a program has used and the cluster allows."""

_OF_REFUSALS = (Outcome.REFUSED, Outcome.LOCATED, Outcome.FELL_BACK)


class Production(NamedTuple):
    """A real cluster; ``hsms`` is 0 if the files list none."""

    hsm_type: HsmType
    mode: Mode
    hsms: int

    def __str__(self) -> str:
        return f"{self.hsm_type.value} {self.mode.value} {self.hsms}"

    def refuses(self, name: str) -> bool:
        """Return whether its type or mode lacks what a finding needs."""
        if needs_non_fips(name):
            return self.mode is Mode.FIPS
        return needs_hsm2m(name) and self.hsm_type is HsmType.HSM1_MEDIUM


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


def add_keys(home: Path, handles: Sequence[int]) -> None:
    """Keep the handle of each key of a twin, after those that the home has.

    Raises:
        OSError: if the file cannot be written.
    """
    kept = _text_of(home / TWIN_KEYS).split()
    lines = dict.fromkeys([*kept, *map(str, handles)])
    if len(lines) > len(kept):
        replace_file(home / TWIN_KEYS, "".join(f"{line}\n" for line in lines).encode())


def with_twin(home: Path, observations: Mapping[Observation, int]) -> Counter[Observation]:
    """Return a home's observations. For a twin that was used, add how they relate to the cluster that it stands for.

    Raises:
        OSError: if the twin's files cannot be read.
    """
    found = Counter[Observation]()
    if not observations:
        return found

    if handles := _text_of(home / TWIN_KEYS).split():
        numbers = {handle: str(number) for number, handle in enumerate(handles)}
        for number in {"", *(numbers.get(each.key.partition(" ")[2], "") for each in observations)}:
            found[Observation(TWIN_KEYS, f"{len(handles)} {number}".rstrip())] = 1

    observations = _as_probed(observations, read_probed(home))
    production = production_of(_text_of(home / TWIN))
    if production is None:
        return found + Counter(observations)

    found[Observation(TWIN, str(production))] = 1
    for each, count in observations.items():
        if production.refuses(each.name) and each.outcome == Outcome.DONE:
            found[Observation("unlike-the-twin", each.name, each.place)] += count
        is_weak_hash = each.name == "ecdsa-weak-hash" and production.mode is Mode.FIPS
        if each.detail == FORBIDDEN and not (production.refuses(each.name) or is_weak_hash):
            each = each._replace(detail="this HSM has refused it, unlike the twin's cluster")
        found[each] += count
    return found


def _as_probed(observations: Mapping[Observation, int], refused: Mapping[str, bool]) -> dict[Observation, int]:
    """Mark the findings that the cluster refuses, and replace the observations of those that it allows.

    Refusals stay in any case. hsmbridge has made them for another reason, which the probe has not tried.
    """
    kept = {}
    for each, count in observations.items():
        if refused.get(each.name):
            kept[Observation(PROBED, each.name)] = 1
        if refused.get(each.name) is False and each.outcome not in _OF_REFUSALS:
            kept[Observation(ALLOWED_BY_PROBE, each.name)] = 1
        else:
            kept[each] = count
    return kept


def _text_of(file: Path) -> str:
    return file.read_text("ascii", "replace") if is_file(file) else ""
