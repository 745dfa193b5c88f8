"""The settings of an HSM: its type, its mode, and the switches that CloudHSM keeps in a client's configuration."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import NamedTuple

from bridge.engine.attributes import Attribute, KeyType
from bridge.engine.limits import MAX_ASYMMETRIC_KEYS, MAX_KEYS, MAX_KEYS_HSM1, MAX_USERS, MAX_USERS_HSM1
from bridge.engine.quorum import ADMIN_SERVICES, OFF, Service, Timeouts
from bridge.pem import certificates


class Mode(StrEnum):
    """The mode of an HSM, fixed at its creation (user guide, "cluster-hsm-types")."""

    NON_FIPS = "non-fips"
    FIPS = "fips"


class HsmType(StrEnum):
    """The type of an HSM, fixed at its creation (user guide, "hsm-types")."""

    HSM1_MEDIUM = "hsm1.medium"
    HSM2M_MEDIUM = "hsm2m.medium"


@dataclass(frozen=True)
class Profile:
    """The limits and rules of a type of HSM.

    Attributes:
        modes: its modes; the first is the default.
        key_bans: the key types that it lacks, each with a reason for messages.
        fixed: attributes that cannot change on this type.
        services: its admin services; without ``CLUSTER`` it has no mutual TLS.
    """

    hsm_type: HsmType
    keys: int
    asymmetric_keys: int
    users: int
    modes: tuple[Mode, ...]
    key_bans: Mapping[KeyType, str]
    fixed: frozenset[Attribute]
    services: tuple[Service, ...] = ADMIN_SERVICES


_ONLY_IN_KMS = {KeyType.ML_KEM: "ML-KEM exists in KMS only"}

PROFILES: Mapping[HsmType, Profile] = {
    HsmType.HSM1_MEDIUM: Profile(
        hsm_type=HsmType.HSM1_MEDIUM,
        keys=MAX_KEYS_HSM1,
        asymmetric_keys=MAX_KEYS_HSM1,
        users=MAX_USERS_HSM1,
        modes=(Mode.FIPS,),
        key_bans=({**_ONLY_IN_KMS, KeyType.ML_DSA: "ML-DSA exists on hsm2m.medium only"}),
        fixed=frozenset({Attribute.ID, Attribute.DERIVE, Attribute.EXTRACTABLE}),
        services=(Service.USER, Service.QUORUM),
    ),
    HsmType.HSM2M_MEDIUM: Profile(
        hsm_type=HsmType.HSM2M_MEDIUM,
        keys=MAX_KEYS,
        asymmetric_keys=MAX_ASYMMETRIC_KEYS,
        users=MAX_USERS,
        modes=(Mode.NON_FIPS, Mode.FIPS),
        key_bans=(_ONLY_IN_KMS),
        fixed=frozenset(),
    ),
}
"""User guide, "cluster-hsm-types", "cloudhsm_cli-key-attributes-table", "quorum-auth-chsm-cli-service-names"."""

FIPS_KEY_BANS: Mapping[KeyType, str] = {KeyType.EC_EDWARDS: "Ed25519 exists in non-FIPS mode only"}
"""The key types that FIPS mode lacks, each with a reason for messages."""


class TrustAnchor(NamedTuple):
    """A certificate authority, in PEM, whose client certificates the HSM trusts."""

    reference: int
    certificate: str


class QuorumValues(NamedTuple):
    """The numbers of approvals that the services of admins need; 1 for none."""

    user: int = OFF
    quorum: int = OFF
    cluster: int = OFF


_NO_APPROVALS = QuorumValues()
_TIMEOUTS = Timeouts()


class MtlsEnforcement(StrEnum):
    """The enforcement level of mutual TLS (user guide, "cloudhsm_cli-cluster-mtls-set-enforcement")."""

    NONE = "none"
    CLUSTER = "cluster"


@dataclass(frozen=True)
class Settings:
    """The settings of one HSM; mode and type never change.

    Attributes:
        clear_extraction: whether owners may read extractable keys in clear (user guide, "java-lib-configs-getencoded").
        implicit_import: whether a software key that is given to an operation is imported for it.
        audit_crypto: whether the audit log has successful uses of keys, and not only refusals.
        ecdh_without_kdf: whether ECDH may return the shared secret in clear, or omit the KDF in FIPS mode.
        weak_hash: whether ECDSA signs in FIPS mode with a hash that is weaker than the key (user guide, "ki-all").
    """

    mode: Mode = Mode.NON_FIPS
    clear_extraction: bool = False
    implicit_import: bool = True
    hsm_type: HsmType = HsmType.HSM2M_MEDIUM
    quorum_values: QuorumValues = _NO_APPROVALS
    timeouts: Timeouts = _TIMEOUTS
    trust_anchors: tuple[TrustAnchor, ...] = ()
    mtls_enforcement: MtlsEnforcement = MtlsEnforcement.NONE
    audit_crypto: bool = False
    ecdh_without_kdf: bool = False
    weak_hash: bool = False

    def without_private_keys(self) -> Settings:
        """Return the settings without the private keys that old stored anchors may hold: anybody can read them."""
        if not self.trust_anchors:
            return self
        anchors = tuple(
            anchor._replace(certificate=certificates(anchor.certificate.encode())) for anchor in self.trust_anchors
        )
        return replace(self, trust_anchors=anchors)
