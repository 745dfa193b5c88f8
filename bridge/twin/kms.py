"""Plan a twin's KMS keys from the outputs of ``aws kms describe-key`` and ``list-aliases``."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Literal, NamedTuple, get_args

from bridge.engine.keys.material import encode
from bridge.twin.differences import Differences
from bridge.twin.key_files import GivenKey
from bridge.twin.nodes import Node

SERVICE_ALIAS = "alias/aws/"
"""Begins the alias of an AWS managed key; the name of its service follows."""

_IDENTIFIER = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|mrk-[0-9a-f]{32}")
_ARN = re.compile(r"arn:aws[a-z-]*:kms:(?P<region>[a-z0-9-]+):(?P<account>[0-9]{12}):(?:key|alias)/(?P<name>.+)")
_ALIAS = re.compile(r"alias/[a-zA-Z0-9/_-]{1,250}")

_SYMMETRIC = "SYMMETRIC_DEFAULT"
_ORIGINS = ("AWS_KMS", "EXTERNAL")

_State = Literal["Enabled", "Disabled", "PendingDeletion", "PendingImport"]
_STATES: tuple[_State, ...] = get_args(_State)

_USAGES_BY_FIELD = {
    "EncapsulationAlgorithms": "ENCAPSULATE_DECAPSULATE",
    "EncryptionAlgorithms": "ENCRYPT_DECRYPT",
    "KeyAgreementAlgorithms": "KEY_AGREEMENT",
    "MacAlgorithms": "GENERATE_VERIFY_MAC",
    "SigningAlgorithms": "SIGN_VERIFY",
}
_USAGES_BY_SPEC = {
    _SYMMETRIC: "ENCRYPT_DECRYPT",
    "HMAC_": "GENERATE_VERIFY_MAC",
    "ML_DSA_": "SIGN_VERIFY",
    "ML_KEM_": "ENCAPSULATE_DECAPSULATE",
}

_FIELDS = (
    "AWSAccountId",
    "Arn",
    "CloudHsmClusterId",
    "CreationDate",
    "CurrentKeyMaterialId",
    "CustomKeyStoreId",
    "CustomerMasterKeySpec",
    "DeletionDate",
    "Description",
    "Enabled",
    "EncapsulationAlgorithms",
    "EncryptionAlgorithms",
    "ExpirationModel",
    "KeyAgreementAlgorithms",
    "KeyId",
    "KeyManager",
    "KeySpec",
    "KeyState",
    "KeyUsage",
    "MacAlgorithms",
    "MultiRegion",
    "MultiRegionConfiguration",
    "Origin",
    "PendingDeletionWindowInDays",
    "SigningAlgorithms",
    "ValidTo",
    "XksKeyConfiguration",
)
"""API Reference, "KeyMetadata"."""

_ALIAS_FIELDS = ("AliasArn", "AliasName", "CreationDate", "LastUpdatedDate", "TargetKeyId")


class KeyArn(NamedTuple):
    """The parts of a KMS key's ARN."""

    account: str
    region: str
    identifier: str


@dataclass(frozen=True)
class PlannedKmsKey:
    """A KMS key of a twin. Spec, usage, origin and state have the values of AWS's API.

    Attributes:
        primary_region: for a multi-Region key, the region of the primary key, which the twin has too; else empty.
        is_only_related: whether the files name it only as the primary key or a replica of another.
        given: the key of a file that has this key's identifier, or one of its aliases, as its label.
    """

    arn: KeyArn
    spec: str = _SYMMETRIC
    usage: str = "ENCRYPT_DECRYPT"
    origin: str = "AWS_KMS"
    state: _State = "Enabled"
    description: str = ""
    aliases: tuple[str, ...] = ()
    primary_region: str = ""
    is_only_related: bool = False
    given: GivenKey | None = None


def planned_kms_keys(
    described: Sequence[Node], aliases: Sequence[Node], given: Sequence[GivenKey], differences: Differences
) -> list[PlannedKmsKey]:
    """Return the keys that are described, or that an alias or a multi-Region key names.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for an entry without its ARN, and if two key files disagree.
    """
    keys: dict[KeyArn, PlannedKmsKey] = {}
    for node in _latest(described, differences):
        key = _described_key(node, differences)
        keys[key.arn] = key
        for arn in _related(node):
            keys.setdefault(arn, replace(key, arn=arn, is_only_related=True))

    places = {(arn.account, arn.region) for arn, key in keys.items() if not key.is_only_related}
    for arn, names in _aliases_by_key(aliases, places, differences).items():
        if arn not in keys:
            differences.add("KMS keys are symmetric if no output of `describe-key` has them", names[0])
        keys[arn] = replace(keys.get(arn, PlannedKmsKey(arn)), aliases=tuple(names))

    for node in described:
        key = keys[_arn_of(node)]
        if node.get("KeyManager") == "AWS" and not any(name.startswith(SERVICE_ALIAS) for name in key.aliases):
            difference = "AWS managed keys are customer managed if no output of `list-aliases` has them"
            differences.add(difference, key.arn.identifier)

    return _with_files(_with_one_primary(list(keys.values())), given)


def main_place(keys: Sequence[PlannedKmsKey]) -> tuple[str, str]:
    """Return the account and the region in which most of the keys were described."""
    described = [key for key in keys if not key.is_only_related]
    counts = Counter((key.arn.account, key.arn.region) for key in described)
    place, _ = counts.most_common(1)[0]
    return place


def _latest(described: Sequence[Node], differences: Differences) -> list[Node]:
    """Return the most complete output of each key, or else its last one."""
    latest: dict[KeyArn, Node] = {}
    for node in described:
        arn = _arn_of(node)
        earlier = latest.setdefault(arn, node)
        if earlier.covers(node):
            continue
        if not node.covers(earlier):
            differences.add("KMS keys that have changed between two outputs are as in the last one", arn.identifier)
        latest[arn] = node
    return list(latest.values())


def _parse_arn(node: Node, field: str, command: str) -> re.Match[str]:
    arn = _ARN.fullmatch(node.text(field))
    if arn is None:
        raise node.error_at(f"This has no {field!r} of KMS: keep that field of `aws kms {command}`.", field)
    return arn


def _key_arn(node: Node, account: str, region: str, identifier: str) -> KeyArn:
    if not _IDENTIFIER.fullmatch(identifier):
        raise node.error_at(f"{identifier!r} is not the identifier of a KMS key, which is a UUID, or begins with mrk-.")
    return KeyArn(account, region, identifier)


def _arn_of(node: Node) -> KeyArn:
    arn = _parse_arn(node, "Arn", "describe-key")
    return _key_arn(node, arn["account"], arn["region"], arn["name"])


def _related(node: Node) -> list[KeyArn]:
    """Return the primary key and the replicas of a multi-Region key."""
    related = node.child("MultiRegionConfiguration")
    entries = [related.child("PrimaryKey"), *related.children("ReplicaKeys")]
    return [_arn_of(entry) for entry in entries if entry]


def _described_key(node: Node, differences: Differences) -> PlannedKmsKey:
    differences.add_unknown(node, _FIELDS)
    key = PlannedKmsKey(_arn_of(node))
    identifier = key.arn.identifier

    spec = node.text("KeySpec") or node.text("CustomerMasterKeySpec")
    if not spec:
        differences.add("KMS keys are symmetric if their output has no 'KeySpec'", identifier)

    origin = node.text("Origin") or key.origin
    if origin not in _ORIGINS:
        differences.add(f"KMS keys of the origin {origin} are ordinary ones, outside any custom key store", identifier)
        origin = key.origin

    state = _state(node, identifier, differences)
    if node.get("ValidTo") is not None:
        differences.add("the imported material of KMS keys does not expire", identifier)

    primary = node.child("MultiRegionConfiguration").child("PrimaryKey")
    primary_region = ""
    if primary:
        primary_region = _arn_of(primary).region

    return replace(
        key,
        spec=spec or key.spec,
        usage=node.text("KeyUsage") or _implied_usage(node, spec or key.spec, differences),
        origin=origin,
        state=state,
        description=node.text("Description"),
        primary_region=primary_region,
    )


def _state(node: Node, identifier: str, differences: Differences) -> _State:
    """Return the state of a described key, or the nearest one that a twin can have."""
    state = node.text("KeyState")
    if node.get("KeyState") is None and node.get("Enabled") is None:
        differences.add("KMS keys are enabled if their output has no 'KeyState'", identifier)

    if not state:
        if node.get("Enabled") is False:
            return "Disabled"
        return "Enabled"
    if state in _STATES:
        return state

    replacement: _State = "Enabled" if state in ("Creating", "Updating") else "Disabled"
    differences.add(f"KMS keys in the state {state} are {replacement}", identifier)
    return replacement


def _implied_usage(node: Node, spec: str, differences: Differences) -> str:
    """Return the usage of a key whose output lacks it: from its algorithms, or from a spec that has only one."""
    for field, usage in _USAGES_BY_FIELD.items():
        if node.get(field):
            return usage
    for prefix, usage in _USAGES_BY_SPEC.items():
        if spec.startswith(prefix):
            return usage

    differences.add("asymmetric KMS keys sign if their output has no 'KeyUsage'", _arn_of(node).identifier)
    return "SIGN_VERIFY"


def _aliases_by_key(
    aliases: Sequence[Node], places: set[tuple[str, str]], differences: Differences
) -> dict[KeyArn, list[str]]:
    """Group aliases by their keys. AWS lists those of its services even before they have a key."""
    targets: dict[tuple[str, str, str], KeyArn] = {}
    for node in aliases:
        differences.add_unknown(node, _ALIAS_FIELDS)
        name = node.text("AliasName")
        if name.startswith(SERVICE_ALIAS) and not node.text("TargetKeyId"):
            continue

        account, region = _place_of_alias(node, places, differences)
        if not _ALIAS.fullmatch(name):
            raise node.error_at(f"{name!r} is not an alias: alias/, then letters, digits and /_-.", "AliasName")
        if node.text("TargetKeyId"):
            targets[account, region, name] = _key_arn(node, account, region, node["TargetKeyId"])
        else:
            differences.add("aliases without a 'TargetKeyId' are left out", name)

    names = defaultdict[KeyArn, list[str]](list)
    for (_, _, name), target in targets.items():
        names[target].append(name)
    return names


def _place_of_alias(node: Node, places: set[tuple[str, str]], differences: Differences) -> tuple[str, str]:
    """Return an alias's account and region. ``places`` are those of the described keys."""
    if not node.text("AliasArn") and len(places) == 1:
        difference = "aliases without an 'AliasArn' are in the account and region of the KMS keys"
        differences.add(difference, node.text("AliasName"))
        return next(iter(places))

    arn = _parse_arn(node, "AliasArn", "list-aliases")
    return arn["account"], arn["region"]


def _with_one_primary(keys: Sequence[PlannedKmsKey]) -> list[PlannedKmsKey]:
    """Make related multi-Region keys agree on their primary key and their kind, also if the outputs leave that out."""
    first: dict[tuple[str, str], PlannedKmsKey] = {}
    for key in keys:
        first.setdefault((key.arn.account, key.arn.identifier), key)

    agreeing = []
    for key in keys:
        if key.arn.identifier.startswith("mrk-"):
            model = first[key.arn.account, key.arn.identifier]
            region = model.primary_region or model.arn.region
            agreeing.append(
                replace(key, spec=model.spec, usage=model.usage, origin=model.origin, primary_region=region)
            )
        else:
            agreeing.append(replace(key, primary_region=""))
    return agreeing


def _with_files(keys: Sequence[PlannedKmsKey], given: Sequence[GivenKey]) -> list[PlannedKmsKey]:
    """Give keys the files that name them. Related multi-Region keys have one identifier, and so one material."""
    identifiers = defaultdict[str, set[str]](set)
    for key in keys:
        for name in (key.arn.identifier, *key.aliases):
            identifiers[name.removeprefix("alias/").lower()].add(key.arn.identifier)

    by_identifier: dict[str, GivenKey] = {}
    for file_key in given:
        matches = (identifiers.get(name.removeprefix("alias/").lower()) for name in file_key.names)
        first_match = next(filter(None, matches), ())
        for identifier in first_match:
            earlier = by_identifier.setdefault(identifier, file_key)
            if encode(earlier.value) != encode(file_key.value):
                raise file_key.error(f"is for the KMS key {identifier}, as the {earlier} is, but differs: remove one")

    return [replace(key, given=by_identifier.get(key.arn.identifier)) for key in keys]
