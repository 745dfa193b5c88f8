"""Attributes of new keys: the defaults that the JCE documents, and the values that a caller may give."""

import pytest

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, ReturnCode, SessionRules
from bridge.engine.keys.attribute_rules import RULES, SECRET_VALUES, Origin
from bridge.engine.keys.attributes import Value, number
from support.engine.calls import PRIVATE, PUBLIC, import_template, new_key
from support.engine.samples import (
    CLASSES,
    P256,
    Template,
    import_both,
    new_aes,
    new_pair,
    one_of_each,
    refused,
    software_rsa,
)
from support.users import log_in

# spec/jce.md, section 3.2 and 3.4; None: the class has no such attribute.
DEFAULTS: dict[str, tuple[Value | None, Value | None, Value | None]] = {
    #                      secret public private
    "DECRYPT": (True, None, True),
    "DERIVE": (False, False, False),
    "ENCRYPT": (True, True, None),
    "EXTRACTABLE": (True, None, True),
    "PRIVATE": (True, True, True),
    "SIGN": (True, None, True),
    "TOKEN": (False, False, False),
    "UNWRAP": (True, None, True),
    "VERIFY": (True, True, None),
    "WRAP": (True, True, None),
    "WRAP_WITH_TRUSTED": (False, None, False),
    "LABEL": ("", "", ""),
    "ID": (b"", b"", b""),
    "SENSITIVE": (True, None, True),
    "TRUSTED": (False, False, False),
    "MODIFIABLE": (True, True, True),
    "DESTROYABLE": (True, True, True),
    "WRAP_TEMPLATE": ((), (), None),
    "UNWRAP_TEMPLATE": ((), None, ()),
    "DERIVE_TEMPLATE": ((), None, ()),
}


def test_generated_and_imported_keys_have_the_documented_defaults(session):
    imported = (session.import_key({Attribute.VALUE: bytes(16)}), *import_both(session, software_rsa()))
    for handles in (tuple(one_of_each(session).values()), imported):
        keys = [session.attributes(handle) for handle in handles]
        assert {name: tuple(key.get(Attribute[name]) for key in keys) for name in DEFAULTS} == DEFAULTS


def test_every_key_has_exactly_the_attributes_of_its_class_and_type(session):
    rsa_only = {Attribute.MODULUS, Attribute.MODULUS_BITS, Attribute.PUBLIC_EXPONENT}
    ec_only = {Attribute.EC_PARAMS, Attribute.EC_POINT}
    for handle in (*one_of_each(session).values(), *import_both(session, software_rsa())):
        attributes = session.attributes(handle)
        object_class = ObjectClass(number(attributes, Attribute.CLASS))
        other = ec_only if attributes[Attribute.KEY_TYPE] == KeyType.RSA else rsa_only
        expected = {name for name, rule in RULES.items() if object_class in rule.classes}
        assert set(attributes) == expected - SECRET_VALUES - other - {Attribute.PARAMETER_SET}
        for name, value in attributes.items():
            assert isinstance(value, RULES[name].kind), name


@pytest.mark.parametrize("attribute", list(Attribute), ids=lambda attribute: attribute.name)
@pytest.mark.parametrize("object_class", CLASSES, ids=lambda object_class: object_class.name)
def test_every_given_attribute_is_applied_or_refused(session, attribute, object_class):
    rule = RULES[attribute]
    right: dict[Attribute, Value] = {
        Attribute.CLASS: object_class,
        Attribute.KEY_TYPE: KeyType.AES if object_class is ObjectClass.SECRET_KEY else KeyType.EC,
        Attribute.EC_PARAMS: P256,
        Attribute.VALUE_LEN: 32,
        Attribute.LABEL: "given",
        Attribute.ID: b"given",
        Attribute.PRIVATE: True,
        Attribute.WRAP_TEMPLATE: ((Attribute.SIGN, True),),
        Attribute.UNWRAP_TEMPLATE: ((Attribute.SIGN, True),),
        Attribute.DERIVE_TEMPLATE: (),
    }
    before = session.find({})

    def make(value: Value) -> int:
        given: Template = {attribute: value}
        if object_class is ObjectClass.SECRET_KEY:
            return session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32, **given})
        public: Template = {Attribute.EC_PARAMS: P256}
        private: Template = {}
        (public if object_class is ObjectClass.PUBLIC_KEY else private).update(given)
        pair = session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, public, private)
        return pair[CLASSES.index(object_class) - 1]

    if (attribute, object_class) == (Attribute.EXTRACTABLE, PUBLIC):
        assert attribute not in session.attributes(make(True))
        return

    if rule.origin is Origin.ENGINE:
        code = ReturnCode.ATTRIBUTE_READ_ONLY
    elif object_class not in rule.classes or (attribute not in right and rule.kind is not bool):
        code = ReturnCode.TEMPLATE_INCONSISTENT
    else:
        if attribute is Attribute.DERIVE and object_class is ObjectClass.PUBLIC_KEY:
            right[attribute] = False
            assert session.attributes(make(True))[attribute] is False
        for value in [right[attribute]] if attribute in right else [True, False]:
            assert session.attributes(make(value))[attribute] == value
        return
    samples: dict[type, Value] = {bool: True, int: 2048, bytes: b"\x01\x00\x01", str: "given", tuple: ()}
    with refused(code, attribute.name):
        make(samples[rule.kind])
    assert session.find({}) == before


@pytest.mark.parametrize(
    ("name", "value"),
    [("CLASS", 4), ("CLASS", 99), ("KEY_TYPE", 0x1F), ("KEY_TYPE", -1), ("KEY_TYPE", 2**63), ("KEY_TYPE", 10**30)],
)
def test_attribute_that_contradicts_the_key_is_refused(session, name, value):
    with refused(ReturnCode.TEMPLATE_INCONSISTENT, name):
        new_pair(session, **{name: value})


@pytest.mark.parametrize(("sensitive", "extractable"), [(True, True), (True, False), (False, True), (False, False)])
def test_local_always_sensitive_and_never_extractable_reflect_the_origin(session, sensitive, extractable):
    given = {Attribute.SENSITIVE: sensitive, Attribute.EXTRACTABLE: extractable}
    generated = session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 16, **given})
    imported = session.import_key({Attribute.VALUE: bytes(16), **given})
    for handle, local in ((generated, True), (imported, False)):
        attributes = session.attributes(handle)
        assert attributes[Attribute.LOCAL] is local
        assert attributes[Attribute.ALWAYS_SENSITIVE] is (local and sensitive)
        assert attributes[Attribute.NEVER_EXTRACTABLE] is (local and not extractable)
        session.set_attributes(handle, {Attribute.SENSITIVE: True, Attribute.EXTRACTABLE: False})
        changed = session.attributes(handle)
        for name in (Attribute.LOCAL, Attribute.ALWAYS_SENSITIVE, Attribute.NEVER_EXTRACTABLE):
            assert changed[name] is attributes[name]


def test_a_session_may_have_other_defaults(hsm):
    session = log_in(hsm, "alice", SessionRules({Attribute.EXTRACTABLE: False, Attribute.TOKEN: True}))
    public, private = new_pair(session)
    assert session.attributes(private)[Attribute.EXTRACTABLE] is False
    assert session.attributes(private)[Attribute.NEVER_EXTRACTABLE] is True
    assert Attribute.EXTRACTABLE not in session.attributes(public)
    assert session.attributes(new_aes(session, EXTRACTABLE=True))[Attribute.EXTRACTABLE] is True


@pytest.mark.parametrize("label", ["", "x" * 127, "ä" * 127, "\x00", "a\x00b", "key 🔑", "'; DROP TABLE objects; --"])
def test_label_may_be_any_unicode_text(session, label):
    for token in (False, True):
        handle = new_aes(session, LABEL=label, TOKEN=token)
        assert session.attributes(handle)[Attribute.LABEL] == label
        assert handle in session.find({Attribute.LABEL: label})


@pytest.mark.parametrize(("label", "text"), [("x" * 128, "127 characters; 128"), ("\ud800", "LABEL")], ids=ascii)
def test_long_or_malformed_label_is_refused(session, label, text):
    for token in (False, True):
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, text):
            new_aes(session, LABEL=label, TOKEN=token)
        with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, text):
            session.set_attributes(new_aes(session, TOKEN=token), {Attribute.LABEL: label})
    assert session.find({Attribute.LABEL: label}) == []


def test_every_key_is_private(session):
    assert session.attributes(new_aes(session, PRIVATE=False))[Attribute.PRIVATE] is True


@pytest.mark.parametrize(
    ("half", "names"),
    [(PUBLIC, "SIGN DECRYPT UNWRAP SENSITIVE EXTRACTABLE WRAP_WITH_TRUSTED"), (PRIVATE, "VERIFY ENCRYPT WRAP")],
)
def test_flags_that_a_half_lacks_may_be_false(session, half, names):
    flags = {Attribute[name]: False for name in names.split()}
    key = new_key(session, KeyType.RSA, half, flags)
    assert flags.keys().isdisjoint(session.attributes(key))


@pytest.mark.parametrize("label", [chr(0xD800), chr(0xDFFF)], ids=["first", "last"])
def test_label_has_no_surrogate(session, label):
    with refused(ReturnCode.ATTRIBUTE_VALUE_INVALID, "surrogate"):
        new_aes(session, LABEL=label)


def test_id_in_a_template_may_be_longer_than_a_label(session):
    template = ((Attribute.ID, bytes(200)),)
    assert session.attributes(new_aes(session, WRAP_TEMPLATE=template))[Attribute.WRAP_TEMPLATE] == template


def test_only_an_exponent_may_have_leading_zeros(session):
    assert new_key(session, KeyType.RSA, PUBLIC, {Attribute.PUBLIC_EXPONENT: bytes.fromhex("00010001")})
    with refused(ReturnCode.TEMPLATE_INCONSISTENT, "EC_PARAMS contradicts"):
        new_key(session, KeyType.EC, PUBLIC, {Attribute.EC_PARAMS: b"\0" + P256})


def test_ed25519_key_may_be_called_ec_and_nothing_else(session):
    _, key = session.generate_key_pair(MechanismType.EC_EDWARDS_KEY_PAIR_GEN, {}, {Attribute.KEY_TYPE: KeyType.EC})
    assert session.attributes(key)[Attribute.KEY_TYPE] == KeyType.EC_EDWARDS
    with refused(ReturnCode.TEMPLATE_INCONSISTENT):
        session.generate_key_pair(MechanismType.EC_EDWARDS_KEY_PAIR_GEN, {}, {Attribute.KEY_TYPE: KeyType.RSA})


@pytest.mark.parametrize(
    ("half", "flag"),
    [(PUBLIC, Attribute.ENCRYPT), (PUBLIC, Attribute.WRAP), (PRIVATE, Attribute.DECRYPT), (PRIVATE, Attribute.UNWRAP)],
)
def test_imported_ed25519_key_only_signs(session, half, flag):
    key = session.import_key({**import_template(KeyType.EC_EDWARDS, half), flag: True})
    assert session.attributes(key)[flag] is False


def test_generated_ed25519_key_keeps_its_flags(session):
    _, private = session.generate_key_pair(MechanismType.EC_EDWARDS_KEY_PAIR_GEN, {}, {})
    assert session.attributes(private)[Attribute.UNWRAP] is True


def test_template_is_checked_without_generating_a_key(session, admin):
    session.check_generation(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32})
    session.check_generation(MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: P256})
    assert session.find({}) == []

    with refused(ReturnCode.KEY_SIZE_RANGE):
        session.check_generation(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 8})
    with refused(ReturnCode.MECHANISM_INVALID):
        session.check_generation(0x7FFF_FFFF, {})
    with refused(ReturnCode.USER_TYPE_INVALID):
        admin.check_generation(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32})
