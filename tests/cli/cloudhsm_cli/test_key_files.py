"""``key import`` and ``key generate-file``."""

import json
import stat
from pathlib import Path

import pytest

from bridge.pem import REFERENCE_MARK
from support.cli.command import ALICE, Cli
from support.cli.openssl import openssl

PAIR = "key generate-asymmetric-pair {} --public-label pub --private-label priv"
WRITE = "key generate-file --encoding {} --path {} --filter attr.label={}"


@pytest.fixture(autouse=True)
def in_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(("name", "kind", "key_type"), [("rsa", "rsa", "rsa"), ("ec", "ec", "ec"), ("ed", "ec", "ec")])
def test_imported_public_key_is_exported_unchanged(cli, stock, name, kind, key_type):
    openssl("pkey", "-in", stock / f"{name}.key", "-pubout", "-out", "peer.pem")
    key = cli.ok(f"key import pem --path peer.pem --label peer --key-type-class {kind}-public")["key"]
    assert key["attributes"]["class"] == "public-key"
    assert key["attributes"]["key-type"] == key_type
    cli.ok(WRITE.format("pem", "again.pem", "peer"))
    assert Path("again.pem").read_bytes() == Path("peer.pem").read_bytes()


def test_file_without_the_named_public_key_is_refused(cli, stock):
    command = "key import pem --label peer --key-type-class rsa-public --path"
    Path("text").write_text("no key")
    assert "The type of this key is EC, not RSA." in cli.refused(f"{command} {stock}/ec.pem")
    assert "no public key in PEM" in cli.refused(f"{command} text")
    assert "cannot be read" in cli.refused(f"{command} missing")


@pytest.mark.parametrize("name", ["ec", "rsa"])
def test_reference_pem_has_the_public_key_and_the_handle(cli, importer, name):
    importer.imports(f"{name}.key")
    cli.ok(WRITE.format("cloudhsm-reference-pem", "new.pem", name))
    cli.ok(WRITE.format("reference-pem", "old.pem", name))

    assert openssl("pkey", "-in", "new.pem", "-pubout") == openssl("pkey", "-in", f"{name}.key", "-pubout")
    assert Path("new.pem").read_bytes().endswith(Path("old.pem").read_bytes())
    assert stat.S_IMODE(Path("new.pem").stat().st_mode) == 0o600
    assert REFERENCE_MARK + importer.handles()[name].to_bytes(8) in openssl("pkey", "-in", "new.pem", "-outform", "DER")


def test_encoding_that_does_not_fit_the_key_is_refused(cli):
    cli.ok(PAIR.format("ml-dsa --mldsa-algorithm ML-DSA-44"))
    assert "ML-DSA keys have no reference-pem" in cli.refused(WRITE.format("reference-pem", "out", "priv"))
    assert "for private keys" in cli.refused(WRITE.format("reference-pem", "out", "pub"))
    assert "not a public key" in cli.refused(WRITE.format("pem", "out", "priv"))
    cli.usage_error("key generate-file --path out --encoding pem --all")
    cli.usage_error("key generate-file --path out --encoding pem")
    assert not Path("out").exists()


def test_ksp_references_are_written_for_all_private_keys(cli):
    references = [cli.ok(PAIR.format("ec --curve secp256r1"))["private_key"]["key-reference"] for _ in range(2)]
    cli.ok("key generate-file --encoding ksp-key-reference --path . --all")
    for reference in references:
        value = json.loads(Path(reference).read_text())
        assert value["key-reference"] == reference
        assert value["label"] == "priv"


def test_masked_object_copies_a_key_to_a_clone(cli, clone_home):
    key = cli.ok(PAIR.format("ec --curve secp256r1 --share-crypto-users bob"))["private_key"]
    cli.ok(WRITE.format("masked-object", "masked", "priv"))
    assert stat.S_IMODE(Path("masked").stat().st_mode) == 0o600
    copy = Cli(clone_home, ALICE).ok("key import masked-object --path masked")["key"]
    assert copy == {**key, "key-reference": copy["key-reference"]}
