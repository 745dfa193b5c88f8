"""Options of ``key wrap`` and ``key unwrap``; test_tutorials_wrap covers each mechanism."""

import base64

import pytest
from Cryptodome.Cipher import AES

from bridge.engine import Attribute, Session
from support.cli.command import Cli

KEK = bytes(range(32))
PAYLOAD = bytes(range(100, 124))
WRAP = "key wrap {} --payload-filter attr.label=data --wrapping-filter attr.label=kek"
UNWRAP = "key unwrap {} --filter attr.label=kek --label back --key-type-class aes"


@pytest.fixture(autouse=True)
def wrapped(cli: Cli, session: Session) -> str:
    """Import the keys ``data`` and ``kek``, and return one wrapped by the other."""
    for label, value in (("data", PAYLOAD), ("kek", KEK)):
        session.import_key({Attribute.TOKEN: True, Attribute.LABEL: label, Attribute.VALUE: value})
    return cli.ok(WRAP.format("aes-zero-pad"))["wrapped_key_data"]


def test_wrapped_key_file_may_hold_base64(cli, wrapped, tmp_path):
    (tmp_path / "file").write_bytes(f"{wrapped}\r\n".encode("utf-16"))
    assert cli.ok(UNWRAP.format(f"aes-zero-pad --data-path {tmp_path}/file"))


def test_gcm_options_reach_the_hsm(cli):
    gcm = "aes-gcm --tag-length-bits 64 --aad 0x10ff"
    result = cli.ok(WRAP.format(gcm))
    data = base64.b64decode(result["wrapped_key_data"])
    cipher = AES.new(KEK, AES.MODE_GCM, nonce=bytes.fromhex(result["iv"][2:]), mac_len=8).update(b"\x10\xff")
    assert cipher.decrypt_and_verify(data[:-8], data[-8:]) == PAYLOAD
    assert cli.ok(UNWRAP.format(f"{gcm} --iv {result['iv']} --data {result['wrapped_key_data']}"))


@pytest.mark.parametrize("kind", ["generic-secret", "des3", "aes"])
def test_unwrapped_key_gets_the_named_type(cli, wrapped, kind):
    attributes = cli.ok(f"{UNWRAP.format('aes-zero-pad')} --data {wrapped} --key-type-class {kind}")["key"][
        "attributes"
    ]
    assert attributes["key-type"] == kind
    assert attributes["key-length-bytes"] == 24
    assert attributes["sign"] == (kind != "des3")


def test_invalid_options_are_refused(cli, session, wrapped):
    unwrap = UNWRAP.format("aes-zero-pad")
    for line in (WRAP.format("aes-gcm --tag-length-bits 128 --aad xyz"), WRAP.format("aes-gcm")):
        cli.usage_error(line)
    for line in (unwrap, f"{unwrap} --data AA== --data-path x"):
        assert "Give either --data or --data-path" in cli.usage_error(line)
    assert "not Base64" in cli.refused(f"{unwrap} --data ?")
    shared = "--attributes destroyable=false --share-crypto-users nobody"
    assert "no crypto-user 'nobody'" in cli.refused(f"{unwrap} --data {wrapped} {shared}")
    assert session.find({Attribute.LABEL: "back"}) == []


def test_unwrapped_key_gets_its_quorum_values(cli, wrapped):
    unwrap = UNWRAP.format(f"aes-zero-pad --data {wrapped} --manage-key-quorum-value 2 --use-key-quorum-value 2")
    assert "quorum value" in cli.refused(unwrap)
    info = cli.ok(f"{unwrap} --share-crypto-users bob")["key"]["key-info"]
    assert info["key-quorum-values"] == {"manage-key-quorum-value": 2, "use-key-quorum-value": 2}
