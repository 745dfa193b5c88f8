"""ECB, CBC and CTR, compared with SunJCE for any length and any division of the data."""

import pytest
from hypothesis import given

from provider.cipher.ciphers import (
    BAD_PADDING,
    BLOCK_SIZE,
    BLOCKS,
    CUTS,
    DECRYPT,
    ENCRYPT,
    LENGTHS,
    SOME_BLOCKS,
    block,
    cipher,
    cut,
    decrypt,
    encrypt,
    import_by_unwrap,
    iv,
    iv_for,
    noise,
    pads,
    quick,
    run,
    secret,
    valid_length,
)
from provider.jca import INVALID_KEY, NO_ALGORITHM, instance, java, refused

pytestmark = pytest.mark.usefixtures("jvm")
ALL = pytest.mark.parametrize("transformation", SOME_BLOCKS)
PIECE = 1 << 18
"""The maximum size of one message to the engine."""


def key_of(transformation: str) -> tuple[bytes, str]:
    """Return a value for a key, and its algorithm."""
    algorithm = transformation.split("/")[0]
    return noise(32 if algorithm == "AES" else 24, 3), algorithm


@pytest.mark.parametrize("transformation", BLOCKS)
@given(length=LENGTHS, cuts=CUTS)
@quick
def test_each_update_matches_sunjce(transformation, length, cuts):
    value, algorithm = key_of(transformation)
    data = noise(valid_length(transformation, length))
    start = noise(block(transformation), length)
    key = secret(value, algorithm)
    spec = iv_for(transformation, start)
    pieces = cut(data, cuts)
    ours = run(cipher(transformation, ENCRYPT, key, spec), pieces)
    assert ours == run(cipher(transformation, ENCRYPT, key, spec, "SunJCE"), pieces)
    encrypted = b"".join(ours)
    pieces = cut(encrypted, cuts)
    plain = run(cipher(transformation, DECRYPT, key, spec), pieces)
    assert plain == run(cipher(transformation, DECRYPT, key, spec, "SunJCE"), pieces)
    assert b"".join(plain) == data


@ALL
def test_long_data_is_sent_in_pieces(transformation):
    value, algorithm = key_of(transformation)
    data = noise(PIECE + 48 + (3 if valid_length(transformation, 3) == 3 else 0))
    start = noise(block(transformation), 5)
    key = import_by_unwrap(value, algorithm)
    spec = iv_for(transformation, start)
    encrypted = encrypt(transformation, secret(value, algorithm), data, spec, "SunJCE")
    assert encrypt(transformation, key, data, spec) == encrypted
    assert decrypt(transformation, key, encrypted, spec) == data
    one = cipher(transformation, ENCRYPT, key, spec)
    assert bytes(one.update(data[:5])) + bytes(one.update(data[5:])) + bytes(one.doFinal()) == encrypted


@pytest.mark.parametrize(
    "first", [b"\xff" * 16, b"\xff" * 15 + b"\xfe", b"\x00" + b"\xff" * 15, b"\xff" * 12 + bytes(4)]
)
@pytest.mark.parametrize("step", [5, 48])
def test_counter_carries_and_wraps_around(first, step):
    value = noise(16)
    data = noise(200)
    expected = encrypt("AES/CTR/NoPadding", secret(value), data, iv(first), "SunJCE")
    pieces = [data[start : start + step] for start in range(0, len(data), step)]
    assert b"".join(run(cipher("AES/CTR/NoPadding", ENCRYPT, secret(value), iv(first)), pieces)) == expected


@ALL
def test_do_final_restarts_with_the_same_iv(transformation):
    value, algorithm = key_of(transformation)
    one = cipher(transformation, ENCRYPT, secret(value, algorithm), iv_for(transformation))
    first = bytes(one.doFinal(noise(48)))
    assert b"".join(run(one, [noise(48)[:7], noise(48)[7:]])) == first


@ALL
def test_empty_data_gives_only_padding(transformation):
    value, algorithm = key_of(transformation)
    key = secret(value, algorithm)
    spec = iv_for(transformation)
    encrypted = bytes(cipher(transformation, ENCRYPT, key, spec).doFinal())
    assert encrypted == bytes(cipher(transformation, ENCRYPT, key, spec, "SunJCE").doFinal())
    assert len(encrypted) == (block(transformation) if pads(transformation) else 0)
    assert decrypt(transformation, key, encrypted, spec) == b""
    assert decrypt(transformation, key, b"", spec) == b""


@ALL
def test_do_final_is_one_call_of_the_engine(transformation, counting):
    value, algorithm = key_of(transformation)
    encrypt(transformation, secret(value, algorithm), noise(65_536), iv_for(transformation))
    assert counting["encrypt"] == 1


@pytest.mark.parametrize("transformation", [name for name in SOME_BLOCKS if "NoPadding" in name and "CTR" not in name])
def test_partial_block_is_refused_and_the_cipher_stays_usable(transformation):
    value, algorithm = key_of(transformation)
    for mode in (ENCRYPT, DECRYPT):
        one = cipher(transformation, mode, secret(value, algorithm), iv_for(transformation))
        expected = bytes(one.doFinal(noise(32)))
        one.update(noise(40))
        with refused(BLOCK_SIZE, "multiple"):
            one.doFinal(b"five!")
        assert bytes(one.doFinal(noise(32))) == expected


@pytest.mark.parametrize("transformation", [name for name in SOME_BLOCKS if "PKCS5" in name])
def test_wrong_padding_or_length_is_refused_and_the_cipher_stays_usable(transformation):
    value, algorithm = key_of(transformation)
    key = secret(value, algorithm)
    spec = iv_for(transformation)
    plain = encrypt(transformation.replace("PKCS5", "No"), key, bytes(32), spec, "SunJCE")
    good = encrypt(transformation, key, b"good", spec)
    one = cipher(transformation, DECRYPT, key, spec)
    with refused(BAD_PADDING):
        one.doFinal(plain)
    with refused(BLOCK_SIZE, "multiple"):
        one.doFinal(good + b"!")
    one.update(good)
    with refused(BLOCK_SIZE, "multiple"):
        one.doFinal(b"!")
    assert bytes(one.doFinal(good)) == b"good"


@pytest.mark.parametrize("transformation", [name for name in SOME_BLOCKS if "ECB" not in name])
def test_hsm_generates_the_iv_if_none_is_given(transformation):
    value, algorithm = key_of(transformation)
    key = secret(value, algorithm)
    one = cipher(transformation, ENCRYPT, key)
    other = cipher(transformation, ENCRYPT, key)
    assert len(one.getIV()) == block(transformation)
    assert bytes(one.getIV()) != bytes(other.getIV())
    encrypted = bytes(one.doFinal(noise(64)))
    assert decrypt(transformation, key, encrypted, iv(bytes(one.getIV())), "SunJCE") == noise(64)
    parameters = one.getParameters()
    assert parameters.getAlgorithm() == algorithm
    assert decrypt(transformation, key, encrypted, parameters) == noise(64)
    specification = parameters.getParameterSpec(java("javax.crypto.spec.IvParameterSpec").class_)
    assert bytes(specification.getIV()) == bytes(one.getIV())


@pytest.mark.parametrize("transformation", [name for name in SOME_BLOCKS if "ECB" in name])
def test_ecb_has_no_iv(transformation):
    value, algorithm = key_of(transformation)
    one = cipher(transformation, ENCRYPT, secret(value, algorithm))
    assert one.getIV() is None
    assert one.getParameters() is None
    assert one.getBlockSize() == block(transformation)


@pytest.mark.parametrize("transformation", [name for name in BLOCKS if name.endswith("PKCS5Padding")])
def test_empty_padded_ciphertext_gives_no_data(transformation):
    key = secret(noise(24), transformation.partition("/")[0])
    one = cipher(transformation, DECRYPT, key, iv_for(transformation))
    assert bytes(one.doFinal()) == b""
    assert bytes(one.doFinal(encrypt(transformation, key, b"data", iv_for(transformation)))) == b"data"
    assert bytes(one.doFinal()) == b""


@pytest.mark.parametrize(
    ("transformation", "advice"),
    [
        ("AES/CBC/PKCS7Padding", "With AES/CBC, use one of: NoPadding, PKCS5Padding."),
        ("aes/gcm/PKCS5Padding", "use one of: NoPadding."),
        ("RSA/ECB/OAEPWithSHA3-256AndMGF1Padding", "OAEPWithSHA-256ANDMGF1Padding"),
    ],
)
def test_unknown_padding_is_blamed(transformation, advice):
    with refused("javax.crypto.NoSuchPaddingException", transformation.rpartition("/")[2], advice):
        instance("Cipher", transformation)


def test_unknown_mode_is_blamed():
    with refused(NO_ALGORITHM) as caught:
        instance("Cipher", "AES/CFB/NoPadding")
    assert caught.value.getCause().getMessage() == "AES has no mode CFB in the HSM. Use one of: CBC, ECB, CTR, GCM."


def test_mode_without_a_padding_never_becomes_ecb():
    # Newer JDKs refuse the name themselves.
    with pytest.raises((java(INVALID_KEY), java(NO_ALGORITHM))):
        cipher("AES/CBC/ ", ENCRYPT, secret(noise(16)))


def test_offset_beyond_the_output_is_a_short_buffer():
    one = cipher("AES/ECB/NoPadding", ENCRYPT, secret(noise(16)))
    with refused("javax.crypto.ShortBufferException"):
        one.doFinal(bytes(16), 0, 16, bytes(4), 9)
