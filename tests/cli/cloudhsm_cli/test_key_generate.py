"""``key generate-symmetric`` and ``key generate-asymmetric-pair``; test_tutorials compares whole AES and RSA keys."""

import pytest

from cli.cloudhsm_cli.shapes import AES

NEW_AES = "key generate-symmetric aes --label k --key-length-bytes 16"
NEW_PAIR = "key generate-asymmetric-pair {} --public-label pub --private-label priv"


def test_attributes_override_the_defaults(cli):
    attributes = cli.ok(f"{NEW_AES} --attributes extractable=false sign=false")["key"]["attributes"]
    assert attributes["extractable"] is False
    assert attributes["never-extractable"] is True
    assert attributes["sign"] is False


@pytest.mark.parametrize(
    ("option", "key_type", "size", "lengths"),
    [
        ("ec --curve", "ec", "secp224r1", (57, 122)),
        ("ec --curve", "ec", "secp256r1", (65, 138)),
        ("ec --curve", "ec", "secp256k1", (65, 135)),
        ("ec --curve", "ec", "secp384r1", (97, 185)),
        ("ec --curve", "ec", "secp521r1", (133, 241)),
        ("ec --curve", "ec", "ed25519", (32, 48)),
        ("ml-dsa --mldsa-algorithm", "ml-dsa", "ML-DSA-44", (1312, 54)),
        ("ml-dsa --mldsa-algorithm", "ml-dsa", "ML-DSA-65", (1952, 54)),
        ("ml-dsa --mldsa-algorithm", "ml-dsa", "ML-DSA-87", (2592, 54)),
    ],
)
def test_pair_shows_its_type_and_lengths(cli, option, key_type, size, lengths):
    """cloudhsm-cli prints the length of the public key's point or value, and of the private key in PKCS#8."""
    pair = cli.ok(NEW_PAIR.format(f"{option} {size.lower()}"))
    name = option.partition("--")[2]
    names = list(AES)
    if name == "curve":
        names += ["ec-point", name]
    else:
        names.insert(names.index("private") + 1, name)
    for key, length in zip(pair.values(), lengths, strict=True):
        attributes = key["attributes"]
        assert list(attributes) == names
        assert attributes["key-type"] == key_type
        assert attributes[name] == size
        assert attributes["key-length-bytes"] == length
    assert cli.run("keys").stdout.count(f" {size} ") == 2


@pytest.mark.parametrize("name", ["wrap-template", "unwrap-template", "derive-template"])
def test_template_is_set_at_creation(cli, name):
    key = cli.ok(f"{NEW_AES} --attributes {name}=extractable=true,label=inside,id=0x01,key-type=aes derive=true")["key"]
    templates = {each: value for each, value in key["attributes"].items() if each.endswith("-template")}
    assert templates == {name: {"extractable": True, "label": "inside", "id": "0x01", "key-type": "aes"}}
    assert f"Attribute {name} cannot be set" in cli.refused(
        f"key set-attribute --filter attr.label=k --name {name} --value sign=true"
    )


@pytest.mark.parametrize(
    ("line", "why"),
    [
        (f"{NEW_AES} --attributes trusted=true", "Attribute trusted"),
        (f"{NEW_AES} --attributes key-type=rsa", "Attribute key-type contradicts"),
        (f"{NEW_AES} --share-crypto-users bob nobody", "no crypto-user 'nobody'"),
        (NEW_PAIR.format("rsa --modulus-size-bits 2048 --public-exponent 0"), "public-exponent of a new RSA key"),
        (NEW_PAIR.format("ec --curve secp256r1 --public-attributes sensitive=false"), "sensitive does not exist"),
    ],
)
def test_refusal_names_attributes_as_the_options_do(cli, session, line, why):
    assert why in cli.refused(line)
    assert session.find({}) == []


WRONG_ATTRIBUTES = ["", "encrypt", "encrypt=yes", "encrypt=true encrypt=false"]
WRONG_ATTRIBUTES += [f"wrap-template={inner}" for inner in ("sign", "sign=maybe", "nothing=true")]


@pytest.mark.parametrize(
    "line",
    [
        "key generate-symmetric aes --label k",
        "key generate-symmetric aes --key-length-bytes 16",
        *(f"{NEW_AES} --attributes {wrong}" for wrong in WRONG_ATTRIBUTES),
    ],
)
def test_usage_error_creates_nothing(cli, session, line):
    cli.usage_error(line)
    assert session.find({}) == []
