"""The user guide's tutorials for wrapping: each mechanism is unwrapped both outside and inside the HSM."""

import base64
import stat
from pathlib import Path

import pytest

from cli.cloudhsm_cli.shapes import AES, BASE64, IV, RSA_PRIVATE, RSA_PUBLIC, Attributes, Tutorial, key
from cli.cloudhsm_cli.tutorial_steps import _WRAPPING, HASH, KEK, OAEP, UNWRAPPED, WRAPPED, WRITTEN, unwrap_outside
from support.cli.approving import write_keys
from support.cli.openssl import openssl

WRAPPED_WITH_IV = {**_WRAPPING, "iv": IV, "wrapped_key_data": BASE64}
GCM = " --tag-length-bits 128 --aad 0x10ff"


def check_value(secret: bytes) -> str:
    """Return the check value of an AES key."""
    return f"0x{openssl('enc', '-aes-256-ecb', '-nopad', '-K', secret.hex(), data=bytes(16))[:3].hex()}"


@pytest.fixture
def wrapping(alice: Tutorial, tmp_path: Path) -> Path:
    """Create the wrapping keys ``kek`` (KEK), ``hsm-pub`` with ``hsm-priv``, and ``own``; return own's key file."""
    hsm = tmp_path / "hsm.pem"
    own = tmp_path / "own.key"
    public = write_keys(tmp_path, "own")
    pair = "key generate-asymmetric-pair rsa --public-exponent 65537 --modulus-size-bits 2048"
    alice.does(
        f"{pair} --public-label hsm-pub --private-label hsm-priv --public-attributes wrap=true "
        "--private-attributes unwrap=true",
        {
            "public_key": key(RSA_PUBLIC, "hsm-pub", {"wrap": True}),
            "private_key": key(RSA_PRIVATE, "hsm-priv", {"unwrap": True}),
        },
    )
    alice.does(f"key generate-file --encoding pem --path {hsm} --filter attr.label=hsm-pub", WRITTEN)
    encrypted = base64.b64encode(openssl("pkeyutl", "-encrypt", "-pubin", "-inkey", hsm, *OAEP, data=KEK)).decode()
    alice.does(
        f"key unwrap rsa-oaep{HASH} --filter attr.label=hsm-priv --key-type-class aes --label kek --data {encrypted} "
        "--attributes wrap=true unwrap=true",
        {"key": key(AES, "kek", {"wrap": True, "unwrap": True, "check-value": check_value(KEK), **UNWRAPPED})},
    )

    alice.does(
        f"key import pem --path {public} --label own --key-type-class rsa-public --attributes wrap=true",
        {"key": key(RSA_PUBLIC, "own", {"wrap": True, "local": False}), "message": "Successfully imported key"},
    )
    return own


KINDS = [
    ("aes-gcm", GCM, "kek", "kek", "kek"),
    ("cloudhsm-aes-gcm", GCM, "kek", "kek", "kek"),
    ("aes-no-pad", "", "kek", "kek", "kek"),
    ("aes-pkcs5-pad", "", "kek", "kek", "kek"),
    ("aes-zero-pad", "", "kek", "kek", "kek"),
    ("rsa-aes", HASH, "own", "hsm-pub", "hsm-priv"),
    ("rsa-oaep", HASH, "own", "hsm-pub", "hsm-priv"),
    ("rsa-pkcs", "", "own", "hsm-pub", "hsm-priv"),
]
"""A mechanism, its options, the wrapping key for outside, and the keys that wrap and unwrap inside."""


def test_secret_key_survives_every_mechanism(alice, wrapping, tmp_path):
    data = alice.does("key generate-symmetric aes --label data --key-length-bytes 32", {"key": key(AES, "data")})
    check = data["key"]["attributes"]["check-value"]
    file = tmp_path / "data.wrapped"
    found = set[bytes]()
    back: Attributes = {"check-value": check, "token": False, "decrypt": True, **UNWRAPPED}
    for kind, options, outside, by, unwrapping in KINDS:
        shape = WRAPPED_WITH_IV if kind == "aes-gcm" else WRAPPED
        wrap = f"key wrap {kind}{options} --payload-filter attr.label=data --wrapping-filter"
        out = alice.does(f"{wrap} attr.label={outside}", shape)
        iv = bytes.fromhex(out.get("iv", "0x").removeprefix("0x"))
        found.add(unwrap_outside(kind, base64.b64decode(out["wrapped_key_data"]), iv, wrapping))

        out = alice.does(f"{wrap} attr.label={by} --path {file}", shape)
        assert base64.b64decode(out["wrapped_key_data"]) == file.read_bytes()
        assert stat.S_IMODE(file.stat().st_mode) == 0o600
        given = f"{options} --iv {out['iv']}" if "iv" in out else options
        alice.does(
            f"key unwrap {kind}{given} --filter attr.label={unwrapping} --data-path {file} --key-type-class aes "
            "--label back --attributes decrypt=true --session",
            {"key": key(AES, "back", back)},
        )
    (secret,) = found
    assert len(secret) == 32
    assert check_value(secret) == check
