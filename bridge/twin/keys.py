"""Plan the keys of a twin from the output of ``key list --verbose``, and generate new values for them."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import Any, NamedTuple

from bridge.engine import Attribute, KeyType
from bridge.engine.attribute_defaults_and_rules import PRIVATE, PUBLIC, RULES, SECRET, Origin
from bridge.engine.attribute_templates import Provenance, complete
from bridge.engine.attributes import Attributes, Value, key_type_of
from bridge.engine.cli_attribute_formats import FIELDS, with_cli_names
from bridge.engine.curves import ED25519_PARAMS
from bridge.engine.hsm_types_and_modes import Mode, Profile
from bridge.engine.key_material import describe, encode
from bridge.engine.limits import MAX_GENERIC_SECRET_BYTES
from bridge.engine.mechanisms import MECHANISMS
from bridge.engine.new_keys import require_kind
from bridge.engine.objects import HsmObject
from bridge.engine.quorum import KeyQuorum, require_key_quorum
from bridge.engine.secret_keys import requested_length
from bridge.engine.thread_limits import processor_count
from bridge.twin.files import Node

Note = Callable[[str, str], None]
"""Receives an unavoidable difference, and the name of the user or the key."""

_GENERATORS: dict[KeyType, Any] = {kind: row for row in MECHANISMS.values() if row.check for kind in row.key_types}
_SIZES = {
    KeyType.RSA: (Attribute.MODULUS_BITS, Attribute.PUBLIC_EXPONENT),
    **dict.fromkeys((KeyType.EC, KeyType.EC_EDWARDS), (Attribute.EC_PARAMS,)),
    KeyType.ML_DSA: (Attribute.PARAMETER_SET,),
}
_PAIR_MARKS = (Attribute.MODULUS, Attribute.EC_POINT, Attribute.CHECK_VALUE)
_HISTORY = (Attribute.LOCAL, Attribute.ALWAYS_SENSITIVE, Attribute.NEVER_EXTRACTABLE)
_QUORUM = ("manage-key-quorum-value", "use-key-quorum-value")


class PlannedKey(NamedTuple):
    """A key without handle and value; the owner may be empty. Only the halves of a pair have an equal ``pair``."""

    node: Node
    key: HsmObject
    pair: object


def planned_keys(pages: Sequence[Node], mode: Mode, profile: Profile, note: Note) -> list[PlannedKey]:
    """Return the token keys of all pages, each once; refuse a missing page, and keys that the HSM cannot have."""
    entries: dict[object, Node] = {}
    for node in (node for page in pages for node in page.field("matched_keys", list)):
        known = entries.setdefault(node.field("key-reference", str) or id(node), node)
        if known.get("attributes") != node.get("attributes"):
            raise node.error_at(f"Another key has this reference, at {known.place()}: list one cluster, at one time.")
    keys = [key for node in entries.values() for key in _keys(node, mode, profile, note)]
    for total in {page.field("total_key_count", int) for page in pages}:
        _require_all([page for page in pages if page.field("total_key_count", int) == total], total)
    halves = [each for each in keys if each.key.object_class is not SECRET]
    for some, limit, kind in ((keys, profile.keys, "keys"), (halves, profile.asymmetric_keys, "halves of key pairs")):
        if len(some) > limit:
            raise some[limit].node.error_at(
                f"An {profile.hsm_type} holds {limit:,} {kind}; the files have {len(some):,}."
            )
    return keys


def users_of(key: Node, fields: Sequence[str] = ("key-owners", "shared-users")) -> dict[str, Node]:
    """Return the owner of a key and the users who share it, by name."""
    users = (user for name in fields for user in key.field("key-info", dict).field(name, list))
    return {user.field("username", str).lower(): user for user in users}


def _require_all(pages: Sequence[Node], total: int) -> None:
    """Refuse an incomplete list: some user who sees a page's keys must see ``total`` keys in all pages."""
    keys, viewers = dict[object, set[str]](), list[list[set[str]]]()
    for page in pages:
        viewers.append([])
        for node in page.field("matched_keys", list):
            users = set() if node["attributes"].get("class") == "public-key" else set(users_of(node))
            keys[node.get("key-reference") or id(node)] = users or {""}
            viewers[-1] += filter(None, [users])
    seen = Counter(user for users in keys.values() for user in users)
    public = seen.pop("", 0)
    for page, each in zip(pages, viewers, strict=True):
        present = public + max(map(seen.__getitem__, set(seen).intersection(*each) or seen), default=0)
        if present < total or all(page.get("next_token") for page in pages):
            raise page.error_at(
                f"A page of this list is missing; the files have {present} of its keys. List all at once with "
                "`--max-items 20000`. To do without the others, take 'total_key_count' and 'next_token' out.",
                "next_token" if "next_token" in page else "total_key_count",
            )


def _attributes(node: Node) -> Iterator[tuple[Attribute, Value]]:
    for name, value in node.allow_only(*FIELDS).items():
        field = FIELDS[name]
        if field.parse is None:
            yield field.attribute, tuple(sorted(_attributes(node.field(name, dict))))
        else:
            text = json.dumps(value).removesuffix(".0") if isinstance(value, int | float) else node.field(name, str)
            with node.locate_errors(name):
                yield field.attribute, field.parse(text)


def _keys(node: Node, mode: Mode, profile: Profile, note: Note) -> Iterator[PlannedKey]:
    """Return the key of an entry; both halves of a pair if it has no class, and nothing for a session key."""
    fields = dict(_attributes(node.allow_only("key-reference", "key-info", "attributes").field("attributes", dict)))
    if Attribute.KEY_TYPE not in fields:
        raise node.error_at("The key has no 'key-type' in 'attributes': run `key list --verbose` as a crypto user.")
    if fields[Attribute.KEY_TYPE] == KeyType.EC and fields.get(Attribute.EC_PARAMS) == ED25519_PARAMS:
        fields[Attribute.KEY_TYPE] = KeyType.EC_EDWARDS
    kind, label = key_type_of(fields), str(fields.get(Attribute.LABEL, ""))
    classes = [PUBLIC, PRIVATE] if kind in _SIZES else [SECRET]
    classes = [each for each in classes if fields.get(Attribute.CLASS, each) == each]
    owner, *others = users_of(node, ["key-owners"]) or [""]
    if others or not classes:
        raise node.error_at("A key has one owner." if others else f"No key of the type {kind.title} has this class.")
    info = node.field("key-info", dict).allow_only(
        "key-owners", "shared-users", "key-quorum-values", "cluster-coverage"
    )
    quorum = KeyQuorum(
        *(info.field("key-quorum-values", dict).allow_only(*_QUORUM).field(name, int) for name in _QUORUM)
    )
    shared = frozenset(users_of(node)) - {owner}
    sizes = {name: fields[name] for name in _SIZES.get(kind, [Attribute.VALUE_LEN]) if name in fields}
    mark = next(filter(None, map(fields.get, _PAIR_MARKS)), label and (owner, label))
    pair = (kind, mark, *sizes.items()) if mark and Attribute.CLASS in fields and SECRET not in classes else id(node)
    if not fields.setdefault(Attribute.TOKEN, True):
        note("session keys are left out", label)
        return
    for half in classes:
        # AWS's keystore refuses a label that two keys have, so AWS's samples name public keys like this.
        own = {Attribute.LABEL: f"{label}:Public"} if half is PUBLIC and PRIVATE in classes and label else {}
        with node.locate_errors():
            _GENERATORS[kind].check(sizes)
            if kind is KeyType.GENERIC_SECRET:
                requested_length(sizes, MAX_GENERIC_SECRET_BYTES)
            require_key_quorum(quorum, 1 + len(shared))
            attributes = _complete_attributes(fields | own, sizes | {Attribute.KEY_TYPE: kind, Attribute.CLASS: half})
            require_kind(attributes, mode, profile)
        for name, value in fields.items() if len(classes) == 1 else ():
            # cloudhsm-cli shows flags that a class does not have as false, but a public key as extractable.
            if isinstance(value, bool) and attributes.get(name, name is Attribute.EXTRACTABLE) != value:
                note(with_cli_names(f"{name.name} cannot be {json.dumps(value)}"), label)
        key = HsmObject(0, owner, attributes, b"")
        yield PlannedKey(node, key if half is PUBLIC else replace(key, shared_with=shared, quorum=quorum), pair)


def _complete_attributes(fields: Attributes, facts: Attributes) -> Attributes:
    """Return all attributes that do not depend on the value: the applicable ones from the file, and defaults."""
    half = facts[Attribute.CLASS]
    fixed = (Attribute.PRIVATE, Attribute.DERIVE) if half is PUBLIC else (Attribute.PRIVATE,)
    chosen = (name for name, rule in RULES.items() if rule.origin is Origin.CALLER and rule.default is not None)
    template = {
        name: fields[name] for name in chosen if name in fields and half in RULES[name].classes and name not in fixed
    }
    history = Provenance(*(bool(fields.get(name, fields.get(Attribute.LOCAL, True))) for name in _HISTORY))
    attributes = complete(template, facts, defaults={}, provenance=history, now_ms=0)
    return attributes | {Attribute.TRUSTED: fields.get(Attribute.TRUSTED, False)}


def generate_keys(keys: Sequence[PlannedKey], now_ms: int) -> Iterator[HsmObject]:
    """Yield the keys with new values, which are generated on all processors."""
    pool = ThreadPoolExecutor(processor_count())
    try:
        rows = {each.pair: (_GENERATORS[each.key.key_type], each.key.attributes) for each in keys}
        values = {pair: pool.submit(row.generate or row.generate_pair, size) for pair, (row, size) in rows.items()}
        for _, key, pair in keys:
            value = values[pair].result().public_key() if key.object_class is PUBLIC else values[pair].result()
            facts = describe(value, key.key_type) | {Attribute.CREATED: now_ms}
            yield replace(key, attributes={**key.attributes, **facts}, material=encode(value))
    finally:
        pool.shutdown(cancel_futures=True)
