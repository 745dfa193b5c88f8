"""The settings of an HSM: its type, its mode, and the switches that a client can also bring along."""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import StrEnum
from typing import NamedTuple

from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.model.quorum import OFF, Timeouts
from bridge.pem import certificates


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


class ClientSwitches(NamedTuple):
    """The switches of :class:`Settings` that AWS's client keeps in its own configuration.

    They need no admin, because they give a crypto user nothing that AWS's client would not: a key leaves in clear only
    if its owner could wrap it.
    """

    clear_extraction: bool = False
    ecdh_without_kdf: bool = False
    weak_hash: bool = False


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

    def for_client(self, switches: ClientSwitches | None) -> Settings:
        """Return the settings that apply to a client: its own switches, if it has any, replace the HSM's."""
        if switches is None:
            return self
        return replace(self, **switches._asdict())

    def without_private_keys(self) -> Settings:
        """Return the settings without the private keys that old stored anchors may hold: anybody can read them."""
        if not self.trust_anchors:
            return self

        anchors = tuple(
            anchor._replace(certificate=certificates(anchor.certificate.encode())) for anchor in self.trust_anchors
        )
        return replace(self, trust_anchors=anchors)
