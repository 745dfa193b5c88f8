"""Changing the attributes of an existing key."""

from functools import partial

import pytest

from bridge.engine import Attribute, HsmError, ObjectClass, ReturnCode, Session, SessionRules
from bridge.engine.keys.attribute_rules import RULES, SECRET_VALUES, Change
from support.engine.samples import expect_code, new_aes, new_pair, one_of_each, refused
from support.users import log_in

# spec/jce.md, section 3.3, column "Change later", and the PKCS#11 view below it.
CHANGES = {
    **dict.fromkeys(("LABEL", "ID", "DESTROYABLE"), Change.FREELY),
    **dict.fromkeys(("ENCRYPT", "DECRYPT", "SIGN", "VERIFY", "WRAP", "UNWRAP", "DERIVE"), Change.FREELY),
    **dict.fromkeys(("TOKEN", "SENSITIVE", "WRAP_WITH_TRUSTED"), Change.TO_TRUE),
    **dict.fromkeys(("EXTRACTABLE", "MODIFIABLE"), Change.TO_FALSE),
    **dict.fromkeys(("WRAP_TEMPLATE", "UNWRAP_TEMPLATE"), Change.ONCE),
    "TRUSTED": Change.BY_ADMIN,
}
SAMPLES = {
    bool: [False, True, False],
    int: [7],
    bytes: [b"other", b""],
    str: ["other", ""],
    tuple: [((Attribute.SIGN, True),), ()],
}


@pytest.mark.parametrize("attribute", list(Attribute), ids=lambda attribute: attribute.name)
def test_every_attribute_changes_only_as_specified(session, attribute):
    for token in (False, True):
        for handle in one_of_each(session, TOKEN=token).values():
            try_changes(session, attribute, handle)


def try_changes(session: Session, attribute: Attribute, handle: int) -> None:
    rule = CHANGES.get(attribute.name, Change.NEVER)
    before = dict(session.attributes(handle))
    for value in SAMPLES[RULES[attribute].kind]:
        current = session.attributes(handle).get(attribute)
        change = partial(session.set_attributes, handle, {attribute: value})
        if attribute not in before:
            with pytest.raises(HsmError, match="(?i)" + attribute.name.replace("_", "[-_]")) as caught:
                change()
            assert caught.value.code in {ReturnCode.ATTRIBUTE_TYPE_INVALID, ReturnCode.ATTRIBUTE_READ_ONLY}
        elif attribute is Attribute.DERIVE and value and before[Attribute.CLASS] == ObjectClass.PUBLIC_KEY:
            with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "DERIVE", "public key"):
                change()
        elif (
            value == current
            or rule in (Change.FREELY, Change.TO_TRUE if value else Change.TO_FALSE)
            or (rule is Change.ONCE and not current)
        ):
            change()
            current = value
        else:
            with refused(ReturnCode.ATTRIBUTE_READ_ONLY, attribute.name.lower().replace("_", "-"), rule.value):
                change()
        assert session.attributes(handle).get(attribute) == current
        if attribute is Attribute.MODIFIABLE:
            break
    assert {name for name, value in session.attributes(handle).items() if value != before[name]} <= {attribute}


@pytest.mark.parametrize("token", [False, True])
def test_unmodifiable_key_refuses_every_change(session, token):
    handle = new_aes(session, TOKEN=token, MODIFIABLE=False, LABEL="stone")
    for name, value in (("LABEL", "sand"), ("SIGN", False), ("MODIFIABLE", True), ("EXTRACTABLE", False)):
        with refused(ReturnCode.ACTION_PROHIBITED, "MODIFIABLE", "'stone'"):
            session.set_attributes(handle, {Attribute[name]: value})
    session.set_attributes(handle, {Attribute.LABEL: "stone", Attribute.SIGN: True})  # changes nothing


def test_a_change_of_many_attributes_is_all_or_nothing(session):
    handle = new_aes(session, TOKEN=True)
    before = session.attributes(handle)
    with refused(ReturnCode.ATTRIBUTE_READ_ONLY):
        session.set_attributes(handle, {Attribute.LABEL: "new", Attribute.SIGN: False, Attribute.LOCAL: False})
    assert session.attributes(handle) == before


@pytest.mark.parametrize("secret", sorted(SECRET_VALUES))
def test_secret_value_cannot_be_set_or_searched(session, secret):
    handle = new_aes(session)
    with refused(ReturnCode.ATTRIBUTE_TYPE_INVALID, secret.name) as refusal:
        session.set_attributes(handle, {secret: b"\x5a" * 32})
    assert "5a5a" not in refusal.message.lower()
    with refused(ReturnCode.ATTRIBUTE_SENSITIVE):
        session.find({secret: b"\x5a" * 32})


def test_admin_changes_only_trusted(session, admin):
    handle = new_aes(session, TOKEN=True)
    before = dict(session.attributes(handle))
    for attribute in set(Attribute) - {Attribute.TRUSTED}:
        value = next(value for value in SAMPLES[RULES[attribute].kind] if value != before.get(attribute))
        code = ReturnCode.ACTION_PROHIBITED if attribute in before else ReturnCode.ATTRIBUTE_TYPE_INVALID
        with pytest.raises(HsmError, match=attribute.name) as caught:
            admin.set_attributes(handle, {attribute: value, Attribute.TRUSTED: True})
        expect_code(caught.value, code, ReturnCode.ACTION_PROHIBITED)
        assert dict(session.attributes(handle)) == before


def test_template_that_is_set_later_is_checked_too(session):
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "cannot hold TRUSTED"):
        session.set_attributes(new_aes(session), {Attribute.UNWRAP_TEMPLATE: ((Attribute.TRUSTED, True),)})


def test_attributes_that_a_caller_has_read_do_not_change_the_key(session):
    attributes = session.attributes(new_aes(session, EXTRACTABLE=False))
    with pytest.raises(TypeError):
        attributes[Attribute.EXTRACTABLE] = True


@pytest.mark.parametrize("token", [False, True])
def test_destroying_tells_whether_the_key_was_persistent(session, token):
    assert session.destroy(new_aes(session, TOKEN=token)) is token


def test_session_key_that_is_not_destroyable_stays(session):
    key = new_aes(session, DESTROYABLE=False)
    with refused(ReturnCode.ACTION_PROHIBITED, "DESTROYABLE"):
        session.destroy(key)
    assert session.find({}) == [key]


def test_unique_label_may_be_that_of_a_public_key_or_of_another_user(hsm, bob):
    new_aes(bob, TOKEN=True, LABEL="signer")
    session = log_in(hsm, "alice", SessionRules(unique_labels=True))
    public, private = new_pair(session, LABEL="signer")

    session.set_attributes(public, {Attribute.TOKEN: True})
    session.set_attributes(private, {Attribute.TOKEN: True})
    assert session.find({Attribute.TOKEN: True}) == [public, private]
