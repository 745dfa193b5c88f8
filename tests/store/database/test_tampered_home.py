"""Users, settings, the HSM's own row, and whole files that were changed behind the HSM's back."""

import random
from pathlib import Path

import pytest

from bridge.engine import HsmError, MechanismType, ReturnCode
from support.engine.samples import expect_code, refused
from support.tampering import (
    DIGEST,
    WRONG_VALUES,
    assert_every_byte_is_protected,
    assert_home_is_refused,
    execute,
    flip_bit,
    guess_password,
    opened,
    tampered,
)
from support.users import log_in

# In a database's header. A version above 2 tells SQLite that the file is read-only.
WRITE_VERSION = slice(18, 19)


def blob(text: str) -> str:
    return f"x'{text.encode().hex()}'"


ALICE, BOB, SETTINGS = (
    f"WHERE name = {blob(name)}" for name in ("user crypto-user alice", "user crypto-user bob", "settings")
)


@pytest.mark.parametrize(
    "value",
    [
        ("records", "sealed", ALICE, "crypto-user 'alice'"),
        ("records", "sealed", SETTINGS, "settings"),
        ("records", "readable", SETTINGS, "settings"),
        ("hsm", "ledger", ""),
    ],
)
def test_every_byte_is_protected(home, value):
    assert_every_byte_is_protected(home, *value)


@pytest.mark.parametrize("column", ["name", "generation", "readable", "sealed"])
def test_user_with_a_value_of_another_type_is_refused(home, column):
    # The readable part of a user is empty.
    for value in (*WRONG_VALUES, None if column == "readable" else b""):
        with tampered(home, f"UPDATE records SET {column} = ? {ALICE}", [value]):
            assert_home_is_refused(home)


@pytest.mark.parametrize(
    "statement",
    [
        *(f"DELETE FROM records {where}" for where in (ALICE, SETTINGS, "")),
        *(f"UPDATE records SET generation = generation + 1 {where}" for where in (ALICE, SETTINGS)),
        *(f"UPDATE records SET name = {blob(name)} {ALICE}" for name in ("user admin alice", "user crypto-user carol")),
        f"UPDATE records SET sealed = (SELECT sealed FROM records {BOB}) {ALICE}",
        f"INSERT INTO records SELECT {blob('user admin alice')}, generation, readable, sealed FROM records {ALICE}",
        f"INSERT INTO records SELECT x'00', generation, readable, sealed FROM records {SETTINGS}",
        *("DELETE FROM hsm", "INSERT INTO hsm SELECT * FROM hsm", "DELETE FROM schema_version"),
        *(f"UPDATE schema_version SET version = {version}" for version in ("'one'", -1, 0, 1, 4)),
        *(f"DROP TABLE {table}" for table in ("hsm", "records", "audit_head", "schema_version")),
        "ALTER TABLE records DROP COLUMN sealed",
        "ALTER TABLE records RENAME COLUMN readable TO other",
    ],
)
def test_changed_rows_and_tables_are_refused(home, statement):
    execute(home, statement)
    assert_home_is_refused(home)


def test_older_record_does_not_unlock_an_account(stocked):
    (old,) = execute(stocked.home, f"SELECT generation, sealed FROM records {ALICE}")
    with opened(stocked.home) as hsm:
        guess_password(hsm, 5)
    execute(stocked.home, f"UPDATE records SET generation = ?, sealed = ? {ALICE}", old)
    assert_home_is_refused(stocked.home, "older")
    stocked.break_record(stocked.public)
    assert_home_is_refused(stocked.home, "older")


def test_logins_and_lockout_work_while_a_key_is_broken(stocked):
    """Otherwise one flipped byte would allow any number of guesses."""
    stocked.break_record(stocked.public)
    with opened(stocked.home) as hsm:
        guess_password(hsm)
        assert log_in(hsm, "alice").sign(stocked.bystander, MechanismType.ECDSA, DIGEST)
        guess_password(hsm, 5)
        with refused(ReturnCode.PIN_LOCKED):
            log_in(hsm, "alice")


@pytest.mark.parametrize("column", ["home_id", "generation", "next_handle", "ledger"])
def test_changed_row_of_the_hsm_is_refused(stocked, column):
    """An earlier next handle, for example, would let a new key replace an old one."""
    ((original,),) = execute(stocked.home, f"SELECT {column} FROM hsm")
    similar = [flip_bit(original, at) for at in range(16)] if isinstance(original, bytes) else [original - 1, 2**18]
    for value in (*WRONG_VALUES, 1, 2**63 - 1, b"", *similar):
        with tampered(stocked.home, f"UPDATE hsm SET {column} = ?", [value]):
            assert_home_is_refused(stocked.home)


@pytest.mark.parametrize("text", [b"CREATE TABLE records", b"BLOB PRIMARY KEY", b"records_generation"])
def test_schema_with_invalid_utf_8_is_refused(home, text):
    """Python cannot decode SQLite's error message then."""
    content = (home / "hsm.db").read_bytes()
    (home / "hsm.db").write_bytes(content.replace(text, text.replace(b"A", b"\xcc", 1).replace(b"a", b"\xcc", 1), 1))
    assert_home_is_refused(home)


def all_keys(home: Path) -> list[object]:
    with opened(home) as hsm:
        return [hsm.get(handle) for handle in log_in(hsm, "alice").find({})]


def test_header_that_forbids_writing_is_named_as_possible_damage(stocked):
    content = bytearray((stocked.home / "hsm.db").read_bytes())
    content[WRITE_VERSION] = b"\x03"
    (stocked.home / "hsm.db").write_bytes(content)

    with refused(ReturnCode.TOKEN_WRITE_PROTECTED, "may be damaged: restore the home"):
        all_keys(stocked.home)


def codes_for_damage(database: bytearray) -> list[ReturnCode]:
    codes = [ReturnCode.DEVICE_ERROR, ReturnCode.TOKEN_NOT_PRESENT]
    if database[WRITE_VERSION] > b"\x02":
        codes.append(ReturnCode.TOKEN_WRITE_PROTECTED)
    return codes


@pytest.mark.parametrize("times", [70, pytest.param(10_000, marks=pytest.mark.soak)])
def test_randomly_damaged_file_gives_the_same_keys_or_an_error(stocked, times):
    expected = all_keys(stocked.home)
    original = (stocked.home / "hsm.db").read_bytes()
    rng = random.Random(times)
    refusals = 0
    for _ in range(times):
        content = bytearray(original)
        kind = rng.random()
        at = rng.randrange(len(original))
        if kind < 0.1:
            del content[at:]
        elif kind < 0.2:
            content[at : at + 4096] = bytes(len(content[at : at + 4096]))
        else:
            for _ in range(rng.choice([1, 1, 20])):
                content[rng.randrange(len(content))] ^= 1 << rng.randrange(8)
        for name in ("hsm.db-wal", "hsm.db-shm"):
            (stocked.home / name).unlink(missing_ok=True)
        (stocked.home / "hsm.db").write_bytes(content)
        try:
            assert all_keys(stocked.home) == expected
        except HsmError as error:
            expect_code(error, *codes_for_damage(content))
            refusals += 1
    assert refusals > times // 50  # the damage does hit data that matters
