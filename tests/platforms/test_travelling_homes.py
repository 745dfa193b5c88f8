"""A home that one system has made opens and signs on another."""

import base64
import json
import shutil
import sys
from pathlib import Path

import pytest

from platforms import delivery
from platforms.programs import hsmbridge

pytestmark = pytest.mark.delivery

LOGIN = {"HSMBRIDGE_ADMIN_PASSWORD": "password-of-admin", "HSM_USER": "alice", "HSM_PASSWORD": "password-of-alice"}
DATA = ("--hash-function", "sha256", "--data", base64.b64encode(b"order 1").decode())


@pytest.fixture(params=[(1, None), (3, "Schlüssel zum Haus")], ids=["plain", "sealed-cluster"])
def hsms(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch, folder: Path) -> int:
    """The number of a home's HSMs. Its login and its passphrase are in the variables."""
    count, passphrase = request.param
    for name, value in LOGIN.items():
        monkeypatch.setenv(name, value)
    if count == 1:
        monkeypatch.setenv("HSMBRIDGE_AS_AWS", "false")  # a strict cluster wants each key on two HSMs
    if passphrase is not None:
        monkeypatch.setenv("HSMBRIDGE_PASSPHRASE", passphrase)
    return count


def sign() -> str:
    answer = hsmbridge("crypto", "sign", "ecdsa", "--key-filter", "attr.label=signer", *DATA)
    return json.loads(answer.stdout)["data"]["signature"]


def verify(signature: str) -> str:
    answer = hsmbridge(
        "crypto", "verify", "ecdsa", "--key-filter", "attr.label=public", *DATA, "--signature", signature
    )
    return json.loads(answer.stdout)["data"]["message"]


def test_a_home_is_made_and_sent(folder, hsms, monkeypatch):
    parcel = folder / "parcel"
    monkeypatch.setenv("HSMBRIDGE_HOME", str(parcel / "home"))
    hsmbridge("init", "--hsms", str(hsms), "--no-keep-login")
    labels = ("--public-label", "public", "--private-label", "signer")
    usage = ("--public-attributes", "verify=true", "--private-attributes", "sign=true")
    hsmbridge("key", "generate-asymmetric-pair", "ec", "--curve", "secp256r1", *labels, *usage)
    signature = sign()
    (parcel / "signature").write_text(signature)

    assert verify(signature) == "Signature verified successfully"
    shutil.make_archive(str(delivery.FOLDER / f"homes/{hsms}-{sys.platform}"), "zip", parcel)


def test_the_homes_of_other_systems_open_and_sign(folder, hsms, monkeypatch):
    archives = [file for file in delivery.FOLDER.glob(f"homes/{hsms}-*.zip") if not file.stem.endswith(sys.platform)]
    assert archives, "No other system has sent a home."

    for archive in archives:
        parcel = folder / archive.stem
        # A zip file has no access rights, so hsmbridge must make the home private. Wine 8 always adds the parent's.
        parcel.mkdir(mode=0o700)
        shutil.unpack_archive(archive, parcel)
        monkeypatch.setenv("HSMBRIDGE_HOME", str(parcel / "home"))

        assert verify((parcel / "signature").read_text()) == "Signature verified successfully"
        assert verify(sign()) == "Signature verified successfully"
        hsmbridge("key", "generate-symmetric", "aes", "--label", "new", "--key-length-bytes", "32")
        assert hsmbridge("cluster", "list").stdout.count('"serial-number"') == hsms
