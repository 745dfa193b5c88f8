"""``kill -9`` at random moments."""

import json
import random
import time
from pathlib import Path

import pytest
from conftest import log_in

from bridge.engine import Attribute, MechanismType
from bridge.engine.model.audit import Opcode
from bridge.store import read_audit, verify_audit
from store.processes import processes, start
from store.tampering import DIGEST, opened


def churn_and_kill(home: Path, seed: int, seconds: float) -> list[list]:
    """Run two processes that create and destroy keys, kill them, and return the lines that they printed."""
    with processes(home, 2) as both:
        for number, process in enumerate(both):
            process.begin("churn", seed * 10 + number)
        time.sleep(seconds)
        lines = [json.loads(line) for process in both for line in process.kill().splitlines()]
    assert all(isinstance(line, list) for line in lines), lines
    return lines


def keys_in_the_log(home: Path) -> set[int]:
    events = [record.event for record in read_audit(home) if not record.event.response]
    created, destroyed = (
        {handle for event in events if event.opcode is opcode for handle in (event.key, event.public_key) if handle}
        for opcode in (Opcode.GENERATE_KEY_PAIR, Opcode.TOMBSTONE_OBJECT)
    )
    return created - destroyed


@pytest.mark.parametrize(
    ("rounds", "operations"), [(5, 100), pytest.param(120, 3000, marks=[pytest.mark.soak, pytest.mark.timeout(3600)])]
)
def test_keys_and_log_have_all_that_returned_and_nothing_half_done(home, rounds, operations):
    rng = random.Random(rounds)
    keys = dict[int, str]()
    seed = 0
    while seed < rounds or operations > 0:
        # An operation that began and did not return may have happened or not.
        creating = set[str]()
        destroying = dict[int, str]()
        for step, subject, *handles in churn_and_kill(home, seed := seed + 1, rng.uniform(0.02, 0.3)):
            operations -= step in ("created", "destroyed")
            if step == "creating":
                creating.add(subject)
            elif step == "created":
                creating.remove(subject)
                keys |= dict.fromkeys(handles, subject)
            elif step == "destroying":
                destroying[subject] = keys.pop(subject)
            else:
                del destroying[subject]
        with opened(home) as hsm:
            session = log_in(hsm, "alice")
            found = {handle: session.attributes(handle)[Attribute.LABEL] for handle in session.find({})}
            for handle in session.find({Attribute.SIGN: True})[-5:]:
                assert session.sign(handle, MechanismType.ECDSA, DIGEST)
        unreported = {handle: label for handle, label in found.items() if label in creating}
        assert len(unreported) == 2 * len(set(unreported.values()))  # both halves of a pair, or none
        keys |= unreported | {handle: label for handle, label in destroying.items() if handle in found}
        assert found == keys
        assert keys_in_the_log(home) == found.keys()
        assert verify_audit(home, lambda: None)
    assert keys


@pytest.mark.parametrize("rounds", [6, pytest.param(300, marks=pytest.mark.soak)])
def test_killed_init_leaves_a_whole_home_or_none(tmp_path, rounds):
    program = (
        "import sys; from pathlib import Path; from bridge.store import create_home; print('on', flush=True)\n"
        "create_home(Path(sys.argv[1]), admin_password=b'admin-password', user='alice', password=b'alice-password')"
    )
    rng = random.Random(rounds)
    outcomes = set()
    for number in range(rounds):
        home = tmp_path / str(number)
        process, output = start("-c", program, str(home))
        with output:
            assert output.readline() == b"on\n"
        time.sleep(number / rounds * 0.15 + rng.uniform(0, 0.02))
        process.kill()
        process.wait()
        outcomes.add(home.exists())
        if home.exists():
            with opened(home) as hsm:
                assert log_in(hsm, "alice").find({}) == log_in(hsm, "admin").find({}) == []
    assert outcomes == {True, False} or rounds < 100
