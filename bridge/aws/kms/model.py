"""The stored resources of KMS.

Fields with a capital letter are those of AWS's API. Fields that begin with an underscore never reach a client. Dates
are seconds since 1970 on the service's clock.
"""

from __future__ import annotations

from typing import Final, Literal, NotRequired, TypedDict, final

from bridge.aws.core.records import RecordKind

KeyState = Literal[
    "Creating",  # only in responses
    "Disabled",
    "Enabled",
    "PendingDeletion",
    "PendingImport",
    "PendingReplicaDeletion",
    "Unavailable",  # only in responses
]
ConnectionState = Literal["CONNECTED", "CONNECTING", "DISCONNECTED", "DISCONNECTING", "FAILED"]
MultiRegionRole = Literal["PRIMARY", "REPLICA"]
RotationType = Literal["AUTOMATIC", "ON_DEMAND"]

CONNECTED: Final = "CONNECTED"
IMPORTED: Final = "EXTERNAL"  # the origin of a key with imported material
EXTERNAL: Final = "EXTERNAL_KEY_STORE"  # the type of an external key store, and the origin of its keys


class Scheduled(TypedDict):
    """A resource that can change without a call."""

    _due: NotRequired[float | None]  # the date of its next change, if there is one


class Material(TypedDict):
    """One version of a key's material."""

    id: str  # 64 hexadecimal digits, which are also the key's ID in the HSM; empty before the first import
    date: NotRequired[float]  # missing only for an inner layer that was added to an older external key
    type: NotRequired[RotationType]  # the rotation that made it; the first material has none
    inner: NotRequired[bool]  # encrypts before the external key does; keys from before version 0.3.0 may lack it


class Expiration(TypedDict, total=False):
    """When imported material expires. It has no fields while the material is missing."""

    ExpirationModel: Literal["KEY_MATERIAL_EXPIRES", "KEY_MATERIAL_DOES_NOT_EXPIRE"]
    ValidTo: float


class MaterialImport(Expiration):
    """The import of one material."""

    KeyMaterialDescription: NotRequired[str]  # stays when the material is deleted


class RotationSchedule(TypedDict):
    """The automatic rotation of a key."""

    days: int  # between two rotations
    next: float  # a date


class RelatedKey(TypedDict):
    """The address of a multi-Region key."""

    Arn: str
    Region: str


class KeyFamily(TypedDict):
    """A multi-Region primary key and its replicas."""

    MultiRegionKeyType: MultiRegionRole  # of the key that has this record
    PrimaryKey: RelatedKey
    ReplicaKeys: list[RelatedKey]


class Replication(TypedDict):
    """The fields that tie a key to its relatives in other regions."""

    MultiRegion: bool
    MultiRegionConfiguration: NotRequired[KeyFamily]
    _origin: NotRequired[str]  # the ARN for which the HSM generated the shared material; not for imported material


class KeyKind(TypedDict):
    """What a request chooses for a new key. It never changes."""

    KeySpec: str  # a name in key_specs.SPECS
    KeyUsage: str  # one of the usages of that spec
    Origin: str  # AWS_KMS, AWS_CLOUDHSM, EXTERNAL or EXTERNAL_KEY_STORE


class Algorithms(TypedDict, total=False):
    """The algorithms of a key. It has only the field for its usage."""

    EncapsulationAlgorithms: list[str]
    EncryptionAlgorithms: list[str]
    KeyAgreementAlgorithms: list[str]
    MacAlgorithms: list[str]
    SigningAlgorithms: list[str]


AlgorithmField = Literal[
    "EncapsulationAlgorithms", "EncryptionAlgorithms", "KeyAgreementAlgorithms", "MacAlgorithms", "SigningAlgorithms"
]


class XksKey(TypedDict):
    """The name of a key behind a proxy."""

    Id: str


class StoreLink(TypedDict, total=False):
    """The fields that tie a key to a custom key store. A key in KMS's own HSM has none."""

    CustomKeyStoreId: str
    CloudHsmClusterId: str  # only in a CloudHSM key store: its cluster when the key was created
    XksKeyConfiguration: XksKey  # only in an external key store


class Lifecycle(Expiration, Scheduled):
    """The fields that a key gets after its creation.

    A key has an expiration while all of its imported materials are present: that of the first to expire.
    """

    CurrentKeyMaterialId: NotRequired[str]  # only for a symmetric encryption key outside a custom key store
    DeletionDate: NotRequired[float]  # only in the state PendingDeletion
    PendingDeletionWindowInDays: NotRequired[int]  # only in the state PendingReplicaDeletion

    _next: NotRequired[str]  # the ID of imported material that waits for a rotation
    _imports: NotRequired[dict[str, MaterialImport]]  # by material ID; since version 0.2.0, see import_info
    _rotation: NotRequired[RotationSchedule]  # only while automatic rotation is on
    _shared_with: NotRequired[list[str]]  # accounts that may use the key through AWS RAM


@final
class KmsKey(KeyKind, Algorithms, Replication, StoreLink, Lifecycle):
    """A key. Its material is in an HSM, never in this record."""

    AWSAccountId: str
    KeyId: str
    Arn: str
    CreationDate: float
    Description: str
    KeyState: KeyState  # as last set; KmsBase.state also considers the material and the key store
    KeyManager: Literal["AWS", "CUSTOMER"]
    CustomerMasterKeySpec: str  # the deprecated name of KeySpec

    _materials: list[Material]  # the oldest first; the last one encrypts
    _policy: str  # JSON
    _policy_form: NotRequired[int]  # the format of the policy; before version 0.2.0 it was 1, and not stored
    _tags: dict[str, str]
    _aliases: list[str]  # with the prefix "alias/"


class AliasNames(TypedDict):
    """An alias that need not have a key yet."""

    AliasName: str  # with the prefix "alias/"
    AliasArn: str


class Alias(AliasNames):
    """An alias of a key in the same account and region. The key lists it in ``_aliases``."""

    TargetKeyId: str
    CreationDate: float
    LastUpdatedDate: float


class GrantConstraints(TypedDict, total=False):
    """The conditions of a grant. At most one of them is about the encryption context."""

    EncryptionContextEquals: dict[str, str]
    EncryptionContextSubset: dict[str, str]
    SourceArn: str


ConstraintField = Literal["EncryptionContextEquals", "EncryptionContextSubset", "SourceArn"]


class GrantTerms(TypedDict):
    """What a request chooses for a grant. There is one grantee, and at most one retiring principal."""

    KeyId: str  # the key's ARN, not its ID
    Operations: list[str]
    IssuingAccount: str  # the ARN of the account's root
    Name: NotRequired[str]  # with a name, a repeated request returns the same grant
    GranteePrincipal: NotRequired[str]
    GranteeServicePrincipal: NotRequired[str]
    RetiringPrincipal: NotRequired[str]
    RetiringServicePrincipal: NotRequired[str]
    Constraints: NotRequired[GrantConstraints]


class Grant(GrantTerms):
    """A grant. It is stored in the account and region of its key."""

    GrantId: str
    CreationDate: float


class ProxyConfiguration(TypedDict):
    """How KMS reaches an external key store proxy."""

    Connectivity: Literal["PUBLIC_ENDPOINT"]
    UriEndpoint: str
    UriPath: str
    AccessKeyId: str


class StoreBackend(TypedDict):
    """The fields that tie a custom key store to its cluster or proxy."""

    # The password of kmsuser, or the proxy's secret access key; encrypted by BackingHsms.seal.
    _password: str

    # Only for a CloudHSM key store.
    CloudHsmClusterId: NotRequired[str]
    TrustAnchorCertificate: NotRequired[str]  # PEM
    _certificate: NotRequired[str]  # the cluster's certificate, which its clones share; its ID if it has none

    # Only for an external key store.
    XksProxyConfiguration: NotRequired[ProxyConfiguration]


class ConnectionAttempt(Scheduled):
    """The fields that a key store has while it connects or disconnects, or after that has failed."""

    ConnectionErrorCode: NotRequired[str]  # only in the state FAILED
    _next: NotRequired[str]  # the new password of kmsuser, encrypted, while KMS gives it to the HSMs


@final
class KeyStore(StoreBackend, ConnectionAttempt):
    """A custom key store."""

    CustomKeyStoreId: str
    CustomKeyStoreName: str
    CustomKeyStoreType: Literal["AWS_CLOUDHSM", "EXTERNAL_KEY_STORE"]
    ConnectionState: ConnectionState
    CreationDate: float


Discarded = KmsKey | KeyStore
"""A key or key store that a reset has removed, until KMS has cleaned up after it."""

KEY = RecordKind[KmsKey]("kms-key")  # by KeyId
ALIAS = RecordKind[Alias]("kms-alias")  # by AliasName
GRANT = RecordKind[Grant]("kms-grant")  # by GrantId
STORE = RecordKind[KeyStore]("kms-store")  # by CustomKeyStoreId
DISCARDED = RecordKind[Discarded]("kms-discarded")  # by its name as a key or key store
