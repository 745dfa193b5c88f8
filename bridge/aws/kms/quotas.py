"""How many requests KMS takes in a second (developer guide, "requests-per-second").

Quotas of 2,000 and more are left out: the server throttles before that.
"""

from __future__ import annotations

from bridge.aws.kms.key_specs import ENCAPSULATE
from bridge.aws.records import Record
from bridge.aws.service_interface import Call

_NAMES = {
    1: "GetParametersForImport RSA_4096",
    4: "RSA_3072",
    5: """CancelKeyDeletion ConnectCustomKeyStore CreateAlias CreateCustomKeyStore CreateKey DeleteCustomKeyStore
        DescribeCustomKeyStores DisableKey DisableKeyRotation DisconnectCustomKeyStore EnableKey GetKeyLastUsage
        ReplicateKey RotateKeyOnDemand UntagResource UpdateAlias UpdateCustomKeyStore UpdateKeyDescription
        UpdatePrimaryRegion""",
    10: "TagResource",
    15: "DeleteAlias DeleteImportedKeyMaterial EnableKeyRotation ImportKeyMaterial PutKeyPolicy ScheduleKeyDeletion",
    20: "RSA_2048",
    50: "CreateGrant RetireGrant RevokeGrant",
    100: """ListGrants ListKeyPolicies ListKeyRotations ListRetirableGrants
        ECC_NIST_P256 ECC_NIST_P384 ECC_NIST_P521 ECC_SECG_P256K1 ECC_NIST_EDWARDS25519""",
    500: "ListAliases ListKeys",
    1000: "GetKeyPolicy GetKeyRotationStatus RSA ECC ML ML_KEM",  # that of ML-KEM is inferred
}
"""Operations, specs of data key pairs, and the beginnings of key specs whose operations share a quota."""

_RATES = {name: rate for rate, names in _NAMES.items() for name in names.split()}
_OF_STORE = 1800

_NOT_WHILE_UPDATING = (
    "DeleteImportedKeyMaterial DisableKey EnableKey GetParametersForImport ReplicateKey ScheduleKeyDeletion"
)


def count_request(call: Call, name: str) -> None:
    """Count a call for a quota, if there is one; raises ``ThrottlingException`` with AWS's limits."""
    if name in _RATES:
        call.additions.count("kms-rate", call.operation, (call.place, name), _RATES[name])


def count_use(call: Call, key: Record) -> None:
    """Count a cryptographic operation with a key, or with a key store itself; raises as :func:`count_request`."""
    if store := key.get("CustomKeyStoreId"):
        rely_on_store(call, store)
        call.additions.count("key-store-rate", call.operation, store, _OF_STORE)
    else:
        count_request(call, "ML_KEM" if key["KeyUsage"] == ENCAPSULATE else key["KeySpec"].partition("_")[0])
    call.additions.tally.counter("KMS", call.operation)[0] += 1


def rely_on_store(call: Call, store: str) -> None:
    """Record the use of a key store that AWS would still be connecting."""
    if call.additions.is_early(store):
        call.additions.use("connect-at-once", call.operation)


def rely_on_replica(call: Call, key: Record) -> None:
    """Record a call that AWS refuses while a multi-Region key is Creating or Updating (the guide, "key-state")."""
    if key["MultiRegion"]:
        for state, refuses in (
            (f"{key['Arn']} is creating", call.operation != "ScheduleKeyDeletion"),
            (f"{key['Arn']} is updating", call.operation in _NOT_WHILE_UPDATING.split()),
        ):
            if refuses and call.additions.is_early(state):
                call.additions.use("replica-at-once", call.operation, "KMSInvalidStateException", state)
