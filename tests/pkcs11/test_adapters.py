"""The calls that other projects avoid, or make, specially for CloudHSM; tests/facts/adapters.md has their sources."""

import pytest

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.findings.rules.table import ABOUT_THE_MACHINE, FINDINGS
from bridge.pkcs11.constants import Cka
from bridge.production.report import report_of
from bridge.store.home.stored_counts import clear_uses, read_uses
from support.engine.samples import P256, refused
from support.pkcs11.module import Module

A = Attribute
M = MechanismType
R = ReturnCode

AES = {A.VALUE_LEN: 32}
RSA = {A.MODULUS_BITS: 2048, A.PUBLIC_EXPONENT: b"\1\0\1"}
PAIRS = {"EC": (M.EC_KEY_PAIR_GEN, {A.EC_PARAMS: P256}), "RSA": (M.RSA_PKCS_KEY_PAIR_GEN, RSA)}

ABSENT_ATTRIBUTES = {
    "ALLOWED_MECHANISMS": 0x4000_0600,
    "ALWAYS_AUTHENTICATE": 0x202,
    "DECAPSULATE_TEMPLATE": 0x62B,
    "ENCAPSULATE_TEMPLATE": 0x62A,
    "END_DATE": Cka.END_DATE,
    "KEY_GEN_MECHANISM": 0x166,
    "START_DATE": Cka.START_DATE,
}
SHA256_KEY_GEN = 0x4005
DES3_NIST_WRAP = 0x8000_8000
SLOT_ID_INVALID = 0x3


@pytest.fixture(autouse=True)
def no_uses(module: Module) -> None:
    clear_uses(module.daemon.home)


def findings(module: Module) -> set[str]:
    return ({use.name for use in read_uses(module.daemon.home)} & FINDINGS.keys()) - ABOUT_THE_MACHINE


def verdict(module: Module) -> object:
    return report_of(read_uses(module.daemon.home))["verdict"]


@pytest.mark.parametrize("name", ABSENT_ATTRIBUTES)
def test_no_key_has_the_attribute(module, program, name):
    number = ABSENT_ATTRIBUTES[name]
    keys = (program.generate_key(M.AES_KEY_GEN, AES), *program.generate_key_pair(*PAIRS["EC"], {}))
    assert {program.try_read(key, number) for key in keys} == {R.ATTRIBUTE_TYPE_INVALID}
    assert findings(module) == set()

    with refused(R.ATTRIBUTE_TYPE_INVALID):
        program.generate_key(M.AES_KEY_GEN, {**AES, number: b""})


@pytest.mark.parametrize("strict", ["false", "true"])
@pytest.mark.parametrize("attribute", [A.WRAP_TEMPLATE, A.UNWRAP_TEMPLATE, A.DERIVE_TEMPLATE], ids=lambda a: a.name)
def test_reading_a_template_is_a_note(module, start, strict, attribute):
    program = start(HSMBRIDGE_AS_AWS=strict)
    assert program.try_read(program.generate_key(M.AES_KEY_GEN, AES), attribute) == 0
    assert findings(module) == {"template-read"}
    assert verdict(module) == "passes"


def test_asking_for_a_template_that_the_key_lacks_is_no_note(module, program):
    public, _ = program.generate_key_pair(*PAIRS["EC"], {})
    assert program.try_read(public, A.UNWRAP_TEMPLATE) == R.ATTRIBUTE_TYPE_INVALID
    assert findings(module) == set()


@pytest.mark.parametrize("kind", PAIRS)
@pytest.mark.parametrize(("public", "private"), [({Cka.VERIFY_RECOVER: False}, {}), ({}, {Cka.SIGN_RECOVER: False})])
def test_flags_for_recovery_are_unsupported_even_if_false(module, start, kind, public, private):
    mechanism, least = PAIRS[kind]
    start().generate_key_pair(mechanism, least | public, private)
    assert findings(module) == {"unsupported-attribute"}

    with refused(R.TEMPLATE_INCONSISTENT):
        start(HSMBRIDGE_AS_AWS="true").generate_key_pair(mechanism, least | public, private)


@pytest.mark.parametrize("mechanism", [M.AES_KEY_GEN, M.GENERIC_SECRET_KEY_GEN], ids=lambda m: m.name)
def test_a_secret_key_that_is_not_sensitive_may_fail(module, start, mechanism):
    program = start(HSMBRIDGE_AS_AWS="true")
    program.generate_key(mechanism, {**AES, A.SENSITIVE: True})
    assert findings(module) == set()

    program.generate_key(mechanism, {**AES, A.SENSITIVE: False})
    assert findings(module) == {"not-sensitive"}
    assert verdict(module) == "may-fail"


@pytest.mark.parametrize("kind", PAIRS)
def test_a_private_key_is_generated_sensitive(start, kind):
    with refused(R.ATTRIBUTE_VALUE_INVALID):
        start(HSMBRIDGE_AS_AWS="true").generate_key_pair(*PAIRS[kind], {A.SENSITIVE: False})


def test_secret_and_private_keys_are_private(program):
    with refused(R.ATTRIBUTE_VALUE_INVALID):
        program.generate_key(M.AES_KEY_GEN, {**AES, A.PRIVATE: False})
    with refused(R.ATTRIBUTE_VALUE_INVALID):
        program.generate_key_pair(*PAIRS["EC"], {A.PRIVATE: False})


def test_mechanisms_that_aws_does_not_list_are_refused(program):
    with refused(R.MECHANISM_INVALID):
        program.generate_key(SHA256_KEY_GEN, AES)

    des3 = {A.CLASS: int(ObjectClass.SECRET_KEY), A.KEY_TYPE: int(KeyType.DES3), A.WRAP: True}
    key = program.generate_key(M.DES3_KEY_GEN, des3)
    with refused(R.MECHANISM_INVALID):
        program.wrap(key, DES3_NIST_WRAP, key)


@pytest.mark.parametrize("name", ["C_GetInterface", "C_MessageEncryptInit", "C_MessageSignInit"])
def test_the_functions_of_version_3_are_missing(program, name):
    assert not hasattr(program.library, name)


def test_slot_0_does_not_exist(program):
    assert program.code("C_CloseAllSessions", 0) == SLOT_ID_INVALID


@pytest.mark.parametrize("strict", ["false", "true"])
@pytest.mark.parametrize(("half", "attribute"), [(0, Cka.VERIFY_RECOVER), (1, Cka.SIGN_RECOVER)])
def test_reading_a_flag_for_recovery_is_a_note(module, start, strict, half, attribute):
    program = start(HSMBRIDGE_AS_AWS=strict)
    pair = program.generate_key_pair(*PAIRS["RSA"], {})
    assert program.try_read(pair[half], attribute) == 0
    assert findings(module) == {"recover-read"}
    assert verdict(module) == "passes"
