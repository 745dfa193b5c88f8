"""Add the keys of ``hsmbridge.properties`` to those of a twin."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import partial
from weakref import WeakKeyDictionary

from bridge.ca.identity import Identity
from bridge.engine import Attribute, HsmError
from bridge.engine.keys.attribute_rules import PRIVATE, PUBLIC
from bridge.engine.keys.attributes import Attributes
from bridge.engine.keys.material import Key
from bridge.properties.key_lines import KeyLine, key_line
from bridge.properties.lines import Line, escaped
from bridge.properties.settings import Properties
from bridge.spellings import nearest
from bridge.twin.attributes import Uncopyable
from bridge.twin.differences import Differences
from bridge.twin.imports import Imported, KindCheck, replacement_for
from bridge.twin.keys import PlannedKey, keys_of
from bridge.twin.material import entries_for, with_material, without_listed
from bridge.twin.nodes import Node, Place
from bridge.twin.values import new_value

_ALL = "*"

# All clusters of one file get the same values, so that one keystore file fits them all.
_values = WeakKeyDictionary[KeyLine, Key]()


def require_users(properties: Properties, crypto_users: Collection[str]) -> None:
    """Check the owners and shares of the declared keys.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for a user who does not exist.
    """
    for key in properties.keys.values():
        for user in filter(None, [key.owner, *key.shared]):
            if user not in crypto_users:
                cause = f"There is no crypto user {user!r}. Correct the name, or add a line for that user."
                raise key.line.error(cause, f"user.{user} = test-password")


def with_declared(
    of_twin: Sequence[PlannedKey], properties: Properties, imported: Imported, require_kind: KindCheck
) -> list[PlannedKey]:
    """Return the keys of the twin, the declared ones and the imported ones, with the certificates that they need.

    An imported key gives its value to the twin's or the declared key with its label. If the declared one has another
    type or size, it replaces the imported one.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` with the line that the cluster cannot follow.
    """
    twin_labels = {each.key.label for each in of_twin}
    own = []
    for label, line in properties.keys.items():
        if label in twin_labels:
            cause = "The twin has a key with this label. Choose another label, or give the twin's pair a certificate."
            raise line.line.error(cause, f"certificate.{escaped(label)} =")
        own += _declared(label, line, properties.default_user, require_kind)

    of_twin, own = _with_imported(of_twin, own, imported)
    keys = [*of_twin, *map(_with_default_certificate, own)]
    keys = _with_requested_certificates(keys, properties)
    _require_distinct_ids(keys, properties)
    return keys


def _declared(label: str, line: KeyLine, default_user: str | None, require_kind: KindCheck) -> list[PlannedKey]:
    place = Place(line.line.file, "", 0)
    entry = Node(place)
    entry["attributes"] = Node(place)
    entry["attributes"].update(line.attributes)
    halves = _keys_of(entry, line.line)

    try:
        require_kind(halves[0].key.attributes)
    except HsmError as error:
        raise line.line.error(error.message, key_line(label, replacement_for(halves[0].key.key_type))) from None

    keys = []
    for half in halves:
        key = replace(half.key, owner=line.owner or default_user or "")
        if key.object_class is not PUBLIC:
            key = replace(key, shared_with=frozenset(line.shared))
        elif line.public_label:
            key = replace(key, attributes={**key.attributes, Attribute.LABEL: line.public_label})

        has_identity = key.object_class is PRIVATE and line.identity != Identity()
        identity = line.identity if has_identity else None
        keys.append(replace(half, key=key, identity=identity, generate=partial(_value_of, line), has_defaults=False))
    return keys


def _keys_of(entry: Node, line: Line) -> list[PlannedKey]:
    try:
        return keys_of(entry, Differences())
    except Uncopyable as reason:
        raise line.error(f"The keys of the label {entry['attributes']['label']!r} cannot be made: {reason}.") from None


def _value_of(line: KeyLine, attributes: Attributes) -> Key:
    if line not in _values:
        _values[line] = new_value(attributes)
    return _values[line]


def _with_imported(
    of_twin: Sequence[PlannedKey], declared: Sequence[PlannedKey], imported: Imported
) -> tuple[list[PlannedKey], list[PlannedKey]]:
    """Return the keys of the twin, and all others."""
    twin_labels = {each.key.label.lower() for each in of_twin}
    declared_labels = {each.key.label.lower() for each in declared}
    unfit = set(without_listed([*of_twin, *declared], list(imported.keys)))

    own = list(declared)
    given = []
    for key, line in imported.keys.items():
        label = key.names[0].lower()
        if key not in unfit:
            given.append(key)
        elif label in twin_labels:
            raise line.error(f"The {key} has another type or size than the twin's key of that label: replace it.")
        elif label not in declared_labels:
            (entry,) = entries_for([key])
            own += _keys_of(entry, line)
            given.append(key)

    keys = with_material([*of_twin, *own], given, Differences())
    return keys[: len(of_twin)], keys[len(of_twin) :]


def _with_default_certificate(planned: PlannedKey) -> PlannedKey:
    if _lacks_certificate(planned):
        return replace(planned, identity=Identity())
    return planned


def _lacks_certificate(planned: PlannedKey) -> bool:
    """Return whether a private key has no certificate, or only the default one. Without a label, it needs none."""
    has_own = planned.chain or planned.identity not in (None, Identity())
    return planned.key.object_class is PRIVATE and bool(planned.key.label) and not has_own


def _with_requested_certificates(keys: Sequence[PlannedKey], properties: Properties) -> list[PlannedKey]:
    requests = properties.certificates
    _require_pairs(keys, properties)

    by_pair = {}
    for each in keys:
        if each.key.object_class is PRIVATE and each.key.label in requests:
            by_pair[each.pair] = requests[each.key.label]
        elif _ALL in requests and _lacks_certificate(each):
            by_pair[each.pair] = requests[_ALL]

    certified = []
    for each in keys:
        request = by_pair.get(each.pair)
        if request and request.key_id is not None:
            each = each.with_id(request.key_id)
        if request and each.key.object_class is PRIVATE:
            own = each.identity or Identity()
            subject, names = request.identity
            each = replace(each, identity=Identity(subject or own.subject, (*own.names, *names)))
        certified.append(each)
    return certified


def _require_pairs(keys: Sequence[PlannedKey], properties: Properties) -> None:
    labels = {each.key.label for each in keys if each.key.object_class is PRIVATE} - {""}
    for label, request in properties.certificates.items():
        if label == _ALL and request.key_id is not None:
            raise request.line.error("Each pair needs an ID of its own, so name its label.", f"certificate.{_ALL} =")
        if label != _ALL and label not in labels:
            example = key_line(label, "rsa 2048")
            if labels:
                example = f"certificate.{escaped(nearest(label, sorted(labels)))} ="
            raise request.line.error(f"No private key has the label {label!r}.", example)


def _require_distinct_ids(keys: Sequence[PlannedKey], properties: Properties) -> None:
    """Refuse a line that gives a pair the ID of another. A twin may have such pairs, if production has."""
    private = [each.key for each in keys if each.key.object_class is PRIVATE and each.key.attributes[Attribute.ID]]
    counts = Counter(key.attributes[Attribute.ID] for key in private)
    lines = {label: each.line for label, each in properties.keys.items()}
    lines |= {label: each.line for label, each in properties.certificates.items() if each.key_id}

    for key in reversed(private):
        if counts[key.attributes[Attribute.ID]] > 1 and key.label in lines:
            raise lines[key.label].error(
                "Another pair has this ID, so PKCS#11 programs would mix them up. Leave out id."
            )
