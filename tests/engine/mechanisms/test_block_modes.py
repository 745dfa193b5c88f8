"""AES and Triple DES in ECB, CBC and CTR, against pycryptodomex; tests/wycheproof has CMAC and AES's key sizes."""

import random
from collections.abc import Callable
from typing import Any, NamedTuple

import pytest
from Cryptodome.Cipher import AES, DES3
from Cryptodome.Util.Padding import pad

from bridge.engine import Attribute, KeyType, MechanismType, ReturnCode
from bridge.engine.mechanisms import MECHANISMS
from bridge.engine.mechanisms.parameters import Iv
from support.engine.samples import AES_KEY, import_secret, refused, value_of

M = MechanismType


LENGTHS = [0, 1, 7, 8, 9, 15, 16, 17, 32, 4096, 70_000]


class Cipher(NamedTuple):
    key_type: KeyType
    peer: Any
    block: int

    def modes(self, suffix: str = "") -> list[tuple[MechanismType, Iv | None, Callable[[], Any]]]:
        """Return ECB and CBC: the mechanism, its parameter, and a factory of pycryptodomex's cipher."""
        iv = KEY[-self.block :]
        name = self.key_type.name
        return [
            (M[f"{name}_ECB{suffix}"], None, lambda: self.peer.new(KEY, self.peer.MODE_ECB)),
            (M[f"{name}_CBC{suffix}"], Iv(iv), lambda: self.peer.new(KEY, self.peer.MODE_CBC, iv)),
        ]


KEY = random.Random(1).randbytes(24)


EACH = pytest.mark.parametrize(
    "cipher", [Cipher(KeyType.AES, AES, 16), Cipher(KeyType.DES3, DES3, 8)], ids=["AES", "3DES"]
)


@EACH
@pytest.mark.parametrize("suffix", ["", "_PAD"])
def test_ecb_and_cbc_agree_with_pycryptodomex(session, cipher, suffix):
    handle = import_secret(session, KEY, cipher.key_type)
    for data in (random.Random(size).randbytes(size) for size in LENGTHS if suffix or size % cipher.block == 0):
        for mechanism, parameter, peer in cipher.modes(suffix):
            expected = peer().encrypt(pad(data, cipher.block) if suffix else data)
            assert session.encrypt(handle, mechanism, data, parameter) == expected
            assert session.decrypt(handle, mechanism, expected, parameter) == data


@pytest.mark.parametrize("mechanism", [M.AES_ECB, M.AES_CBC, M.AES_CTR], ids=lambda mechanism: mechanism.name)
def test_memory_is_encrypted_and_decrypted_in_place(session, mechanism):
    rng = random.Random(mechanism)
    parameter = None if mechanism is M.AES_ECB else Iv(rng.randbytes(16))
    handle = import_secret(session, rng.randbytes(32))
    for length in (length for length in LENGTHS if mechanism is M.AES_CTR or length % 16 == 0):
        data = rng.randbytes(length)
        around = bytearray(b"a" + data + b"z")
        memory = memoryview(around)[1:-1]
        assert session.encrypt(handle, mechanism, memory, parameter) is memory
        assert around == b"a" + session.encrypt(handle, mechanism, data, parameter) + b"z"
        assert session.decrypt(handle, mechanism, memory, parameter) is memory
        assert around == b"a" + data + b"z"


@pytest.mark.parametrize("operation", ["encrypt", "decrypt"])
@pytest.mark.parametrize("form", [bytes, lambda data: memoryview(bytearray(data))], ids=["bytes", "in place"])
def test_a_piece_of_cbc_has_the_same_result_whatever_came_before(session, operation, form):
    rng = random.Random(2)
    keys = {import_secret(session, key): key for key in (KEY, KEY[::-1])}
    ivs = [bytes(16)]
    for _ in range(500):
        # Streams go on, alternate, repeat a piece, and change their key.
        handle = rng.choice(list(keys))
        iv = rng.choice(ivs[-4:])
        data = rng.randbytes(16 * rng.randrange(4))
        expected = getattr(AES.new(keys[handle], AES.MODE_CBC, iv), operation)(data)

        assert getattr(session, operation)(handle, M.AES_CBC, form(data), Iv(iv)) == expected
        if data:
            ivs += [data[-16:], expected[-16:]]


@pytest.mark.parametrize("mechanism", [M.AES_CBC, M.AES_CTR], ids=lambda mechanism: mechanism.name)
def test_an_empty_piece_does_not_make_an_empty_iv_valid(session, mechanism):
    handle = import_secret(session, KEY)
    session.encrypt(handle, mechanism, b"", Iv(bytes(16)))
    with refused(ReturnCode.MECHANISM_PARAM_INVALID):
        session.encrypt(handle, mechanism, bytes(16), Iv(b""))


def test_ciphers_of_ended_streams_do_not_pile_up():
    kept = {}
    for number in range(100):
        MECHANISMS[M.AES_CBC].encrypt(KEY, Iv(number.to_bytes(16)), bytes(16), kept)
    assert 0 < len(kept) < 10


@pytest.mark.parametrize("length", [16, 24, 32])
def test_ctr_agrees_with_pycryptodomex_also_where_the_counter_wraps(session, length):
    rng = random.Random(length)
    key = rng.randbytes(length)
    handle = import_secret(session, key)
    for counter in (0, 2**64 - 1, 2**128 - 1, rng.getrandbits(128)):
        for size in LENGTHS:
            data = rng.randbytes(size)
            expected = AES.new(key, AES.MODE_CTR, initial_value=counter, nonce=b"").encrypt(data)
            parameter = Iv(counter.to_bytes(16, "big"))
            assert session.encrypt(handle, M.AES_CTR, data, parameter) == expected
            assert session.decrypt(handle, M.AES_CTR, expected, parameter) == data


@pytest.mark.parametrize("length", [0, 8, 12, 15, 17, 32])
def test_iv_must_have_the_length_of_a_block(session, length):
    handle = import_secret(session, bytes(16))
    for mechanism in (M.AES_CBC, M.AES_CBC_PAD, M.AES_CTR):
        for operation in (session.encrypt, session.decrypt):
            with refused(ReturnCode.MECHANISM_PARAM_INVALID, "16", str(length)):
                operation(handle, mechanism, bytes(16), Iv(bytes(length)))
    with refused(ReturnCode.MECHANISM_PARAM_INVALID, "8 bytes"):
        session.encrypt(import_secret(session, bytes(24), KeyType.DES3), M.DES3_CBC, bytes(8), Iv(bytes(16)))


@EACH
def test_partial_blocks_are_refused(session, cipher):
    handle = import_secret(session, KEY, cipher.key_type)
    for length in (1, cipher.block - 1, cipher.block + 1):
        for mechanism, parameter, _ in cipher.modes():
            with refused(ReturnCode.DATA_LEN_RANGE, str(cipher.block), str(length)):
                session.encrypt(handle, mechanism, bytes(length), parameter)
        for mechanism, parameter, _ in cipher.modes() + cipher.modes("_PAD"):
            with refused(ReturnCode.ENCRYPTED_DATA_LEN_RANGE, str(cipher.block), str(length)):
                session.decrypt(handle, mechanism, bytes(length), parameter)
    for mechanism, parameter, _ in cipher.modes("_PAD"):
        with refused(ReturnCode.ENCRYPTED_DATA_LEN_RANGE, "not empty"):
            session.decrypt(handle, mechanism, b"", parameter)


@EACH
def test_every_bad_padding_has_the_same_message(session, cipher):
    handle = import_secret(session, KEY, cipher.key_type)
    block = cipher.block
    messages = set()
    for ending in (b"\0", bytes([block + 1]), b"\xff", b"\2\2\3", b"\1\2", bytes([block - 1]) * (block - 2)):
        for mechanism, parameter, peer in cipher.modes("_PAD"):
            with refused(ReturnCode.ENCRYPTED_DATA_INVALID) as refusal:
                session.decrypt(handle, mechanism, peer().encrypt(ending.rjust(block, b"\x55")), parameter)
            messages.add(refusal.message)
    assert len(messages) == 1


def test_cbc_unwraps_without_padding(session):
    handle = import_secret(session, KEY)
    iv = Iv(bytes(range(16)))
    value = bytes(range(32))
    wrapped = AES.new(KEY, AES.MODE_CBC, iv.iv).encrypt(value)
    assert value_of(session, session.unwrap(handle, M.AES_CBC, wrapped, AES_KEY, iv)) == value
    with refused(ReturnCode.WRAPPED_KEY_LEN_RANGE, "16"):
        session.unwrap(handle, M.AES_CBC, wrapped + b"\x00", AES_KEY, iv)


def test_new_triple_des_keys_have_odd_parity_and_three_parts(session):
    handle = session.generate_key(M.DES3_KEY_GEN, {})
    assert session.attributes(handle)[Attribute.VALUE_LEN] == 24
    value = value_of(session, handle)
    assert [byte.bit_count() % 2 for byte in value] == [1] * 24
    assert len({value[:8], value[8:16], value[16:]}) == 3
    session.generate_key(M.DES3_KEY_GEN, {Attribute.VALUE_LEN: 24})
    for length in (0, 8, 16, 21, 32):
        with refused(ReturnCode.KEY_SIZE_RANGE, "192 bits"):
            session.generate_key(M.DES3_KEY_GEN, {Attribute.VALUE_LEN: length})
