"""``key delete`` and ``key set-attribute``; test_tutorials has their usual use, and sharing."""

import pytest

from bridge.engine import Attribute
from support.cli.command import BOB
from support.engine.samples import new_aes


def test_filter_must_match_exactly_one_key(cli, session):
    first, second = (new_aes(session, TOKEN=True, LABEL="twin") for _ in range(2))
    message = cli.refused("key delete --filter attr.label=twin")
    assert message.startswith(
        "Key selection criteria matched 2 keys. Refine selection criteria to select a single key."
    )
    assert "attr.label=twin" in message
    assert f"0x{first:016x}" in message
    assert f"0x{second:016x}" in message
    assert "No key of this user matches" in cli.refused("key delete --filter attr.label=twi")
    assert "No key of this user matches" in cli.refused(f"key delete --filter key-reference=0x{first:x}", **BOB)
    cli.ok(f"key delete --filter key-reference=0x{first:016x}")
    assert session.find({}) == [second]


INVALID_ATTRIBUTES = ["label", "colour=red", "sign=perhaps", "class=door", "mldsa-algorithm=2", "unwrap-template={}"]


@pytest.mark.parametrize("term", ["label=x", "key-reference=x", "''", *(f"attr.{each}" for each in INVALID_ATTRIBUTES)])
def test_invalid_filter_is_a_usage_error(cli, term):
    assert "Error: " in cli.usage_error(f"key delete --filter {term}")


def test_filter_is_required(cli):
    assert "Missing option '--filter'" in cli.usage_error("key delete")


@pytest.mark.parametrize(("name", "text", "value"), [("id", "0x0aff", b"\x0a\xff"), ("sign", "false", False)])
def test_attribute_value_is_parsed(cli, session, name, text, value):
    handle = new_aes(session, TOKEN=True, LABEL="k")
    cli.ok(f"key set-attribute --filter attr.label=k --name {name} --value {text}")
    assert session.attributes(handle)[Attribute[name.upper()]] == value


def test_as_admin_logs_in_as_the_admin(cli, session):
    handle = new_aes(session, TOKEN=True, LABEL="kek")
    trust = "key set-attribute --filter attr.label=kek --name trusted --value true"
    assert "Attribute trusted cannot be set to the value true by the user for this operation" in cli.refused(trust)
    assert "Wrong password" in cli.refused(f"{trust} --as-admin", HSMBRIDGE_ADMIN_PASSWORD="not-the-password")
    cli.usage_error(f"{trust} --as-admin", HSMBRIDGE_ADMIN_PASSWORD="")
    cli.ok(f"{trust} --as-admin")
    assert session.attributes(handle)[Attribute.TRUSTED] is True


def test_the_refusal_to_set_trusted_has_a_command_that_works(cli, session):
    handle = new_aes(session, TOKEN=True, LABEL="kek")
    refusal = cli.refused("key set-attribute --filter attr.label=kek --name trusted --value true")

    cli.ok(refusal.split("`")[1].removeprefix("hsmbridge ").replace("LABEL", "kek"))

    assert session.attributes(handle)[Attribute.TRUSTED] is True


def test_label_that_looks_like_an_attribute_is_quoted_unchanged(cli, session):
    new_aes(session, TOKEN=True, LABEL="SIGN")
    assert "on key 'SIGN' (" in cli.refused("key set-attribute --filter attr.label=SIGN --name key-type --value rsa")
