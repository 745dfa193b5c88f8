"""Digests, which the JDK computes."""

import hashlib

import pytest

from provider.ciphers import HASHES
from provider.jca import DATA, instance, java


def expected(name: str, data: bytes) -> bytes:
    return hashlib.new(name.replace("-", ""), data).digest()


@pytest.mark.parametrize("name", HASHES)
def test_digest_matches_python(jvm, name):
    assert bytes(instance("MessageDigest", name).digest(DATA)) == expected(name, DATA)


def test_digest_works_if_the_provider_comes_first(first_provider):
    one = java("java.security.MessageDigest").getInstance("SHA-256")
    assert one.getProvider() == first_provider
    assert bytes(one.digest(DATA)) == expected("SHA-256", DATA)
