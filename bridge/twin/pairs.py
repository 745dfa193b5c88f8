"""Find the two halves of each key pair, also if a list has lost their modulus or point."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace

from bridge.engine import Attribute
from bridge.engine.keys.attribute_rules import PRIVATE, PUBLIC
from bridge.engine.keys.material import size_name
from bridge.twin.differences import Differences
from bridge.twin.keys import PlannedKey
from bridge.twin.values import public_exponent

_Clue = Callable[[PlannedKey], object]
"""Returns what the halves of a pair may have in common; None if the key's entry lacks it."""

_NAME_OF_A_HALF = re.compile(r"[\W_]?(?:public|pub|private|priv|prv)[\W_]?", re.IGNORECASE)
_NO_MARKS = "the lists lack their 'modulus', 'ec-point' and 'check-value'"


def with_pairs(keys: Sequence[PlannedKey], differences: Differences) -> list[PlannedKey]:
    """Return the keys, with one ``pair`` for the halves that belong together. Each guess is noted."""
    privates = {each.pair: each for each in keys if each.key.object_class is PRIVATE}
    publics = {each.pair: each for each in keys if each.key.object_class is PUBLIC}
    joined = {pair: pair for pair in publics if pair in privates}
    alone = {pair: each for pair, each in (privates | publics).items() if pair not in joined}

    for clues in _CLUES:
        for private, public in list(_matches(alone.values(), clues)):
            joined[public.pair] = private.pair
            del alone[private.pair]
            del alone[public.pair]
            if _check_value not in clues:
                differences.add(f"keys form pairs by their IDs or labels, because {_NO_MARKS}", private.key.label)
    _note_possible_pairs(list(alone.values()), differences)

    paired = []
    for each in keys:
        if each.pair in joined:
            # A pair gets a new value, because nobody has the private half of the listed one.
            paired.append(replace(each, pair=joined[each.pair], value=None))
        else:
            # A public key without its private half keeps the listed value, which verifies real signatures.
            paired.append(each)
    return paired


def _check_value(half: PlannedKey) -> object:
    return half.marks.get(Attribute.CHECK_VALUE)


def _identifier(half: PlannedKey) -> object:
    identifier = half.key.attributes.get(Attribute.ID)
    if not identifier:
        return None
    return (half.key.owner, identifier)


def _label(half: PlannedKey) -> object:
    label = half.key.label
    if not label:
        return None
    return (half.key.owner, label)


def _label_stem(half: PlannedKey) -> object:
    """Return the owner, and the label without words such as "public"."""
    label = half.key.label
    if not label:
        return None
    return (half.key.owner, _NAME_OF_A_HALF.sub("", label))


_CLUES: Sequence[Sequence[_Clue]] = (
    (_check_value,),
    (_identifier, _label),
    (_identifier, _label_stem),
    (_label,),
    (_label_stem,),
    (_identifier,),
)
"""What must agree in each round, the surest first. Programs often give all their keys one ID."""


def _kind(half: PlannedKey) -> object:
    attributes = half.key.attributes
    return half.key.key_type, size_name(attributes), public_exponent(attributes)


def _matches(halves: Iterable[PlannedKey], clues: Sequence[_Clue]) -> Iterator[tuple[PlannedKey, PlannedKey]]:
    """Yield the private and public keys with equal clues. Several pairs with one clue match in their order."""
    groups = defaultdict[object, list[PlannedKey]](list)
    for half in halves:
        shared = tuple(clue(half) for clue in clues)
        if None not in shared:
            groups[shared, _kind(half)].append(half)

    for group in groups.values():
        privates = [each for each in group if each.key.object_class is PRIVATE]
        publics = [each for each in group if each.key.object_class is PUBLIC]
        for private, public in zip(privates, publics, strict=False):
            if all(public.marks.get(name, mark) == mark for name, mark in private.marks.items()):
                yield private, public


def _note_possible_pairs(halves: Sequence[PlannedKey], differences: Differences) -> None:
    """Note the halves without marks whose other half may be in the lists."""
    present = {(_kind(half), half.key.object_class) for half in halves}
    for half in halves:
        other_class = PUBLIC if half.key.object_class is PRIVATE else PRIVATE
        if not half.marks and (_kind(half), other_class) in present:
            differences.add(f"keys form no pair, because {_NO_MARKS}", half.key.label)
