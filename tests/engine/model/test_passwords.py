"""The cost of password hashes, and what remembers a password."""

import pytest

from bridge.engine import Role
from bridge.engine.model import passwords
from bridge.engine.model.passwords import PasswordHash, PasswordHasher, hash_password, password_is_right
from bridge.engine.model.users import new_user

PASSWORD = b"a-password"


def test_only_a_random_password_gets_the_fast_hash(monkeypatch):
    monkeypatch.setattr(passwords, "_MEMORY_KIB", 64)  # in other tests, every hash is the fast one
    assert new_user(Role.ADMIN, "admin", PASSWORD).password.memory_kib == 64
    assert hash_password(PASSWORD, random=True).memory_kib == 8


def test_each_hash_has_a_new_salt_of_16_bytes():
    salt = hash_password(PASSWORD).salt
    assert len(salt) == 16
    assert hash_password(PASSWORD).salt != salt


def test_no_password_is_right_for_a_missing_user(monkeypatch):
    monkeypatch.setattr(PasswordHash, "matches", lambda *_: True)
    assert not password_is_right(None, PASSWORD)


@pytest.mark.parametrize("length", [8, 32])
def test_shortest_and_longest_password_may_come_with_a_line_break(length):
    password = b"x" * length
    assert password_is_right(hash_password(password), password + b"\n")


def test_hasher_gives_all_hsms_the_same_hash_until_it_is_closed():
    hasher = PasswordHasher()
    first = new_user(Role.ADMIN, "admin", PASSWORD, hasher=hasher)
    assert new_user(Role.ADMIN, "admin", PASSWORD, hasher=hasher) == first

    hasher.close()
    assert new_user(Role.ADMIN, "admin", PASSWORD, hasher=hasher) != first


def test_closed_hasher_forgets_the_passwords_that_it_has_checked():
    hasher = PasswordHasher()
    assert password_is_right(hash_password(PASSWORD), PASSWORD, hasher)
    assert hasher.matches.cache_info().currsize == 1

    hasher.close()
    assert hasher.matches.cache_info().currsize == 0
