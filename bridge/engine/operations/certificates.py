"""Operations on certificates that programs store in the HSM (user guide, "pkcs11-certificate-storage")."""

from __future__ import annotations

from dataclasses import replace

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.limits import MAX_CERTIFICATE_FIELD_BYTES, MAX_CERTIFICATES
from bridge.engine.model.audit import Opcode
from bridge.engine.model.objects import Certificate
from bridge.engine.model.templates import check_label
from bridge.engine.operations.context import Part


class Certificates(Part):
    """Anybody may read the certificates, and any crypto user may change them."""

    def certificates(self) -> list[Certificate]:
        """Return all certificates, also without a login."""
        return list(self._hsm.certificates().values())

    def put_certificate(self, certificate: Certificate) -> int:
        """Add a certificate whose handle is 0, or replace the one with its handle; return the handle.

        Raises:
            HsmError: ``TEMPLATE_INCOMPLETE`` if its value or subject is empty.
            HsmError: ``ATTRIBUTE_VALUE_INVALID`` for an invalid label, or a field that is too long.
            HsmError: ``OBJECT_HANDLE_INVALID`` if there is no certificate to replace.
            HsmError: ``DEVICE_MEMORY`` if the HSM has no room for another certificate.
        """
        is_new = not certificate.handle
        opcode = Opcode.CREATE_OBJECT if is_new else Opcode.MODIFY_OBJECT
        with self._context.audit(opcode, key=certificate.handle) as entry:
            self._context.crypto_user()
            _check(certificate)
            if is_new:
                certificate = replace(certificate, handle=self._hsm.next_handle())
                entry.set_new_certificate(certificate)

            with self._context.transaction(entry) as transaction:
                stored = self._hsm.certificates()
                if not is_new and certificate.handle not in stored:
                    raise _not_found(certificate.handle)
                if is_new and len(stored) >= MAX_CERTIFICATES:
                    raise HsmError(
                        ReturnCode.DEVICE_MEMORY,
                        f"The HSM holds {MAX_CERTIFICATES} certificates: delete one.",
                        finding="quota",
                    )
                transaction.put(certificate)

            self._context.record_finding("hsm2m-only", "certificates")
            return certificate.handle

    def delete_certificate(self, handle: int) -> None:
        """Delete a certificate.

        Raises:
            HsmError: ``OBJECT_HANDLE_INVALID`` if there is none with that handle.
        """
        with self._context.audit(Opcode.TOMBSTONE_OBJECT, key=handle) as entry:
            self._context.crypto_user()

            with self._context.transaction(entry) as transaction:
                certificate = self._hsm.certificates().get(handle)
                if certificate is None:
                    raise _not_found(handle)
                transaction.delete(certificate)


def _check(certificate: Certificate) -> None:
    check_label(certificate.label)

    for name in ("value", "subject"):
        if not getattr(certificate, name):
            raise HsmError(ReturnCode.TEMPLATE_INCOMPLETE, f"A certificate needs its {name.upper()}.")

    for name, limit in MAX_CERTIFICATE_FIELD_BYTES.items():
        if len(getattr(certificate, name)) > limit:
            raise HsmError(
                ReturnCode.ATTRIBUTE_VALUE_INVALID, f"{name.upper()} of a certificate has at most {limit} bytes."
            )


def _not_found(handle: int) -> HsmError:
    return HsmError(ReturnCode.OBJECT_HANDLE_INVALID, f"There is no certificate 0x{handle:016x}.")
