"""Kill a command between two of its changes on disk."""

import signal

from support import forking
from support.cli.command import Cli, clean_environment

_PROGRAM = """
import os, re, runpy, signal, sys

folder, pattern, steps_left = sys.argv.pop(1), sys.argv.pop(1), int(sys.argv.pop(1))
EVENTS = {"os.mkdir", "os.rename", "os.rmdir", "os.remove", "os.symlink", "shutil.rmtree", "open"}

def count_step(event, arguments):
    global steps_left
    if event not in EVENTS or (event == "open" and not arguments[2] & (os.O_WRONLY | os.O_CREAT)):
        return

    path = arguments[1] if event in ("os.rename", "os.symlink") else arguments[0]
    if isinstance(path, int):  # the file has been created, and is still empty
        path = os.readlink(f"/proc/self/fd/{path}")
    path = os.path.abspath(path)
    if path.startswith(folder) and re.search(pattern, f"{event} {path}"):
        if steps_left == 0:
            signal.raise_signal(signal.SIGKILL)
        steps_left -= 1

sys.addaudithook(count_step)
runpy.run_module("bridge.cli", run_name="__main__")
"""
"""Runs a command, and kills it after a number of changes in a folder. Only those count that match a pattern."""


def is_killed(cli: Cli, command: str, pattern: str, steps: int = 0) -> bool:
    arguments = ["-c", _PROGRAM, str(cli.home.parent), pattern, str(steps), *command.split()]
    ended = forking.run(arguments, clean_environment(cli.home, cli.environment))
    assert ended.returncode in (0, -signal.SIGKILL), ended.stderr
    return ended.returncode != 0
