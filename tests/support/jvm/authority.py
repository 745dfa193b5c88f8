"""A certificate authority for code signing keys, and keystores that trust it and nothing else."""

import datetime
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.asymmetric.types import CertificatePublicKeyTypes
from cryptography.hazmat.primitives.serialization import Encoding, PrivateFormat
from cryptography.hazmat.primitives.serialization.pkcs12 import PBES, PKCS12Certificate, serialize_java_truststore
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

_NAME = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "CA")])
_SIGNING_ONLY = x509.KeyUsage(True, *[False] * 8)  # digital_signature


@dataclass(frozen=True)
class Authority:
    """A CA: its certificate in PEM, a keystore that trusts only it, and its key."""

    certificate: Path
    trust: Path
    key: ec.EllipticCurvePrivateKey

    def sign(self, request: Path, reply: Path) -> None:
        """Certify a request for signing code."""
        wanted = x509.load_pem_x509_csr(request.read_bytes())
        assert wanted.is_signature_valid
        builder = _builder(wanted.subject, wanted.public_key()).add_extension(_SIGNING_ONLY, critical=True)
        builder = builder.add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CODE_SIGNING]), critical=False)
        reply.write_bytes(builder.sign(self.key, hashes.SHA256()).public_bytes(Encoding.PEM))


def new_authority(folder: Path, password: str) -> Authority:
    key = ec.generate_private_key(ec.SECP256R1())
    constraints = x509.BasicConstraints(ca=True, path_length=None)
    certificate = _builder(_NAME, key.public_key()).add_extension(constraints, critical=True).sign(key, hashes.SHA256())
    (folder / "ca.crt").write_bytes(certificate.public_bytes(Encoding.PEM))
    write_trust(folder / "trust.p12", password, root=certificate)
    return Authority(folder / "ca.crt", folder / "trust.p12", key)


def write_trust(file: Path, password: str, **certificates: x509.Certificate) -> None:
    """Write a keystore that trusts certificates, as keytool's ``-importcert`` does."""
    quick = PrivateFormat.PKCS12.encryption_builder().kdf_rounds(1).key_cert_algorithm(PBES.PBESv2SHA256AndAES256CBC)
    entries = [PKCS12Certificate(certificate, alias.encode()) for alias, certificate in certificates.items()]
    file.write_bytes(serialize_java_truststore(entries, quick.build(password.encode())))


def _builder(subject: x509.Name, public: CertificatePublicKeyTypes) -> x509.CertificateBuilder:
    now = datetime.datetime.now(datetime.UTC)
    validity = now - datetime.timedelta(days=1), now + datetime.timedelta(days=1000)
    return x509.CertificateBuilder(_NAME, subject, public, x509.random_serial_number(), *validity)
