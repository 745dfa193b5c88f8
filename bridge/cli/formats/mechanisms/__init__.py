"""Signing and wrapping mechanisms by their names in cloudhsm-cli, shared by all commands."""

from __future__ import annotations

import click

from bridge.cli.terminal.options import Decorator, choice_option
from bridge.engine import MechanismType

HASHES = {
    "sha1": MechanismType.SHA_1,
    "sha224": MechanismType.SHA224,
    "sha256": MechanismType.SHA256,
    "sha384": MechanismType.SHA384,
    "sha512": MechanismType.SHA512,
}
MGFS = {f"mgf1-{name}": number for name, number in HASHES.items()}


def hash_option(*names: str) -> Decorator:
    """Add ``--hash-function``, with these choices or else all."""
    kind = click.Choice(names or list(HASHES))
    return click.option("--hash-function", "hash_name", required=True, type=kind, help="Hash function.")


mgf_option = choice_option("--mgf", MGFS, "Mask generation function; AWS needs that of --hash-function.")
