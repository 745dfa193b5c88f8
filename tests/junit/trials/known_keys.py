"""Key pairs that a trial has twice, in the HSM and in software, to compare a remedy with the library's usual way."""

from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import BestAvailableEncryption, pkcs12


def known_keys() -> dict[str, bytes]:
    """Return keystore files by their names. Each has one pair, with a chain through an intermediate CA to one root."""
    root_key, issuing_key = ec.generate_private_key(ec.SECP256R1()), ec.generate_private_key(ec.SECP256R1())
    root = _certificate("Known Root", root_key, "Known Root", root_key, is_ca=True)
    issuing = _certificate("Known Issuing", issuing_key, "Known Root", root_key, is_ca=True)

    keys = {
        "known-rsa": rsa.generate_private_key(65537, 2048),
        "known-ec": ec.generate_private_key(ec.SECP256R1()),
        "known-ec384": ec.generate_private_key(ec.SECP384R1()),
        "known-ec521": ec.generate_private_key(ec.SECP521R1()),
    }
    return {
        f"{label}.p12": pkcs12.serialize_key_and_certificates(
            label.encode(),
            key,
            _certificate(label, key, "Known Issuing", issuing_key, is_ca=False),
            [issuing, root],
            BestAvailableEncryption(b"changeit"),
        )
        for label, key in keys.items()
    }


def _certificate(subject: str, key, issuer: str, issuer_key, *, is_ca: bool) -> x509.Certificate:
    now = datetime.now(UTC)
    return (
        x509.CertificateBuilder()
        .subject_name(x509.Name.from_rfc4514_string(f"CN={subject}"))
        .issuer_name(x509.Name.from_rfc4514_string(f"CN={issuer}"))
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - timedelta(days=1))
        .not_valid_after(now + timedelta(days=1))
        .add_extension(x509.BasicConstraints(is_ca, None), critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .add_extension(x509.SubjectAlternativeName([x509.DNSName("localhost")]), critical=False)
        .sign(issuer_key, hashes.SHA256())
    )
