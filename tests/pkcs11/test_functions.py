"""Every function of PKCS#11 returns a code for invalid arguments, and never crashes."""

import ctypes
import itertools
import re
from ctypes import c_size_t

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric.padding import PKCS1v15

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.pkcs11 import build
from bridge.pkcs11.constants import Ckm, KdfData
from bridge.pkcs11.mechanisms import MECHANISMS
from support.engine.samples import refused, software_rsa

HEADER = (build.HEADERS / "pkcs11.h").read_text().replace("\\\n", " ")
# The types of each function's arguments.
FUNCTIONS = {
    name: [argument.split()[0] for argument in arguments.split(",")]
    for name, arguments in re.findall(r"F\((C_\w+),\s*\(([^)]*)\)\)", HEADER)
}
NOT_INITIALIZED = 0x190
HANDLE_INVALID = 0xB3
SLOT_INVALID = 0x3
ARGUMENTS_BAD = 0x7
NOT_SUPPORTED = 0x54
# CloudHSM's library does not support these.
MISSING = {
    "C_InitToken",
    "C_InitPIN",
    "C_SetPIN",
    "C_GetOperationState",
    "C_SetOperationState",
    "C_CopyObject",
    "C_GetObjectSize",
    "C_DigestKey",
    "C_SignRecoverInit",
    "C_SignRecover",
    "C_VerifyRecoverInit",
    "C_VerifyRecover",
    "C_DigestEncryptUpdate",
    "C_DecryptDigestUpdate",
    "C_SignEncryptUpdate",
    "C_DecryptVerifyUpdate",
    "C_SeedRandom",
    "C_WaitForSlotEvent",
}
LIBRARY = {"C_Initialize", "C_Finalize", "C_GetFunctionList"}


def words(name: str, handle: int = 0) -> list[int]:
    """Return a function's arguments: a handle for the session or slot, and zero for all others."""
    return [handle if kind in ("CK_SESSION_HANDLE", "CK_SLOT_ID") else 0 for kind in FUNCTIONS[name]]


def test_functions_refuse_before_initialization(module, tmp_path):
    assert len(FUNCTIONS) == 68
    copy = tmp_path / "module.so"
    copy.write_bytes(module.path.read_bytes())
    library = ctypes.CDLL(str(copy))

    for name in FUNCTIONS.keys() - LIBRARY | {"C_Finalize"}:
        code = getattr(library, name)(*map(c_size_t, words(name)))
        assert code == NOT_INITIALIZED, name


@pytest.mark.parametrize("number", [0, 999, 2**63])
def test_an_unknown_session_or_slot_is_refused(program, number):
    for name, kinds in FUNCTIONS.items():
        if expected := {"CK_SESSION_HANDLE": HANDLE_INVALID, "CK_SLOT_ID": SLOT_INVALID}.get(kinds[0]):
            code = program.code(name, *words(name, number))
            if name in MISSING:
                expected = NOT_SUPPORTED
            assert code == expected, f"{name}: 0x{code:x}"


def test_null_pointers_are_refused_with_any_length(program):
    pointers = {kind for kinds in FUNCTIONS.values() for kind in kinds if kind.endswith("_PTR") or kind == "CK_NOTIFY"}
    ends = {"C_CloseSession", "C_CloseAllSessions", "C_Logout", *LIBRARY}
    for name, length in itertools.product([name for name in FUNCTIONS if name not in ends], (0, 3, 2**40)):
        given = {"CK_SESSION_HANDLE": program.session, "CK_SLOT_ID": program.slot}
        arguments = [given.get(kind, 0 if kind in pointers else length) for kind in FUNCTIONS[name]]
        code = program.code(name, *arguments)
        assert (code == 0) == ((name, length) in HARMLESS), f"{name} with {length}: 0x{code:x}"
        assert code < 0x200, f"{name} with {length}: 0x{code:x}"


# These succeed: a search for everything, its end, and zero random bytes.
HARMLESS = {("C_FindObjectsInit", 0), ("C_FindObjectsFinal", 0), ("C_GenerateRandom", 0)}


@pytest.mark.parametrize(
    ("mechanism", "sent"),
    [
        (Ckm.AES_CTR, bytes(24)),  # a counter of no bits
        (Ckm.RSA_PKCS_OAEP, (MechanismType.SHA256, 99, 1, b"")),  # an unknown MGF
        (Ckm.CLOUDHSM_EDDSA, (0, b"context")),
        (Ckm.CLOUDHSM_SP800_108_COUNTER_KDF, (MechanismType.AES_CMAC, [])),  # no counter
        # Both forms of the input.
        (
            Ckm.CLOUDHSM_SP800_108_COUNTER_KDF,
            (MechanismType.AES_CMAC, [(KdfData.BYTE_ARRAY, b"data"), (KdfData.PRF_LABEL, b"label")]),
        ),
    ],
)
def test_invalid_parameter_of_a_mechanism_is_refused(mechanism, sent):
    with refused(ReturnCode.MECHANISM_PARAM_INVALID):
        MECHANISMS[mechanism].parameter(sent, {Attribute.VALUE_LEN: 32})


def test_rsa_public_key_is_created_from_its_numbers(program):
    pair = software_rsa()
    public = {Attribute.CLASS: ObjectClass.PUBLIC_KEY, Attribute.KEY_TYPE: KeyType.RSA, Attribute.VERIFY: True}
    modulus = pair.public_key().public_numbers().n.to_bytes(256)
    key = program.create(public | {Attribute.MODULUS: modulus, Attribute.PUBLIC_EXPONENT: b"\1\0\1"})
    program.verify(key, Ckm.SHA256_RSA_PKCS, b"data", pair.sign(b"data", PKCS1v15(), hashes.SHA256()))
