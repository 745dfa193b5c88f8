"""Operations on the HSM's settings, its description, and mutual TLS (user guide, "cloudhsm_cli-cluster-mtls")."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from bridge import __version__
from bridge.der import split_sequences, to_der
from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.findings.anchors import findings_of_anchor
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.limits import MAX_TRUST_ANCHOR_BYTES, MAX_TRUST_ANCHORS
from bridge.engine.model.audit import Opcode
from bridge.engine.model.profiles import Mode
from bridge.engine.model.quorum import Approval, Service
from bridge.engine.model.settings import MtlsEnforcement, Settings, TrustAnchor
from bridge.engine.model.users import FIRST_ADMIN
from bridge.engine.operations.approvals import approve
from bridge.engine.operations.context import Part
from bridge.engine.operations.marks import operation
from bridge.engine.state.storage import Transaction
from bridge.pem import CERTIFICATES, blocks

_FIPS_STATES = {
    Mode.FIPS: "2 [FIPS mode with single factor authentication]",
    Mode.NON_FIPS: "0 [non-FIPS mode with single factor authentication]",
}


class SettingsManagement(Part):
    """Anybody may read the settings and the HSM's description, also without a login; only admins change settings.

    Only the admin named ``admin`` manages mutual TLS, with an approval if the service ``CLUSTER`` has a quorum value.
    The HSM only stores the trust anchors and the enforcement level; the TLS servers read them here.
    """

    @property
    def settings(self) -> Settings:
        """All settings, as they apply to this session."""
        return self._context.settings

    @property
    def strictness(self) -> Strictness:
        """The strict mode of this session."""
        return self._context.rules.as_aws

    def hsm_info(self) -> dict[str, object]:
        """Describe the HSM with the fields of ``cluster hsm-info``."""
        mode = self.settings.mode
        major, minor, build = __version__.split(".")
        return {
            "vendor": "hsmbridge, emulated in software",
            "model": "emulated, not validated",
            "serial-number": self._hsm.identity.hex().upper(),
            "hardware-version-major": "0",
            "hardware-version-minor": "0",
            "firmware-version-major": major,
            "firmware-version-minor": minor,
            "firmware-build-number": build,
            "firmware-id": f"hsmbridge-{__version__}",
            "fips-state": _FIPS_STATES[mode],
        }

    def hsms(self) -> list[dict[str, object]]:
        """Describe each HSM of the cluster; a single HSM is a cluster too."""
        return [self.hsm_info()]

    def token_serial(self) -> bytes:
        """Return the serial number for PKCS#11: that of the cluster's first HSM, even after that HSM is gone."""
        return self._hsm.identity

    def partial_keys(self, handles: Iterable[int]) -> list[int]:
        """Return those keys that are missing or different on some HSM."""
        return []

    def partial_users(self) -> list[str]:
        """Return the users, as ``role name``, that some HSM lacks (user guide, "cloudhsm_cli-user-list")."""
        return []

    def unequal_users(self) -> dict[str, object]:
        """Return the users, as ``role name``, that differ between HSMs, with the names of the differing fields."""
        return {}

    @operation(everywhere=True)
    def configure(
        self,
        *,
        clear_extraction: bool | None = None,
        implicit_import: bool | None = None,
        audit_crypto: bool | None = None,
        ecdh_without_kdf: bool | None = None,
        weak_hash: bool | None = None,
    ) -> Settings:
        """Change the switches of these names in :class:`Settings`; None keeps a value.

        Returns:
            All settings of the HSM, without the client's own switches.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` unless the caller is an admin.
        """
        with self._context.audit(Opcode.CONFIGURE) as entry:
            self._context.require_admin("changes the HSM's settings")
            return self._hsm.configure(
                entry,
                local=self._context.rules.local,
                clear_extraction=clear_extraction,
                implicit_import=implicit_import,
                audit_crypto=audit_crypto,
                ecdh_without_kdf=ecdh_without_kdf,
                weak_hash=weak_hash,
            )

    def trust_anchors(self) -> list[TrustAnchor]:
        """Return the certificate authorities whose client certificates are trusted."""
        return list(self.settings.trust_anchors)

    def partial_anchors(self) -> list[TrustAnchor]:
        """Return the trust anchors that some HSM lacks."""
        return []

    @operation(everywhere=True)
    def register_trust_anchor(self, certificate: bytes, approval: Approval | None = None) -> TrustAnchor:
        """Trust a certificate authority; a chain is one anchor, and private keys in the file are dropped.

        Args:
            certificate: the content of a file, in PEM or DER.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if the caller is not the admin named ``admin``, or the HSM's type lacks
                mutual TLS.
            HsmError: ``DATA_INVALID`` if it is not a certificate, or is registered already.
            HsmError: ``DATA_LEN_RANGE`` if it has more than ``MAX_TRUST_ANCHOR_BYTES`` in PEM.
            HsmError: ``DEVICE_MEMORY`` if the HSM has no room for another anchor.
        """
        with self._context.audit(Opcode.CERT_AUTH_STORE_CERT) as entry:
            self._require_mtls_admin()
            text = _parse_anchor(certificate)
            for use in findings_of_anchor(certificate, text):
                self._context.record_finding(use.name, use.detail)

            with self._context.transaction(entry) as transaction:
                anchors = self.settings.trust_anchors
                if any(anchor.certificate == text for anchor in anchors):
                    raise HsmError(ReturnCode.DATA_INVALID, "Invalid Certificate: Trust anchor already exists.")
                if len(anchors) >= MAX_TRUST_ANCHORS:
                    raise HsmError(
                        ReturnCode.DEVICE_MEMORY, "Maximum number of certificates registered.", finding="quota"
                    )

                taken = {anchor.reference for anchor in anchors}
                reference = next(number for number in range(1, MAX_TRUST_ANCHORS + 1) if number not in taken)
                anchor = TrustAnchor(reference, text)
                self._put(transaction, approval, trust_anchors=(*anchors, anchor))
            return anchor

    @operation(everywhere=True)
    def deregister_trust_anchor(self, reference: int, approval: Approval | None = None) -> None:
        """Stop trusting an authority.

        Raises:
            HsmError: ``ACTION_PROHIBITED``, as :meth:`register_trust_anchor`.
            HsmError: ``ARGUMENTS_BAD`` if no anchor has that reference.
        """
        with self._context.audit(Opcode.CERT_AUTH_REMOVE_CERT) as entry:
            self._require_mtls_admin()

            with self._context.transaction(entry) as transaction:
                anchors = self.settings.trust_anchors
                left = tuple(anchor for anchor in anchors if anchor.reference != reference)
                if left == anchors:
                    raise HsmError(
                        ReturnCode.ARGUMENTS_BAD,
                        f"There is no trust anchor 0x{reference:02x}; `cluster mtls list-trust-anchors` lists them.",
                        finding=NO_FINDING,
                    )
                self._put(transaction, approval, trust_anchors=left)

    def mtls_enforcement(self) -> MtlsEnforcement:
        """Return the enforcement level of mutual TLS."""
        return self.settings.mtls_enforcement

    @operation(everywhere=True)
    def set_mtls_enforcement(self, level: MtlsEnforcement, approval: Approval | None = None) -> None:
        """Require a client certificate from everybody, or from nobody.

        ``CLUSTER`` can only be set over mutual TLS. ``NONE`` can also be set in the HSM's own process, so that the
        home's owner gets in when no certificate works.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` for ``CLUSTER`` without a client certificate, and as
                :meth:`register_trust_anchor`.
        """
        with self._context.audit(Opcode.CERT_AUTH_SET_ENFORCEMENT) as entry:
            self._require_mtls_admin()
            if level is MtlsEnforcement.CLUSTER and not self._context.rules.door.starts_mutual_tls:
                raise HsmError(
                    ReturnCode.ACTION_PROHIBITED,
                    "Failed to set the mtls enforcement. Current connection must be mtls to set this enforcement.",
                )
            if level is MtlsEnforcement.CLUSTER and not self.settings.trust_anchors:
                self._context.record_finding("enforcement-without-anchor")

            with self._context.transaction(entry) as transaction:
                self._put(transaction, approval, mtls_enforcement=level)

    def _put(self, transaction: Transaction, approval: Approval | None, **changed: object) -> None:
        approve(self._context, transaction, approval, Service.CLUSTER)
        # The HSM's settings, not the session's: those have the client's own switches, which must not be stored.
        transaction.put(replace(self._hsm.settings, **changed))  # type: ignore[arg-type] # fields of their own types

    def _require_mtls_admin(self) -> None:
        admin = self._context.require_admin("decides about mutual TLS")
        if admin.name != FIRST_ADMIN:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED, f"Only the admin named {FIRST_ADMIN!r} decides about mutual TLS."
            )

        profile = self._hsm.profile
        if Service.CLUSTER not in profile.services:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"An HSM of the type {profile.hsm_type} has no mutual TLS of its own; an hsm2m.medium has.",
                finding="hsm2m-only",
            )

        self._context.record_finding("hsm2m-only", "cluster mtls")


def _parse_anchor(given: bytes) -> str:
    """Return the certificates of a file in PEM, without the private key that a CA's file often holds too."""
    # Imported here because it is slow and few processes need it.
    import ssl

    try:
        found = [to_der(block.content) for block in blocks(given) if block.kind in CERTIFICATES]
        if not found:
            found = split_sequences(given)
        # OpenSSL will use the anchor. It accepts old certificates that cryptography refuses.
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_verify_locations(cadata=b"".join(found))
    except ValueError, ssl.SSLError:
        raise HsmError(
            ReturnCode.DATA_INVALID,
            "Invalid Certificate: it is not an X.509 certificate in PEM. "
            "From PKCS#7, `openssl pkcs7 -in FILE -print_certs` prints the certificates.",
        ) from None

    text = "".join(map(ssl.DER_cert_to_PEM_cert, found))
    if len(text) > MAX_TRUST_ANCHOR_BYTES:
        raise HsmError(
            ReturnCode.DATA_LEN_RANGE,
            "Oversized Certificate: Certificate is too long; "
            f"it has {len(text)} bytes, and at most {MAX_TRUST_ANCHOR_BYTES} are allowed.",
            finding="quota",
        )
    return text
