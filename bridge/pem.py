"""PEM (RFC 7468): named blocks of Base64, with any other text around them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple, cast

from bridge.der import (
    RSA_ALGORITHMS,
    SEQUENCE,
    bits,
    certificate_fields,
    parts,
    split_sequences,
    tag_of,
    to_der,
    unsigned,
)
from bridge.text import ascii_text, base64_bytes

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.types import PublicKeyTypes

_BOUNDARY = re.compile(r"-----(?P<side>BEGIN|END) (?P<kind>[^-\r\n]+)-----")
_HEADERS = re.compile(r"\s*((?:[A-Za-z][A-Za-z-]*+: [^\r\n]*\s+)+)")
_ENCRYPTION = re.compile(r"\s*Proc-Type:\s*4,\s*ENCRYPTED\s*DEK-Info:\s*([\w-]+),\s*")
"""The headers of OpenSSL's old encryption up to the IV (RFC 1421, 4.6.1.1 and 4.6.1.3), also in one line."""
_IV = re.compile(r"[0-9A-Fa-f]{1,32}(?=\s)")
_ESCAPED_LINE_BREAK = re.compile(r"(?:\\r)?\\n|\\r")
CERTIFICATES = ("CERTIFICATE", "X509 CERTIFICATE")
"""The kinds of blocks that are certificates."""

REFERENCE_MARK = b"hsmbridge"
"""The start of a reference PEM's private value. The handle follows, in eight bytes."""

_PUBLIC_KEYS = ("PUBLIC KEY", "RSA PUBLIC KEY")
_HINTS = (
    ("OPENSSH", "it holds a private key of OpenSSH, whose public key `ssh-keygen -y -f FILE` prints"),
    ("PRIVATE KEY", "it holds a private key, not a public one, which `openssl pkey -in FILE -pubout` prints"),
    ("REQUEST", "it holds a certificate request, whose public key `openssl req -in FILE -noout -pubkey` prints"),
    ("PKCS7", "it holds PKCS#7, whose certificates `openssl pkcs7 -in FILE -print_certs` prints"),
)
_SSH = re.compile(rb"(?:ssh-|ecdsa-)[\w-]{1,20} AAAA\S+")
_NO_KEY = (
    "it holds no public key in PEM or DER, or a damaged one. "
    "`openssl pkey -in FILE -pubout` prints the public half of a private key, "
    "and `openssl pkcs7 -inform DER -in FILE -print_certs` the certificates of PKCS#7"
)
_CERTIFICATE_PARTS = 3  # tbsCertificate, signatureAlgorithm and signatureValue


class _NamedKey(NamedTuple):
    """A public key in DER, with the names in its certificate if it has one."""

    info: bytes
    issuer: bytes = b""
    subject: bytes = b""


@dataclass(frozen=True)
class Block:
    """A block of a ``kind`` such as ``PRIVATE KEY``; ``headers`` describe OpenSSL's old encryption, if any."""

    kind: str
    headers: str
    base64: str = field(repr=False)

    @property
    def content(self) -> bytes:
        """The bytes.

        Raises:
            ValueError: if they are not Base64. The message is a clause for the user.
        """
        try:
            return base64_bytes(self.base64)
        except ValueError:
            raise ValueError(f"the block BEGIN {self.kind} is damaged: it is not Base64") from None

    @property
    def text(self) -> str:
        """The block by itself, as OpenSSL writes it."""
        headers = f"{self.headers}\n\n" if self.headers else ""
        lines = re.sub(r".{1,64}", r"\g<0>\n", self.base64)
        return f"-----BEGIN {self.kind}-----\n{headers}{lines}-----END {self.kind}-----\n"


def blocks(data: bytes) -> Iterator[Block]:
    r"""Return the complete blocks of a file.

    The file may be in any encoding. The blocks' lines may be indented or joined, or end in ``\n`` as two
    characters, as in variables and JSON.
    """
    text = ascii_text(data)

    begin: re.Match[str] | None = None
    for line in _BOUNDARY.finditer(text):
        if line["side"] == "BEGIN":
            begin = line
        elif begin is not None and begin["kind"] == line["kind"]:
            yield _parse_block(line["kind"], text[begin.end() : line.start()])
            begin = None


def certificates(data: bytes) -> str:
    """Return a file's certificates in PEM, without anything else in the file, such as private keys."""
    return "".join(Block("CERTIFICATE", "", block.base64).text for block in blocks(data) if block.kind in CERTIFICATES)


def public_key(data: bytes) -> PublicKeyTypes:
    """Return the one public key of a file in PEM, DER, Base64 or OpenSSH's form; of a chain, that of the leaf.

    Raises:
        ValueError: if the file has none or several. The message is a clause for the user.
        UnsupportedAlgorithm: for an unknown kind of key.
    """
    # Imported here and below, because removing private keys from a text does not need it.
    from cryptography.hazmat.primitives.serialization import load_ssh_public_key

    found = list(blocks(data))
    usable = [block for block in found if block.kind in (*_PUBLIC_KEYS, *CERTIFICATES, "TRUSTED CERTIFICATE")]
    if found and not usable:
        raise ValueError(_explain_blocks(found))

    try:
        ders = [to_der(block.content) for block in usable] or split_sequences(data)
        if ders:
            first, *others = _leaf_keys(ders)
        elif lines := _SSH.findall(ascii_text(data).encode()):
            first, *others = [cast("PublicKeyTypes", load_ssh_public_key(line)) for line in lines]
        else:
            decoded = base64_bytes(ascii_text(data))
            first, *others = _leaf_keys(split_sequences(decoded))
    except ValueError, IndexError:
        raise ValueError(_NO_KEY) from None

    if any(other != first for other in others):
        raise ValueError("it holds more than one public key: save the one you mean, from BEGIN to END, in a file")
    return first


def _explain_blocks(found: list[Block]) -> str:
    """Explain, in a clause, PEM that has no public key."""
    kinds = ", ".join(dict.fromkeys(block.kind for block in found))
    for kind, hint in _HINTS:
        if kind in kinds:
            return hint
    return f"it holds no public key, but {kinds}"


def _leaf_keys(ders: list[bytes]) -> list[PublicKeyTypes]:
    """Load public keys, and those of certificates that have issued none of the others."""
    keys = [_named_key(der) for der in ders]
    issuers = {key.issuer for key in keys if key.issuer != key.subject}
    return [_load_public_key(key.info) for key in keys if key.subject not in issuers]


def _named_key(der: bytes) -> _NamedKey:
    """Read a public key or a certificate, even one that ``cryptography`` refuses."""
    if len(parts(der)) != _CERTIFICATE_PARTS:
        return _NamedKey(der)
    fields = certificate_fields(der)
    return _NamedKey(fields.subject_public_key_info, fields.issuer, fields.subject)


def _load_public_key(info: bytes) -> PublicKeyTypes:
    from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicNumbers
    from cryptography.hazmat.primitives.serialization import load_der_public_key

    algorithm, subject_public_key = parts(info)
    if not any(name in algorithm for name in RSA_ALGORITHMS) or tag_of(algorithm) != SEQUENCE:
        return load_der_public_key(info)

    # Some programs leave out the zero in front of the modulus, or the NULL behind the algorithm.
    modulus, exponent = map(unsigned, parts(bits(subject_public_key)))
    return RSAPublicNumbers(exponent, modulus).public_key()


def _parse_block(kind: str, body: str) -> Block:
    if "\\" in body:
        # Some writers of JSON escape slashes too.
        body = _ESCAPED_LINE_BREAK.sub("\n", body).replace("\\/", "/")
    if encryption := _ENCRYPTION.match(body):
        return _encrypted_block(kind, encryption[1], body[encryption.end() :])

    headers = ""
    if found := _HEADERS.match(body):
        lines = [line.strip() for line in found[1].splitlines()]
        headers = "\n".join(line for line in lines if line)
        body = body[found.end() :]
    return Block(kind, headers, "".join(body.split()))


def _encrypted_block(kind: str, cipher: str, rest: str) -> Block:
    """Return a block in OpenSSL's old encryption; ``rest`` begins with the IV."""
    if iv := _IV.match(rest):
        digits = iv.end()
    else:
        # The line breaks were removed, so only the cipher's block size shows where the IV ends.
        digits = 16 if cipher.startswith("DES") else 32

    headers = f"Proc-Type: 4,ENCRYPTED\nDEK-Info: {cipher},{rest[:digits]}"
    return Block(kind, headers, "".join(rest[digits:].split()))
