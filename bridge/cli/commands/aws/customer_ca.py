"""Read the test CA of ``hsmbridge aws --ready``, and refuse one that clients would not accept."""

from __future__ import annotations

import errno
import os
import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from itertools import pairwise

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.hazmat.primitives.serialization import Encoding
from cryptography.x509.oid import ExtendedKeyUsageOID, PublicKeyAlgorithmOID

from bridge.aws.cloudhsm.certificates import CustomerCa
from bridge.engine import HsmError, ReturnCode
from bridge.engine.keys.private_keys import UnusableKey, load_key_file
from bridge.engine.limits import MIN_RSA_BITS
from bridge.pem import blocks, certificates
from bridge.quoting import printable
from bridge.text import absolute_path, base64_bytes, file_bytes, strip_bom_and_newline

_CERTIFICATE_OPTION = "--ca-cert (HSMBRIDGE_CA_CERT)"
_KEY_OPTION = "--ca-key (HSMBRIDGE_CA_KEY)"
_NEW_CA = (
    "This makes a test CA: "
    "`openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=test-ca -keyout test-ca.key -out test-ca.crt`."
)

_BASE64 = re.compile(r"[A-Za-z0-9+/=\s]{60,}")
_MAX_MISSING_PATH = 150  # the shortest key, P-256 in Base64, has 164 characters
_CURVES = (ec.SECP256R1, ec.SECP384R1, ec.SECP521R1)  # those that both the JDK and OpenSSL verify
_CLOCK_SKEW = timedelta(minutes=5)  # between a container's machine and the one that has just made the CA

_Key = rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey


@dataclass(frozen=True)
class _Input:
    """The content that an option gives. ``name`` is for messages, and never has any of the content."""

    name: str
    data: bytes = field(repr=False)

    def error(self, problem: str) -> HsmError:
        return HsmError(ReturnCode.ARGUMENTS_BAD, f"{self.name} {problem}")


def read_customer_ca(certificate: str | None, key: str | None) -> CustomerCa | None:
    """Return the CA that the options give; None if neither is set.

    Each is the path of a file in PEM or DER, or such a file's content in PEM or Base64. One is enough if it has both.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if they cannot be read, do not belong together, or are no CA that clients accept.
    """
    options = ((_CERTIFICATE_OPTION, certificate), (_KEY_OPTION, key))
    inputs = [_read(option, value) for option, value in options if value and value.strip()]
    if not inputs:
        return None

    with_certificate = inputs[0]
    with_key = inputs[-1]
    found = _certificates(with_certificate)
    private_key = _private_key(with_key)

    own = next((each for each in found if each.public_key() == private_key.public_key()), None)
    if own is None:
        raise with_key.error(f"is not the key of the certificate. Name both files of the same CA. {_NEW_CA}")

    chain = _chain(own, found, with_certificate)
    for each in chain:
        if flaw := _flaw(each):
            raise with_certificate.error(f"has a certificate that {flaw}. {_NEW_CA}")
    return CustomerCa("".join(each.public_bytes(Encoding.PEM).decode() for each in chain), private_key)


def _read(option: str, value: str) -> _Input:
    value = strip_bom_and_newline(value)
    if not os.path.lexists(value):
        value = value.strip("\"'")  # `docker run --env-file` keeps quotes

    is_content = "-----" in value or "\n" in value.strip() or _BASE64.fullmatch(value)
    # A path would be shown in messages, so a long value that names no file is never taken for one.
    if (is_content or len(value) > _MAX_MISSING_PATH) and not os.path.lexists(value):
        return _Input(f"The value of {option}", _decode(value))

    path = absolute_path(value)
    name = f"The file {printable(path)} of {option}"
    try:
        return _Input(name, file_bytes(path))
    except OSError as error:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{name} cannot be read: {error.strerror}.{_hint(error)}") from None


def _decode(value: str) -> bytes:
    with suppress(ValueError):
        return base64_bytes(value)
    return os.fsencode(value)


def _hint(error: OSError) -> str:
    if error.errno == errno.EACCES and hasattr(os, "geteuid"):
        return (
            f" This runs as user {os.geteuid()}. The key is only for tests, so `chmod a+r` its file; "
            "or put the file's content into the variable."
        )
    if error.errno == errno.EISDIR:
        return f" Docker creates a folder if the file to mount is missing: remove that folder. {_NEW_CA}"
    return ""


def _certificates(given: _Input) -> list[x509.Certificate]:
    try:
        if text := certificates(given.data):
            found = x509.load_pem_x509_certificates(text.encode())
        else:
            found = [x509.load_der_x509_certificate(given.data)]

        # Some fields are parsed only on access.
        for each in found:
            len(each.extensions)
            each.public_key()
    except ValueError, UnsupportedAlgorithm, x509.InvalidVersion, x509.DuplicateExtension:
        remedy = f"Name the CA's certificate in {_CERTIFICATE_OPTION}, and its private key in {_KEY_OPTION}."
        raise given.error(f"has no certificate in PEM or DER, or a damaged one. {remedy}") from None
    return found


def _private_key(given: _Input) -> _Key:
    if any("ENCRYPTED" in block.kind + block.headers for block in blocks(given.data)):
        raise given.error("has a key with a password. `openssl pkey -in FILE -out test-ca.key` saves it without one.")

    unsupported = f"has a key that is neither RSA of {MIN_RSA_BITS} bits or more, nor P-256, P-384 or P-521. {_NEW_CA}"
    try:
        key = load_key_file(given.data)
        if isinstance(key, rsa.RSAPrivateKey):
            key = key.private_numbers().private_key()  # this tests the numbers
    except UnusableKey as error:
        raise given.error(f"cannot be used. {error}") from None
    except UnsupportedAlgorithm:
        raise given.error(unsupported) from None
    except ValueError:
        raise given.error(
            "has no private key in PEM or DER without a password, or a damaged one. The CA must sign the cluster's "
            f"certificate, so name its key in {_KEY_OPTION}. Never use production's. {_NEW_CA}"
        ) from None

    if isinstance(key, rsa.RSAPrivateKey) and key.key_size >= MIN_RSA_BITS:
        return key
    if isinstance(key, ec.EllipticCurvePrivateKey) and isinstance(key.curve, _CURVES):
        return key
    raise given.error(unsupported)


def _chain(own: x509.Certificate, found: Sequence[x509.Certificate], given: _Input) -> list[x509.Certificate]:
    """Return the CA's certificate and its issuers, up to a self-signed one, as InitializeCluster takes them."""
    chain = [own]
    while chain[-1].issuer != chain[-1].subject:
        issuer = next((each for each in found if each.subject == chain[-1].issuer and each not in chain), None)
        if issuer is None:
            raise given.error(f"has a certificate that is not self-signed: add those of its issuers. {_NEW_CA}")
        chain.append(issuer)

    try:
        for below, above in pairwise([*chain, chain[-1]]):
            below.verify_directly_issued_by(above)
    except ValueError, TypeError, InvalidSignature, UnsupportedAlgorithm:
        raise given.error(f"has a certificate whose signature is wrong, or uses SHA-1 or MD5. {_NEW_CA}") from None
    return chain


def _flaw(certificate: x509.Certificate) -> str | None:
    """Return why clients would refuse a CA's certificate, as the rest of a sentence; None if they accept it."""
    now = datetime.now(UTC)
    if certificate.not_valid_after_utc < now:
        return f"expired on {certificate.not_valid_after_utc:%Y-%m-%d}"
    if certificate.not_valid_before_utc > now + _CLOCK_SKEW:
        return f"is not valid before {certificate.not_valid_before_utc:%Y-%m-%d %H:%M} UTC"
    if certificate.public_key_algorithm_oid == PublicKeyAlgorithmOID.RSASSA_PSS:
        return "has a key for RSA-PSS only"

    # A certificate of version 1 has no extensions, and counts as a CA's.
    extensions = [extension.value for extension in certificate.extensions]
    if extensions and not any(isinstance(each, x509.BasicConstraints) and each.ca for each in extensions):
        return "is not a CA's: it lacks CA:TRUE in basicConstraints"

    for each in extensions:
        if isinstance(each, x509.KeyUsage) and not each.key_cert_sign:
            return "may not sign certificates: it lacks keyCertSign in keyUsage"
        if isinstance(each, x509.ExtendedKeyUsage) and ExtendedKeyUsageOID.SERVER_AUTH not in each:
            return "is not for servers: it lacks serverAuth in extendedKeyUsage"
    return None
