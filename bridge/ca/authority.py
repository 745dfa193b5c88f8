"""The private CA of a home, in its folder ``certs``: the certificates of the server and of clients, and revocation.

    ca.crt  ca.key          the CA
    server.crt  server.key  the server's certificate
    crl.pem                 the certificates that were revoked, signed by the CA
    issued/SERIAL.crt       every client certificate that the CA issued
    clients/NAME/           a client's client.crt, client.key and ca.crt, unless --out names another folder

Private keys are in PKCS#8, PEM, and every file has the mode 0600.
"""

from __future__ import annotations

import errno
import os
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding
from cryptography.x509.oid import NameOID

from bridge.ca.alternative_names import subject_names
from bridge.ca.certificates import Issuer, new_key, private_pem
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.keys.private_keys import load_key_file
from bridge.pem import blocks, certificates
from bridge.store.disk.layout import CA, REVOKED, SERVER, SERVER_KEY
from bridge.store.disk.private_files import draft_folder, make_folder, replace_file, require_private, sync, write_new
from bridge.system.files import make_private_folder, replace
from bridge.system.path_checks import is_dir

CLIENT = "client.crt"
CLIENT_KEY = "client.key"
_CA_KEY = "ca.key"
_ISSUED = "issued"
_CLIENTS = "clients"
_SERVER_NAME = "hsmbridge"


_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9._-]{0,63}")


@dataclass(frozen=True)
class Client:
    """A client certificate that the CA issued; serial number and SHA-256 fingerprint are in hexadecimal digits."""

    name: str
    serial: str
    fingerprint: str
    expires: datetime
    revoked: datetime | None


@dataclass(frozen=True)
class Authority:
    """The CA of a home. Methods raise ``TOKEN_NOT_PRESENT`` without one, ``DEVICE_ERROR`` if damaged, or OSError."""

    folder: Path

    def create(self, hosts: Sequence[str], now: datetime) -> x509.Certificate:
        """Create the CA and return the server's certificate.

        Raises:
            HsmError: ``ACTION_PROHIBITED`` if there is a CA, ``ARGUMENTS_BAD`` for an invalid host.
        """
        names = subject_names(hosts)
        if os.path.lexists(self.folder):
            raise self._exists_error()

        issuer = Issuer.new(now)
        key = new_key()
        certificate = issuer.issue(_SERVER_NAME, key.public_key(), now, names)

        with draft_folder(self.folder) as draft:
            write_new(draft / _CA_KEY, private_pem(issuer.key))
            write_new(draft / CA, issuer.certificate.public_bytes(Encoding.PEM))
            write_new(draft / SERVER_KEY, private_pem(key))
            write_new(draft / SERVER, certificate.public_bytes(Encoding.PEM))
            write_new(draft / REVOKED, issuer.revocations(None, (), now).public_bytes(Encoding.PEM))
            for name in (_ISSUED, _CLIENTS):
                make_private_folder(draft / name)
            sync(draft)

            try:
                replace(draft, self.folder)
            except OSError as error:
                if error.errno in (errno.EEXIST, errno.ENOTEMPTY, errno.ENOTDIR):
                    raise self._exists_error() from None
                raise

        sync(self.folder.parent)
        return certificate

    def renew(self, hosts: Sequence[str], now: datetime) -> x509.Certificate:
        """Issue a new server certificate for the old key; without ``hosts``, for the old hosts.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` for an invalid host.
        """
        with self._lock():
            if hosts:
                names = subject_names(hosts)
            else:
                names = self._certificate(SERVER).extensions.get_extension_for_class(x509.SubjectAlternativeName).value

            certificate = self._issuer().issue(_SERVER_NAME, self._key(SERVER_KEY).public_key(), now, names)
            replace_file(self.folder / SERVER, certificate.public_bytes(Encoding.PEM))
            return certificate

    def issue(self, name: str, out: Path | None, now: datetime) -> tuple[Client, Path]:
        """Write a new client's files into ``out`` or ``clients/NAME``; return its certificate and that folder.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if the name is invalid or in use, ``ACTION_PROHIBITED`` if one of the files
                exists, ``FUNCTION_FAILED`` if the folder cannot be written.
        """
        if not _NAME.fullmatch(name):
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"{name!r} is not a valid client name: "
                "use 1 to 64 letters, digits, '.', '_' and '-', of which the first is neither '.' nor '-'.",
            )

        with self._lock():
            self._require_unused(name, now)
            key = new_key()
            certificate = self._issuer().issue(name, key.public_key(), now)

            # Write the record first: a certificate without one could not be revoked.
            record = self.folder / _ISSUED / f"{certificate.serial_number:x}.crt"
            write_new(record, certificate.public_bytes(Encoding.PEM))
            sync(record.parent)

            folder = out or self.folder / _CLIENTS / name
            # The certificate only: the file may also hold the CA's private key.
            ca = certificates((self.folder / CA).read_bytes()).encode()
            files = {CLIENT_KEY: private_pem(key), CLIENT: certificate.public_bytes(Encoding.PEM), CA: ca}
            try:
                _write_all(folder, files)
            except HsmError:
                record.unlink()
                raise
            return _describe(certificate, {}), folder

    def clients(self) -> list[Client]:
        """Return every client certificate that the CA issued, sorted by name and expiry."""
        revoked = {entry.serial_number: entry.revocation_date_utc for entry in self._revocation_list()}
        records = (self.folder / _ISSUED).glob("*.crt")
        found = [_describe(_load(record, x509.load_pem_x509_certificate), revoked) for record in records]
        return sorted(found, key=lambda client: (client.name, client.expires))

    def revoke(self, name: str, now: datetime) -> list[Client]:
        """Revoke a client's certificates, and return them; the server refuses them from the next handshake on.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if there is no such client, or all its certificates are revoked.
        """
        with self._lock():
            certificates_of_client = [client for client in self.clients() if client.name == name]
            if not certificates_of_client:
                raise HsmError(
                    ReturnCode.ARGUMENTS_BAD, f"There is no client {name!r}: `hsmbridge certs list` lists the clients."
                )
            wanted = {client.serial for client in certificates_of_client if client.revoked is None}
            if not wanted:
                raise HsmError(ReturnCode.ARGUMENTS_BAD, f"The certificate of the client {name!r} is revoked already.")

            serials = [int(serial, 16) for serial in sorted(wanted)]
            revoked = self._issuer().revocations(self._revocation_list(), serials, now)
            replace_file(self.folder / REVOKED, revoked.public_bytes(Encoding.PEM))
            return [client for client in self.clients() if client.serial in wanted]

    def _require_unused(self, name: str, now: datetime) -> None:
        for client in self.clients():
            if client.name == name and client.revoked is None and client.expires > now:
                raise HsmError(
                    ReturnCode.ARGUMENTS_BAD,
                    f"The client {name!r} has a certificate already, of serial number {client.serial}: "
                    f"choose another name, or revoke that one with `hsmbridge certs revoke {name}`.",
                )

    def _issuer(self) -> Issuer:
        return Issuer(self._certificate(CA), self._key(_CA_KEY))

    def _certificate(self, name: str) -> x509.Certificate:
        return _load(self.folder / name, x509.load_pem_x509_certificate)

    def _key(self, name: str) -> ec.EllipticCurvePrivateKey:
        require_private(self.folder / name)
        key = _load(self.folder / name, load_key_file)
        if not isinstance(key, ec.EllipticCurvePrivateKey):
            raise HsmError(
                ReturnCode.DEVICE_ERROR, f"{self.folder / name} is not the original EC key: restore that key."
            )
        return key

    def _revocation_list(self) -> x509.CertificateRevocationList:
        self._require_exists()
        return _load(self.folder / REVOKED, x509.load_pem_x509_crl)

    def _lock(self) -> InterProcessLock:
        self._require_exists()
        return InterProcessLock(self.folder)

    def _require_exists(self) -> None:
        if not is_dir(self.folder):
            raise HsmError(
                ReturnCode.TOKEN_NOT_PRESENT,
                f"There are no certificates in {self.folder}: make them with `hsmbridge certs create`.",
            )

    def _exists_error(self) -> HsmError:
        return HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"There is a CA in {self.folder} already, and under a new one its clients would no longer get in: "
            "`hsmbridge certs renew` gives the server a new certificate; for a new CA, move that folder away yourself.",
        )


def _describe(certificate: x509.Certificate, revoked: Mapping[int, datetime]) -> Client:
    (name,) = certificate.subject.get_attributes_for_oid(NameOID.COMMON_NAME)
    return Client(
        name=str(name.value),
        serial=f"{certificate.serial_number:x}",
        fingerprint=certificate.fingerprint(SHA256()).hex(),
        expires=certificate.not_valid_after_utc,
        revoked=revoked.get(certificate.serial_number),
    )


def _load[T](path: Path, load: Callable[[bytes], T]) -> T:
    """Parse a PEM file of the CA, ignoring any text around its blocks."""
    try:
        pem = "".join(block.text for block in blocks(path.read_bytes()))
        return load(pem.encode())
    except ValueError, TypeError:
        raise HsmError(
            ReturnCode.DEVICE_ERROR,
            f"{path} is damaged: restore it from a copy of the home, "
            "or move the CA's folder away and make a new CA with `hsmbridge certs create`.",
        ) from None


def _write_all(folder: Path, files: Mapping[str, bytes]) -> None:
    """Create all files or none.

    Raises:
        HsmError: ``ACTION_PROHIBITED`` if one exists, ``FUNCTION_FAILED`` for other errors.
    """
    written: list[Path] = []
    try:
        make_folder(folder)
        for name, content in files.items():
            write_new(folder / name, content)
            written.append(folder / name)
        sync(folder)
    except OSError as error:
        for path in written:
            path.unlink(missing_ok=True)

        if isinstance(error, FileExistsError):
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"{error.filename} exists already and is not overwritten: "
                "choose another folder with --out, or move it away.",
            ) from None
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"The folder {folder} cannot be written ({error.strerror}): choose another with --out.",
        ) from None
