"""KMS's resource quotas and request rates (developer guide, "resource-limits", "requests-per-second")."""

from __future__ import annotations

from bridge.aws.core.service import Call
from bridge.aws.kms.key_specs import ENCAPSULATE
from bridge.aws.kms.model import KmsKey
from bridge.engine.findings.observations import Observation

MAX_ALIASES_PER_KEY = 50
MAX_GRANTS_PER_KEY = 50_000
MAX_CONSTRAINT_PAIRS = 8  # in the encryption context of a grant's constraint
MAX_CONSTRAINT_VALUE = 384  # characters
MAX_TAGS = 50
MAX_POLICY_SIZE = 32 * 1024  # characters
MAX_ROTATIONS_ON_DEMAND = 25
MAX_IMPORT_DAYS = 365  # until imported material expires
MAX_KEY_STORES = 10
MIN_STORE_HSMS = 2  # in different zones, to create a store or a key in it
MAX_HSM_KEYS = 200_000  # An account can have 100,000 keys in a region, and a pair is two keys in the HSM.

# Operations, data key pair specs, and prefixes of key specs whose operations share a quota.
# Rates of 2,000 and more are left out, because the server throttles before that.
_BY_RATE = {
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
_RATES = {name: rate for rate, names in _BY_RATE.items() for name in names.split()}
_KEY_STORE_RATE = 1800


def count_request(call: Call, name: str) -> None:
    """Count a call against the quota with this name, if there is one.

    Raises:
        AwsError: ``ThrottlingException`` above the quota, if the strict mode enforces AWS's limits.
    """
    if name in _RATES:
        call.findings.count("kms-rate", call.operation, (call.place, name), _RATES[name])


def count_use(call: Call, key: KmsKey) -> None:
    """Count a cryptographic operation with a key; see :func:`count_request`."""
    if store := key.get("CustomKeyStoreId"):
        count_store_use(call, store)
        return

    if key["KeyUsage"] == ENCAPSULATE:
        quota = "ML_KEM"
    else:
        quota = key["KeySpec"].partition("_")[0]
    count_request(call, quota)
    call.findings.observations.add(Observation("KMS", call.operation))


def count_store_use(call: Call, store: str) -> None:
    """Count a cryptographic operation in the key store with this ID; see :func:`count_request`."""
    check_store_ready(call, store)
    call.findings.count("key-store-rate", call.operation, store, _KEY_STORE_RATE)
    call.findings.observations.add(Observation("KMS", call.operation))


def check_store_ready(call: Call, store: str) -> None:
    """Record the use of a key store that AWS would still be connecting."""
    if call.findings.is_early(store):
        call.findings.use("connect-at-once", call.operation)
