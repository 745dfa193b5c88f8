"""Digests, which the JDK computes. The storm compares each of them."""

import hashlib

from provider.jca import DATA, java


def test_digest_works_if_the_provider_comes_first(first_provider):
    one = java("java.security.MessageDigest").getInstance("SHA-256")
    assert one.getProvider() == first_provider
    assert bytes(one.digest(DATA)) == hashlib.sha256(DATA).digest()
