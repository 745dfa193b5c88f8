"""A command hides objects from the garbage collector only in a process of its own."""

import subprocess
import sys

import pytest

PROGRAM = """
import gc
import bridge.cli

earlier = []
try:
    bridge.cli.{entry}()
finally:
    print("collectable" if any(each is earlier for each in gc.get_objects()) else "frozen")
"""


@pytest.mark.parametrize(("entry", "state"), [("main", "frozen"), ("cli", "collectable")])
def test_only_the_commands_own_process_is_frozen(entry, state):
    command = [sys.executable, "-c", PROGRAM.format(entry=entry), "temporary"]

    assert subprocess.check_output(command, input="", text=True).split() == [state]
