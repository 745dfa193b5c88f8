"""``hsmbridge certificate``: certificates and signing requests for key pairs in the HSM."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, cast

import click
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey, EllipticCurvePublicKey
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey, RSAPublicKey
from cryptography.hazmat.primitives.asymmetric.types import CertificateIssuerPrivateKeyTypes
from cryptography.hazmat.primitives.hashes import SHA256, SHA384, SHA512
from cryptography.hazmat.primitives.serialization import Encoding, load_der_public_key
from cryptography.x509.oid import NameOID

from bridge.ca.alternative_names import subject_name
from bridge.ca.subjects import KEYWORDS
from bridge.cli.formats.json import reference
from bridge.cli.formats.keystore_file import stage_certificates
from bridge.cli.formats.mechanisms.signing import RAW, SIGNINGS
from bridge.cli.session.login import local_home, login_session
from bridge.cli.session.selection import connection_options
from bridge.cli.terminal.files import write
from bridge.cli.terminal.help import AS_CRYPTO_USER, environment
from bridge.cli.terminal.options import file_option, host_option, options
from bridge.cli.terminal.output_files import output_option
from bridge.engine import Attribute, HsmError, KeyInfo, ObjectClass, ReturnCode, Session
from bridge.engine.keys.material import PublicKey
from bridge.engine.keys.parameter_sets import PARAMETER_SETS
from bridge.engine.mechanisms.mldsa import require_full_ml_dsa
from bridge.engine.model.objects import describe
from bridge.importing.certificates import Certificate
from bridge.importing.entries import Source, SourceKey
from bridge.quoting import for_shell, printable, some_labels

_Hash = SHA256 | SHA384 | SHA512 | None

_MAX_LISTED = 5
_CLOCK_SKEW = timedelta(minutes=5)  # for hosts whose clock is behind

_shared_options = options(
    connection_options,
    click.option("--label", required=True, help="Label of the private key: its alias in keytool."),
    click.option("--subject", metavar="NAME", help="Subject, in the format of keytool's -dname; by default CN=LABEL."),
    host_option("For TLS: a name or address of the server; may be repeated."),
    output_option("--out", text="Write the PEM to FILE, not to standard output."),
)


@click.group(epilog=environment(*AS_CRYPTO_USER))
def certificate() -> None:
    """Make a certificate request, or a self-signed certificate, for a key pair that is in the HSM.

    Use it for a key that has no certificate yet, or whose keystore file is lost: keytool cannot do this. For the
    daemon's TLS certificates, use `hsmbridge certs`.

    Example:
      hsmbridge certificate request --label signer > signer.csr
      hsmbridge certificate self-signed --label signer --keystore keys.p12
    """


@certificate.command(epilog=environment(*AS_CRYPTO_USER))
@_shared_options
def request(label: str, subject: str | None, hosts: tuple[str, ...], out: Path | None) -> None:
    """Make a certificate request (PKCS#10, PEM) for a CA.

    The second command below adds the CA's reply to a keystore file; with --replace, it renews a certificate.

    Example:
      hsmbridge certificate request --label signer --subject "CN=signer, O=Example, C=DE" --out signer.csr
      hsmbridge import reply.pem --keystore keys.p12
    """
    builder = x509.CertificateSigningRequestBuilder().subject_name(_parse_subject(subject, label))
    if hosts:
        builder = builder.add_extension(_alternative_names(hosts), critical=False)

    with login_session() as (session, user):
        key, algorithm = _hsm_key(session, _private_key(session, user, label))
        signed = builder.sign(key, algorithm)
        _write_pem(signed, out)


@certificate.command("self-signed", epilog=environment(*AS_CRYPTO_USER, "HSMBRIDGE_KEYSTORE_PASSWORD"))
@_shared_options
@click.option("--days", type=click.IntRange(1, 36500), default=365, show_default=True, help="Days of validity.")
@file_option("--keystore", text="Add it to this CloudHSM keystore file, new or existing, and do not print it.")
@click.option("--replace", is_flag=True, help="Replace the certificate that the keystore file has for the label.")
def self_signed(
    label: str,
    subject: str | None,
    hosts: tuple[str, ...],
    out: Path | None,
    days: int,
    keystore: Path | None,
    replace: bool,
) -> None:
    """Make a self-signed certificate.

    With --keystore, keytool and jarsigner can then use the key under its label.

    Example:
      hsmbridge certificate self-signed --label signer --keystore keys.p12
      hsmbridge jarsigner -keystore keys.p12 -storetype CloudHSM app.jar signer
    """
    name = _parse_subject(subject, label)
    now = datetime.now(UTC)
    builder = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - _CLOCK_SKEW)
        .not_valid_after(now + timedelta(days=days))
    )
    if hosts:
        builder = builder.add_extension(_alternative_names(hosts), critical=False)

    with login_session() as (session, user):
        key, algorithm = _hsm_key(session, _private_key(session, user, label))
        public = key.public_key()
        identifier = x509.SubjectKeyIdentifier.from_public_key(public)
        signed = builder.public_key(public).add_extension(identifier, critical=False).sign(key, algorithm)
        if keystore is None:
            _write_pem(signed, out)
            return

        certificate = Certificate(signed.public_bytes(Encoding.DER))
        entry = SourceKey(label, Attribute.PUBLIC_KEY_INFO, certificate.public_key, (certificate,))
        with stage_certificates(keystore, Source([entry], {}), replace=replace, home=local_home()) as publish:
            if out is not None:
                _write_pem(signed, out)
            publish()

    if isinstance(public, EllipticCurvePublicKey):  # with AWS, jarsigner takes no such key
        click.echo(f"Wrote the certificate to {printable(keystore)}.")
        return

    click.echo(f"Wrote the certificate to {printable(keystore)}. Sign a jar with it:")
    click.echo(f"  hsmbridge jarsigner -keystore {for_shell(keystore)} -storetype CloudHSM app.jar {for_shell(label)}")


def _parse_subject(text: str | None, label: str) -> x509.Name:
    """Parse a name as keytool's ``-dname`` does, which accepts more than RFC 4514. The default is ``CN=label``."""
    if text is None:
        try:
            return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, label)])
        except ValueError as error:
            raise _subject_error(f"CN={label}", str(error)) from None

    # Imported late: JPype takes as long to load as the engine.
    import jpype

    from bridge.jvm.host import ensure_jvm

    ensure_jvm()
    names = jpype.JClass("java.util.HashMap")({name.dotted_string: keyword for keyword, name in KEYWORDS.items()})
    try:
        found = jpype.JClass("javax.security.auth.x500.X500Principal")(text).getName("RFC2253", names)
        return x509.Name.from_rfc4514_string(str(found) or "CN=", KEYWORDS)
    except jpype.JClass("java.lang.IllegalArgumentException"):
        raise _subject_error(text) from None
    except ValueError as error:
        raise _subject_error(text, str(error)) from None


def _subject_error(text: str, why: str = "") -> HsmError:
    subject = repr(text)
    if why:
        subject += f" ({why.rstrip('.')})"
    return HsmError(
        ReturnCode.ARGUMENTS_BAD,
        f'A certificate cannot have the subject {subject}: give one such as --subject "CN=signer, O=Example, C=DE".',
    )


def _alternative_names(hosts: tuple[str, ...]) -> x509.SubjectAlternativeName:
    return x509.SubjectAlternativeName([subject_name(host) for host in dict.fromkeys(hosts)])


def _private_key(session: Session, user: str, label: str) -> KeyInfo:
    """Return the only private key with this label.

    Raises:
        HsmError: ``OBJECT_HANDLE_INVALID`` if there is none; ``ARGUMENTS_BAD`` if there are several.
    """
    found = session.find({Attribute.LABEL: label, Attribute.CLASS: ObjectClass.PRIVATE_KEY})
    if len(found) == 1:
        return session.info(found[0])

    if found:
        names = ", ".join(describe(handle, label) for handle in found[:_MAX_LISTED])
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"{len(found)} private keys have the label {label!r}: {names}. Give one of them a unique label: "
            f"`hsmbridge key set-attribute --filter key-reference={reference(found[0])} --name label --value NEW`.",
        )

    others = session.find({Attribute.CLASS: ObjectClass.PRIVATE_KEY})
    if not others:
        raise HsmError(
            ReturnCode.OBJECT_HANDLE_INVALID,
            f"Crypto user {user!r} has no private keys: "
            "`hsmbridge keytool -genkeypair … -storetype CloudHSM` makes one, with its certificate.",
        )

    labels = sorted({str(session.info(handle).attributes[Attribute.LABEL]) for handle in others})
    why = f"No private key of crypto user {user!r} has the label {label!r}; there are {some_labels(labels)}."
    raise HsmError(ReturnCode.OBJECT_HANDLE_INVALID, why)


def _write_pem(signed: x509.Certificate | x509.CertificateSigningRequest, out: Path | None) -> None:
    pem = signed.public_bytes(Encoding.PEM)
    if out is None:
        click.echo(pem, nl=False)
    else:
        write(out, pem)


def _hash_for_curve(bits: int) -> SHA256 | SHA384 | SHA512:
    """Return a hash that is at least as strong as the curve."""
    if bits <= 256:
        return SHA256()
    if bits <= 384:
        return SHA384()
    return SHA512()


def _hsm_key(session: Session, key: KeyInfo) -> tuple[CertificateIssuerPrivateKeyTypes, _Hash]:
    """Return a key object that signs in the HSM, and a hash for it; None if its algorithm has a fixed hash."""
    public = cast(PublicKey, load_der_public_key(cast(bytes, key.attributes[Attribute.PUBLIC_KEY_INFO])))

    kind: Any
    algorithm: _Hash = None
    if isinstance(public, RSAPublicKey):
        kind = RSAPrivateKey
        mechanism = "rsa-pkcs"
        algorithm = SHA256()
        hash_names = [algorithm.name]
    elif isinstance(public, EllipticCurvePublicKey):
        kind = EllipticCurvePrivateKey
        mechanism = "ecdsa"
        algorithm = _hash_for_curve(public.key_size)
        hash_names = [algorithm.name]
    elif isinstance(public, Ed25519PublicKey):
        kind = Ed25519PrivateKey
        mechanism = "ed25519"
        hash_names = []
    else:
        require_full_ml_dsa("A certificate or a request of an ML-DSA key")
        kind = next(known.private_key for known in PARAMETER_SETS if isinstance(public, known.public_key))
        mechanism = "ml-dsa"
        hash_names = ["shake256"]

    class Key:
        """The part of a private key that the certificate builders use."""

        def public_key(self) -> PublicKey:
            return public

        def sign(self, data: bytes, *_algorithm: object) -> bytes:
            operation = SIGNINGS[mechanism].operation(data, *hash_names, RAW)
            return session.sign(key.handle, *operation)

    kind.register(Key)  # the builders detect the key type by this abstract base class
    return cast(CertificateIssuerPrivateKeyTypes, Key()), algorithm
