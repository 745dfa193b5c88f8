"""The service as the interface asks it."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from bridge.aws.errors import AwsError
from bridge.aws.kms import condition_keys
from bridge.aws.kms.aliases import Aliases
from bridge.aws.kms.encryption import Encryption
from bridge.aws.kms.grants import Grants, read_token
from bridge.aws.kms.key_policies import KeyPolicies, parsed
from bridge.aws.kms.keys import asked_tags
from bridge.aws.kms.key_records import DAY
from bridge.aws.kms.key_store_connections import Progress
from bridge.aws.kms.quotas import count_request
from bridge.aws.kms.key_lookup import ALIAS, EXTERNAL
from bridge.aws.kms.key_sharing import share_statements
from bridge.aws.kms.signing import Signing
from bridge.aws.kms.key_specs import DATA_KEYS, SYMMETRIC, asked
from bridge.aws.records import Record
from bridge.aws.service_interface import Call, Resource, Service
from bridge.engine import HsmError

_WITH_CONTEXT = DATA_KEYS | {"Encrypt"}
"""The operations that take an encryption context for the key that they name."""

_ALIASED = _WITH_CONTEXT | {
    *("DescribeKey", "Decrypt", "ReEncrypt", "GetPublicKey", "DeriveSharedSecret"),
    *("Sign", "Verify", "GenerateMac", "VerifyMac", "Encapsulate", "Decapsulate"),
}
"""Those that know a key by its alias too."""

_ACROSS_ACCOUNTS = _ALIASED | {"CreateGrant", "GetKeyRotationStatus", "ListGrants", "RevokeGrant"}
"""Those that somebody can do with a key of another account; a key policy that allows others has no effect."""

_ENDING = frozenset({"DisableKey", "ScheduleKeyDeletion"})
"""Those that a policy may refuse for keys in use."""

_NOBODY: Mapping[str, Any] = {"Statement": []}
"""A policy that allows nothing."""


class Kms(Encryption, Signing, Aliases, KeyPolicies, Grants, Progress, Service):
    """The service ``kms``."""

    def required_permissions(self, call: Call) -> Iterable[tuple[str, Resource]]:
        """See :meth:`Service.required_permissions`; the actions have the names of the operations, but for ReEncrypt.

        The resources are those of the service authorization reference. The developer guide adds DescribeClusters for a
        new key store, and TagResource for a new key with tags.
        """
        given, operation = call.params, call.operation
        action, context = f"kms:{operation}", given.get("EncryptionContext") or {}
        for token in given.get("GrantTokens") or ():
            read_token(token)  # also where no grant is needed
        if operation == "ReEncrypt":
            algorithm, name = given.get("SourceEncryptionAlgorithm"), given.get("SourceKeyId")
            source = self.source_of(call, name, algorithm)[0]
            target = self.find(call, given["DestinationKeyId"], alias=True)
            same = str(source["Arn"] == target["Arn"]).lower()
            for end, side, key in (("From", "Source", source), ("To", "Destination", target)):
                more = {
                    "kms:EncryptionAlgorithm": given.get(f"{side}EncryptionAlgorithm") or SYMMETRIC,
                    "kms:ReEncryptOnSameKey": same,
                    **condition_keys.of_name(given.get(f"{side}KeyId")),
                }
                found = self._on(call, key, given.get(f"{side}EncryptionContext") or {})
                yield f"kms:ReEncrypt{end}", found._replace(context={**found.context, **more})
        elif operation == "Decrypt":
            key = self.source_of(call, given.get("KeyId"), given.get("EncryptionAlgorithm"))[0]
            yield action, self._on(call, key, context)
        elif operation == "RetireGrant":
            return  # the grant says who may, so that the operation itself asks
        elif "AliasName" in given:
            yield from self._on_alias(call, action)
        elif "KeyId" in given and operation != "ListAliases":
            key = self.find(call, given["KeyId"], alias=operation in _ALIASED)
            found = self._on(call, key, context if operation in _WITH_CONTEXT else None)
            if operation in _ENDING:
                found = found._replace(context={**found.context, **self._unused(call)})
            at_home = key["AWSAccountId"] == call.caller.account
            yield action, found if at_home or operation in _ACROSS_ACCOUNTS else found._replace(policy=_NOBODY)
            if operation == "ReplicateKey":
                yield from self._new(call, key | {"MultiRegionConfiguration": {"MultiRegionKeyType": "REPLICA"}})
            elif operation == "UpdatePrimaryRegion":
                yield action, self._on(call, self.new_primary(call))
        elif operation == "CreateKey":
            primary = {"MultiRegionConfiguration": {"MultiRegionKeyType": "PRIMARY"}}
            yield from self._new(call, asked(given) | (primary if given.get("MultiRegion") else {}))
        else:
            yield action, Resource(context=condition_keys.of_call(call, None))
            if operation == "CreateCustomKeyStore" and given.get("CustomKeyStoreType") != EXTERNAL:
                yield "cloudhsm:DescribeClusters", Resource()

    def _on(self, call: Call, key: Record, context: Mapping[str, str] | None = None) -> Resource:
        """Return a key as policies see it."""
        policy = parsed(key["_policy"], key.get("_policy_form", 1))
        if key.get("_shared_with"):
            policy = {**policy, "Statement": policy["Statement"] + share_statements(key)}
        return Resource(
            key["Arn"],
            key["_tags"],
            asked_tags(call.params),
            policy,
            lambda action, own: self.is_granted(call, key, action, context, own),
            condition_keys.of_call(call, context) | condition_keys.of_key(key),
        )

    def _on_alias(self, call: Call, action: str) -> Iterable[tuple[str, Resource]]:
        """Return what a change of an alias takes: it is about the alias, and about each key that it names."""
        name = call.params["AliasName"]
        yield action, Resource(call.place.arn("kms", name), context=condition_keys.of_call(call, None))
        alias = self.records.get(ALIAS, call.place, name)
        for key in (call.params.get("TargetKeyId"), alias and alias["TargetKeyId"]):
            if key:
                yield action, self._on(call, self.find(call, key))

    def _new(self, call: Call, key: Record) -> Iterable[tuple[str, Resource]]:
        """Return what a new key like this one takes, in the region where it will be."""
        new, region = asked_tags(call.params), call.params.get("ReplicaRegion", call.place.region)
        context = condition_keys.of_call(call, None) | condition_keys.of_key(key) | {"aws:RequestedRegion": region}
        resource = Resource(tags=new, new_tags=new, context=context)
        yield "kms:CreateKey", resource
        if new:
            yield "kms:TagResource", resource

    def _unused(self, call: Call) -> condition_keys.Conditions:
        """Return the condition that says for how many days a key was not used, since its creation if it never was."""
        usage = self.get_key_last_usage(call)
        since = usage["KeyLastUsage"].get("Timestamp", usage["KeyCreationDate"])
        return {"kms:TrailingDaysWithoutKeyUsage": str(int((call.now - since) // DAY))}

    def check_quotas(self, call: Call) -> None:
        count_request(call, call.params.get("KeyPairSpec") or call.operation)

    def close(self) -> None:
        self.hsms.close()

    def translate_error(self, error: HsmError) -> AwsError:
        return AwsError("KMSInternalException", error.message, 500)
