"""Give a twin's keys the values and certificates of the key files with their labels."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from bridge.engine import Attribute, KeyType
from bridge.engine.keys.attribute_rules import PRIVATE, PUBLIC
from bridge.engine.keys.attributes import Attributes, key_type_of
from bridge.engine.keys.material import Key, PrivateKey, PublicKey, describe, encode, size_name
from bridge.engine.notations import FIELDS
from bridge.twin.differences import Differences
from bridge.twin.key_files import GivenKey
from bridge.twin.keys import PlannedKey
from bridge.twin.nodes import Node, Place
from bridge.twin.values import public_exponent

_KIND = ("key-type", "key-length-bytes", "modulus-size-bits", "public-exponent", "curve", "mldsa-algorithm")


def entries_for(given: Iterable[GivenKey]) -> list[Node]:
    """Return an entry as in ``key list --verbose`` for each label, for a twin whose files have no such list."""
    entries = {}
    for key in given:
        facts = describe(key.value, key.secret_type)
        fields = {name: FIELDS[name] for name in _KIND if FIELDS[name].attribute in facts}

        place = Place(key.file, "", 0)
        attributes = Node(place)
        attributes.update({name: field.show(facts[field.attribute]) for name, field in fields.items()})
        attributes.update(label=key.names[0], local=False)
        if isinstance(key.value, PublicKey):
            attributes["class"] = "public-key"

        entry = Node(place)
        entry["attributes"] = attributes
        entries[key.names[0]] = entry
    return list(entries.values())


def without_listed(keys: Sequence[PlannedKey], given: Sequence[GivenKey]) -> list[GivenKey]:
    """Return the keys of key files that match no key of ``key list`` in label, type and size."""
    by_label = _by_label(keys)
    return [key for key in given if not _of_its_size(_named(by_label, key), key)]


def with_material(keys: Sequence[PlannedKey], given: Sequence[GivenKey], differences: Differences) -> list[PlannedKey]:
    """Return a twin's keys with the values of key files. A value goes to each key with its label, and to its pair.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if no key of the label has the given type and size, or two files disagree.
    """
    by_label = _by_label(keys)
    by_pair: dict[object, GivenKey] = {}
    for key in given:
        named = _named(by_label, key)
        if not named:
            differences.add("keys of files are left out because no list has their label", key.names[0])

        fitting = _fitting(named, key)
        if len({each.pair for each in fitting}) > 1:
            differences.add("different keys with one label all have the value of its file", key.names[0])
        for each in fitting:
            earlier = by_pair.setdefault(each.pair, key)
            if not contains(earlier.value, key.value):
                raise key.error(f"is for {each.key.label!r}, as the {earlier} is, but differs from it: remove one")

    return [_with_value(each, by_pair.get(each.pair)) for each in keys]


def contains(value: Key, other: Key) -> bool:
    """Return whether the other key is the same, or the public half of a private one."""
    if isinstance(value, PrivateKey) and isinstance(other, PublicKey):
        value = value.public_key()
    return encode(value) == encode(other)


def _by_label(keys: Sequence[PlannedKey]) -> dict[str, list[PlannedKey]]:
    by_label = defaultdict[str, list[PlannedKey]](list)
    for each in keys:
        by_label[each.key.label].append(each)
    return by_label


def _named(by_label: Mapping[str, list[PlannedKey]], key: GivenKey) -> list[PlannedKey]:
    """Return the twin's keys that have the label of a key file's key; public keys only if no other key has it."""
    for name in key.names:
        labels = [name]
        if name not in by_label:
            # Java's keystores put aliases in lower case.
            labels = [label for label in by_label if label.lower() == name.lower()]

        named = [each for label in labels for each in by_label[label]]
        if named:
            return [each for each in named if each.key.object_class is not PUBLIC] or named
    return []


def _of_its_size(named: Sequence[PlannedKey], key: GivenKey) -> list[PlannedKey]:
    size = _size(describe(key.value, key.secret_type))
    return [each for each in named if _size(each.key.attributes) == size]


def _fitting(named: Sequence[PlannedKey], key: GivenKey) -> list[PlannedKey]:
    fitting = _of_its_size(named, key)
    if named and not fitting:
        facts = describe(key.value, key.secret_type)
        listed = named[0].key
        raise key.error(
            f"is {kind_name(facts)}, but {listed.label!r} is {kind_name(listed.attributes)} "
            f"at {named[0].node.place()}: replace it with a key of that kind"
        )
    return fitting


def _size(attributes: Attributes) -> object:
    """Return what a key's value must agree with. The bytes of a secret fit any type that has their length."""
    key_type = key_type_of(attributes)
    if key_type is KeyType.RSA:
        return key_type, attributes[Attribute.MODULUS_BITS], public_exponent(attributes)
    return attributes.get(Attribute.VALUE_LEN) or size_name(attributes)


def kind_name(attributes: Attributes) -> str:
    """Return the type and size of a key, for a message."""
    key_type = key_type_of(attributes)
    kind = f"{key_type.title} {size_name(attributes)}"
    if key_type is KeyType.RSA:
        return f"{kind} with the exponent {public_exponent(attributes)}"
    return kind


def _with_value(planned: PlannedKey, key: GivenKey | None) -> PlannedKey:
    if key is None:
        return planned

    chain = key.chain if planned.key.object_class is PRIVATE else ()
    return replace(planned, value=key.value, file=key.file, chain=chain)
