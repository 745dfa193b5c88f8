"""PEM (RFC 7468): named blocks of Base64, with any other text around them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, cast

from bridge.der import RSA_ALGORITHMS, SEQUENCE, certificate_fields, octets, parts, split_sequences, to_der, unsigned
from bridge.text import base64_bytes, decode_text

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.types import PublicKeyTypes

_BOUNDARY = re.compile(r"-----(BEGIN|END) ([^-\r\n]+)-----")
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
    "it holds no public key in PEM or DER, or a damaged one. `openssl pkey -in FILE -pubout` prints the public "
    "half of a private key, and `openssl pkcs7 -inform DER -in FILE -print_certs` the certificates of PKCS#7"
)


@dataclass(frozen=True)
class Block:
    """A block of a ``kind`` such as ``PRIVATE KEY``; ``headers`` describe OpenSSL's old encryption, if any."""

    kind: str
    headers: str
    base64: str = field(repr=False)

    @property
    def content(self) -> bytes:
        """The bytes; raises ValueError if they are not Base64."""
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

    The text around them may be in any encoding. Their lines may be indented or joined, or end in ``\n`` as two
    characters, as in variables and JSON.
    """
    try:
        text = decode_text(data)
    except ValueError:
        text = data.decode("latin-1")
    begin: re.Match[str] | None = None
    for line in _BOUNDARY.finditer(text):
        if line[1] == "BEGIN":
            begin = line
        elif begin is not None and begin[2] == line[2]:
            yield _parse_block(line[2], text[begin.end() : line.start()])
            begin = None


def certificates(data: bytes) -> str:
    """Return a file's certificates in PEM, without anything else in the file, such as private keys."""
    return "".join(Block("CERTIFICATE", "", block.base64).text for block in blocks(data) if block.kind in CERTIFICATES)


def public_key(data: bytes) -> PublicKeyTypes:
    """Return the one public key of a file in PEM, DER, Base64 or OpenSSH's form; of a chain, that of the leaf.

    A file with none or several raises ValueError with a clause; an unknown kind of key, UnsupportedAlgorithm.
    """
    # Imported here and below, because removing private keys from a text does not need it.
    from cryptography.hazmat.primitives.serialization import load_ssh_public_key

    found = list(blocks(data))
    usable = [block for block in found if block.kind in (*_PUBLIC_KEYS, *CERTIFICATES, "TRUSTED CERTIFICATE")]
    if found and not usable:
        kinds = ", ".join(dict.fromkeys(block.kind for block in found))
        raise ValueError(next((why for kind, why in _HINTS if kind in kinds), f"it holds no public key, but {kinds}"))
    try:
        ders = [to_der(block.content) for block in usable] or split_sequences(data)
        lines = [] if ders else _SSH.findall(data)
        entries = [
            _names_and_key(der) for der in (ders if ders or lines else split_sequences(base64_bytes(decode_text(data))))
        ]
        issuers = {issuer for issuer, subject, _ in entries if issuer != subject}
        leaves = [_load_public_key(info) for _, subject, info in entries if subject not in issuers]
        first, *others = leaves + [load_ssh_public_key(line) for line in lines]
    except (ValueError, IndexError):
        raise ValueError(_NO_KEY) from None
    if any(other != first for other in others):
        raise ValueError("it holds more than one public key: save the one you mean, from BEGIN to END, in a file")
    return cast("PublicKeyTypes", first)


def _names_and_key(der: bytes) -> tuple[bytes, bytes, bytes]:
    """Return issuer, subject and key of a certificate, even one that ``cryptography`` refuses; a key has no names."""
    if len(parts(der)) != 3:
        return b"", b"", der
    _, issuer, _, subject, info, *_ = certificate_fields(der)
    return issuer, subject, info


def _load_public_key(info: bytes) -> PublicKeyTypes:
    from cryptography.hazmat.primitives.asymmetric.rsa import RSAPublicNumbers
    from cryptography.hazmat.primitives.serialization import load_der_public_key

    algorithm, value = parts(info)
    if not any(name in algorithm for name in RSA_ALGORITHMS) or algorithm[0] != SEQUENCE:
        return load_der_public_key(info)
    # Some programs leave out the zero in front of the modulus, or the NULL behind the algorithm.
    modulus, exponent = map(unsigned, parts(octets(value)[1:]))
    return RSAPublicNumbers(exponent, modulus).public_key()


def _parse_block(kind: str, body: str) -> Block:
    if "\\" in body:
        # Some writers of JSON escape slashes too.
        body = _ESCAPED_LINE_BREAK.sub("\n", body).replace("\\/", "/")
    if encryption := _ENCRYPTION.match(body):
        return _encrypted_block(kind, encryption[1], body[encryption.end() :])

    headers = _HEADERS.match(body)
    lines = [line.strip() for line in headers[1].splitlines()] if headers else []
    return Block(
        kind, "\n".join(line for line in lines if line), "".join(body[headers.end() if headers else 0 :].split())
    )


def _encrypted_block(kind: str, cipher: str, rest: str) -> Block:
    """Return a block in OpenSSL's old encryption; ``rest`` begins with the IV."""
    # If the line breaks were removed, only the cipher's block size shows where the IV ends.
    digits = 16 if cipher.startswith("DES") else 32
    iv = _IV.match(rest)
    end = iv.end() if iv else digits
    return Block(kind, f"Proc-Type: 4,ENCRYPTED\nDEK-Info: {cipher},{rest[:end]}", "".join(rest[end:].split()))
