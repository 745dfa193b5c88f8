"""Refuse a file that declares more than an HSM holds, before the long work on each line."""

from __future__ import annotations

from collections.abc import Sequence

from bridge.engine.limits import MAX_ASYMMETRIC_KEYS, MAX_KEYS, MAX_USERS
from bridge.engine.model.profiles import Profile
from bridge.properties.key_lines import declares_pair
from bridge.properties.lines import Line
from bridge.properties.settings import Properties

MAX_KEYSTORES = 100
"""Each further keystore file has a variable, and a process has little room for those."""


def require_within_limits(lines: Sequence[tuple[str, Line]]) -> None:
    """Compare the lines, each with the field of its setting, with the largest HSM.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` with the first line that has no room.
    """

    def lines_of(name: str) -> list[Line]:
        return [line for field, line in lines if field == name]

    _require(lines_of("keystores"), MAX_KEYSTORES, "further keystore files", "A home")
    _require(lines_of("users"), MAX_USERS, "users")
    _require(lines_of("keys"), MAX_KEYS, "keys")

    # A line may stand for an imported public key alone, so only the plan can count both halves.
    pairs = [line for line in lines_of("keys") if declares_pair(line.split(has_free_name=True)[1])]
    _require(pairs, MAX_ASYMMETRIC_KEYS, "halves of key pairs")
    _require(lines_of("certificates"), MAX_ASYMMETRIC_KEYS, "halves of key pairs")


def require_room_for_lines(properties: Properties, profile: Profile) -> None:
    """Compare the declared keys with an HSM of one type.

    Raises:
        HsmError: as :func:`require_within_limits`.
    """
    _require([each.line for each in properties.keys.values()], profile.keys, "keys", f"An {profile.hsm_type}")


def _require(lines: Sequence[Line], limit: int, kind: str, holder: str = "An HSM") -> None:
    if len(lines) > limit:
        raise lines[limit].error(
            f"{holder} holds at most {limit:,} {kind}, and the file has {len(lines):,} lines like this one. "
            "Keep only those that your tests need."
        )
