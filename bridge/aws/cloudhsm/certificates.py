"""The certificates of a cluster: how its first HSM shows that it is one, and what the customer signs.

The roots are this emulation's own and say so. Real HSMs have AWS's and their maker's.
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

from bridge.aws.cloudhsm.resource_records import invalid
from bridge.ca.certificates import private_pem
from bridge.engine.private_key_parsing import load_key_file
from bridge.engine.settings import Mode
from bridge.store.certificate_files import HARDWARE, HSM, MAKER
from bridge.store.errors import translate_errors
from bridge.store.files import make_folder, replace_file

AWS_ROOT, MAKER_ROOT = "AWS_CloudHSM_Root-G1.crt", "liquid_security_certificate.crt"
"""The files of the roots, as they are called where AWS and the maker publish theirs."""

_FROM, _UNTIL = datetime(2018, 1, 1, tzinfo=UTC), datetime(2099, 12, 31, tzinfo=UTC)
"""Whatever the clock of the service says."""


class _Authority(NamedTuple):
    name: x509.Name
    key: CertificateIssuerPrivateKeyTypes

    @classmethod
    def new(cls, name: str) -> _Authority:
        return cls(x509.Name.from_rfc4514_string(f"CN=hsmbridge {name}"), ec.generate_private_key(ec.SECP256R1()))

    def issue(self, name: x509.Name, key: CertificatePublicKeyTypes, *, ca: bool) -> str:
        certificate = (
            x509.CertificateBuilder()
            .subject_name(name)
            .issuer_name(self.name)
            .public_key(key)
            .serial_number(x509.random_serial_number())
            .not_valid_before(_FROM)
            .not_valid_after(_UNTIL)
            .add_extension(x509.BasicConstraints(ca=ca, path_length=None), critical=True)
            .sign(self.key, SHA256())
        )
        return certificate.public_bytes(Encoding.PEM).decode()


def hsm_certificates(folder: Path, key: bytes, mode: Mode) -> dict[str, str]:
    """Return the certificates of a cluster whose first HSM was just made.

    ``key`` is the cluster's private key, in PEM. The folder has the two roots, and users find their certificates there;
    it is made when it is first needed.
    """
    own = _loaded(key)
    kind = r"\, for FIPS mode" if mode is Mode.FIPS else ""
    common = f"HSM:{secrets.token_hex(16).upper()}:PARTN:1{kind}"
    name = x509.Name.from_rfc4514_string(f"CN={common},O=Marvell,L=SanJose,OU=LS2,ST=CA,C=US")
    hardware = _Authority.new("emulated hardware")
    aws, maker = (
        _root(folder / file).issue(hardware.name, hardware.key.public_key(), ca=True) for file in (AWS_ROOT, MAKER_ROOT)
    )
    request = x509.CertificateSigningRequestBuilder().subject_name(name).sign(own, SHA256())
    return {
        "ClusterCsr": request.public_bytes(Encoding.PEM).decode(),
        "HsmCertificate": hardware.issue(name, own.public_key(), ca=False),
        "AwsHardwareCertificate": aws,
        "ManufacturerHardwareCertificate": maker,
    }


def kept(folder: Path, certificates: Mapping[str, str]) -> Mapping[str, bytes]:
    """Return the files that the HSM keeps of what :func:`hsm_certificates` returned."""
    return {
        MAKER: (folder / MAKER_ROOT).read_bytes(),
        HARDWARE: certificates["ManufacturerHardwareCertificate"].encode(),
        HSM: certificates["HsmCertificate"].encode(),
    }


def signed(request: str) -> tuple[str, str]:
    """Return the certificate for a cluster's CSR, and that of the customer's CA: a new one, whose key nobody keeps."""
    customer = _Authority.new("customer")
    csr = x509.load_pem_x509_csr(request.encode())
    certificate = customer.issue(csr.subject, csr.public_key(), ca=False)
    return certificate, customer.issue(customer.name, customer.key.public_key(), ca=True)


def _root(path: Path) -> _Authority:
    if not path.exists():
        root = _Authority.new(f"emulation of {path.stem}")
        with translate_errors(path.parent):
            make_folder(path.parent)
            # The certificate comes last: without it the key counts for nothing.
            replace_file(path.with_suffix(".key"), private_pem(root.key))
            replace_file(path, root.issue(root.name, root.key.public_key(), ca=True).encode(), private=False)
    with translate_errors(path.parent):
        name = x509.load_pem_x509_certificate(path.read_bytes()).subject
        return _Authority(name, _loaded(path.with_suffix(".key").read_bytes()))


def new_key() -> bytes:
    """Return a new private key of a cluster, in PEM."""
    return private_pem(rsa.generate_private_key(65537, 2048))


def _loaded(key: bytes) -> CertificateIssuerPrivateKeyTypes:
    return cast(CertificateIssuerPrivateKeyTypes, load_key_file(key))


def require_signed(request: str, signed: str, anchor: str, now: datetime) -> None:
    """Refuse a certificate that is not the customer's for a cluster (user guide, "initialize-cluster").

    ``request`` is the cluster's CSR. ``anchor`` is the certificate of the CA that signed; those above it may follow.
    The refusal is ``CloudHsmInvalidRequestException``.
    """
    certificate, *_ = _read(signed, "SignedCert")
    chain = _read(anchor, "TrustAnchor")
    csr = x509.load_pem_x509_csr(request.encode())
    if certificate.public_key() != csr.public_key():
        raise invalid("The SignedCert is not for this cluster: it has another public key than the cluster's CSR.")
    for below, above in zip([certificate, *chain], [*chain, chain[-1]], strict=True):
        try:
            below.verify_directly_issued_by(above)
        except (ValueError, TypeError, InvalidSignature):
            raise invalid(
                "The TrustAnchor did not sign the SignedCert."
                if below is certificate
                else "The TrustAnchor is neither self-signed nor a chain that ends with a self-signed certificate."
            ) from None
    for name, each in [("SignedCert", certificate), *(("TrustAnchor", each) for each in chain)]:
        if each.not_valid_after_utc < now:
            raise invalid(f"The {name} has expired.")
    for each in chain:
        found = [extension.value for extension in each.extensions]
        if found and not any(isinstance(value, x509.BasicConstraints) and value.ca for value in found):
            raise invalid("The TrustAnchor has extensions, and no BasicConstraints among them that make it a CA.")


def _read(text: str, name: str) -> Sequence[x509.Certificate]:
    try:
        found = x509.load_pem_x509_certificates(text.encode())
        # Some fields are only read when they are asked for.
        for each in found:
            len(each.extensions)
            each.public_key()
    except (ValueError, TypeError):
        raise invalid(f"The {name} is no X.509 certificate in PEM.") from None
    return found
