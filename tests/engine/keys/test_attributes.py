"""Parsing names and untyped values into attributes."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode
from bridge.engine.keys.attribute_rules import RULES, parse
from support.engine.samples import Template, expect_code, refused

VALUES = st.one_of(
    st.none(), st.booleans(), st.integers(), st.floats(), st.text(), st.binary(), st.lists(st.integers()),
    st.dictionaries(st.text(), st.integers()), st.builds(bytearray), st.builds(object),
)  # fmt: skip
TEMPLATES = ["WRAP_TEMPLATE", "UNWRAP_TEMPLATE", "DERIVE_TEMPLATE"]


def test_every_attribute_has_a_rule():
    assert set(RULES) == set(Attribute)


@given(st.dictionaries(st.one_of(st.text(), st.sampled_from(list(Attribute.__members__))), VALUES))
def test_arbitrary_input_is_parsed_or_refused(named):
    try:
        parsed = parse(named)
    except HsmError as error:
        expect_code(error, ReturnCode.ATTRIBUTE_TYPE_INVALID, ReturnCode.ATTRIBUTE_VALUE_INVALID)
    else:
        assert len(parsed) == len(named)
        for attribute, value in parsed.items():
            assert type(value) is RULES[attribute].kind


@pytest.mark.parametrize("name", TEMPLATES)
def test_template_is_sorted_and_cannot_be_nested(name):
    expected = (Attribute.LABEL, "x"), (Attribute.SIGN, True), (Attribute.VALUE_LEN, 2**63 - 1)
    assert parse({name: {"VALUE_LEN": 2**63 - 1, "SIGN": True, "LABEL": "x"}}) == {Attribute[name]: expected}
    for inner in TEMPLATES:
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, name):
            parse({name: {inner: {}}})


@pytest.mark.parametrize("number", [-1, -(2**63), 2**63, 10**5000], ids=["-1", "-2^63", "2^63", "10^5000"])
def test_number_out_of_range_is_refused(number):
    """Python's numbers can be too long even to print in a message."""
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "VALUE_LEN"):
        parse({"VALUE_LEN": number})


@pytest.mark.parametrize("name", TEMPLATES)
@pytest.mark.parametrize(
    ("inner", "value"),
    [("VALUE", b""), ("PRIVATE_KEY_INFO", b""), ("LOCAL", True), ("TRUSTED", True), ("CHECK_VALUE", b""),
     ("LABEL", "x" * 128), ("LABEL", "\ud800"), ("WRAP_TEMPLATE", ())],
    ids=repr,
)  # fmt: skip
def test_template_holds_only_attributes_that_a_caller_may_set(session, name, inner, value):
    template: Template = {Attribute.VALUE_LEN: 32, Attribute[name]: ((Attribute[inner], value),)}
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, inner):
        session.generate_key(MechanismType.AES_KEY_GEN, template)
    assert session.find({}) == []


WORDS = {bool: "true or false", int: "a whole number", str: "text", bytes: "bytes", tuple: "a template"}


@pytest.mark.parametrize("value", [True, 1, "1", b"1", None, 1.0, [1]], ids=repr)
def test_each_attribute_accepts_only_its_own_type(value):
    given = WORDS.get(type(value), "this value")
    for attribute, rule in RULES.items():
        if type(value) is rule.kind:
            assert parse({attribute.name: value}) == {attribute: value}
            continue
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, f"{attribute.name} takes {WORDS[rule.kind]}, not {given}."):
            parse({attribute.name: value})


@pytest.mark.parametrize("name", ["", "label", "CKA_LABEL", "LABEL ", "NAME", "__class__", "SIZE", "0"])
def test_unknown_names_are_refused(name):
    with refused(ReturnCode.ATTRIBUTE_TYPE_INVALID, repr(name)):
        parse({name: "x"})


def test_a_refusal_does_not_repeat_the_value():
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID) as refusal:
        parse({"VALUE": "0123456789abcdef-secret"})
    assert "secret" not in refusal.message
