"""Vendor-defined numbers of attributes, parameter sets and KDFs, which AWS does not publish.

They are hsmbridge's own, or those of AWS's header if the user puts that into the home.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple

from bridge.pkcs11.constants import VENDOR_DEFINED
from bridge.text import ascii_text

FILE = "cloudhsm_pkcs11_vendor_defs.h"
_OURS = Path(__file__).with_name("include") / FILE

_NAME = r"CK[ADP]_CLOUDHSM_\w+|CK_SP800_108_(?:ITERATION_VARIABLE|DKM_LENGTH|BYTE_ARRAY)"
_DEFINITION = re.compile(rf"^[ \t]*#[ \t]*define[ \t]+({_NAME})[ \t]+([^/\n]+)", re.MULTILINE)
_TERM = re.compile(r"(?P<number>0[xX][0-9a-fA-F]+|\d+)[uUlL]*|(?P<name>CK\w+)")


class Numbers(NamedTuple):
    """Maps from the numbers that programs use to ours."""

    attributes: Mapping[int, int]  # CKA_
    sets: Mapping[int, int]  # CKP_, ML-DSA's parameter sets
    kdfs: Mapping[int, int]  # CKD_
    inputs: Mapping[int, int]  # CK_SP800_108_, the inputs of a KDF
    are_ours: bool  # the home has no header of its own


def numbers_in(home: Path) -> Numbers:
    """Return the numbers for the programs of a home."""
    file = home / FILE
    try:
        return _numbers(file, file.stat().st_mtime_ns)
    except FileNotFoundError:
        return _numbers(_OURS, 0)


@lru_cache(maxsize=16)
def _numbers(file: Path, _mtime: int) -> Numbers:
    ours = _parse_header(_OURS)
    theirs = _parse_header(file)

    def translation(prefix: str) -> dict[int, int]:
        return {theirs.get(name, number): number for name, number in ours.items() if name.startswith(prefix)}

    return Numbers(
        attributes=translation("CKA_"),
        sets=translation("CKP_"),
        kdfs=translation("CKD_"),
        inputs=translation("CK_"),
        are_ours=file == _OURS,
    )


def _parse_header(file: Path) -> dict[str, int]:
    """Return a header's definitions; their terms are numbers and names, joined with ``|`` or ``+``."""
    text = ascii_text(file.read_bytes())

    found: dict[str, int] = {}
    for name, expression in _DEFINITION.findall(text):
        value = 0
        for term in _TERM.finditer(expression):
            if term["number"]:
                value += int(term["number"], 0)
            else:
                value += found.get(term["name"], VENDOR_DEFINED)
        found[name] = value
    return found
