"""Random bytes of the HSM."""

from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from provider.accounts import new_provider
from provider.jca import EXCEPTIONS, HSM, java, refused
from provider.maps import jbytes


def random(provider: Any = HSM) -> Any:
    return java("java.security.SecureRandom").getInstance("AES-CTR-DRBG", provider)


@pytest.mark.parametrize("count", [0, 1, 16, 1000, 65_536, 65_537, 1_200_000])
def test_next_bytes_fills_the_whole_array(jvm, count):
    room = jbytes(bytes(count))
    random().nextBytes(room)
    content = bytes(room)
    if count >= 16:
        assert content[-16:] != bytes(16)
    if count >= 1000:
        assert len(set(content)) > 200


def test_seed_changes_nothing(jvm):
    drawn = set()
    for _ in range(3):
        one = random()
        one.setSeed(jbytes(b"the same seed"))
        room = jbytes(bytes(32))
        one.nextBytes(room)
        drawn.add(bytes(room))
    assert len(drawn) == 3


def test_generator_is_thread_safe(jvm):
    assert jvm.registered.getService("SecureRandom", "AES-CTR-DRBG").getAttribute("ThreadSafe") == "true"
    one = random()

    def draw(_: int) -> bytes:
        return bytes(one.generateSeed(24))

    with ThreadPoolExecutor(8) as pool:
        assert len(set(pool.map(draw, range(200)))) == 200


def test_generator_is_not_serialised(jvm):
    stream = java("java.io.ObjectOutputStream")(java("java.io.ByteArrayOutputStream")())
    with refused("java.io.NotSerializableException", "stays in the HSM"):
        stream.writeObject(random())


def test_random_bytes_need_a_login(jvm):
    with refused(f"{EXCEPTIONS}.AuthenticationException", "Log in first"):
        random(new_provider()).nextInt()


def test_default_secure_random_needs_no_login(first_provider):
    source = java("java.security.SecureRandom")()
    assert source.getProvider().equals(first_provider)
    assert len({source.nextLong() for _ in range(8)}) == 8
