"""Create the KMS keys and aliases of a twin, with production's identifiers."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from contextlib import closing

from bridge.aws.cloudhsm import CloudHsm
from bridge.aws.cloudhsm.resource_records import CLUSTER
from bridge.aws.cloudtrail import TrailFile
from bridge.aws.core.records import Place, Records
from bridge.aws.http.server_files import TRAIL, aws_folder
from bridge.aws.iam.identities import Identities, set_first_place
from bridge.aws.iam.policies import POLICY_FORMAT
from bridge.aws.kms.base import KmsBase
from bridge.aws.kms.key_deletion import DEFAULT_DELETION_DAYS
from bridge.aws.kms.key_import import store_material
from bridge.aws.kms.key_policies import default_policy, service_policy
from bridge.aws.kms.key_records import DAY, backing_key, origin_arn, place_of
from bridge.aws.kms.key_specs import SPECS, Spec
from bridge.aws.kms.model import ALIAS, IMPORTED, KEY, Alias, KmsKey, Lifecycle, RelatedKey, Replication, StoreLink
from bridge.aws.kms.multi_region import primary_fields
from bridge.aws.kms.rotation import new_rotation
from bridge.engine import Attribute
from bridge.engine.keys.material import Key, describe
from bridge.engine.mechanisms import mechanism
from bridge.twin.differences import Differences
from bridge.twin.kms import SERVICE_ALIAS, KeyArn, PlannedKmsKey, main_place
from bridge.twin.material import kind_name
from bridge.twin.summary import log_line
from bridge.twin.values import new_value


def require_fitting_files(keys: Sequence[PlannedKmsKey]) -> None:
    """Check the key files of a twin's KMS keys. Call it before anything is made.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if a file's key does not have the spec of its KMS key.
    """
    for key in filter(_is_supported, keys):
        if key.given is None:
            continue

        spec = SPECS[key.spec]
        (key_type,) = mechanism(spec.generation).key_types
        facts = describe(key.given.value, key.given.secret_type)
        has_type = not spec.is_pair or facts[Attribute.KEY_TYPE] == key_type
        if not (has_type and spec.template.items() <= facts.items()):
            raise key.given.error(
                f"is {kind_name(facts)}, but the KMS key {key.arn.identifier} is {key.spec}: "
                "replace it with a key of that kind"
            )


def add_twin_keys(clusters: CloudHsm, now: float, keys: Sequence[PlannedKmsKey]) -> list[str]:
    """Add the keys and aliases that the server does not have yet, log what differs, and return the new keys' IDs.

    A server without users and clusters takes their account and region as its first, so that aliases and identifiers
    work without an ARN.

    Raises:
        HsmError: if the disk fails.
    """
    if not keys:
        return []

    differences = Differences()
    _move_first_place(clusters, Place(*main_place(keys)), differences)
    for key in keys:
        if not _is_supported(key):
            differences.add(
                f"KMS keys are left out because hsmbridge has no {key.spec} keys for {key.usage}", key.arn.identifier
            )

    families: dict[KeyArn, list[PlannedKmsKey]] = {}  # by their primary keys
    for key in filter(_is_supported, keys):
        primary = key.arn._replace(region=key.primary_region or key.arn.region)
        families.setdefault(primary, []).append(key)

    added = []
    records = clusters.records
    with closing(TrailFile(aws_folder(clusters.homes.home) / TRAIL)) as trail:
        kms = KmsBase(records, clusters, trail)
        with closing(kms.hsms):
            for family in families.values():
                if not any(records.get(KEY, _place(key), key.arn.identifier) for key in family):
                    _add_family(kms, now, family, differences)
                    added.append(family[0].arn.identifier)

    for sentence in differences.sentences():
        log_line(sentence)
    return added


def _is_supported(key: PlannedKmsKey) -> bool:
    return key.spec in SPECS and key.usage in SPECS[key.spec].algorithms


def _place(key: PlannedKmsKey) -> Place:
    return Place(key.arn.account, key.arn.region)


def _arn(key: PlannedKmsKey) -> str:
    return _place(key).arn("kms", f"key/{key.arn.identifier}")


def _move_first_place(clusters: CloudHsm, place: Place, differences: Differences) -> None:
    records = clusters.records
    identities = Identities(records)
    if not identities.users() and not any(records.scan(CLUSTER)):
        set_first_place(records, place)
        clusters.home_place = place
    elif identities.first_account != place.account:
        differences.add(
            "the KMS keys are in another account than the first user, who was there before: "
            f"`hsmbridge aws add-user NAME --account {place.account} --policy FILE` adds one there"
        )


def _add_family(kms: KmsBase, now: float, family: Sequence[PlannedKmsKey], differences: Differences) -> None:
    """Add a key, or a multi-Region key with its replicas."""
    primary = next(key for key in family if key.primary_region in ("", key.arn.region))
    spec = SPECS[primary.spec]
    shared = _shared_fields(primary, family)
    new = [_record(kms.records, now, key, shared, differences) for key in family]

    value = None
    if primary.given:
        value = primary.given.value
    elif primary.origin == IMPORTED:
        (key_type,) = mechanism(spec.generation).key_types
        value = new_value({Attribute.KEY_TYPE: key_type, **spec.template})

    # Each replica has its own copy of imported material. Other replicas use that of the primary key.
    holders = [record for record in new if origin_arn(record) == record["Arn"]]
    holders = [record for record in holders if record["KeyState"] != "PendingImport"]
    material = ""
    for record in holders:
        material = _add_material(kms, record, spec, value)
        if primary.origin == IMPORTED:
            record["_imports"] = {material: {"ExpirationModel": "KEY_MATERIAL_DOES_NOT_EXPIRE"}}

    with kms.records.transaction():
        for record in new:
            record["_materials"] = [{"id": material, "date": now}]
            kms.records.put(KEY, place_of(record), record["KeyId"], record)
            for name in record["_aliases"]:
                kms.records.put(ALIAS, place_of(record), name, _alias(record, name, now))
        # This derives the other fields, and those of the replicas.
        kms.save(next(record for record in new if record["Arn"] == _arn(primary)))


def _shared_fields(primary: PlannedKmsKey, family: Sequence[PlannedKmsKey]) -> Replication:
    """Return the fields of multi-Region keys as their primary key has them."""
    if not primary.primary_region:
        return {"MultiRegion": False}

    replica_keys = [_related_key(key) for key in family if key is not primary]
    return primary_fields(_related_key(primary), replica_keys, primary.origin)


def _related_key(key: PlannedKmsKey) -> RelatedKey:
    return {"Arn": _arn(key), "Region": key.arn.region}


def _record(records: Records, now: float, key: PlannedKmsKey, shared: Replication, differences: Differences) -> KmsKey:
    """Return the record of a key without its material."""
    place = _place(key)
    aliases = []
    for name in key.aliases:
        if records.get(ALIAS, place, name):
            differences.add("aliases that were there before keep their keys", name)
        else:
            aliases.append(name)

    record: KmsKey = {
        "AWSAccountId": place.account,
        "KeyId": key.arn.identifier,
        "Arn": _arn(key),
        "CreationDate": now,
        "Description": key.description,
        "KeyState": key.state,
        "KeyManager": "CUSTOMER",
        "KeySpec": key.spec,
        "KeyUsage": key.usage,
        "Origin": key.origin,
        "CustomerMasterKeySpec": key.spec,
        **SPECS[key.spec].algorithms_for(key.usage),
        "_policy": default_policy(place),
        "_policy_form": POLICY_FORMAT,
        "_tags": {},
        "_aliases": aliases,
        **shared,
        "_materials": [],
        **StoreLink(),  # a twin has no custom key stores
        **Lifecycle(),  # empty: mypy needs a source for each optional field
    }

    if key.state == "PendingDeletion":
        record["DeletionDate"] = now + DEFAULT_DELETION_DAYS * DAY

    for name in aliases:
        if name.startswith(SERVICE_ALIAS):
            record["KeyManager"] = "AWS"
            record["_policy"] = service_policy(place, name.removeprefix(SERVICE_ALIAS))
            record["_rotation"] = new_rotation(now)
    return record


def _add_material(kms: KmsBase, record: KmsKey, spec: Spec, value: Key | None) -> str:
    """Put a key's value, or a new one, into its HSM. Return the material's ID, which a given value decides."""
    hsm = kms.hsm_of(record)
    if value is not None:
        return store_material(hsm.session, record, value)

    material = secrets.token_hex(32)
    hsm.generate(spec, record["KeyUsage"], backing_key(record, material))
    return material


def _alias(record: KmsKey, name: str, now: float) -> Alias:
    return {
        "AliasName": name,
        "AliasArn": place_of(record).arn("kms", name),
        "TargetKeyId": record["KeyId"],
        "CreationDate": now,
        "LastUpdatedDate": now,
    }
