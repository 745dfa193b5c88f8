"""Every flag against every operation: each allows or forbids its own operation, and no other."""

import pytest

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.keys.attribute_rules import RULES
from bridge.engine.keys.attributes import KEY_TYPES
from support.engine.calls import (
    GIVEN_FLAGS,
    SECRET,
    USAGE,
    derived_template,
    import_template,
    may_have,
    new_key,
    new_payload,
    parameter_of,
    perform,
    prepare,
    uses,
)
from support.engine.samples import AES_KEY, NO_PAD, Template, refused

USES = list(uses())
NEW_KEY_USES = pytest.mark.parametrize("use", [use for use in USES if use.operation in ("unwrap", "derive")], ids=str)


def test_the_table_has_every_operation():
    assert {use.operation for use in USES} == set(USAGE)
    assert len(USES) > 60


@pytest.mark.parametrize("use", USES, ids=str)
def test_operation_needs_its_usage_flag_and_no_other(session, use):
    call = prepare(session, use)
    usage = USAGE[use.operation]
    flags = [flag for flag in GIVEN_FLAGS if may_have(use.object_class, flag)]
    for value in (True, False):
        given: Template = {**dict.fromkeys(flags, value), usage: False, Attribute.MODIFIABLE: True}
        key = new_key(session, use.key_type, use.object_class, given)
        before = session.find({})
        with refused(
            ReturnCode.KEY_FUNCTION_NOT_PERMITTED, f"{usage.name} is false", use.mechanism.name, f"0x{key:016x}"
        ):
            call(key, {})
        assert session.find({}) == before
        session.set_attributes(key, {usage: True})
        call(key, {})


@pytest.mark.parametrize("use", USES, ids=str)
def test_keys_of_other_types_and_classes_are_refused(session, use):
    call = prepare(session, use)
    same = {other.key_type for other in USES if (other.mechanism, other.operation) == (use.mechanism, use.operation)}
    for key_type in KEY_TYPES:
        for object_class in ObjectClass:
            if (object_class is SECRET) is (key_type in (KeyType.RSA, KeyType.EC, KeyType.EC_EDWARDS, KeyType.ML_DSA)):
                continue
            key = new_key(session, key_type, object_class)
            if key_type not in same:
                with refused(ReturnCode.KEY_TYPE_INCONSISTENT, key_type.title):
                    call(key, {})
            elif object_class is not use.object_class:
                with refused(ReturnCode.KEY_FUNCTION_NOT_PERMITTED, "attribute " + USAGE[use.operation].name):
                    call(key, {})


@pytest.mark.parametrize("use", USES, ids=str)
def test_a_parameter_of_another_class_is_refused(session, use):
    other = parameter_of(MechanismType.EDDSA if parameter_of(use.mechanism) is None else MechanismType.HKDF_DERIVE)
    if use.mechanism is MechanismType.HKDF_DERIVE:
        other = None
    key = new_key(session, use.key_type, use.object_class)
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, use.mechanism.name):
        perform(session, use, key, other)


@pytest.mark.parametrize("use", [use for use in USES if use.operation == "wrap"], ids=str)
def test_only_extractable_and_wrap_with_trusted_prevent_wrapping(hsm, session, admin, use):
    plain = new_key(session, use.key_type, use.object_class)
    trusted = new_key(session, use.key_type, use.object_class, {Attribute.TOKEN: True})
    admin.set_attributes(trusted, {Attribute.TRUSTED: True})
    for attribute in GIVEN_FLAGS:
        for value in (True, False):
            payload = new_payload(session, {attribute: value})
            for wrapping in (plain, trusted):
                refusal = _wrap_refusal(attribute, value, trusted=wrapping == trusted)
                if refusal is None:
                    session.wrap(wrapping, use.mechanism, payload, parameter_of(use.mechanism))
                else:
                    with refused(refusal, attribute.name):
                        session.wrap(wrapping, use.mechanism, payload, parameter_of(use.mechanism))


def _wrap_refusal(attribute: Attribute, value: bool, *, trusted: bool) -> ReturnCode | None:
    if attribute is Attribute.EXTRACTABLE and not value:
        return ReturnCode.KEY_UNEXTRACTABLE
    if attribute is Attribute.WRAP_WITH_TRUSTED and value and not trusted:
        return ReturnCode.KEY_NOT_WRAPPABLE
    return None


@NEW_KEY_USES
def test_unwrapped_and_derived_keys_get_the_given_or_default_flags(session, use):
    call = prepare(session, use)
    base = new_key(session, use.key_type, use.object_class)
    defaults: Template = {name: RULES[name].default for name in GIVEN_FLAGS}
    for value in (True, False, None):
        given: Template = {} if value is None else dict.fromkeys(defaults, value)
        handle = call(base, given)
        attributes = session.attributes(handle)
        assert {name: attributes[name] for name in defaults} == (given or defaults)
        for name in (Attribute.LOCAL, Attribute.ALWAYS_SENSITIVE, Attribute.NEVER_EXTRACTABLE):
            assert attributes[name] is False


@NEW_KEY_USES
def test_unwrap_and_derive_templates_are_enforced(session, use):
    name = Attribute.UNWRAP_TEMPLATE if use.operation == "unwrap" else Attribute.DERIVE_TEMPLATE
    call = prepare(session, use)
    for attribute in GIVEN_FLAGS:
        value = not RULES[attribute].default
        base = new_key(session, use.key_type, use.object_class, {name: ((attribute, value),)})
        for given in ({}, {attribute: value}):
            assert session.attributes(call(base, given))[attribute] is value, attribute
        before = session.find({})
        with refused(ReturnCode.TEMPLATE_INCONSISTENT, name.name, attribute.name):
            call(base, {attribute: not value})
        assert session.find({}) == before, attribute


@pytest.mark.parametrize("attribute", GIVEN_FLAGS, ids=lambda attribute: attribute.name)
def test_wrap_template_is_enforced(session, attribute):
    for value in (True, False):
        if _wrap_refusal(attribute, value, trusted=False):
            continue
        template: Template = {Attribute.WRAP_TEMPLATE: ((attribute, value),)}
        wrapping = new_key(session, KeyType.AES, SECRET, template)
        session.wrap(wrapping, NO_PAD, new_payload(session, {attribute: value}))
        other = new_payload(session, {attribute: not value})
        code = _wrap_refusal(attribute, not value, trusted=False) or ReturnCode.KEY_NOT_WRAPPABLE
        with refused(code, attribute.name):
            session.wrap(wrapping, NO_PAD, other)


@pytest.mark.parametrize("attribute", GIVEN_FLAGS, ids=lambda attribute: attribute.name)
def test_clear_extraction_needs_the_setting_and_an_extractable_key(hsm, session, attribute):
    for on in (False, True):
        hsm.configure(clear_extraction=on)
        for value in (True, False):
            key = new_payload(session, {attribute: value})
            if on and _wrap_refusal(attribute, value, trusted=False) is None:
                assert session.export(key) == bytes(range(1, 33))
            else:
                with refused(ReturnCode.KEY_UNEXTRACTABLE):
                    session.export(key)


@pytest.mark.parametrize("sensitive", [True, False])
@pytest.mark.parametrize("extractable", [True, False])
def test_derived_key_inherits_its_history_and_unwrapped_key_has_none(session, sensitive, extractable):
    given: Template = {Attribute.SENSITIVE: sensitive, Attribute.EXTRACTABLE: extractable}
    length: Template = {Attribute.VALUE_LEN: 32, Attribute.DERIVE: True}
    base = session.generate_key(MechanismType.AES_KEY_GEN, length | given)
    kdf = MechanismType.SP800_108_COUNTER_KDF
    derived = session.derive(base, kdf, derived_template(given), parameter_of(kdf))
    wrapped = session.wrap(base, NO_PAD, new_payload(session))
    unwrapped = session.unwrap(base, NO_PAD, wrapped, AES_KEY | given)
    for handle, known in ((derived, True), (unwrapped, False)):
        attributes = session.attributes(handle)
        assert attributes[Attribute.LOCAL] is False
        assert attributes[Attribute.ALWAYS_SENSITIVE] is (known and sensitive)
        assert attributes[Attribute.NEVER_EXTRACTABLE] is (known and not extractable)


def test_public_key_is_always_exported(session):
    public = new_key(session, KeyType.EC, ObjectClass.PUBLIC_KEY)
    assert session.export(public) == session.attributes(public)[Attribute.PUBLIC_KEY_INFO]


def test_implicit_import_can_be_disabled(hsm, session):
    secret = import_template(KeyType.AES, SECRET)
    public = import_template(KeyType.EC, ObjectClass.PUBLIC_KEY)
    private = import_template(KeyType.EC, ObjectClass.PRIVATE_KEY)
    for template in (secret, public, private):
        handle = session.import_for_use({**template, Attribute.TOKEN: True})
        assert session.attributes(handle)[Attribute.TOKEN] is False
    hsm.configure(implicit_import=False)
    session.import_for_use(public)
    for template in (secret, private):
        with refused(ReturnCode.ACTION_PROHIBITED, "implicit import", "--enable-implicit-import"):
            session.import_for_use(template)
        session.import_key(template)
