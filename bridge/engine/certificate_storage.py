"""Certificates that programs keep in the HSM (user guide, "pkcs11-certificate-storage"), as a session's operations."""

from __future__ import annotations

from dataclasses import replace

from bridge.engine.audit import Opcode
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.limits import MAX_CERTIFICATE_FIELD_BYTES, MAX_CERTIFICATES
from bridge.engine.objects import Certificate
from bridge.engine.session_context import Part
from bridge.engine.templates import check_label


class Certificates(Part):
    """The certificates in the HSM: anybody reads them, and every crypto user changes them."""

    def certificates(self) -> list[Certificate]:
        """Return all certificates, also without a login."""
        return list(self._hsm.certificates().values())

    def put_certificate(self, certificate: Certificate) -> int:
        """Add a certificate, or replace the one with its handle; return the handle.

        Raises ``ATTRIBUTE_VALUE_INVALID`` if a field is missing or too long, ``OBJECT_HANDLE_INVALID``, or
        ``DEVICE_MEMORY`` if there are as many as the HSM holds.
        """
        with self._context.audited(
            Opcode.MODIFY_OBJECT if certificate.handle else Opcode.CREATE_OBJECT, key=certificate.handle
        ) as entry:
            self._context.crypto_user()
            _check(certificate)
            new = certificate if certificate.handle else replace(certificate, handle=self._hsm.next_handle())
            with self._context.changing(entry) as transaction:
                there = self._hsm.certificates()
                if certificate.handle and certificate.handle not in there:
                    raise _unknown(certificate.handle)
                if not certificate.handle and len(there) >= MAX_CERTIFICATES:
                    raise HsmError(
                        ReturnCode.DEVICE_MEMORY, f"The HSM holds {MAX_CERTIFICATES} certificates: delete one."
                    )
                transaction.put(new)
            self._context.use_addition("hsm2m-only", "certificates")
            return new.handle

    def delete_certificate(self, handle: int) -> None:
        """Delete a certificate; raises ``OBJECT_HANDLE_INVALID``."""
        with self._context.audited(Opcode.TOMBSTONE_OBJECT, key=handle) as entry:
            self._context.crypto_user()
            with self._context.changing(entry) as transaction:
                certificate = self._hsm.certificates().get(handle)
                if certificate is None:
                    raise _unknown(handle)
                transaction.delete(certificate)


def _check(certificate: Certificate) -> None:
    check_label(certificate.label)
    for name in ("value", "subject"):
        if not getattr(certificate, name):
            raise HsmError(ReturnCode.TEMPLATE_INCOMPLETE, f"A certificate needs its {name.upper()}.")
    for name, most in MAX_CERTIFICATE_FIELD_BYTES.items():
        if len(getattr(certificate, name)) > most:
            raise HsmError(
                ReturnCode.ATTRIBUTE_VALUE_INVALID, f"{name.upper()} of a certificate has at most {most} bytes."
            )


def _unknown(handle: int) -> HsmError:
    return HsmError(ReturnCode.OBJECT_HANDLE_INVALID, f"There is no certificate 0x{handle:016x}.")
