import base64
import json
from datetime import UTC, datetime

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from bridge import pem
from bridge.ca.certificates import Issuer

CONTENT = b"\xff" + bytes(range(100))
BLOCK = pem.Block("PRIVATE KEY", "", base64.b64encode(CONTENT).decode()).text
FORMS = {
    "as it is": BLOCK.encode(),
    "with a byte-order mark": BLOCK.encode("utf-8-sig"),
    "in UTF-16": BLOCK.encode("utf-16"),
    "with CRLF": BLOCK.replace("\n", "\r\n").encode(),
    "indented": BLOCK.replace("\n", "\n    ").encode(),
    "on one line": BLOCK.replace("\n", " ").encode(),
    "with typed line breaks": BLOCK.replace("\n", "\\n").encode(),
    "in JSON of PHP": json.dumps(BLOCK).replace("/", "\\/").encode(),
    "between text in a code page": b"caf\xe9\n" + BLOCK.encode() + b"\xff",
    "behind a block without an end": BLOCK[:40].encode() + BLOCK.encode(),
}


@pytest.mark.parametrize("saved", FORMS.values(), ids=FORMS)
def test_a_block_is_read_however_it_was_saved(saved):
    (block,) = pem.blocks(saved)
    assert (block.kind, block.headers, block.content, block.text) == ("PRIVATE KEY", "", CONTENT, BLOCK)


def test_headers_stay_with_their_block():
    text = BLOCK.replace("-----\n", "-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\n", 1)
    (block,) = pem.blocks(text.replace("\n", "\r\n").encode())
    assert (block.content, block.text) == (CONTENT, text)


def test_what_is_no_base64_is_named():
    (block,) = pem.blocks(BLOCK.replace("AAEC", "AA?C").replace("/wAB", "/w?B").encode())
    with pytest.raises(ValueError, match="BEGIN PRIVATE KEY is damaged: it is not Base64"):
        _ = block.content


def test_certificates_come_without_the_rest():
    old, new = (BLOCK.replace("PRIVATE KEY", kind) for kind in ("X509 CERTIFICATE", "CERTIFICATE"))
    assert pem.certificates(f"words\n{BLOCK}{old}{BLOCK}{new}".encode()) == new + new


def test_a_public_key_may_be_in_a_certificate_or_in_der():
    key = ec.generate_private_key(ec.SECP256R1())
    public = key.public_key()
    info = public.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
    for saved in (
        info,
        info.decode().encode("utf-16"),
        public.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo),
    ):
        assert pem.public_key(saved) == public
    certificate = Issuer.new(datetime.now(UTC)).issue("c", public, datetime.now(UTC))
    assert pem.public_key(certificate.public_bytes(Encoding.PEM)) == public
    with pytest.raises(ValueError, match="it holds a private key"):
        pem.public_key(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))


@pytest.mark.parametrize("saved", [b"", b"words", BLOCK.replace("PRIVATE", "PUBLIC").encode(), BLOCK[:-20].encode()])
def test_what_is_no_public_key(saved):
    with pytest.raises(ValueError, match="no public key"):
        pem.public_key(saved)
