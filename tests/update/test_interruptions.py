"""A killed ``hsmbridge update`` is completed by the next, and two at once add each key once."""

import itertools
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from support import forking
from support.cli.command import clean_environment, process
from support.cli.killing import is_killed
from update.laptop import FILE, FIRST, MORE, UPDATE

pytestmark = pytest.mark.programs

_KILLED_AFTER_COMMITS = """
import runpy, signal, sys
from contextlib import contextmanager
from bridge.engine.state.hsm import State

left = int(sys.argv.pop(1))
transaction = State._local_transaction

@contextmanager
def counted(self, entry):
    global left
    with transaction(self, entry) as inside:
        yield inside
    left -= 1
    if left < 0:
        signal.raise_signal(signal.SIGKILL)

State._local_transaction = counted
runpy.run_module("bridge.cli", run_name="__main__")
"""


def killed_before_a_rename(laptop, steps):
    return is_killed(laptop, UPDATE, r"^os\.rename ", steps)


def killed_after_a_commit(laptop, steps):
    ended = forking.run(["-c", _KILLED_AFTER_COMMITS, str(steps), *UPDATE.split()], clean_environment(laptop.home, {}))
    assert ended.returncode in (0, -signal.SIGKILL), ended.stderr
    return ended.returncode != 0


@pytest.mark.parametrize("hsm_type", ["hsm2m.medium", "hsm1.medium"])  # only the first stores certificates
@pytest.mark.parametrize("kill", [killed_before_a_rename, killed_after_a_commit])
def test_the_next_update_completes_a_killed_one(laptop, kill, hsm_type):
    first = f"hsm-type = {hsm_type}\n{FIRST}"
    text = f"{first}{MORE}keystore-path.tls = target/tls.p12\naccept.hkdf = A demo"
    laptop.init(first)
    shutil.copytree(laptop.home, "first")
    FILE.write_text(text)

    for steps in itertools.count():
        if not kill(laptop, steps):
            break

        assert laptop.differences(text) == []
        one, other = laptop.records()
        assert one.keys() == other.keys()
        assert Path("target/tls.p12").read_bytes() == (laptop.home / "keystore.tls.p12").read_bytes()
        laptop.assert_certifies("broker", "keystore.tls.p12")
        laptop.assert_is_up_to(text)

        shutil.rmtree(laptop.home)
        shutil.rmtree("target")
        shutil.copytree("first", laptop.home)
    assert steps >= 4


def test_two_updates_at_once_add_each_key_once(laptop):
    laptop.init()
    FILE.write_text(FIRST + MORE)

    with ThreadPoolExecutor() as pool:
        ended = list(pool.map(lambda _: process(laptop.home, {}, *UPDATE.split()), range(2)))

    assert [each.returncode for each in ended] == [0, 0]
    assert sorted(each.stdout.split()[0] for each in ended) == ["Added", "Nothing"]
    laptop.assert_certifies("broker")
