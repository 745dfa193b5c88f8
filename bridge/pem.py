"""PEM (RFC 7468): Base64 between two lines that name it, with any other text before, between and behind the blocks."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from bridge.text import base64_bytes, decoded

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.types import PublicKeyTypes

_BOUNDARY = re.compile(r"-----(BEGIN|END) ([^-\r\n]+)-----")
_HEADERS = re.compile(r"\s*((?:[A-Za-z][A-Za-z-]*+: [^\r\n]*\s+)+)")
_LINE_BREAK_AS_TYPED = re.compile(r"(?:\\r)?\\n|\\r")
CERTIFICATES = ("CERTIFICATE", "X509 CERTIFICATE")
"""The kinds of blocks that are certificates."""

_PUBLIC_KEYS = ("PUBLIC KEY", "RSA PUBLIC KEY")


@dataclass(frozen=True)
class Block:
    """One block, of a ``kind`` such as ``PRIVATE KEY``, with its Base64 on one line.

    ``headers`` say how it is encrypted, in OpenSSL's old form; usually there are none.
    """

    kind: str
    headers: str
    base64: str = field(repr=False)

    @property
    def content(self) -> bytes:
        """The bytes; raises ValueError with a clause if they are not in Base64."""
        try:
            return base64_bytes(self.base64)
        except ValueError:
            raise ValueError(f"what stands under BEGIN {self.kind} is damaged: it is not Base64") from None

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
        text = decoded(data)
    except ValueError:
        text = data.decode("latin-1")
    begin: re.Match[str] | None = None
    for line in _BOUNDARY.finditer(text):
        if line[1] == "BEGIN":
            begin = line
        elif begin is not None and begin[2] == line[2]:
            yield _block(line[2], text[begin.end() : line.start()])
            begin = None


def certificates(data: bytes) -> str:
    """Return a file's certificates in PEM, without anything else in the file, such as private keys."""
    return "".join(Block("CERTIFICATE", "", block.base64).text for block in blocks(data) if block.kind in CERTIFICATES)


def public_key(data: bytes) -> PublicKeyTypes:
    """Return the public key of a file, which is in PEM, DER or a certificate.

    A file without one raises ValueError with a clause; an unknown kind of key, UnsupportedAlgorithm.
    """
    # Imported here, because who only removes private keys from a text does not need them.
    from cryptography.hazmat.primitives.serialization import load_der_public_key, load_pem_public_key
    from cryptography.x509 import load_pem_x509_certificate

    found = {block.kind: block.text.encode() for block in blocks(data)}
    try:
        for kind, text in found.items():
            if kind in _PUBLIC_KEYS:
                return load_pem_public_key(text)
            if kind in CERTIFICATES:
                return load_pem_x509_certificate(text).public_key()
        if not found:
            return load_der_public_key(data)
    except ValueError:
        raise ValueError("it holds no public key in PEM, or a damaged one") from None
    if any(kind.endswith("PRIVATE KEY") for kind in found):
        raise ValueError("it holds a private key, not a public one, which `openssl pkey -in FILE -pubout` prints")
    raise ValueError(f"it holds no public key, but {', '.join(found)}")


def _block(kind: str, body: str) -> Block:
    if "\\" in body:
        # Some writers of JSON escape slashes too.
        body = _LINE_BREAK_AS_TYPED.sub("\n", body).replace("\\/", "/")
    headers = _HEADERS.match(body)
    lines = [line.strip() for line in headers[1].splitlines()] if headers else []
    return Block(
        kind, "\n".join(line for line in lines if line), "".join(body[headers.end() if headers else 0 :].split())
    )
