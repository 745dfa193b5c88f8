"""Every form of input and output of a cipher: arrays, offsets, in place, buffers, streams."""

from typing import Any

import jpype
import pytest

from provider.cipher.ciphers import (
    DECRYPT,
    ENCRYPT,
    GCM,
    SHORT_BUFFER,
    SOME_BLOCKS,
    begin,
    block,
    cipher,
    decrypt,
    gcm,
    iv_for,
    noise,
    secret,
    valid_length,
)
from provider.jca import java, refused

pytestmark = pytest.mark.usefixtures("jvm")
ALL = pytest.mark.parametrize("transformation", [*SOME_BLOCKS, GCM])


def key_of(transformation: str) -> Any:
    algorithm = transformation.split("/")[0]
    return secret(noise(24, 3), algorithm)


def encrypt_once(transformation: str, data: bytes) -> tuple[bytes, Any]:
    """Encrypt in one call, and return the ciphertext and the parameters."""
    one = cipher(
        transformation, ENCRYPT, key_of(transformation), iv_for(transformation) if transformation != GCM else None
    )
    encrypted = bytes(one.doFinal(data))
    return encrypted, gcm(bytes(one.getIV())) if transformation == GCM else iv_for(transformation)


def decrypter(transformation: str, data: bytes) -> tuple[Any, bytes]:
    encrypted, spec = encrypt_once(transformation, data)
    return cipher(transformation, DECRYPT, key_of(transformation), spec), encrypted


def sample(transformation: str, length: int = 1000) -> bytes:
    return noise(valid_length(transformation, length))


def buffer(data: bytes, direct: bool) -> Any:
    """Return a buffer whose content begins at an odd place."""
    buffers = java("java.nio.ByteBuffer")
    made = buffers.allocateDirect(len(data) + 3) if direct else buffers.allocate(len(data) + 3)
    made.position(3)
    made.put(jpype.JByte[:](data))
    made.position(3)
    return made


def content(made: Any, size: int) -> bytes:
    """Return the bytes before a buffer's position."""
    array = jpype.JByte[size]
    view = made.duplicate()
    view.position(made.position() - size)
    view.get(array)
    return bytes(array)


@ALL
def test_arrays_may_have_offsets(transformation):
    data = sample(transformation)
    one, encrypted = decrypter(transformation, data)
    source = jpype.JByte[:](b"??" + encrypted + b"!!!")
    target = jpype.JByte[len(data) + 40]
    size = one.update(source, 2, 50, target, 7)
    size += one.update(source, 52, len(encrypted) - 60, target, 7 + size)
    size += one.doFinal(source, 2 + len(encrypted) - 10, 10, target, 7 + size)
    assert size == len(data)
    assert bytes(target)[7 : 7 + size] == data
    assert bytes(target)[:7] == bytes(7)
    assert not any(bytes(target)[7 + size :])
    assert bytes(one.update(source, 2, len(encrypted))) + bytes(one.doFinal()) == data


@ALL
def test_output_may_overwrite_the_input(transformation):
    data = sample(transformation)
    one, encrypted = decrypter(transformation, data)
    array = jpype.JByte[:](encrypted + bytes(block(transformation)))
    size = one.doFinal(array, 0, len(encrypted), array, 0)
    assert bytes(array)[:size] == data
    for offset in (1, 5, 16, 100):
        one, encrypted = decrypter(transformation, data)
        array = jpype.JByte[:](bytes(offset) + encrypted + bytes(offset + 32))
        size = one.update(array, offset, len(encrypted), array, 2 * offset)
        rest = bytes(one.doFinal())
        assert bytes(array)[2 * offset : 2 * offset + size] + rest == data
        one, encrypted = decrypter(transformation, data)
        array = jpype.JByte[:](bytes(offset) + encrypted)
        size = one.doFinal(array, offset, len(encrypted), array, 0)
        assert bytes(array)[:size] == data


@ALL
def test_short_buffer_in_do_final_loses_nothing(transformation):
    data = sample(transformation)
    one, encrypted = decrypter(transformation, data)
    given = bytes(one.update(encrypted[:500]) or b"")
    rest = len(data) - len(given)
    for room in (0, 1, rest - 1):
        with refused(SHORT_BUFFER, f"{rest} are needed"):
            one.doFinal(encrypted[500:], 0, len(encrypted) - 500, jpype.JByte[room])
    target = jpype.JByte[rest]
    assert one.doFinal(encrypted[500:], 0, len(encrypted) - 500, target) == rest
    assert given + bytes(target) == data


@pytest.mark.parametrize("transformation", SOME_BLOCKS)
def test_short_buffer_in_update_loses_nothing(transformation):
    data = sample(transformation)
    encrypted, spec = encrypt_once(transformation, data)
    one = cipher(transformation, ENCRYPT, key_of(transformation), spec)
    with refused(SHORT_BUFFER, "room for 47 bytes"):
        one.update(data, 0, 100, jpype.JByte[50], 3)
    target = jpype.JByte[100]
    size = one.update(data, 0, 100, target, 0)
    assert bytes(target)[:size] + bytes(one.doFinal(data[100:])) == encrypted


@ALL
@pytest.mark.parametrize(("source_direct", "target_direct"), [(False, True), (True, False)])
def test_byte_buffers_advance_only_on_success(transformation, source_direct, target_direct):
    data = sample(transformation)
    for readonly in (False, True):
        one, encrypted = decrypter(transformation, data)
        source = buffer(encrypted, source_direct)
        source = source.asReadOnlyBuffer() if readonly else source
        target = buffer(bytes(len(data)), target_direct)
        source.limit(103)
        size = one.update(source, target)
        assert source.position() == 103
        source.limit(source.capacity())
        with refused(SHORT_BUFFER):
            one.doFinal(source, java("java.nio.ByteBuffer").allocate(3))
        assert source.position() == 103
        size += one.doFinal(source, target)
        assert source.remaining() == target.remaining() == 0
        assert content(target, size) == data


@ALL
def test_buffers_may_share_memory(transformation):
    data = sample(transformation)
    for shift in (0, 8, 40):
        one, encrypted = decrypter(transformation, data)
        memory = java("java.nio.ByteBuffer").allocateDirect(len(encrypted) + shift)
        source = memory.duplicate()
        target = memory.duplicate()
        source.put(jpype.JByte[:](encrypted)).flip()
        target.position(shift)
        size = one.doFinal(source, target)
        assert content(target, size) == data


@ALL
def test_cipher_streams_work(transformation):
    data = noise(16_000 if transformation == GCM else 1 << 18)
    one, encrypted = decrypter(transformation, data)
    source = java("java.io.ByteArrayInputStream")(encrypted)
    stream = java("javax.crypto.CipherInputStream")(source, one)
    assert bytes(stream.readAllBytes()) == data
    stream.close()
    one, encrypted = decrypter(transformation, data)
    collected = java("java.io.ByteArrayOutputStream")()
    out = java("javax.crypto.CipherOutputStream")(collected, one)
    out.write(jpype.JByte[:](encrypted[:1]))
    out.write(jpype.JByte[:](encrypted[1:]))
    out.close()
    assert bytes(collected.toByteArray()) == data


@pytest.mark.parametrize("transformation", SOME_BLOCKS)
@pytest.mark.parametrize("mode", [ENCRYPT, DECRYPT])
def test_output_size_matches_sunjce(transformation, mode):
    key = key_of(transformation)
    spec = iv_for(transformation)
    assert cipher(transformation, mode, key, spec).getBlockSize() == block(transformation)
    for taken in (0, 1, 8, 16, 23, 24, 100):
        one = cipher(transformation, mode, key, spec)
        other = cipher(transformation, mode, key, spec, "SunJCE")
        assert bytes(one.update(bytes(taken)) or b"") == bytes(other.update(bytes(taken)) or b"")
        for more in (0, 1, 8, 16, 500):
            assert one.getOutputSize(more) == other.getOutputSize(more)


def test_output_size_of_gcm_covers_all_data():
    one = cipher(GCM, ENCRYPT, secret(bytes(16)))
    one.update(bytes(30))
    assert [one.getOutputSize(more) for more in (0, 5)] == [46, 51]
    one.init(DECRYPT, secret(bytes(16)), gcm(bytes(12)))
    assert one.getOutputSize(3) == 0
    one.update(bytes(30))
    assert [one.getOutputSize(more) for more in (0, 5)] == [14, 19]
    assert one.getBlockSize() == 16


@ALL
def test_init_discards_earlier_data(transformation):
    data = sample(transformation)
    key = key_of(transformation)
    one, _ = decrypter(transformation, data)
    one.update(noise(77))
    encrypted, spec = encrypt_once(transformation, data)
    begin(one, DECRYPT, key, spec)
    assert bytes(one.doFinal(encrypted)) == data
    begin(one, ENCRYPT, key, spec)
    one.update(noise(77))
    begin(one, ENCRYPT, key, spec)
    again = bytes(one.doFinal(data))
    assert decrypt(transformation, key, again, gcm(bytes(one.getIV())) if transformation == GCM else spec) == data
