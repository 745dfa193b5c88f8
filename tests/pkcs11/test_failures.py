"""A call that fails is recorded once: as its finding, or else as a failure."""

from pathlib import Path

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode
from bridge.engine.mechanisms.parameters import Gcm, Iv
from bridge.store.home.stored_counts import clear_uses
from support.cli.command import answer, run
from support.engine.samples import refused
from support.pkcs11.module import PIN
from support.recorded import errors_in

A = Attribute
M = MechanismType
R = ReturnCode

KEY_WRAP = 0x8000_210A


@pytest.fixture
def home(module) -> Path:
    clear_uses(module.daemon.home)
    return module.daemon.home


@pytest.fixture
def key(program) -> int:
    return program.generate_key(M.AES_KEY_GEN, {A.VALUE_LEN: 32, A.DECRYPT: True, A.WRAP: True})


def test_wrong_data_are_a_failure_also_after_a_finding(home, program, key):
    with refused(R.KEY_FUNCTION_NOT_PERMITTED):
        program.encrypt(key, M.AES_ECB, bytes(16))
    with refused(R.ENCRYPTED_DATA_INVALID):
        program.decrypt(key, M.AES_GCM, bytes(32), Gcm(bytes(12), b"", 128))
    assert errors_in(home) == {"key-usage": 1, "C_Decrypt: CKR_ENCRYPTED_DATA_INVALID": 1}


def test_what_the_module_refuses_by_itself_is_recorded(home, program):
    program.open_session()
    program.code("C_SignInit", program.session, 0, 0)
    program.code("C_GetSlotInfo", 7, 0)
    program.code("C_DigestKey", program.session, 1)
    assert errors_in(home) == {
        "C_SignInit: CKR_ARGUMENTS_BAD": 1,
        "C_GetSlotInfo: CKR_SLOT_ID_INVALID": 1,
        "unsupported-algorithm": 1,
    }


def test_answers_are_no_failures(home, program, key):
    assert program.try_read(key, A.VALUE) == R.ATTRIBUTE_SENSITIVE
    assert program.try_read(key, A.MODULUS) == R.ATTRIBUTE_TYPE_INVALID
    assert program.code("C_GetMechanismInfo", program.slot, 0x7777, bytes(24)) == R.MECHANISM_INVALID
    assert program.code("C_SeedRandom", program.session, b"seed") == R.FUNCTION_NOT_SUPPORTED
    with refused(R.SIGNATURE_INVALID):
        program.verify(key, M.AES_CMAC, b"data", bytes(16))
    with refused(R.USER_ALREADY_LOGGED_IN):
        program.login(PIN)
    assert errors_in(home) == {}


def test_an_iv_of_its_own_for_key_wrap_is_a_finding(home, program, key):
    with refused(R.MECHANISM_PARAM_INVALID):
        program.wrap(key, KEY_WRAP, key, Iv(bytes(8)))
    assert errors_in(home) == {"unsupported-algorithm": 1}


def test_a_refusal_that_no_call_records_is_recorded_at_the_door(home, program, key):
    with refused(R.MECHANISM_INVALID):
        program.wrap(key, M.SHA256, key)
    assert errors_in(home) == {"unsupported-algorithm": 1}


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("DEVICE_BUSY", {}),
        ("DEVICE_ERROR", {"C_DestroyObject: CKR_DEVICE_ERROR": 1}),
        ("DEVICE_REMOVED", {"PKCS#11: CKR_DEVICE_REMOVED": 1}),
    ],
)
def test_a_fault_is_a_failure_unless_a_retry_succeeds(home, program, key, code, expected):
    answer(run(home, {}, "fault", "--fail", "destroy", "--code", code, "--times", "1"))
    program.code("C_DestroyObject", program.session, key)
    answer(run(home, {}, "fault", "--clear"))
    assert errors_in(home) == expected
