"""What docs/reference/jce.md says of the provider, and what the provider has."""

import re
import zipfile
from functools import lru_cache
from pathlib import Path
from typing import Any

from bridge.jvm import jar_path
from provider.accounts import Jvm
from provider.jca import java

DOCUMENT = Path(__file__).parents[2] / "docs/reference/jce.md"
PACKAGE = "com.amazonaws.cloudhsm.jce."

Row = dict[str, str]


@lru_cache(maxsize=1)
def tables() -> dict[str, list[Row]]:
    """Return the rows of all tables by their headings."""
    found: dict[str, list[Row]] = {}
    heading = ""
    names: list[str] = []
    for line in DOCUMENT.read_text().splitlines():
        cells = [cell.strip() for cell in line.strip("|").split("|")]
        if line.startswith("#"):
            heading = line.lstrip("# ")
            names = []
        elif not line.startswith("|"):
            names = []
        elif not names:
            names = cells
            assert heading not in found, f"{heading} has two tables"
            found[heading] = []
        elif set(line) - set("|- "):
            assert len(cells) == len(names), line
            found[heading].append(dict(zip(names, cells, strict=True)))
    return found


def rows(heading: str) -> list[Row]:
    return tables()[heading]


def words(cell: str) -> list[str]:
    """Return the texts between backticks."""
    return re.findall(r"`([^`]+)`", cell)


def word(cell: str) -> str:
    """Return the only word between backticks; empty if there is none."""
    found = words(cell)
    assert len(found) <= 1, cell
    return found[0] if found else ""


def services(jvm: Jvm) -> dict[str, dict[str, set[str]]]:
    """Return the aliases of all algorithms by type; those that begin with ``OID.`` go without saying."""
    found: dict[str, dict[str, set[str]]] = {}
    for service in jvm.registered.getServices():
        found.setdefault(str(service.getType()), {})[str(service.getAlgorithm())] = set()
    prefix = "Alg.Alias."
    for entry in jvm.registered.entrySet():
        key = str(entry.getKey())
        if key.startswith(prefix) and ".OID." not in key:
            kind, _, alias = key.removeprefix(prefix).partition(".")
            found[kind][str(entry.getValue())].add(alias)
    return found


def public_classes() -> dict[str, Any]:
    """Return the public classes of the API by their names below the common package."""
    with zipfile.ZipFile(jar_path()) as jar:
        names = [name for name in jar.namelist() if name.startswith(PACKAGE.replace(".", "/"))]
    found = {}
    for name in names:
        if name.endswith(".class"):
            loaded = java(name.removesuffix(".class").replace("/", ".")).class_
            if is_public(loaded):
                found[str(loaded.getName()).removeprefix(PACKAGE)] = loaded
    return found


def is_public(member: Any) -> bool:
    return bool(java("java.lang.reflect.Modifier").isPublic(member.getModifiers()))
