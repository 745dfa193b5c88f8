"""An Ed25519 key is an EC key on the curve ed25519, as with AWS."""

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from bridge.engine import Attribute
from support.cli.command import Cli
from support.engine.samples import private_info

PAIR = "key generate-asymmetric-pair ec --curve {0} --public-label {0}-public --private-label {0}"


def labels(cli: Cli, terms: str) -> list[str]:
    return [key["attributes"]["label"] for key in cli.ok(f"key list --filter {terms}")["matched_keys"]]


@pytest.mark.parametrize(
    ("terms", "expected"),
    [
        ("attr.key-type=ec", ["ed25519", "secp256r1"]),
        ("attr.key-type=ec attr.curve=ed25519", ["ed25519"]),
        ("attr.key-type=ec-edwards", ["ed25519"]),
    ],
)
def test_a_filter_finds_it_by_either_type(cli, terms, expected):
    cli.ok(PAIR.format("ed25519"))
    cli.ok(PAIR.format("secp256r1"))
    assert labels(cli, f"attr.class=private-key {terms}") == expected


def test_its_type_may_be_given_as_ec(cli):
    pair = cli.ok(f"{PAIR.format('ed25519')} --private-attributes key-type=ec")
    assert pair["private_key"]["attributes"]["key-type"] == "ec"


def test_it_is_unwrapped_as_an_ec_key(cli):
    private = cli.ok(PAIR.format("ed25519"))["private_key"]
    cli.ok("key generate-symmetric aes --label kek --key-length-bytes 32 --attributes wrap=true unwrap=true")
    wrapped = cli.ok("key wrap aes-zero-pad --payload-filter attr.label=ed25519 --wrapping-filter attr.label=kek")
    unwrap = f"key unwrap aes-zero-pad --filter attr.label=kek --data {wrapped['wrapped_key_data']} --label back"

    back = cli.ok(f"{unwrap} --key-type-class ec-private")["key"]
    assert back["attributes"]["ec-point"] == private["attributes"]["ec-point"]
    assert "template's type" in cli.refused(f"{unwrap} --key-type-class rsa-private")


def test_an_imported_one_only_signs_and_verifies(session):
    key = Ed25519PrivateKey.generate()
    info = key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    private = session.import_key({Attribute.PRIVATE_KEY_INFO: private_info(key), Attribute.DECRYPT: True})
    public = session.import_key({Attribute.PUBLIC_KEY_INFO: info})

    uses = (Attribute.SIGN, Attribute.VERIFY, Attribute.ENCRYPT, Attribute.DECRYPT, Attribute.WRAP, Attribute.UNWRAP)
    assert [use for use in uses if session.attributes(private).get(use)] == [Attribute.SIGN]
    assert [use for use in uses if session.attributes(public).get(use)] == [Attribute.VERIFY]
