"""Keys, keystores and backups are recognised as the programs that make them write them."""

import base64
import os
import shutil
from pathlib import Path

import pytest

from bridge.engine import HsmError
from bridge.precious_files import Kind, kind_of, kind_of_file, refuse_same_file, refuse_to_replace
from support.cli.stock import shell
from support.paths import ROOT

pytestmark = pytest.mark.programs

MORE_FILES = """
openssl rsa -in rsa.key -traditional -outform DER -out pkcs1.der
openssl ec -in ec.key -outform DER -out sec1.der
openssl pkey -in ed.key -outform DER -out ed.der
openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES -in rsa.key -outform DER -out pkcs12-pbe.der -passout env:PASS
openssl base64 -in named.p12 -out p12.base64
openssl x509 -in rsa.pem -outform DER -out certificate.der
openssl req -in rsa.csr -outform DER -out request.der
openssl pkey -in rsa.key -pubout -out public.pem
openssl pkey -in ec.key -pubout -outform DER -out public.der
openssl crl2pkcs7 -nocrl -certfile certificates.pem -outform DER -out chain.p7b
openssl dgst -sha256 -sign ec.key -out ecdsa.sig rsa.csr
"""
KINDS = {
    Kind.KEYSTORE: "store.jks store.jceks several.p12 old.p12 legacy.p12 no-mac.p12 no-password.p12 p12.base64",
    Kind.PRIVATE_KEY: "rsa.key chain.pem encrypted.pem traditional.pem with-parameters.pem "
    "plain.der encrypted.der pkcs1.der sec1.der ed.der pkcs12-pbe.der",
    None: "rsa.pem certificates.pem rsa.csr certificate.der request.der public.pem public.der chain.p7b ecdsa.sig",
}


def test_files_of_openssl_and_the_jdk(stock, tmp_path):
    folder = Path(shutil.copytree(stock, tmp_path / "work"))
    shell(MORE_FILES, folder)

    expected = {name: kind for kind, names in KINDS.items() for name in names.split()}
    assert {name: kind_of((folder / name).read_bytes()) for name in expected} == expected


@pytest.mark.parametrize(
    "beginning",
    ["0000000200000014d66ab5ce0c39933f2c8e44e8ce8a8550", "3082028d308201cf30819506092a864886f70d01050d3081"],
    ids=["BKS", "BCFKS"],
)
def test_keystores_as_bouncy_castle_begins_them(beginning):
    assert kind_of(bytes.fromhex(beginning)) is Kind.KEYSTORE


def test_a_key_in_another_encoding_or_with_a_cut_end(stock):
    assert kind_of((stock / "rsa.key").read_text().encode("utf-16")) is Kind.PRIVATE_KEY
    assert kind_of((stock / "named.p12").read_bytes()[:100]) is Kind.KEYSTORE


def test_a_key_of_openssh_whose_comment_is_the_mark_of_a_reference():
    content = base64.b64encode(b"openssh-key-v1\0 hsmbridge\1\2")
    pem = b"-----BEGIN OPENSSH PRIVATE KEY-----\n%s\n-----END OPENSSH PRIVATE KEY-----\n" % content

    assert kind_of(pem) is Kind.PRIVATE_KEY


def test_a_json_web_key_is_precious_unless_it_is_public():
    assert kind_of(b'{"keys": [{"kty": "OKP", "x": "AA", "d": "AA"}]}') is Kind.PRIVATE_KEY
    assert kind_of(b'{"keys": [{"kty": "OKP", "x": "AA"}]}') is None


def test_the_files_of_a_home_also_as_copies(home, tmp_path):
    for name, kind in {"master.key": Kind.MASTER_KEY, "hsm.db": Kind.DATABASE}.items():
        assert kind_of_file(home / name) is kind
        assert kind_of_file(Path(shutil.copy(home / name, tmp_path / "copy"))) is kind

    (home / "hsm.db-wal").touch()
    assert kind_of_file(home / "hsm.db-wal") is Kind.DATABASE


@pytest.mark.parametrize("link", [os.symlink, os.link])
def test_a_link_hides_nothing(stock, tmp_path, link):
    file = Path(shutil.copy(stock / "store.jks", tmp_path))
    link(file, tmp_path / "link")

    with pytest.raises(HsmError, match="link is a keystore"):
        refuse_to_replace(tmp_path / "link")
    with pytest.raises(HsmError, match="--out and --in are both the file"):
        refuse_same_file("--out", tmp_path / "link", "--in", file)


def test_only_a_snapshot_replaces_its_own_kind(stock):
    backup = ROOT / "tests/cluster/backup-1"
    refuse_to_replace(backup, Kind.BACKUP)

    with pytest.raises(HsmError, match="is a backup of a cluster"):
        refuse_to_replace(backup, Kind.MASKED_KEY)
    with pytest.raises(HsmError, match="is a private key"):
        refuse_to_replace(stock / "rsa.key", Kind.PRIVATE_KEY)


def test_a_pipe_keeps_its_content(stock, tmp_path):
    key = (stock / "ec.key").read_bytes()
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)

    with open(os.open(pipe, os.O_RDWR | os.O_NONBLOCK), "r+b", buffering=0) as both_ends:
        both_ends.write(key)
        refuse_to_replace(pipe)
        refuse_same_file("--out", pipe, "--in", pipe)

        assert both_ends.read(len(key)) == key
