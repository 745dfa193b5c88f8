"""Find a plan's keys in a cluster, and decide which of them are new."""

from __future__ import annotations

import hmac
import json
from collections import defaultdict, deque
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import replace

from bridge.engine import Attribute
from bridge.engine.keys.attribute_rules import PUBLIC
from bridge.engine.keys.material import PrivateKey, encode
from bridge.engine.model.objects import HsmObject
from bridge.engine.notations import FIELDS
from bridge.quoting import for_shell
from bridge.twin.attributes import CHOSEN
from bridge.twin.keys import PlannedKey
from bridge.twin.material import kind_name
from bridge.update.changes import Changes

_COMPARED = {name: field for name, field in FIELDS.items() if field.attribute in (*CHOSEN, Attribute.TRUSTED)}

_FOR_A_NEW_KEY = (
    "For a new key, give this one another label, or both halves of a pair, and update again. "
    "Your data still need the old key."
)


def matched_keys(planned: Sequence[PlannedKey], stored: Sequence[HsmObject], changes: Changes) -> list[PlannedKey]:
    """Return the plan's keys as the cluster will have them, and name those that differ.

    One that exists is the cluster's, and has its handle. One that cannot be added is left out.
    """
    found = _found(planned, stored)
    pairs = defaultdict[object, list[int]](list)
    for place, each in enumerate(planned):
        pairs[each.pair].append(place)

    public: dict[object, HsmObject] = {key.material: key for key in stored if key.object_class is PUBLIC}
    keys = []
    for places in pairs.values():
        present = [(planned[place], found[place]) for place in places if place in found]
        for each, key in present:
            if clauses := list(_differences(each, key)):
                changes.differs(f"The key {key.label!r} {'; it '.join(clauses)}.", _remedy(each.key, key))
            if key.object_class is each.key.object_class:
                keys.append(replace(each, key=key))

        missing = [planned[place] for place in places if place not in found]
        keys += _completing(missing, [key for _, key in present], public, changes) if present else missing
    return keys


def _found(planned: Sequence[PlannedKey], stored: Sequence[HsmObject]) -> dict[int, HsmObject]:
    """Return the cluster's keys by their places in the plan. Of several with one label, one that fits comes first."""
    found: dict[int, HsmObject] = {}
    marks: Sequence[Callable[[HsmObject], Hashable]] = (_description, _name)
    for mark_of in marks:
        taken = {key.handle for key in found.values()}
        free = defaultdict[Hashable, deque[HsmObject]](deque)
        for key in sorted(stored, key=lambda key: key.handle):
            if key.handle not in taken:
                free[mark_of(key)].append(key)

        for place, each in enumerate(planned):
            if place not in found and (fitting := free[mark_of(each.key)]):
                found[place] = fitting.popleft()
    return found


def _name(key: HsmObject) -> Hashable:
    """A public key may have the label of its private key."""
    return key.label, key.object_class is PUBLIC


def _description(key: HsmObject) -> Hashable:
    return _name(key), kind_name(key.attributes), key.owner, key.shared_with, *_chosen(key).values()


def _chosen(key: HsmObject) -> Mapping[str, object]:
    return {
        name: key.attributes[field.attribute] for name, field in _COMPARED.items() if field.attribute in key.attributes
    }


def _differences(planned: PlannedKey, key: HsmObject) -> Iterator[str]:
    """Yield clauses that continue the key's name."""
    wanted = planned.key
    if kind_name(key.attributes) != kind_name(wanted.attributes):
        yield f"is {kind_name(key.attributes)}, not {kind_name(wanted.attributes)}"
        return

    if planned.value is not None and not _has_value(key, planned):
        yield "has another value than the imported one"
    if key.owner != wanted.owner:
        yield f"belongs to {key.owner}, not to {wanted.owner}"
    if key.shared_with != wanted.shared_with:
        yield f"is shared with {_users(key)}, not with {_users(wanted)}"

    for name, (actual, value) in _other_attributes(wanted, key).items():
        has = f"no {name}" if actual == "0x" else f"{name}={actual}"
        yield f"has {has}, not {value}"


def _other_attributes(wanted: HsmObject, key: HsmObject) -> dict[str, tuple[str, str]]:
    """Return by name what a key has and what it should have, as cloudhsm-cli writes them."""
    actual = _chosen(key)
    return {
        name: (_shown(name, actual[name]), _shown(name, value))
        for name, value in _chosen(wanted).items()
        if actual.get(name, value) != value
    }


def _remedy(wanted: HsmObject, key: HsmObject) -> str:
    """Return the commands that change what can be changed of a key."""
    if kind_name(key.attributes) != kind_name(wanted.attributes) or key.owner != wanted.owner:
        return _FOR_A_NEW_KEY

    commands = [_set_attribute(name, value) for name, (_, value) in _other_attributes(wanted, key).items()]
    for user in sorted(wanted.shared_with ^ key.shared_with):
        verb = "share" if user in wanted.shared_with else "unshare"
        commands.append(f"{verb} --role crypto-user --username {user}")
    if not commands:
        return _FOR_A_NEW_KEY
    return f"{_to_run(commands, key)}, as far as the HSM allows that. {_FOR_A_NEW_KEY}"


def _set_attribute(name: str, value: str) -> str:
    return f"set-attribute --name {name} --value {for_shell(value)}"


def _to_run(commands: Sequence[str], key: HsmObject) -> str:
    whole = (f"`hsmbridge key {each} --filter key-reference=0x{key.handle:x}`" for each in commands)
    return f"As {key.owner}, run {', '.join(whole)}"


def _has_value(key: HsmObject, planned: PlannedKey) -> bool:
    value = planned.value
    if isinstance(value, PrivateKey) and key.object_class is PUBLIC:
        value = value.public_key()
    return value is not None and hmac.compare_digest(encode(value), key.material)


def _users(key: HsmObject) -> str:
    return ", ".join(sorted(key.shared_with)) or "nobody"


def _shown(name: str, value: object) -> str:
    return json.dumps(_COMPARED[name].show(value)).strip('"')


def _completing(
    missing: Sequence[PlannedKey], present: Sequence[HsmObject], public: Mapping[object, HsmObject], changes: Changes
) -> Iterator[PlannedKey]:
    """Yield the missing halves of a pair that exists in part. They must get the value of that part.

    ``public`` has the cluster's public keys by their values.
    """
    for each in missing:
        label = each.key.label
        alike = [key for key in present if kind_name(key.attributes) == kind_name(each.key.attributes)]
        private = next((key for key in alike if key.object_class is not PUBLIC), None)
        relabelled = public.get(private.attributes[Attribute.PUBLIC_KEY_INFO]) if private else None

        if each.key.object_class is PUBLIC and relabelled:
            remedy = f"{_to_run([_set_attribute('label', label)], relabelled)}."
            changes.differs(f"The public key {label!r} has the label {relabelled.label!r}.", remedy)
        elif each.key.object_class is PUBLIC and private:
            yield replace(each, value=private.key)
        elif alike and all(_has_value(key, each) for key in alike):
            yield each
        else:
            changes.differs(f"The key {label!r} is missing, and would not fit {present[0].label!r}.", _FOR_A_NEW_KEY)
