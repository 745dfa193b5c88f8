"""``hsmbridge update`` recognises all that earlier versions have made from a file, and adds to it."""

import json
from pathlib import Path
from shutil import unpack_archive

import pytest

from support.cli.command import run
from support.cli.stock import shell

pytestmark = pytest.mark.programs


@pytest.mark.parametrize(("version", "home"), [("0.7.0", "home"), ("0.8.0", "home"), ("0.8.0", "volume/hsmbridge")])
def test_only_the_new_lines_add_keys(tmp_path, monkeypatch, version, home):
    unpack_archive(Path(__file__).with_name(f"project-{version}.tar.gz"), tmp_path)
    monkeypatch.chdir(tmp_path)
    with Path("hsmbridge.properties").open("a") as file:
        file.write("key.new = p256\nkeystore.tls = new, receipts\n")

    data = json.loads(run(tmp_path / home, {}, "update", "--properties", "hsmbridge.properties", "--json").stdout)[
        "data"
    ]

    (keystore,) = (tmp_path / home).rglob("keystore.tls.p12")
    assert data["added"]["keys"] == ["new:Public", "new"]
    assert data["added"]["keystore.p12"] == ["new"]
    assert "CN=Receipts" in shell(f"openssl pkcs12 -in {keystore} -passin pass:keystore-password").replace(" = ", "=")
    # Some certificates of the archives expire.
    assert [each for each in data["differences"] if " ends at " not in each["message"]] == []
