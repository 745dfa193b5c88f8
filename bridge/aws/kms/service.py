"""The KMS service: the permissions that each operation requires, and the changes that happen over time."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place
from bridge.aws.core.service import Call, Resource, Service
from bridge.aws.iam.policies import upgrade_policy
from bridge.aws.kms.aliases import Aliases
from bridge.aws.kms.condition_keys import Conditions, alias_conditions, call_conditions, key_conditions, kind_conditions
from bridge.aws.kms.encryption import Encryption
from bridge.aws.kms.grants import Grants
from bridge.aws.kms.key_deletion import KeyDeletion
from bridge.aws.kms.key_import import KeyImport
from bridge.aws.kms.key_policies import FIRST_POLICY_FORMAT, KeyPolicies, parse_key_policy
from bridge.aws.kms.key_records import DAY
from bridge.aws.kms.key_sharing import share_statements
from bridge.aws.kms.key_specs import DATA_KEY_OPERATIONS, SYMMETRIC, parse_key_type
from bridge.aws.kms.key_store_connections import KeyStoreConnections
from bridge.aws.kms.model import ALIAS, DISCARDED, EXTERNAL, IMPORTED, KEY, STORE, KmsKey, MultiRegionRole
from bridge.aws.kms.multi_region import MultiRegion
from bridge.aws.kms.quotas import count_request
from bridge.aws.kms.random_bytes import RandomBytes
from bridge.aws.kms.rotation import Rotation
from bridge.aws.kms.signing import Signing
from bridge.aws.kms.tags import Tags, requested_tags
from bridge.engine import HsmError

_WITH_CONTEXT = {*DATA_KEY_OPERATIONS, "Encrypt"}
_ACCEPT_ALIAS = _WITH_CONTEXT | {
    "Decapsulate",
    "Decrypt",
    "DeriveSharedSecret",
    "DescribeKey",
    "Encapsulate",
    "GenerateMac",
    "GetPublicKey",
    "ReEncrypt",
    "Sign",
    "Verify",
    "VerifyMac",
}
# For all other operations, a key policy that allows another account has no effect.
_CROSS_ACCOUNT = _ACCEPT_ALIAS | {"CreateGrant", "GetKeyRotationStatus", "ListGrants", "RevokeGrant"}
_WITH_USAGE_CONDITION = {"DisableKey", "ScheduleKeyDeletion"}  # A policy can protect recently used keys from these.
_EMPTY_POLICY: Mapping[str, Any] = {"Statement": []}


class Kms(
    Encryption,
    Signing,
    Aliases,
    Tags,
    KeyDeletion,
    KeyPolicies,
    Grants,
    MultiRegion,
    Rotation,
    KeyImport,
    KeyStoreConnections,
    RandomBytes,
    Service,
):
    """The service ``kms``."""

    _started = False

    def run_due_tasks(self, now: float) -> None:
        if self._started and not self._has_due_tasks(now):
            return

        with self._keys_lock:
            if not self._started:
                self.restore_logins()
                self._started = True
            self.process_due(DISCARDED, self.clean_up, now)
            self.process_due(KEY, self._change_due_key, now)

        self.update_connections(None, now, 0)  # a cluster or proxy that hangs blocks only one caller

    def _has_due_tasks(self, now: float) -> bool:
        records = self.records
        return any(records.due(STORE, now)) or any(records.due(KEY, now)) or any(records.due(DISCARDED, now))

    def _change_due_key(self, place: Place, key: KmsKey, now: float) -> None:
        if key["KeyState"] == "PendingDeletion":
            self.delete_key(place, key)
        elif key["Origin"] == IMPORTED:
            self.delete_expired_material(key, now)
        elif key["KeyState"] == "Enabled":
            self.rotate(key, now)
        else:
            self.save(key)  # versions before 0.2.0 scheduled disabled keys for each day

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """Yield the actions and resources of the service authorization reference.

        The developer guide adds DescribeClusters for a new key store, and TagResource for a new key with tags.
        """
        params = call.params
        operation = call.operation
        action = f"kms:{operation}"
        if operation == "ReEncrypt":
            yield from self._re_encrypt_permissions(call)
        elif operation == "Decrypt":
            key, _ = self.resolve_ciphertext(call, params.get("KeyId"), params.get("EncryptionAlgorithm"))
            yield action, self._key_resource(call, key, params.get("EncryptionContext") or {})
        elif operation == "RetireGrant":
            return  # the grant decides, so the operation checks it itself
        elif "AliasName" in params:
            yield from self._alias_permissions(call, action)
        elif "KeyId" in params and operation != "ListAliases":
            yield from self._key_permissions(call, action)
        elif operation == "CreateKey":
            role: MultiRegionRole | None = "PRIMARY" if params.get("MultiRegion") else None
            yield from self._new_key_permissions(call, kind_conditions(parse_key_type(params), role))
        else:
            yield action, Resource(context=call_conditions(call, None))
            if operation == "CreateCustomKeyStore" and params.get("CustomKeyStoreType") != EXTERNAL:
                yield "cloudhsm:DescribeClusters", Resource()

    def _re_encrypt_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        params = call.params
        source, _ = self.resolve_ciphertext(call, params.get("SourceKeyId"), params.get("SourceEncryptionAlgorithm"))
        target = self.find(call, params["DestinationKeyId"], alias=True)
        is_same_key = source["Arn"] == target["Arn"]

        for action, side, key in (("kms:ReEncryptFrom", "Source", source), ("kms:ReEncryptTo", "Destination", target)):
            resource = self._key_resource(call, key, params.get(f"{side}EncryptionContext") or {})
            conditions = {
                **resource.context,
                "kms:EncryptionAlgorithm": params.get(f"{side}EncryptionAlgorithm") or SYMMETRIC,
                "kms:ReEncryptOnSameKey": str(is_same_key).lower(),
                **alias_conditions(params.get(f"{side}KeyId")),
            }
            yield action, resource._replace(context=conditions)

    def _key_permissions(self, call: Call, action: str) -> Iterable[tuple[str, Resource]]:
        """Yield the permissions for an operation on the key in the parameter ``KeyId``."""
        operation = call.operation
        key = self.find(call, call.params["KeyId"], alias=operation in _ACCEPT_ALIAS)
        context = None
        if operation in _WITH_CONTEXT:
            context = call.params.get("EncryptionContext") or {}

        resource = self._key_resource(call, key, context)
        if operation in _WITH_USAGE_CONDITION:
            resource = resource._replace(context={**resource.context, **self._usage_condition(call)})
        if key["AWSAccountId"] != call.caller.account and operation not in _CROSS_ACCOUNT:
            resource = resource._replace(policy=_EMPTY_POLICY)
        yield action, resource

        if operation == "ReplicateKey":
            yield from self._new_key_permissions(call, kind_conditions(key, "REPLICA", key["_aliases"]))
        elif operation == "UpdatePrimaryRegion":
            yield action, self._key_resource(call, self.find_new_primary(call))

    def _key_resource(self, call: Call, key: KmsKey, context: Mapping[str, str] | None = None) -> Resource:
        """Return a key as policies see it. ``context`` is None for an operation without an encryption context."""
        stored_format = key.get("_policy_form", FIRST_POLICY_FORMAT)
        policy = parse_key_policy(key["_policy"], stored_format)
        if key.get("_shared_with"):
            policy = upgrade_policy({**policy, "Statement": policy["Statement"] + share_statements(key)}, stored_format)

        return Resource(
            key["Arn"],
            key["_tags"],
            requested_tags(call.params),
            policy,
            lambda action, own: self.is_granted(call, key, action, context, own),
            call_conditions(call, context) | key_conditions(key),
        )

    def _alias_permissions(self, call: Call, action: str) -> Iterable[tuple[str, Resource]]:
        """A change of an alias requires the permission on the alias, and on its old and new key."""
        name = call.params["AliasName"]
        yield action, Resource(call.place.arn("kms", name), context=call_conditions(call, None))

        alias = self.records.get(ALIAS, call.place, name)
        if new_target := call.params.get("TargetKeyId"):
            yield action, self._key_resource(call, self.find(call, new_target))
        if alias is not None:
            yield action, self._key_resource(call, self.find(call, alias["TargetKeyId"]))

    def _new_key_permissions(self, call: Call, about_key: Conditions) -> Iterable[tuple[str, Resource]]:
        new = requested_tags(call.params)
        region = call.params.get("ReplicaRegion", call.place.region)
        context = call_conditions(call, None) | about_key | {"aws:RequestedRegion": region}
        resource = Resource(tags=new, new_tags=new, context=context)

        yield "kms:CreateKey", resource
        if new:
            yield "kms:TagResource", resource

    def _usage_condition(self, call: Call) -> Conditions:
        """Return the condition key with the days since a key's last use, or since its creation."""
        usage = self.get_key_last_usage(call)
        since = usage["KeyLastUsage"].get("Timestamp", usage["KeyCreationDate"])
        return {"kms:TrailingDaysWithoutKeyUsage": str(int((call.now - since) // DAY))}

    def check_quotas(self, call: Call) -> None:
        count_request(call, call.params.get("KeyPairSpec") or call.operation)

    def close(self) -> None:
        self.hsms.close()

    def translate_error(self, error: HsmError) -> AwsError:
        return AwsError("KMSInternalException", error.message, 500)
