"""What a test and the report know about the keys that were used."""

import json

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode
from bridge.engine.findings.earlier_places import place_in
from bridge.production.report_text import lines
from bridge.testing.hsm import TemporaryHsm
from support.engine.samples import new_aes, refused


@pytest.fixture
def hsm(tmp_path):
    owner = {"key-owners": [{"username": "web"}]}
    aes = {"key-type": "aes", "key-length-bytes": 32, "sign": True}
    keys = [{"attributes": {**aes, "label": label}, "key-info": owner} for label in ("orders", "cards", "tokens")]
    (tmp_path / "keys.json").write_text(json.dumps({"matched_keys": keys}))
    with TemporaryHsm(twin=[tmp_path / "keys.json"], mode="fips", as_aws=False, fail_on="never") as temporary:
        yield temporary


def sign(hsm, label):
    (key,) = hsm.session.find({Attribute.LABEL: label})
    hsm.session.sign(key, MechanismType.AES_CMAC, b"data")


def test_operations_are_counted_by_label_until_a_reset(hsm):
    key = new_aes(hsm.session, LABEL="scratch")
    for label in ("orders", "orders", "scratch"):
        sign(hsm, label)
    hsm.session.destroy(key)
    assert hsm.operations("orders") == {"sign": 2}
    assert hsm.operations("scratch") == {"generate": 1, "sign": 1}
    assert hsm.operations("cards") == {}

    hsm.reset()
    sign(hsm, "orders")
    assert hsm.operations("orders") == {"sign": 1}


def test_a_refused_operation_is_not_counted(hsm):
    (key,) = hsm.session.find({Attribute.LABEL: "orders"})
    with refused(ReturnCode.DATA_LEN_RANGE):
        hsm.session.sign(key, MechanismType.SHA256_HMAC, bytes(20_000))
    assert hsm.operations("orders") == {}


def test_labels_stay_out_of_the_folder(hsm):
    sign(hsm, "orders")
    stored = b"".join(file.read_bytes() for file in (hsm.home / "uses").iterdir())
    assert b"sign" in stored
    assert b"orders" not in stored


def test_too_many_labels_give_no_wrong_count_and_leave_room_for_findings(hsm):
    for number in range(1000):
        new_aes(hsm.session, LABEL=str(number))
    with refused(ReturnCode.FUNCTION_FAILED, "too many labels"):
        hsm.operations("999")

    hsm.session.record_finding("ecdsa-p1363", "", place_in("here"))
    assert hsm.report()["refused"][0]["places"] == ["here"]


def test_a_pass_says_what_it_covers(hsm):
    new_aes(hsm.session)
    for label in ("orders", "orders", "cards"):
        sign(hsm, label)
    report = hsm.report()
    assert report["tested"] == [{"hsm-type": "hsm2m.medium", "mode": "FIPS"}]
    assert "  Tested on hsm2m.medium in FIPS mode, with 2 of the twin's 3 keys. " in "".join(lines(report))


def test_a_signature_that_fails_is_not_counted(hsm):
    public = {Attribute.MODULUS_BITS: 2048, Attribute.PUBLIC_EXPONENT: b"\1\0\1"}
    _, key = hsm.session.generate_key_pair(
        MechanismType.RSA_PKCS_KEY_PAIR_GEN, public, {Attribute.LABEL: "rsa", Attribute.SIGN: True}
    )
    with refused(ReturnCode.DATA_LEN_RANGE):
        hsm.session.sign(key, MechanismType.RSA_PKCS, bytes(300))
    assert hsm.operations("rsa") == {"generate": 1}
