"""A key's record that was changed behind the HSM's back."""

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode
from bridge.store import open_home
from bridge.store.formats.records import object_name
from support import tampering
from support.engine.samples import code_of, new_pair, refused
from support.tampering import DIGEST, Stock, assert_home_is_refused, assert_unusable, execute, opened, tampered
from support.users import log_in

COLUMNS = {"readable": 2, "sealed": 3}
REPLACE = "INSERT OR REPLACE INTO records VALUES (?, ?, ?, ?)"
ANY_LABEL = {Attribute.LABEL: "any that it may have had"}


def assert_key_is_named(stocked: Stock, handle: int) -> None:
    """Expect the key to be refused by its handle, and other keys to work."""
    with opened(stocked.home) as hsm:
        session = log_in(hsm, "alice")
        assert_unusable(session, handle)
        assert_unusable(session, stocked.victim, is_named=False)
        for template in ({}, ANY_LABEL):
            with refused(ReturnCode.DEVICE_ERROR, f"0x{handle:016x}"):
                session.find(template)
        assert session.sign(stocked.bystander, MechanismType.ECDSA, DIGEST)


def assert_detected(stocked: Stock, handle: int | None = None) -> None:
    """Expect either the home or the victim to be refused; the message names the handle, if one is given."""
    if code_of(lambda: open_home(stocked.home).close()):
        assert_home_is_refused(stocked.home, "" if handle is None else f"0x{handle:016x}")
    elif handle is not None:
        assert_key_is_named(stocked, handle)
    else:
        with opened(stocked.home) as hsm:
            session = log_in(hsm, "alice")
            assert_unusable(session, stocked.victim, is_named=False)
            with refused(ReturnCode.DEVICE_ERROR):
                session.find({})


@pytest.mark.parametrize("column", COLUMNS)
def test_every_byte_of_a_key_is_protected(stocked, column, pytestconfig):
    """To save time, each of many keys has another byte changed."""
    step = 1 if pytestconfig.getoption("--every-jdk") else 7
    positions = range(0, len(stocked.row(stocked.victim)[COLUMNS[column]]), step)
    update = f"UPDATE records SET {column} = ? WHERE name = ?"
    with opened(stocked.home) as hsm:
        session = log_in(hsm, "alice")
        victims = [new_pair(session, TOKEN=True, LABEL="victim")[1] for _ in positions]
        for at, victim in zip(positions, victims, strict=True):
            changed = tampering.flip_bit(stocked.row(victim)[COLUMNS[column]], at)
            execute(stocked.home, update, [changed, object_name(victim)])
    with opened(stocked.home) as hsm:
        session = log_in(hsm, "alice")
        for victim in victims:
            assert_unusable(session, victim)
        # Long messages are shortened.
        with refused(ReturnCode.DEVICE_ERROR, *(f"0x{victim:016x}" for victim in victims[:30])):
            session.find(ANY_LABEL)
        assert stocked.bystander in session.find({Attribute.LABEL: "bystander"})
        assert session.sign(stocked.bystander, MechanismType.ECDSA, DIGEST)


@pytest.mark.parametrize("column", COLUMNS)
def test_truncated_or_extended_record_is_refused(stocked, column):
    original = stocked.row(stocked.victim)[COLUMNS[column]]
    for changed in (b"", original[:11], original[:12], original[:28], original[:-1], original + b"\x00", original * 2):
        statement = f"UPDATE records SET {column} = ? WHERE name = ?"
        with tampered(stocked.home, statement, [changed, object_name(stocked.victim)]):
            assert_key_is_named(stocked, stocked.victim)


def test_handle_and_generation_are_protected(stocked):
    name, generation, *rest = stocked.row(stocked.victim)
    # The two lowest bits of the handle lead to other keys' handles, which the primary key refuses.
    for bit in range(2, 63, 7):
        other = stocked.victim ^ (1 << bit)
        with tampered(stocked.home, "UPDATE records SET name = ? WHERE name = ?", [object_name(other), name]):
            assert_detected(stocked, other)
        with tampered(stocked.home, REPLACE, [name, generation ^ (1 << bit), *rest]):
            assert_detected(stocked, stocked.victim)


@pytest.mark.parametrize("column", ["name", "generation", *COLUMNS])
def test_value_of_another_type_is_refused(stocked, column):
    statement = f"UPDATE records SET {column} = ? WHERE name = ?"
    for value in (*tampering.WRONG_VALUES, b""):
        with tampered(stocked.home, statement, [value, object_name(stocked.victim)]):
            assert_detected(stocked)


def test_parts_of_another_record_are_refused(stocked):
    one = stocked.row(stocked.victim)
    two = stocked.row(stocked.bystander)
    for columns in ((1, 2, 3), (2, 3), (3,), (2,)):
        with tampered(stocked.home, REPLACE, [(two if n in columns else one)[n] for n in range(4)]):
            assert_detected(stocked, stocked.victim)


def test_copy_under_another_handle_is_refused(stocked):
    execute(stocked.home, REPLACE, [object_name(stocked.victim + 500), *stocked.row(stocked.victim)[1:]])
    assert_detected(stocked, stocked.victim + 500)


def test_record_of_another_home_is_refused(stocked, tmp_path):
    execute(stocked.home, REPLACE, tampering.stock(tampering.new_home(tmp_path / "other")).row(stocked.victim))
    assert_detected(stocked)


@pytest.mark.parametrize("destroys", [False, True])
@pytest.mark.parametrize("decoy", ["readable = x'00'", "generation = generation + 1", "sealed = x''"])
def test_rollback_is_refused_even_beside_another_broken_record(stocked, destroys, decoy):
    old = stocked.row(stocked.victim)
    with opened(stocked.home) as hsm:
        session = log_in(hsm, "alice")
        session.destroy(stocked.victim) if destroys else session.set_attributes(stocked.victim, {Attribute.SIGN: False})
    execute(stocked.home, REPLACE, old)
    assert_home_is_refused(stocked.home, "older")
    stocked.break_record(stocked.public, decoy)
    assert_detected(stocked)


@pytest.mark.parametrize(
    "statement", ["DELETE FROM records", "UPDATE records SET readable = NULL, sealed = NULL, generation = 99"]
)
def test_removed_record_is_detected(stocked, statement):
    execute(stocked.home, f"{statement} WHERE name = ?", [object_name(stocked.victim)])
    assert_home_is_refused(stocked.home, "removed")


def test_forged_tombstone_blocks_changes_and_destroys_no_key(stocked):
    row = stocked.row(stocked.victim)
    with opened(stocked.home) as hsm:
        session = log_in(hsm, "alice")
        execute(stocked.home, REPLACE, [row[0], 1000, None, None])
        with refused(ReturnCode.DEVICE_ERROR):
            new_pair(session, TOKEN=True)
        assert session.sign(stocked.victim, MechanismType.ECDSA, DIGEST)
        execute(stocked.home, REPLACE, row)
    with opened(stocked.home) as hsm:
        assert log_in(hsm, "alice").sign(stocked.victim, MechanismType.ECDSA, DIGEST)


def test_process_with_the_key_in_memory_detects_a_removed_tombstone(stocked):
    with opened(stocked.home) as hsm, opened(stocked.home) as other:
        session = log_in(hsm, "alice")
        log_in(other, "alice").destroy(stocked.victim)
        execute(stocked.home, "DELETE FROM records WHERE sealed IS NULL")
        with refused(ReturnCode.DEVICE_ERROR):
            session.sign(stocked.victim, MechanismType.ECDSA, DIGEST)
