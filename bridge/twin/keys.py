"""Plan the keys of a twin from the entries of ``key list --verbose``, and give them their values."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from pathlib import Path

from bridge.ca.certificate_options import CertificateOptions
from bridge.engine import Attribute, HsmError, KeyType, ObjectClass
from bridge.engine.keys.attribute_rules import PRIVATE, PUBLIC, RULES, SECRET
from bridge.engine.keys.attributes import Attributes, key_type_of
from bridge.engine.keys.curves import ED25519_PARAMS
from bridge.engine.keys.material import Key, PrivateKey, describe, encode
from bridge.engine.limits import DES3_KEY_BYTES, MAX_QUORUM
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.profiles import Mode, Profile
from bridge.engine.model.quorum import NO_QUORUM, KeyQuorum
from bridge.engine.notations import with_cli_names
from bridge.engine.operations.new_keys import require_kind
from bridge.importing.certificates import Certificate
from bridge.system.resources import processor_count
from bridge.twin.attributes import CHOSEN, Uncopyable, complete_attributes, label_of, read_attributes
from bridge.twin.differences import Differences
from bridge.twin.nodes import INCONSISTENT, Node
from bridge.twin.pages import users_of
from bridge.twin.values import listed_public_key, new_value, require_size

_SIZES = {
    KeyType.RSA: (Attribute.MODULUS_BITS, Attribute.PUBLIC_EXPONENT),
    KeyType.EC: (Attribute.EC_PARAMS,),
    KeyType.EC_EDWARDS: (Attribute.EC_PARAMS,),
    KeyType.ML_DSA: (Attribute.PARAMETER_SET,),
}
"""The attributes that give the size of each type of key pair. The first is required."""

_ONLY_SIZE: dict[KeyType, Attributes] = {
    KeyType.DES3: {Attribute.VALUE_LEN: DES3_KEY_BYTES},
    KeyType.EC_EDWARDS: {Attribute.EC_PARAMS: ED25519_PARAMS},
}
_PAIR_MARKS = (Attribute.MODULUS, Attribute.EC_POINT, Attribute.CHECK_VALUE)
_QUORUM = ("manage-key-quorum-value", "use-key-quorum-value")
_KEY_FIELDS = ("key-reference", "key-info", "attributes")
_INFO_FIELDS = ("key-owners", "shared-users", "key-quorum-values", "cluster-coverage")


@dataclass(frozen=True)
class PlannedKey:
    """A key of a twin.

    Attributes:
        node: its entry in the files.
        key: the key without handle and value. Its owner is empty if the entry names none.
        pair: equal for keys with the same value, which are the halves of a pair.
        marks: the real key's modulus, point and check value, as far as the entry has them.
        has_defaults: whether the entry leaves out a flag that the key has.
        value: the secret, private or public key, if the files give it.
        file: the key file that gives the value.
        chain: the certificate of a private key from a key file, and its issuers.
        certificate: set if a private key gets a new certificate instead.
        generate: makes the value, unless the files give it.
    """

    node: Node
    key: HsmObject
    pair: object
    marks: Attributes
    has_defaults: bool
    value: Key | None = field(default=None, repr=False)
    file: Path | None = None
    chain: tuple[Certificate, ...] = ()
    certificate: CertificateOptions | None = None
    generate: Callable[[Attributes], Key] = field(default=new_value, repr=False)

    @property
    def is_certified(self) -> bool:
        """Whether it has a certificate, or will get one."""
        return bool(self.chain) or self.certificate is not None

    def with_owner(self, default: str) -> PlannedKey:
        """Return this key with an owner, who is not among the users who share it."""
        key = self.key
        if key.owner and key.owner not in key.shared_with:
            return self

        owner = key.owner or default
        return replace(self, key=replace(key, owner=owner, shared_with=key.shared_with - {owner}))

    def with_id(self, key_id: bytes) -> PlannedKey:
        """Return this key with another ID."""
        return replace(self, key=replace(self.key, attributes={**self.key.attributes, Attribute.ID: key_id}))


def planned_keys(entries: Sequence[Node], differences: Differences) -> list[PlannedKey]:
    """Return the token keys of a list that hsmbridge can make.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for a key without its size.
    """
    keys = []
    for node in entries:
        try:
            keys += keys_of(node, differences)
        except Uncopyable as reason:
            differences.add(f"keys are left out because {reason}", label_of(node["attributes"]))
    return keys


def is_possible(key: HsmObject, mode: Mode, profile: Profile) -> bool:
    """Return whether HSMs of a mode and type have such keys."""
    try:
        require_kind(key.attributes, mode, profile)
    except HsmError:
        return False
    return True


def possible_keys(
    keys: Sequence[PlannedKey], mode: Mode, profile: Profile, differences: Differences
) -> list[PlannedKey]:
    """Return the keys that HSMs of a mode and type have."""
    possible = []
    for each in keys:
        if is_possible(each.key, mode, profile):
            possible.append(each)
        else:
            differences.add(
                "keys are left out because "
                f"an {profile.hsm_type} in {mode.name} mode has no such {each.key.key_type.title} keys",
                each.key.label,
            )
    return possible


def require_room_for_keys(keys: Sequence[PlannedKey], profile: Profile) -> None:
    """Check that an HSM holds all keys.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if they are too many.
    """
    halves = [each for each in keys if each.key.object_class is not SECRET]
    _require_room(keys, profile.keys, f"An {profile.hsm_type} holds {profile.keys:,} keys")
    _require_room(
        halves, profile.asymmetric_keys, f"An {profile.hsm_type} holds {profile.asymmetric_keys:,} halves of key pairs"
    )


def _require_room(keys: Sequence[PlannedKey], limit: int, rule: str) -> None:
    if len(keys) > limit:
        raise keys[limit].node.error_at(f"{rule}; the files have {len(keys):,}.")


def keys_of(node: Node, differences: Differences) -> list[PlannedKey]:
    """Return the key of an entry: both halves of a pair if it has no class, and nothing for a session key.

    Raises:
        Uncopyable: if hsmbridge cannot make it.
    """
    differences.add_unknown(node, _KEY_FIELDS)
    given = read_attributes(node["attributes"], differences)
    label = label_of(node["attributes"])
    if not given.setdefault(Attribute.TOKEN, True):
        differences.add("session keys are left out", label)
        return []

    classes = _classes(given)
    facts = _type_and_size(node, given)
    require_size(facts)
    owner, shared_with = _users(node, differences)
    quorum = _quorum(node, differences)
    marks = {name: given[name] for name in _PAIR_MARKS if given.get(name)}
    pair = _pair(node, classes, marks, facts)

    keys = []
    for object_class in classes:
        own = dict(given)
        if object_class is PUBLIC and PRIVATE in classes and label:
            # AWS's keystore refuses a label that two keys have, so AWS's samples name public keys like this.
            own[Attribute.LABEL] = f"{label}:Public"
        try:
            attributes = complete_attributes(own, {**facts, Attribute.CLASS: object_class})
        except HsmError as error:
            raise Uncopyable(f"no HSM takes their attributes ({with_cli_names(error.message)})") from None

        key = HsmObject(0, owner, attributes, b"")
        if object_class is not PUBLIC or classes == [PUBLIC]:
            key = replace(key, shared_with=shared_with, quorum=quorum)

        flags = [name for name in CHOSEN if name in attributes and RULES[name].kind is bool]
        has_defaults = any(name not in given for name in flags)
        value = None
        if classes == [PUBLIC]:
            value = listed_public_key(given)
        keys.append(PlannedKey(node, key, pair, marks, has_defaults, value))

    if len(keys) == 1:
        _compare_flags(given, keys[0].key, differences)
    return keys


def _classes(given: Attributes) -> list[ObjectClass]:
    key_type = key_type_of(given)
    if key_type in _SIZES:
        possible = [PUBLIC, PRIVATE]
    else:
        possible = [SECRET]

    classes = [each for each in possible if given.get(Attribute.CLASS, each) == each]
    if not classes:
        raise Uncopyable(f"no key of the type {key_type.title} has their class")
    return classes


def _type_and_size(node: Node, given: Attributes) -> Attributes:
    key_type = key_type_of(given)
    names = _SIZES.get(key_type, (Attribute.VALUE_LEN,))
    size = dict(_ONLY_SIZE.get(key_type, {}))
    size |= {name: given[name] for name in names if name in given}
    if names[0] not in size:
        raise node.error_at(
            with_cli_names(f"The key has no {names[0].name}: keep all 'attributes' of `key list --verbose`.")
        )
    return {Attribute.KEY_TYPE: key_type, **size}


def _users(node: Node, differences: Differences) -> tuple[str, frozenset[str]]:
    """Return a key's owner, who may be empty, and the users who share it."""
    label = label_of(node["attributes"])
    info = node.child("key-info")
    differences.add_unknown(info, _INFO_FIELDS)

    owners = users_of(node, "key-owners")
    if len(owners) > 1:
        differences.add("keys with several owners belong to the first, and the others share them", label)

    for name in ("key-owners", "shared-users"):
        if info.get(name) == INCONSISTENT:
            differences.add(f"keys whose {name!r} are inconsistent between the HSMs have none of them", label)

    users = owners + users_of(node, "shared-users")
    coverages = [info.get("cluster-coverage"), *(user.get("key-coverage") for user in users)]
    if INCONSISTENT in coverages:
        differences.add("keys that only some HSMs have, or share, are the same on all", label)

    names = [user.text("username").lower() for user in users]
    owner = names[0] if owners else ""
    return owner, frozenset(names) - {owner}


def _quorum(node: Node, differences: Differences) -> KeyQuorum:
    info = node.child("key-info")
    values = info.get("key-quorum-values")
    if values is None:
        return NO_QUORUM

    if isinstance(values, Node):
        differences.add_unknown(values, _QUORUM)
        numbers = [values.get(name) or 0 for name in _QUORUM]
        if all(type(each) is int and 0 <= each <= MAX_QUORUM for each in numbers):
            return KeyQuorum(*numbers)

    difference = f"keys need no approvals if their quorum values are inconsistent, or not 0 to {MAX_QUORUM}"
    differences.add(difference, label_of(node["attributes"]))
    return NO_QUORUM


def _pair(node: Node, classes: Sequence[ObjectClass], marks: Attributes, facts: Attributes) -> object:
    """Return the best mark of a pair's half with its type and size, or else something that no other entry has."""
    is_half = classes in ([PUBLIC], [PRIVATE])
    if not is_half or not marks:
        return id(node)

    best_mark = next(iter(marks.values()))
    return best_mark, *facts.items()


def _compare_flags(given: Attributes, key: HsmObject, differences: Differences) -> None:
    for name, value in given.items():
        # cloudhsm-cli shows flags that a class does not have as false, but a public key as extractable.
        shown = key.attributes.get(name, name is Attribute.EXTRACTABLE)
        if isinstance(value, bool) and shown != value:
            differences.add(with_cli_names(f"{name.name} cannot be {json.dumps(value)}"), key.label)


def keys_with_values(keys: Sequence[PlannedKey], now_ms: int) -> Iterator[HsmObject]:
    """Yield the keys with their values. Those that the files do not give are generated on all processors."""
    pool = ThreadPoolExecutor(processor_count())
    try:
        needed = {each.pair: each for each in keys if each.value is None}
        generated = {pair: pool.submit(each.generate, each.key.attributes) for pair, each in needed.items()}

        for each in keys:
            value = each.value
            if value is None:
                value = generated[each.pair].result()
            if each.key.object_class is PUBLIC and isinstance(value, PrivateKey):
                value = value.public_key()

            facts = describe(value, each.key.key_type) | {Attribute.CREATED: now_ms}
            yield replace(each.key, attributes={**each.key.attributes, **facts}, material=encode(value))
    finally:
        pool.shutdown(cancel_futures=True)
