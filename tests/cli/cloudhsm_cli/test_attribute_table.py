"""Each cell of AWS's table of attributes (user guide, "cloudhsm_cli-key-attributes-table").

test_option_findings.py has the cells in which hsmbridge allows more.
"""

import pytest

from bridge.store.home.stored_counts import read_uses
from support.cli.command import ALICE, run

AES = "key generate-symmetric aes --label key --key-length-bytes 32"
PAIR = "key generate-asymmetric-pair {} --public-label public --private-label key"
EC = PAIR.format("ec --curve secp256r1")
RSA = PAIR.format("rsa --modulus-size-bits 2048 --public-exponent 65537")
SET = "key set-attribute --filter attr.label=key --name {} --value {}"

TRUE = {"destroyable", "extractable", "local", "modifiable", "private", "token"}
SECRET = {"sensitive", "always-sensitive"}

SET_BY_THE_HSM = [
    "always-sensitive=false",
    "check-value=0x010203",
    "ec-point=0x04",
    "local=false",
    "modulus=0x03",
    "never-extractable=true",
    "trusted=true",
]
FIXED = [
    *SET_BY_THE_HSM,
    "class=public-key",
    "curve=secp384r1",
    "key-length-bytes=16",
    "key-type=rsa",
    "modulus-size-bits=4096",
    "private=false",
    "public-exponent=0x03",
    "sensitive=false",
    "token=false",
]
CHANGES = {
    **dict.fromkeys(("decrypt", "derive", "encrypt", "unwrap", "wrap", "wrap-with-trusted"), "true"),
    **dict.fromkeys(("destroyable", "extractable", "modifiable", "sign", "verify"), "false"),
    "id": "0x01",
    "label": "other",
}


def true_flags(key: dict[str, dict[str, object]]) -> set[str]:
    return {name for name, value in key["attributes"].items() if value is True}


def test_defaults(cli):
    assert true_flags(cli.ok(AES)["key"]) == TRUE | SECRET | {"sign", "verify"}
    for line in (EC, RSA):
        pair = cli.ok(line)
        assert true_flags(pair["private_key"]) == TRUE | SECRET
        assert true_flags(pair["public_key"]) == TRUE


@pytest.mark.parametrize(("name", "value"), CHANGES.items())
def test_settable_and_modifiable(cli, name, value):
    cli.ok(AES)
    cli.ok(SET.format(name, value))
    cli.ok(f"{AES} --attributes {name}={value}")
    assert cli.ok(f"key list --filter attr.{name}={value}")["total_key_count"] == 2


def test_not_modifiable(cli):
    cli.ok(EC)
    for term in FIXED:
        name, value = term.split("=")
        reason = "cannot be set to the value"
        if name == "key-length-bytes":
            reason = "is a private key and has no attribute key-length-bytes"
        assert reason in cli.refused(SET.format(name, value)), term


@pytest.mark.parametrize("name", ["extractable", "modifiable"])
def test_never_true_again(cli, name):
    cli.ok(f"{AES} --attributes {name}=false")
    assert name in cli.refused(SET.format(name, "true"))


@pytest.mark.parametrize("name", ["wrap-template", "unwrap-template"])
def test_a_template_is_set_once(cli, name):
    cli.ok(AES)
    assert "cannot hold" in cli.refused(SET.format(name, "local=true"))
    cli.ok(SET.format(name, "sign=true"))
    assert "only while it is empty" in cli.refused(SET.format(name, "sign=false"))


def test_not_settable_at_creation(cli):
    for term in (*SET_BY_THE_HSM, "wrap=true", "modulus-size-bits=2048", "public-exponent=0x010001"):
        assert cli.refused(f"{EC} --private-attributes {term}"), term
    assert "wrap does not exist" in cli.refused(f"{EC} --private-attributes wrap=false")
    for term in ("unwrap=true", "unwrap=false", "sensitive=true", "sensitive=false", "curve=secp256r1"):
        assert cli.refused(f"{RSA} --public-attributes {term}"), term


def test_both_halves_take_the_values_that_they_show(cli):
    public = "class=public-key key-type=ec private=true sign=false decrypt=false extractable=true"
    private = "class=private-key key-type=ec private=true verify=false encrypt=false sensitive=true"
    assert cli.ok(f"{EC} --public-attributes {public} --private-attributes {private}")


@pytest.mark.parametrize(
    ("option", "finding"),
    [
        ("--private-attributes wrap=true", "refused-attribute"),
        ("--private-attributes wrap=false", "refused-attribute"),
        ("--public-attributes extractable=false", "fixed-attribute"),
        ("--public-attributes extractable=true", None),
    ],
)
def test_a_flag_that_a_half_lacks_reaches_the_report(home, option, finding):
    run(home, ALICE, *f"{EC} {option}".split())
    named = {use.name for use in read_uses(home)} & {"refused-attribute", "fixed-attribute"}
    assert named == {finding} - {None}


def test_a_public_key_ignores_the_flags_that_it_cannot_have(cli):
    pair = cli.ok(f"{EC} --public-attributes extractable=false private=false derive=true")
    assert true_flags(pair["public_key"]) == TRUE
