"""Statements of AWS's guide about keys and data that hold for hsmbridge too, and that no other test tries."""

from pathlib import Path

import pytest

from bridge.engine import Attribute
from bridge.engine.model.profiles import Mode
from bridge.store import create_home
from support.cli.command import ALICE, Cli
from support.users import PASSWORDS

PAIR = "key generate-asymmetric-pair {} --public-label new-public --private-label new"
EC = PAIR.format("ec --curve secp256r1")
ML_DSA = PAIR.format("ml-dsa --mldsa-algorithm ml-dsa-44")


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def test_data_of_any_length_is_hashed_and_signed(cli):
    cli.ok(f"{EC} --private-attributes sign=true")
    Path("large").write_bytes(bytes(100_000))
    assert cli.ok("crypto sign ecdsa --key-filter attr.label=new --hash-function sha256 --data-path large")


def test_an_imported_key_can_be_unextractable(session):
    key = session.import_key({Attribute.VALUE: bytes(32), Attribute.EXTRACTABLE: False})
    assert session.attributes(key)[Attribute.EXTRACTABLE] is False


def test_fips_mode_has_ml_dsa(tmp_path):
    users = {"admin_password": PASSWORDS["admin"], "user": "alice", "password": PASSWORDS["alice"]}
    create_home(tmp_path / "fips", mode=Mode.FIPS, **users)
    assert Cli(tmp_path / "fips", ALICE).ok(f"{ML_DSA} --session", HSMBRIDGE_AS_AWS="true")


def test_no_ml_dsa_key_is_imported_from_pem(cli):
    cli.ok(ML_DSA)
    cli.ok("key generate-file --encoding pem --path public.pem --filter attr.label=new-public")
    for kind in ("ec-public", "rsa-public"):
        assert "ML-DSA" in cli.refused(f"key import pem --path public.pem --label back --key-type-class {kind}")
