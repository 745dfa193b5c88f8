"""Encode and decode keys, users, tokens and settings."""

import json
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from bridge.engine import Attribute, ObjectClass, Role, User
from bridge.engine.keys.attribute_rules import RULES, SECRET_VALUES
from bridge.engine.model.objects import HsmObject
from bridge.engine.model.passwords import PasswordHash
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.model.quorum import Service, Timeouts, Token
from bridge.engine.model.settings import MtlsEnforcement, QuorumValues, Settings, TrustAnchor
from bridge.store.formats import records as record_format
from bridge.store.formats.records import encode_object, label_and_class, version_of
from store.formats.strategies import OBJECTS, TEXT, USERS

VALUES = st.builds(QuorumValues, st.integers(1, 8), st.integers(1, 8), st.integers(1, 8))
SETTINGS = st.builds(
    Settings,
    mode=st.sampled_from(Mode),
    clear_extraction=st.booleans(),
    implicit_import=st.booleans(),
    hsm_type=st.sampled_from(HsmType),
    quorum_values=VALUES,
    timeouts=st.builds(Timeouts, st.integers(1, 600), st.integers(1, 600)),
    trust_anchors=st.lists(st.builds(TrustAnchor, st.integers(1, 2), TEXT), max_size=2).map(tuple),
    mtls_enforcement=st.sampled_from(MtlsEnforcement),
    ecdh_without_kdf=st.booleans(),
    weak_hash=st.booleans(),
)
TOKENS = st.builds(
    Token,
    number=st.integers(0, 2**32 - 1),
    service=st.sampled_from(Service),
    role=st.sampled_from(Role),
    name=st.from_regex("[a-z0-9_]{1,31}", fullmatch=True),
    login=st.text("0123456789abcdef", min_size=16, max_size=16),
    key=st.integers(0, 2**63 - 1),
    nonce=st.binary(min_size=16, max_size=16),
    created=st.integers(0, 2**40),
)


@given(OBJECTS)
def test_key_round_trips_and_is_searchable_without_parsing(obj):
    name, readable, secret = record_format.encode(obj)
    again = record_format.decode(name, readable, secret)
    assert again == obj
    assert all(type(value) is RULES[attribute].kind for attribute, value in again.attributes.items())
    assert encode_object(replace(again, material=b"another value")) == readable
    assert label_and_class(readable) == (obj.label, obj.object_class)
    assert version_of(readable) == obj.version
    assert record_format.label_marker(obj.label) in readable
    assert record_format.label_marker("\ud800") not in readable  # no key has such a label, but a search may


@pytest.mark.parametrize("records", [SETTINGS, TOKENS, USERS.filter(lambda user: " " not in user.name)])
@given(data=st.data())
def test_record_round_trips_with_its_types(records, data):
    record = data.draw(records)
    again = record_format.decode(*record_format.encode(record))
    assert repr(again) == repr(record)
    assert again == record


@pytest.mark.parametrize("text", ['"LABEL":"other"', '","version":7}', "\\", '"CLASS":2,', "\u2028"])
def test_text_is_not_mistaken_for_a_field(text):
    inner = ((Attribute.CLASS, ObjectClass.SECRET_KEY), (Attribute.LABEL, text))
    attributes = {Attribute.CLASS: ObjectClass.PRIVATE_KEY, Attribute.ID: b"", Attribute.LABEL: text + "own"}
    for template in ((), inner, inner[1:]):
        obj = HsmObject(1, text, {**attributes, Attribute.DERIVE_TEMPLATE: template}, b"", frozenset({text}))
        assert label_and_class(encode_object(obj)) == (text + "own", ObjectClass.PRIVATE_KEY)
        assert version_of(encode_object(obj)) == 0


def test_old_settings_get_the_defaults():
    old = b'{"clear_extraction":true,"implicit_import":false,"mode":"fips"}'
    assert record_format.decode_settings(old) == Settings(
        Mode.FIPS, clear_extraction=True, implicit_import=False, hsm_type=HsmType.HSM2M_MEDIUM
    )


@pytest.mark.parametrize("secret", sorted(SECRET_VALUES))
def test_a_key_never_has_its_value_among_its_attributes(secret):
    with pytest.raises(AssertionError):
        HsmObject(1, "alice", {Attribute.LABEL: "", secret: b"value"}, b"value")


def test_stored_format_is_stable():
    """Existing homes have it: a change needs a migration."""
    attributes = {Attribute.LABEL: "ä", Attribute.ID: b"\x01\xff", Attribute.SIGN: True, Attribute.CLASS: 3}
    obj = HsmObject(7, "alice", attributes, b"value", frozenset({"carol", "bob"}))
    assert encode_object(obj).decode() == (
        '{"attributes":{"CLASS":3,"ID":"01ff","LABEL":"ä","SIGN":true},"owner":"alice","shared_with":["bob","carol"]}'
    )
    user = User(Role.ADMIN, "admin", PasswordHash(b"\x00" * 3, 8, 1, b"\xff" * 3), 2)
    assert json.loads(record_format.encode_user(user)) == {
        "failures": 2,
        "number": 0,
        "approver_key": None,
        "mfa": False,
        "argon2id": {"salt": "AAAA", "memory_kib": 8, "iterations": 1, "digest": "////"},
    }
    template = ((Attribute.LABEL, "x"), (Attribute.ID, b"\x01"), (Attribute.EXTRACTABLE, False))
    nested = HsmObject(7, "alice", {Attribute.LABEL: "", Attribute.UNWRAP_TEMPLATE: template}, b"value")
    assert b'"UNWRAP_TEMPLATE":{"EXTRACTABLE":false,"ID":"01","LABEL":"x"}' in encode_object(nested)
    assert record_format.object_name(7) == b"key\x00\x00\x00\x00\x00\x00\x00\x07"
    assert record_format.user_name("admin", "admin") == b"user admin admin"
