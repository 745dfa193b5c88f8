"""The stored records of clusters, HSMs, backups and their networks.

AWS's API reference describes the fields that begin with a capital. Fields that begin with an underscore never reach a
client. Times are seconds since 1970 on the service's clock.
"""

from typing import Literal, NotRequired, TypedDict, final

from bridge.aws.core.records import Tag

ClusterState = Literal[
    "CREATE_IN_PROGRESS",
    "UNINITIALIZED",
    "INITIALIZE_IN_PROGRESS",
    "INITIALIZED",
    "ACTIVE",  # clients see DEGRADED while one of its HSMs is
    "MODIFY_IN_PROGRESS",
    "PENDING_ROLLBACK",
    "ROLLBACK_IN_PROGRESS",
    "DELETE_IN_PROGRESS",
    "DELETED",
]
HsmState = Literal["CREATE_IN_PROGRESS", "ACTIVE", "DEGRADED", "DELETE_IN_PROGRESS"]
BackupState = Literal["CREATE_IN_PROGRESS", "READY", "PENDING_DELETION", "DELETED"]


class RetentionPolicy(TypedDict):
    """How long a cluster's backups are kept."""

    Type: Literal["DAYS"]
    Value: str  # a decimal number


class ClusterCertificates(TypedDict, total=False):
    """A cluster's certificates, in PEM. The first HSM brings four, and the initialization replaces them by the last."""

    ClusterCsr: str
    HsmCertificate: str
    AwsHardwareCertificate: str
    ManufacturerHardwareCertificate: str
    ClusterCertificate: str


class ClusterBasics(TypedDict):
    """A cluster's type, mode and state, and the fields that come and go."""

    HsmType: str  # during a migration, already the new type
    Mode: str  # FIPS or NON_FIPS
    State: ClusterState
    StateMessage: NotRequired[str]  # what is under way, or why the last step failed
    SourceBackupId: NotRequired[str]
    HsmTypeRollbackExpiration: NotRequired[float]
    _due: NotRequired[float]  # when the next step runs; for an ACTIVE cluster, the daily backup
    _signed: NotRequired[list[str]]  # SignedCert and TrustAnchor, until the initialization ends
    _activated: NotRequired[Literal[True]]  # the activation was noticed, but the state is still INITIALIZED
    _activated_at: NotRequired[float]  # when the activation was noticed
    _before: NotRequired[str]  # the HSM type before the last migration or rollback
    _limited: NotRequired[Literal[True]]  # a migration has put the HSMs in limited-write mode
    _token_serial: NotRequired[str]  # in hexadecimal; from the deletion of the last HSM, for the next one
    _port: NotRequired[int]  # where other machines reach the cluster


@final
class ClusterRecord(ClusterBasics):
    """A stored cluster. Its HSMs have records of their own."""

    ClusterId: str
    BackupPolicy: Literal["DEFAULT"]
    BackupRetentionPolicy: RetentionPolicy
    CreateTimestamp: float
    NetworkType: str
    SecurityGroup: str
    SubnetMapping: dict[str, str]  # subnet IDs by the name of their zone
    VpcId: str
    Certificates: ClusterCertificates
    TagList: list[Tag]


class NetworkInterface(TypedDict):
    """An HSM's network interface, as clients see it."""

    EniId: str
    EniIp: str


class HsmBasics(TypedDict):
    """An HSM without its state. It has ``EniId`` and ``EniIp`` from the end of its creation."""

    HsmId: str
    ClusterId: str
    AvailabilityZone: str
    SubnetId: str
    HsmType: str
    StateMessage: NotRequired[str]  # why the last step failed, or why the files cannot be read
    EniId: NotRequired[str]
    EniIp: NotRequired[str]
    _address: str  # its real address on this machine, which may differ from EniIp
    _shown: NotRequired[NetworkInterface]  # reserved for a new HSM; ignored once it has EniId and EniIp
    _due: NotRequired[float]  # when its creation or deletion ends
    _copied: NotRequired[bool]  # it is the last HSM, and its deletion has written the copy that the next one restores


@final
class HsmRecord(HsmBasics):
    """A stored HSM."""

    State: HsmState  # DEGRADED comes from the HSM's files; only version 0.1.0 has stored it


class BackupBasics(TypedDict):
    """A backup's origin, and the fields that come and go. A copy has the three sources in place of ``ClusterId``."""

    CreateTimestamp: float  # a copy keeps the original's
    ClusterId: NotRequired[str]
    SourceRegion: NotRequired[str]
    SourceBackup: NotRequired[str]
    SourceCluster: NotRequired[str]
    CopyTimestamp: NotRequired[float]
    DeleteTimestamp: NotRequired[float]  # until when RestoreBackup can cancel the deletion
    _due: NotRequired[float | None]  # when the next step runs; missing or None if the backup never expires
    _policy: NotRequired[str]  # the JSON text that shares it with other accounts
    _policy_form: NotRequired[int]  # the POLICY_FORMAT of that text; missing means 1


@final
class BackupRecord(BackupBasics):
    """A stored backup. Its contents are in a sealed file that has its ID as the name."""

    BackupId: str
    BackupArn: str
    BackupState: BackupState
    NeverExpires: bool
    HsmType: str
    Mode: str  # FIPS or NON_FIPS
    TagList: list[Tag]


ResourceRecord = ClusterRecord | HsmRecord | BackupRecord


class NetworkRecord(TypedDict):
    """The fields that VPCs and subnets share. Records from early builds of 0.1.0 may lack the optional ones."""

    VpcId: str
    CidrBlock: str
    State: Literal["available"]
    OwnerId: str
    Tags: NotRequired[list[Tag]]
    _block: NotRequired[str]  # the part of 127.0.0.0/8 that its HSMs really use; missing means CidrBlock


class VpcRecord(NetworkRecord):
    """A stored VPC. Records from early builds of 0.1.0 may lack the optional fields."""

    IsDefault: bool
    InstanceTenancy: NotRequired[str]
    _attributes: NotRequired[dict[str, bool]]  # those that were set, such as enableDnsHostnames


class SubnetRecord(NetworkRecord):
    """A stored subnet."""

    SubnetId: str
    SubnetArn: str
    AvailabilityZone: str
    AvailableIpAddressCount: int  # never changes
    DefaultForAz: bool
    MapPublicIpOnLaunch: bool
    _only_named: NotRequired[Literal[True]]  # it exists only because a call named it


class DeletedSubnetRecord(TypedDict):
    """An empty record under a deleted subnet's ID. It stops a call that names the subnet from creating it again."""
