"""The types and modes of HSMs, and the keys and services that each has."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from enum import StrEnum

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.keys.attributes import Attribute, KeyType
from bridge.engine.limits import MAX_ASYMMETRIC_KEYS, MAX_KEYS, MAX_KEYS_HSM1, MAX_USERS, MAX_USERS_HSM1
from bridge.engine.model.quorum import ADMIN_SERVICES, Service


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
        fixed_on_rsa: further ones, for RSA keys.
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
    fixed_on_rsa: frozenset[Attribute] = frozenset()

    def fixed_on(self, key_type: KeyType) -> frozenset[Attribute]:
        """Return the attributes that cannot change on keys of a type."""
        if key_type is KeyType.RSA:
            return self.fixed | self.fixed_on_rsa
        return self.fixed


_ONLY_IN_KMS = {KeyType.ML_KEM: "ML-KEM exists in KMS only"}

PROFILES: Mapping[HsmType, Profile] = {
    HsmType.HSM1_MEDIUM: Profile(
        hsm_type=HsmType.HSM1_MEDIUM,
        keys=MAX_KEYS_HSM1,
        asymmetric_keys=MAX_KEYS_HSM1,
        users=MAX_USERS_HSM1,
        modes=(Mode.FIPS,),
        key_bans={**_ONLY_IN_KMS, KeyType.ML_DSA: "ML-DSA exists on hsm2m.medium only"},
        fixed=frozenset({Attribute.ID, Attribute.EXTRACTABLE}),
        fixed_on_rsa=frozenset({Attribute.DERIVE}),
        services=(Service.USER, Service.QUORUM),
    ),
    HsmType.HSM2M_MEDIUM: Profile(
        hsm_type=HsmType.HSM2M_MEDIUM,
        keys=MAX_KEYS,
        asymmetric_keys=MAX_ASYMMETRIC_KEYS,
        users=MAX_USERS,
        modes=(Mode.NON_FIPS, Mode.FIPS),
        key_bans=_ONLY_IN_KMS,
        fixed=frozenset(),
    ),
}
"""User guide, "cluster-hsm-types", "cloudhsm_cli-key-attributes-table", "quorum-auth-chsm-cli-service-names"."""

FIPS_KEY_BANS: Mapping[KeyType, str] = {KeyType.EC_EDWARDS: "Ed25519 exists in non-FIPS mode only"}
"""The key types that FIPS mode lacks, each with a reason for messages."""


def mode_of(hsm_type: HsmType, mode: Mode | None) -> Mode:
    """Return the requested mode, or the type's default for None.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the type lacks the mode.
    """
    modes = PROFILES[hsm_type].modes
    if mode is None:
        return modes[0]

    if mode not in modes:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"An HSM of the type {hsm_type} does not exist in the mode {mode}: it has {', '.join(modes)}.",
            finding=NO_FINDING,
        )
    return mode
