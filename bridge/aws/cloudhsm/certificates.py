"""A cluster's certificates: its CSR, the first HSM's certificate chain, and checks of the customer's signature.

The roots are hsmbridge's own, and their names show it. Real HSMs have roots from AWS and the manufacturer.
"""

from __future__ import annotations

import secrets
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple, cast

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.asymmetric.types import CertificateIssuerPrivateKeyTypes, CertificatePublicKeyTypes
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding

from bridge.aws.cloudhsm.model import ClusterCertificates
from bridge.aws.cloudhsm.resource_records import invalid
from bridge.ca.certificates import private_pem
from bridge.engine.keys.private_keys import load_key_file
from bridge.engine.model.profiles import Mode
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import HARDWARE, HSM, MAKER
from bridge.store.disk.private_files import make_folder, replace_file
from bridge.system.path_checks import exists

# File names of the roots, as AWS and the manufacturer publish them.
AWS_ROOT = "AWS_CloudHSM_Root-G1.crt"
MAKER_ROOT = "liquid_security_certificate.crt"

# Wide enough for any clock.
_NOT_BEFORE = datetime(2018, 1, 1, tzinfo=UTC)
_NOT_AFTER = datetime(2099, 12, 31, tzinfo=UTC)


class _Authority(NamedTuple):
    name: x509.Name
    key: CertificateIssuerPrivateKeyTypes

    @classmethod
    def new(cls, name: str) -> _Authority:
        subject = x509.Name.from_rfc4514_string(f"CN=hsmbridge {name}")
        key = ec.generate_private_key(ec.SECP256R1())
        return cls(subject, key)

    def issue(self, name: x509.Name, key: CertificatePublicKeyTypes, *, ca: bool) -> str:
        certificate = (
            x509.CertificateBuilder()
            .subject_name(name)
            .issuer_name(self.name)
            .public_key(key)
            .serial_number(x509.random_serial_number())
            .not_valid_before(_NOT_BEFORE)
            .not_valid_after(_NOT_AFTER)
            .add_extension(x509.BasicConstraints(ca=ca, path_length=None), critical=True)
            .sign(self.key, SHA256())
        )
        return certificate.public_bytes(Encoding.PEM).decode()


def hsm_certificates(folder: Path, key: bytes, mode: Mode) -> ClusterCertificates:
    """Return the certificates of a new cluster with the PEM private ``key``. ``folder`` holds the two roots."""
    cluster_key = _load_key(key)
    common = f"HSM:{secrets.token_hex(16).upper()}:PARTN:1"
    if mode is Mode.FIPS:
        common += r"\, for FIPS mode"
    name = x509.Name.from_rfc4514_string(f"CN={common},O=Marvell,L=SanJose,OU=LS2,ST=CA,C=US")

    hardware = _Authority.new("emulated hardware")
    aws_root = _load_or_create_root(folder / AWS_ROOT)
    maker_root = _load_or_create_root(folder / MAKER_ROOT)

    request = x509.CertificateSigningRequestBuilder().subject_name(name).sign(cluster_key, SHA256())
    return {
        "ClusterCsr": request.public_bytes(Encoding.PEM).decode(),
        "HsmCertificate": hardware.issue(name, cluster_key.public_key(), ca=False),
        "AwsHardwareCertificate": aws_root.issue(hardware.name, hardware.key.public_key(), ca=True),
        "ManufacturerHardwareCertificate": maker_root.issue(hardware.name, hardware.key.public_key(), ca=True),
    }


def certificate_files(folder: Path, certificates: ClusterCertificates) -> Mapping[str, bytes]:
    """Return the files in which an HSM stores the result of :func:`hsm_certificates`."""
    return {
        MAKER: (folder / MAKER_ROOT).read_bytes(),
        HARDWARE: certificates["ManufacturerHardwareCertificate"].encode(),
        HSM: certificates["HsmCertificate"].encode(),
    }


class CustomerCa(NamedTuple):
    """The CA that issues a cluster's certificate. ``chain`` is in PEM, and begins with the certificate of ``key``."""

    chain: str
    key: CertificateIssuerPrivateKeyTypes

    @classmethod
    def new(cls) -> CustomerCa:
        """Create a throwaway CA."""
        customer = _Authority.new("customer")
        return cls(customer.issue(customer.name, customer.key.public_key(), ca=True), customer.key)

    def fingerprint(self) -> str:
        """Return the SHA-256 hash of its certificate, in hexadecimal digits."""
        return self._certificate().fingerprint(SHA256()).hex()

    def sign(self, request: str) -> str:
        """Return the certificate for a cluster's CSR; both are in PEM."""
        csr = x509.load_pem_x509_csr(request.encode())
        return _Authority(self._certificate().subject, self.key).issue(csr.subject, csr.public_key(), ca=False)

    def _certificate(self) -> x509.Certificate:
        return x509.load_pem_x509_certificates(self.chain.encode())[0]


def _load_or_create_root(path: Path) -> _Authority:
    if not exists(path):
        root = _Authority.new(f"emulation of {path.stem}")
        certificate = root.issue(root.name, root.key.public_key(), ca=True)
        with translate_errors(path.parent):
            make_folder(path.parent)
            # Write the certificate last: a key without it is ignored.
            replace_file(path.with_suffix(".key"), private_pem(root.key))
            replace_file(path, certificate.encode(), private=False)

    with translate_errors(path.parent):
        name = x509.load_pem_x509_certificate(path.read_bytes()).subject
        key = _load_key(path.with_suffix(".key").read_bytes())
        return _Authority(name, key)


def new_key() -> bytes:
    """Return a new private key for a cluster, in PEM."""
    return private_pem(rsa.generate_private_key(65537, 2048))


def _load_key(key: bytes) -> CertificateIssuerPrivateKeyTypes:
    return cast(CertificateIssuerPrivateKeyTypes, load_key_file(key))


def require_signed(request: str, signed: str, anchor: str, now: datetime) -> None:
    """Refuse a certificate unless the customer's CA issued it for the CSR (user guide, "initialize-cluster").

    Args:
        anchor: the issuing CA's certificate, optionally followed by its chain.

    Raises:
        AwsError: ``CloudHsmInvalidRequestException`` if a certificate is malformed or has expired, is for another key,
            or does not lead through CAs to a self-signed one.
    """
    certificate, *_ = _parse_certificates(signed, "SignedCert")
    chain = _parse_certificates(anchor, "TrustAnchor")
    csr = x509.load_pem_x509_csr(request.encode())
    if certificate.public_key() != csr.public_key():
        raise invalid("The SignedCert is not for this cluster: its public key differs from the CSR's.")

    issuers = [*chain, chain[-1]]  # the last one signs itself
    for below, above in zip([certificate, *chain], issuers, strict=True):
        try:
            below.verify_directly_issued_by(above)
        except ValueError, TypeError, InvalidSignature:
            if below is certificate:
                raise invalid("The TrustAnchor did not sign the SignedCert.") from None
            raise invalid(
                "The TrustAnchor is neither self-signed nor a chain that ends with a self-signed certificate."
            ) from None

    if certificate.not_valid_after_utc < now:
        raise invalid("The SignedCert has expired.")
    if any(each.not_valid_after_utc < now for each in chain):
        raise invalid("The TrustAnchor has expired.")

    for each in chain:
        found = [extension.value for extension in each.extensions]
        if found and not any(isinstance(value, x509.BasicConstraints) and value.ca for value in found):
            raise invalid("The TrustAnchor has extensions, but no BasicConstraints that make it a CA.")


def _parse_certificates(text: str, name: str) -> Sequence[x509.Certificate]:
    try:
        found = x509.load_pem_x509_certificates(text.encode())
        # Some fields are parsed only on access.
        for each in found:
            len(each.extensions)
            each.public_key()
    except ValueError, TypeError:
        raise invalid(f"The {name} is not an X.509 certificate in PEM.") from None
    return found
