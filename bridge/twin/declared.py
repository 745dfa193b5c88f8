"""Add the keys of ``hsmbridge.properties`` to those of a twin."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from weakref import WeakKeyDictionary

from bridge.ca.certificate_options import DEFAULT_OPTIONS
from bridge.engine import Attribute, HsmError
from bridge.engine.keys.attribute_rules import PRIVATE, PUBLIC
from bridge.engine.keys.attributes import Attributes
from bridge.engine.keys.material import Key, PublicKey, describe
from bridge.engine.limits import MIN_GENERIC_SECRET_BYTES_FIPS
from bridge.engine.model.profiles import Mode
from bridge.properties.key_lines import KeyLine, certificate_line, key_line
from bridge.properties.lines import Line
from bridge.properties.option_values import OF_CERTIFICATES, OF_SECRETS
from bridge.properties.settings import Properties
from bridge.twin.attributes import Uncopyable
from bridge.twin.certificate_requests import with_default_certificate, with_requested_certificates
from bridge.twin.differences import Differences
from bridge.twin.import_labels import with_java_alias
from bridge.twin.imports import Imported, KindCheck, replacement_for
from bridge.twin.key_files import GivenKey
from bridge.twin.keys import PlannedKey, keys_of
from bridge.twin.material import entries_for, kind_name, with_material, without_listed
from bridge.twin.nodes import Node, Place
from bridge.twin.values import new_value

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
    of_twin: Sequence[PlannedKey],
    properties: Properties,
    imported: Imported,
    require_kind: KindCheck,
    differences: Differences,
) -> list[PlannedKey]:
    """Return the keys of the twin, the declared ones and the imported ones, with the certificates that they need.

    An imported key gives its value to the twin's or the declared key with its label. If the declared one has another
    type or size, it replaces the imported one.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` with the line that the cluster cannot follow.
    """
    twin_labels = {each.key.label for each in of_twin}
    public_keys = {key.names[0].lower(): key for key in imported.keys if isinstance(key.value, PublicKey)}
    own = []
    for label, line in properties.keys.items():
        if label in twin_labels:
            raise _label_of_twin(label, line, of_twin)
        halves = _halves(label, line, public_keys.get(label.lower()), require_kind)
        own += [_declared(half, line, properties.default_user, is_alone=len(halves) == 1) for half in halves]

    given = with_java_alias(imported.keys, [*of_twin, *own], properties, differences)
    of_twin, own = _with_imported(of_twin, own, given, properties)
    keys = [*of_twin, *map(with_default_certificate, own)]
    keys = with_requested_certificates(keys, properties, differences)
    _require_distinct_ids(keys, properties)
    return keys


def refusals_of_short_secrets(keys: Sequence[PlannedKey], properties: Properties, mode: Mode) -> Iterator[HsmError]:
    """Yield a refusal for each declared secret that the cluster would not generate (finding fips-short-secret)."""
    bits = 8 * MIN_GENERIC_SECRET_BYTES_FIPS
    for each in keys if mode is Mode.FIPS else ():
        line = properties.keys.get(each.key.label)
        length = line and line.attributes.get("key-length-bytes")
        is_generated = each.value is None and Attribute.LOCAL in each.key.allowed
        if line and isinstance(length, int) and 8 * length < bits and is_generated:
            example = line.options.after(key_line(each.key.label, "generic-secret 256"))
            yield line.line.error(f"FIPS mode generates no secret of under {bits} bits.", example)


def _label_of_twin(label: str, line: KeyLine, of_twin: Sequence[PlannedKey]) -> HsmError:
    cause = "The twin has a key with this label. Choose another label,"
    if not any(each.key.label == label and each.key.object_class is PRIVATE for each in of_twin):
        return line.line.error(f"{cause} or remove this line.")

    example = line.options.after(certificate_line(label), OF_CERTIFICATES)
    return line.line.error(f"{cause} or give the twin's pair a certificate.", example)


def _halves(label: str, line: KeyLine, public_key: GivenKey | None, require_kind: KindCheck) -> list[PlannedKey]:
    """Return the secret key or the pair of a line; only the public key, if that alone is imported."""
    halves = _keys_of(_entry(line.line, line.attributes), line.line)
    try:
        require_kind(halves[0].key.attributes)
    except HsmError as error:
        example = line.options.after(key_line(label, replacement_for(halves[0].key.key_type)))
        raise line.line.error(error.message, example) from None

    if public_key is None or without_listed(halves, [public_key]):
        return halves

    if of_pairs := sorted(line.options.values.keys() - OF_SECRETS.keys()):
        raise line.line.error(f"Only the public key of this label is imported. Leave out {of_pairs[0]}.")
    return _keys_of(_entry(line.line, {**line.attributes, "class": "public-key"}), line.line)


def _entry(line: Line, attributes: Mapping[str, object]) -> Node:
    place = Place(line.file, "", 0)
    entry = Node(place)
    entry["attributes"] = Node(place)
    entry["attributes"].update(attributes)
    return entry


def _declared(half: PlannedKey, line: KeyLine, default_user: str | None, *, is_alone: bool) -> PlannedKey:
    key = replace(half.key, owner=line.owner or default_user or "")
    if key.object_class is not PUBLIC or is_alone:
        key = replace(key, shared_with=frozenset(line.shared))
    elif line.public_label:
        key = replace(key, attributes={**key.attributes, Attribute.LABEL: line.public_label})

    if key.object_class is PRIVATE and line.certificate != DEFAULT_OPTIONS:
        half = replace(half, certificate=line.certificate)
    return replace(half, key=key, generate=partial(_value_of, line), has_defaults=False)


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
    of_twin: Sequence[PlannedKey],
    declared: Sequence[PlannedKey],
    imported: Mapping[GivenKey, Line],
    properties: Properties,
) -> tuple[list[PlannedKey], list[PlannedKey]]:
    """Return the keys of the twin, and all others."""
    twin_labels = {each.key.label.lower() for each in of_twin}
    declared_labels = {each.key.label.lower() for each in declared}
    label_lines = {each.label: each.line for each in properties.labels.values()}
    unfit = set(without_listed([*of_twin, *declared], list(imported)))

    own = list(declared)
    given = []
    for key, line in imported.items():
        label = key.names[0]
        if key not in unfit:
            given.append(key)
        elif label.lower() in twin_labels:
            raise line.error(f"The {key} has another type or size than the twin's key of that label: replace it.")
        elif label.lower() not in declared_labels:
            (entry,) = entries_for([key])
            own += _keys_of(entry, line)
            given.append(key)
        elif label in label_lines:
            kind = kind_name(describe(key.value, key.secret_type))
            raise label_lines[label].error(f"The imported key is {kind}, but the line key.{label} declares another.")

    keys = with_material([*of_twin, *own], given, Differences())
    _require_private_values(keys, imported)
    return keys[: len(of_twin)], keys[len(of_twin) :]


def _require_private_values(keys: Sequence[PlannedKey], imported: Mapping[GivenKey, Line]) -> None:
    lines = {key.file: line for key, line in imported.items()}
    for each in keys:
        if each.file and each.key.object_class is PRIVATE and isinstance(each.value, PublicKey):
            raise lines[each.file].error(
                f"The file has only a public key, but its label belongs to the pair {each.key.label!r}. "
                "Import the private key, or give this one another label."
            )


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
