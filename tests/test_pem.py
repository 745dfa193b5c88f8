import base64
import json
import random
import re
import subprocess
from base64 import b64encode
from datetime import UTC, datetime
from itertools import permutations
from pathlib import Path

import pytest
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from bridge import pem
from bridge.ca.certificates import Issuer
from bridge.der import items, octets
from support.engine.odd_encodings import NULL, P256, PSS, RSA, SHORT_EC, certificate, der, in_pem, integer
from support.engine.samples import openssl, public_info, software_rsa
from support.needs import needs

CONTENT = b"\xff" + bytes(range(100))
BLOCK = pem.Block("PRIVATE KEY", "", base64.b64encode(CONTENT).decode()).text
FORMS = {
    "as it is": BLOCK.encode(),
    "with a byte-order mark": BLOCK.encode("utf-8-sig"),
    "in UTF-16": BLOCK.encode("utf-16"),
    "in UTF-16 without a byte-order mark": BLOCK.encode("utf-16-be"),
    "in UTF-32": BLOCK.encode("utf-32"),
    "appended by PowerShell": b"Our key:\n" + BLOCK.encode("utf-16-le"),
    "indented with no-break spaces": BLOCK.replace("\n", "\n\xa0").encode("cp1252"),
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
    assert block.kind == "PRIVATE KEY"
    assert block.headers == ""
    assert block.content == CONTENT
    assert block.text == BLOCK


def test_headers_stay_with_their_block():
    text = BLOCK.replace("-----\n", "-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\n", 1)
    (block,) = pem.blocks(text.replace("\n", "\r\n").encode())
    assert block.content == CONTENT
    assert block.text == text


def test_damaged_base64_is_refused():
    (block,) = pem.blocks(BLOCK.replace("AAEC", "AA?C").replace("/wAB", "/w?B").encode())
    with pytest.raises(ValueError, match="BEGIN PRIVATE KEY is damaged: it is not Base64"):
        _ = block.content


def test_certificates_are_extracted_without_private_keys():
    old, new = (BLOCK.replace("PRIVATE KEY", kind) for kind in ("X509 CERTIFICATE", "CERTIFICATE"))
    assert pem.certificates(f"words\n{BLOCK}{old}{BLOCK}{new}".encode()) == new + new


def test_a_public_key_may_be_in_a_certificate_or_in_der():
    key = ec.generate_private_key(ec.SECP256R1())
    public = key.public_key()
    info = public.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
    for saved in (info, info.decode().encode("utf-16"), public_info(public)):
        assert pem.public_key(saved) == public
    certificate = Issuer.new(datetime.now(UTC)).issue("c", public, datetime.now(UTC))
    assert pem.public_key(certificate.public_bytes(Encoding.PEM)) == public
    with pytest.raises(ValueError, match="it holds a private key"):
        pem.public_key(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))


@pytest.mark.parametrize("saved", [b"", b"words", BLOCK.replace("PRIVATE", "PUBLIC").encode(), BLOCK[:-20].encode()])
def test_file_without_a_public_key_is_refused(saved):
    with pytest.raises(ValueError, match="no public key"):
        pem.public_key(saved)


def test_old_certificates_that_cryptography_refuses_are_read():
    old = certificate(public_info(P256.public_key()))
    text = openssl("x509 -inform DER", old)
    for saved in (old, old + b"\n", text, b64encode(old), openssl("x509 -addtrust serverAuth", text)):
        assert pem.public_key(saved) == P256.public_key()


def test_unusual_encodings_of_rsa_keys_are_read():
    public = software_rsa().public_key()
    negative = der(0x30, der(2, public.public_numbers().n.to_bytes(256)), integer(65537))
    for algorithm in (RSA + NULL, RSA, PSS):
        info = der(0x30, der(0x30, algorithm), der(3, b"\0", negative))
        modulus = openssl("x509 -inform DER -noout -modulus", certificate(info))
        assert modulus == b"Modulus=%X\n" % public.public_numbers().n
        assert pem.public_key(info) == pem.public_key(certificate(info)) == public
    for encoding in (Encoding.PEM, Encoding.DER):
        assert pem.public_key(public.public_bytes(encoding, PublicFormat.PKCS1)) == public


def test_two_public_keys_are_refused_and_a_chain_means_its_leaf():
    keys = [ec.derive_private_key(number, ec.SECP256R1()).public_key() for number in (2, 3, 4)]
    one, two, three = map(public_info, keys)
    chain = [certificate(one, "leaf", "ca"), certificate(two, "ca", "root"), certificate(three, "root", "root")]
    for order in permutations(chain):
        assert pem.public_key(b"".join(in_pem("CERTIFICATE", each) for each in order)) == keys[0]
    first = in_pem("PUBLIC KEY", one)
    assert pem.public_key(first + first + in_pem("CERTIFICATE", chain[0])) == keys[0]
    for saved in (
        first + in_pem("PUBLIC KEY", two),
        first + in_pem("CERTIFICATE", chain[2]),
        first + software_rsa().public_key().public_bytes(Encoding.PEM, PublicFormat.PKCS1),
        in_pem("CERTIFICATE", certificate(one)) + in_pem("CERTIFICATE", certificate(two)),
        one + two,
        b"\n".join(key.public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH) for key in keys),
    ):
        with pytest.raises(ValueError, match="more than one public key"):
            pem.public_key(saved)


def follow_advice(saved: bytes, number: int, folder: Path) -> bytes:
    """Run one of the commands that the refusal of a file names, and return its output."""
    with pytest.raises(ValueError, match="it holds") as refusal:
        pem.public_key(saved)
    command = re.findall("`(.*?)`", str(refusal.value))[number]

    file = folder / "FILE"
    file.touch(0o600)
    file.write_bytes(saved)
    return subprocess.run(command.split(), cwd=folder, capture_output=True, check=True).stdout


def test_the_command_in_a_refusal_makes_the_file_readable(tmp_path):
    key = P256.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    chain = tmp_path / "chain"
    chain.write_bytes(in_pem("CERTIFICATE", certificate(public_info(P256.public_key()))))
    for saved, number in (
        (key, 0),
        (SHORT_EC, 0),
        (openssl("req -new -key /dev/stdin -subj /CN=a", key), 0),
        (openssl(f"crl2pkcs7 -nocrl -certfile {chain}", b""), 0),
        (openssl(f"crl2pkcs7 -nocrl -certfile {chain} -outform DER", b""), 1),
    ):
        assert pem.public_key(follow_advice(saved, number, tmp_path)) == P256.public_key()


def test_a_private_key_of_openssh_is_refused_with_a_command():
    with pytest.raises(ValueError, match="it holds a private key of OpenSSH, whose public key `ssh-keygen "):
        pem.public_key(P256.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()))


@needs("ssh-keygen")
def test_the_command_for_a_private_key_of_openssh_makes_it_readable(tmp_path):
    saved = P256.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption())
    assert pem.public_key(follow_advice(saved, 0, tmp_path)) == P256.public_key()


def damaged_public_keys():
    chance = random.Random(3)
    for key in (P256, software_rsa()):
        for whole in (public_info(key.public_key()), certificate(public_info(key.public_key()))):
            for at in range(len(whole)):
                yield whole[:at] + chance.randbytes(chance.randrange(3)) + whole[at + 1 :]


def test_a_damaged_public_key_is_refused_with_a_reason():
    damaged = list(damaged_public_keys())
    reasons = []
    for data in damaged:
        try:
            pem.public_key(data)
        except ValueError as refusal:
            reasons.append(str(refusal))
        except UnsupportedAlgorithm:
            continue  # the damage has named another algorithm

    # Most changes of a number or a signature leave a key, but those of the length do not.
    assert len(reasons) > len(damaged) / 2
    assert all(reason.startswith("it holds no public key in PEM or DER, or a damaged one.") for reason in reasons)


@pytest.mark.parametrize(("read", "value"), [(octets, b"\x04\x02ab"), (items, b"\x30\x02\x05\x00")])
def test_der_that_is_cut_off_or_has_trailing_bytes_is_refused(read, value):
    assert read(value)
    for wrong in (value[:-1], value + b"\0"):
        with pytest.raises(ValueError, match="cut off"):
            read(wrong)
