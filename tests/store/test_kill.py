"""``kill -9`` at random moments, and before each step."""

import json
import random
import signal
import time
from pathlib import Path

import pytest

from bridge.engine import Attribute, MechanismType
from bridge.engine.model.audit import Opcode
from bridge.store import read_audit, verify_audit
from store.processes import processes, start
from support import forking
from support.tampering import DIGEST, opened
from support.users import log_in

pytestmark = pytest.mark.programs

KEPT_KEYS = 1000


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


def make_room(home: Path, keys: dict[int, str]) -> None:
    """Destroy all but the newest keys, because a fast machine would fill the HSM."""
    with opened(home) as hsm:
        session = log_in(hsm, "alice")
        for handle in list(keys)[:-KEPT_KEYS]:
            session.destroy(handle)
            del keys[handle]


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
        seed += 1
        for step, subject, *handles in churn_and_kill(home, seed, rng.uniform(0.02, 0.3)):
            if step in ("created", "destroyed"):
                operations -= 1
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
        make_room(home, keys)
    assert keys


INIT = """
import signal, sys
from pathlib import Path
from bridge.store import create_home

home = Path(sys.argv[1])
steps_left = int(sys.argv[2])

def count_step(event, arguments):
    global steps_left
    is_step = event in ("open", "os.mkdir", "os.rename", "os.rmdir", "sqlite3.connect")
    if is_step and home.parent.name in str(arguments[0]):
        if steps_left == 0:
            signal.raise_signal(signal.SIGKILL)
        steps_left -= 1

sys.addaudithook(count_step)
print("on", flush=True)
create_home(home, admin_password=b"admin-password", user="alice", password=b"alice-password")
"""
"""A program that creates a home, and kills itself after a number of file operations there; never after -1."""

MAX_STEPS = 200


def assert_whole(home: Path) -> None:
    with opened(home) as hsm:
        assert log_in(hsm, "alice").find({}) == []
        assert log_in(hsm, "admin").find({}) == []


def test_init_killed_at_each_step_leaves_a_whole_home_or_none(tmp_path):
    outcomes = []
    for steps in range(MAX_STEPS):
        home = tmp_path / f"killed-after-{steps}" / "home"
        ran = forking.run(["-c", INIT, str(home), str(steps)], {})
        if ran.returncode != -signal.SIGKILL:
            break

        outcomes.append(home.exists())
        if home.exists():
            assert_whole(home)

    assert ran.returncode == 0, ran.stderr
    assert outcomes == sorted(outcomes)  # the home appears in one step, and stays
    assert set(outcomes) == {True, False}


def kill_inits(folder: Path, rounds: int) -> set[bool]:
    """Kill programs that create homes, ever later; check the homes, and return the values of their ``exists()``."""
    rng = random.Random(rounds)
    outcomes = set()
    for number in range(rounds):
        home = folder / str(number)
        process, output = start("-c", INIT, str(home), "-1")
        with output:
            assert output.readline() == b"on\n"

        time.sleep(number / rounds * 0.15 + rng.uniform(0, 0.02))
        process.kill()
        process.wait()

        outcomes.add(home.exists())
        if home.exists():
            assert_whole(home)
    return outcomes


def test_killed_init_leaves_a_whole_home_or_none(tmp_path):
    kill_inits(tmp_path, 6)


@pytest.mark.soak
def test_many_killed_inits_have_both_outcomes(tmp_path):
    assert kill_inits(tmp_path, 300) == {True, False}
