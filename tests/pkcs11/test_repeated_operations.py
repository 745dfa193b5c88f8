"""A repeated operation takes a shorter path, and must have the same results as the first one."""

import hashlib
from collections.abc import Callable, Iterator
from contextlib import closing
from ctypes import addressof, c_size_t, create_string_buffer
from pathlib import Path
from typing import NamedTuple

import pytest
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.findings.habits import LOOP
from bridge.engine.mechanisms.parameters import Gcm, Iv, Parameter
from bridge.store.home.audit_reader import AuditReader
from support.engine.samples import P256, refused
from support.pkcs11.cryptoki import Program
from support.pkcs11.module import Module
from support.server.daemon import Daemon, changed_settings, serving, short_home

A = Attribute
M = MechanismType
R = ReturnCode
SECRET = bytes(range(32))
OTHER_SECRET = bytes(range(1, 33))
DATA = bytes(range(2, 34))
IV = bytes(16)
LONG = bytes(1_200_000)  # too long for one message
ROOM = 256
OK = b""
BUFFER_TOO_SMALL = 0x150


def cbc(data: bytes, secret: bytes = SECRET, iv: bytes = IV) -> bytes:
    """Encrypt whole blocks as CKM_AES_CBC_PAD does."""
    return Cipher(algorithms.AES(secret), modes.CBC(iv)).encryptor().update(data + bytes([16]) * 16)


def aes(program: Program, secret: bytes, token: bool = False) -> int:
    uses = dict.fromkeys((A.SIGN, A.VERIFY, A.ENCRYPT, A.DECRYPT), True) | {A.TOKEN: token}
    return program.create({A.CLASS: ObjectClass.SECRET_KEY, A.KEY_TYPE: KeyType.AES, A.VALUE: secret, **uses})


def ec_pair(program: Program) -> tuple[int, int]:
    public = c_size_t()
    private = c_size_t()
    how = program._mechanism(M.EC_KEY_PAIR_GEN, None)
    templates = *program._template({A.EC_PARAMS: P256, A.VERIFY: True}), *program._template({A.SIGN: True})
    program._call("C_GenerateKeyPair", program.session, how, *templates, addressof(public), addressof(private))
    return public.value, private.value


class Signed(NamedTuple):
    """Stands for a right signature over these data."""

    data: bytes


Answer = bytes | int | Signed  # a result, a needed length, or a return code


class Calls:
    """Single calls of a program, which return their answers."""

    def __init__(self, program: Program) -> None:
        self.program = program
        self.key = aes(program, SECRET)
        self.other_key = aes(program, OTHER_SECRET)
        self.public, self.private = ec_pair(program)

    def call(self, name: str, *arguments: int | bytes) -> Answer:
        return self.program.code(f"C_{name}", self.program.session, *arguments) or OK

    def begin(self, name: str, key: int = 0, parameter: Parameter | None = None) -> Answer:
        if name == "Sign":
            return self.call("SignInit", self.program._mechanism(0x1044, None), key or self.private)  # with SHA-256
        return self.call(f"{name}Init", self.program._mechanism(M.AES_CBC_PAD, parameter or Iv(IV)), key or self.key)

    def get(self, name: str, *data: bytes, room: int = ROOM) -> Answer:
        result = create_string_buffer(room)
        length = c_size_t(room)
        answer = self.call(name, *data, addressof(result), addressof(length))
        return length.value if answer == BUFFER_TOO_SMALL else answer or result.raw[: length.value]

    def whole(self, name: str, data: bytes, room: int = ROOM) -> Answer:
        return self.begin(name) or self.get(name, data, room=room)

    def check(self, answers: list[Answer], expected: list[Answer]) -> None:
        for answer, right in zip(answers, expected, strict=True):
            if isinstance(right, Signed):
                assert isinstance(answer, bytes), answers
                self.program.verify(self.public, M.ECDSA, hashlib.sha256(right.data).digest(), answer)
            else:
                assert answer == right, answers


# The data and the result of each operation.
USUAL: dict[str, tuple[bytes, Answer]] = {
    "Sign": (DATA, Signed(DATA)),
    "Encrypt": (DATA, cbc(DATA)),
    "Decrypt": (cbc(DATA), DATA),
}
# Calls and their answers; the first word names the operation that is repeated before and after them.
EDGES: dict[str, tuple[Callable[[Calls], list[Answer]], list[Answer]]] = {
    "Sign into too small a buffer": (lambda c: [c.whole("Sign", DATA, 63), c.get("Sign", DATA)], [64, Signed(DATA)]),
    "Encrypt into too small a buffer": (
        lambda c: [c.whole("Encrypt", DATA, 47), c.get("Encrypt", DATA, room=48)],
        [48, cbc(DATA)],
    ),
    "Decrypt into too small a buffer": (
        lambda c: [c.whole("Decrypt", cbc(DATA), 31), c.get("Decrypt", cbc(DATA))],
        [32, DATA],
    ),
    "Decrypt into just enough room": (lambda c: [c.whole("Decrypt", cbc(DATA), 32)], [DATA]),
    "Sign no data": (lambda c: [c.whole("Sign", b"")], [Signed(b"")]),
    "Encrypt no data": (lambda c: [c.whole("Encrypt", b"")], [cbc(b"")]),
    "Decrypt no data": (lambda c: [c.whole("Decrypt", b"")], [R.ENCRYPTED_DATA_LEN_RANGE]),
    "Decrypt wrong data": (
        lambda c: [c.whole("Decrypt", cbc(DATA)[:32]), c.get("Decrypt", cbc(DATA))],
        [R.ENCRYPTED_DATA_INVALID, R.OPERATION_NOT_INITIALIZED],
    ),
    "Sign in parts": (
        lambda c: [c.begin("Sign"), c.call("SignUpdate", b"a"), c.call("SignUpdate", b"b"), c.get("SignFinal")],
        [OK, OK, OK, Signed(b"ab")],
    ),
    "Encrypt in parts": (
        lambda c: [c.begin("Encrypt"), c.get("EncryptUpdate", DATA), c.get("EncryptFinal")],
        [OK, cbc(DATA)[:32], cbc(DATA)[32:]],
    ),
    "Sign long data": (lambda c: [c.whole("Sign", LONG)], [Signed(LONG)]),
    "Encrypt long data": (lambda c: [c.whole("Encrypt", LONG, len(LONG) + 16)], [R.DATA_LEN_RANGE]),
    "Sign at once after a part": (
        lambda c: [c.begin("Sign"), c.call("SignUpdate", b"a"), c.get("Sign", DATA), c.get("SignFinal")],
        [OK, OK, R.OPERATION_NOT_INITIALIZED, R.OPERATION_NOT_INITIALIZED],
    ),
    "Sign without a beginning": (lambda c: [c.get("Sign", DATA)], [R.OPERATION_NOT_INITIALIZED]),
    "Sign begun twice": (
        lambda c: [c.begin("Sign"), c.begin("Sign"), c.get("Sign", DATA)],
        [OK, R.OPERATION_ACTIVE, Signed(DATA)],
    ),
    "Sign begun, and Encrypt called": (
        lambda c: [c.begin("Sign"), c.get("Encrypt", DATA), c.get("Sign", DATA)],
        [OK, R.OPERATION_NOT_INITIALIZED, Signed(DATA)],
    ),
    "Sign while an encryption is active": (
        lambda c: [c.begin("Encrypt"), c.whole("Sign", b"a"), c.whole("Sign", b"b"), c.get("Encrypt", DATA)],
        [OK, Signed(b"a"), Signed(b"b"), cbc(DATA)],
    ),
    "Encrypt with another key": (
        lambda c: [c.begin("Encrypt", c.other_key), c.get("Encrypt", DATA), c.whole("Encrypt", DATA)],
        [OK, cbc(DATA, OTHER_SECRET), cbc(DATA)],
    ),
    "Encrypt with another IV": (
        lambda c: [c.begin("Encrypt", parameter=Iv(DATA[:16])), c.get("Encrypt", DATA)],
        [OK, cbc(DATA, iv=DATA[:16])],
    ),
    "Sign with a key of another type": (lambda c: [c.begin("Sign", c.key)], [R.KEY_TYPE_INCONSISTENT]),
}


@pytest.fixture
def log(module: Module) -> Iterator[AuditReader]:
    """The audit log, which has a record of each use."""
    with changed_settings(module.daemon, audit_crypto=True), closing(AuditReader(module.daemon.home)) as log:
        yield log


@pytest.mark.parametrize("edge", EDGES)
def test_a_repeated_operation_answers_as_the_first(program, log, edge):
    calls = Calls(program)
    name = edge.split()[0]
    make, expected = EDGES[edge]
    data, result = USUAL[name]
    records = []
    for repeats in (0, 3):
        program.open_session()
        usual = [calls.whole(name, data) for _ in range(repeats)]
        before = log.length()
        answers = make(calls)
        records.append(log.length() - before)
        usual += [calls.whole(name, data) for _ in range(3)]
        calls.check(answers + usual, expected + [result] * len(usual))
    assert records[0] == records[1], "the key was not used as often"


def test_a_destroyed_key_is_reported_as_an_invalid_key_handle(module, program):
    key = aes(program, SECRET, token=True)
    program.room = ROOM
    for _ in range(3):
        program.sign(key, M.AES_CMAC, DATA)
    with module.daemon.alice() as elsewhere:
        elsewhere.call("destroy", key)
    with refused(R.OBJECT_HANDLE_INVALID, "C_Sign: KEY_HANDLE_INVALID"):
        program.sign(key, M.AES_CMAC, DATA)


def test_each_encryption_with_gcm_has_a_new_iv(program):
    key = aes(program, SECRET)
    program.room = ROOM
    ivs = set()
    iv = create_string_buffer(12)
    for _ in range(5):
        iv.raw = bytes(12)
        parameter = program._structure(addressof(iv), 12, 96, b"", 128)
        program._call("C_EncryptInit", program.session, program._at(program._structure(M.AES_GCM, parameter)), key)
        assert AESGCM(SECRET).decrypt(iv.raw, program._bytes("C_Encrypt", program.session, DATA), b"") == DATA
        ivs.add(iv.raw)
    with refused(R.MECHANISM_PARAM_INVALID):
        program.encrypt(key, M.AES_GCM, DATA, Gcm(iv.raw, b""))
    for _ in range(5):
        result = program.encrypt(key, M.CLOUDHSM_AES_GCM, DATA, Gcm(b"", b""))
        assert AESGCM(SECRET).decrypt(result[:12], result[12:], b"") == DATA
        ivs.add(result[:12])
    assert len(ivs) == 10


def test_a_signature_takes_20_python_calls(start, pristine_home):
    with short_home(pristine_home) as home:
        daemon = Daemon(home)
        daemon.prelude = Path(__file__).with_name("profiled.py").read_text()
        with serving(daemon), closing(start(HSMBRIDGE_HOME=str(home))) as program:
            _, key = ec_pair(program)
            program.room = ROOM
            for _ in range(LOOP + 10):  # the first ones have more to do
                program.sign(key, M.ECDSA, DATA)
        lines = (home / "calls.txt").read_text().splitlines()
    shortest = min((line.split() for line in lines if "Crypto.sign" in line), key=len)
    assert len(shortest) <= 20, shortest
