"""The settings of an HSM: its type, its mode, and the switches that CloudHSM keeps in a client's configuration."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from enum import StrEnum
from types import MappingProxyType
from typing import NamedTuple

from bridge.engine.attributes import Attribute, KeyType
from bridge.engine.limits import MAX_ASYMMETRIC_KEYS, MAX_KEYS, MAX_KEYS_HSM1, MAX_USERS, MAX_USERS_HSM1
from bridge.engine.quorum import ADMIN_SERVICES, OFF, Service, Timeouts
from bridge.pem import certificates


class Mode(StrEnum):
    """The mode of an HSM, as of a CloudHSM cluster (user guide, "cluster-hsm-types"); chosen once, when it is made."""

    NON_FIPS = "non-fips"
    FIPS = "fips"


class HsmType(StrEnum):
    """The type of an HSM, as of those in a CloudHSM cluster (user guide, "hsm-types"); chosen once, when it is made."""

    HSM1_MEDIUM = "hsm1.medium"
    HSM2M_MEDIUM = "hsm2m.medium"


@dataclass(frozen=True)
class Profile:
    """The limits and rules of a type of HSM.

    Attributes:
        keys: most token keys; each half of a pair is one.
        asymmetric_keys: most halves of pairs among them.
        users: most users, admins included.
        modes: that it exists in; the first is the usual one.
        key_bans: types of key that it does not have, each with the rule as a clause for a message.
        fixed: attributes that do not change after a key was made, whatever the table says.
        services: of admins; without ``CLUSTER`` it has no mutual TLS of its own.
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

PROFILES: Mapping[HsmType, Profile] = MappingProxyType(
    {
        HsmType.HSM1_MEDIUM: Profile(
            hsm_type=HsmType.HSM1_MEDIUM,
            keys=MAX_KEYS_HSM1,
            asymmetric_keys=MAX_KEYS_HSM1,
            users=MAX_USERS_HSM1,
            modes=(Mode.FIPS,),
            key_bans=MappingProxyType({**_ONLY_IN_KMS, KeyType.ML_DSA: "ML-DSA exists on hsm2m.medium only"}),
            fixed=frozenset({Attribute.ID, Attribute.DERIVE, Attribute.EXTRACTABLE}),
            services=(Service.USER, Service.QUORUM),
        ),
        HsmType.HSM2M_MEDIUM: Profile(
            hsm_type=HsmType.HSM2M_MEDIUM,
            keys=MAX_KEYS,
            asymmetric_keys=MAX_ASYMMETRIC_KEYS,
            users=MAX_USERS,
            modes=(Mode.NON_FIPS, Mode.FIPS),
            key_bans=MappingProxyType(_ONLY_IN_KMS),
            fixed=frozenset(),
        ),
    }
)
"""What each type is (user guide, "limits", "cluster-hsm-types", "cloudhsm_cli-key-attributes-table",
"quorum-auth-chsm-cli-service-names")."""

FIPS_KEY_BANS: Mapping[KeyType, str] = MappingProxyType({KeyType.EC_EDWARDS: "Ed25519 exists in non-FIPS mode only"})
"""The types of key that FIPS mode does not have, each with the rule as a clause for a message."""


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
    """Who must show a client certificate (user guide, "cloudhsm_cli-cluster-mtls-set-enforcement")."""

    NONE = "none"
    CLUSTER = "cluster"


@dataclass(frozen=True)
class Settings:
    """The settings of one HSM.

    Attributes:
        mode: never changes.
        clear_extraction: whether owners get keys in clear whose attributes allow it (user guide,
            "java-lib-configs-getencoded").
        implicit_import: whether a key made in software that is given to an operation is imported for it.
        hsm_type: never changes.
        audit_crypto: whether uses of keys are in the audit log, and not their refusals only; a session sees a change
            when it next looks at token keys or settings.
        ecdh_without_kdf: whether ECDH gives the shared secret itself, in clear; FIPS mode has ECDH without a KDF only
            then (``configure-jce --enable-ecdh-without-kdf``).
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
        """Return the settings with nothing but certificates in their trust anchors.

        Stored anchors may hold a whole PEM file with its private key, and anybody may read settings.
        """
        if not self.trust_anchors:
            return self
        anchors = tuple(
            anchor._replace(certificate=certificates(anchor.certificate.encode())) for anchor in self.trust_anchors
        )
        return replace(self, trust_anchors=anchors)
