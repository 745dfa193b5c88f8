"""Forks with an open home: SQLite's locks belong to the process that took them, and end with it."""

import subprocess
import sys
from pathlib import Path

from bridge.store import verify_audit
from store.processes import Process
from support.tampering import opened
from support.waiting import PATIENCE

_LOGGED_IN = """
import json, os, signal, sys, threading
from pathlib import Path
from bridge.engine import Attribute, MechanismType, Role
from bridge.store import open_home

def make(label):
    template = {Attribute.VALUE_LEN: 16, Attribute.LABEL: label, Attribute.TOKEN: True}
    session.generate_key(MechanismType.AES_KEY_GEN, template)

hsm = open_home(Path(sys.argv[1]))
session = hsm.open_session()
session.login(Role.CRYPTO_USER, "alice", b"alice-password")
"""

_FORKER = """
make("before")
if os.fork():
    os._exit(0)  # as a daemon's parent does
make("first")
print("ready", flush=True)
for label in sys.stdin:
    if os.fork() == 0:
        try:
            make(*json.loads(label))
            print("made", flush=True)
        except Exception as error:
            print(error, flush=True)
        finally:
            os.kill(os.getpid(), 9)
    os.wait()
"""


def labels(home: Path) -> set[str]:
    with opened(home) as hsm:
        return {key.label for key in hsm.all()}


def test_writes_of_a_fork_survive_when_another_process_closes_the_home(home):
    """The last process to close a database copies its log into it and removes the log."""
    program = Process("-c", _LOGGED_IN + _FORKER, str(home))
    assert program.output.readline() == b"ready\n"
    assert program.process.wait(PATIENCE) == 0
    expected = {"before", "first"}
    for label in ("second", "third"):
        assert labels(home) == expected
        program.begin(label)
        assert program.output.readline() == b"made\n"
        expected.add(label)
    program.kill()
    assert labels(home) == expected


_BUSY_FORKER = """
stop = threading.Event()

def work():
    while not stop.is_set():
        make("a thread's")
        session.find({})

def fork(first):
    for number in range(first, first + 10):
        child = os.fork()
        if child == 0:
            signal.alarm(180)
            try:
                make(f"child {number}")
                os._exit(0)
            except Exception as error:
                print(error, flush=True)
                os._exit(1)
        children.append(child)

children = []
threads = [threading.Thread(target=work) for _ in range(2)]
forkers = [threading.Thread(target=fork, args=(first,)) for first in (0, 10)]
for thread in threads + forkers:
    thread.start()
for forker in forkers:
    forker.join()
outcomes = [os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) for child in children]
stop.set()
for thread in threads:
    thread.join()
print(*outcomes)
"""


def test_fork_works_while_threads_of_its_parent_change_keys(home, monkeypatch):
    """No fork waits for a lock, of Python or SQLite, that only its parent can release; two threads fork."""
    monkeypatch.delenv("COVERAGE_PROCESS_CONFIG", raising=False)  # the tracer of `make coverage` has such a lock
    command = [sys.executable, "-c", _LOGGED_IN + _BUSY_FORKER, home]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.stdout.split() == ["0"] * 20, done
    assert labels(home) >= {f"child {number}" for number in range(20)}
    assert verify_audit(home, lambda: "") > 0


_FORKS_DURING_FIRST_USE = """
import builtins
import queue

interruptions = queue.Queue()
real_import = builtins.__import__

def interrupted_import(name, *arguments, **options):
    if name.startswith("cryptography") and threading.current_thread() is worker:
        has_forked = threading.Event()
        interruptions.put(has_forked)
        has_forked.wait(0.05)  # a fork that waits for this thread must not wait forever
    return real_import(name, *arguments, **options)

def work():
    make("a thread's")
    interruptions.put(None)

worker = threading.Thread(target=work)
builtins.__import__ = interrupted_import
worker.start()
children = []
while has_forked := interruptions.get():
    child = os.fork()
    if child == 0:
        signal.alarm(180)
        make(f"child {len(children)}")
        os._exit(0)
    children.append(child)
    has_forked.set()
print(*{os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) for child in children})
"""


def test_fork_works_while_a_thread_of_its_parent_makes_the_first_key(home, monkeypatch):
    """cryptography imports its own classes when it first needs them, under locks; this forks during each import."""
    monkeypatch.delenv("COVERAGE_PROCESS_CONFIG", raising=False)
    command = [sys.executable, "-c", _LOGGED_IN + _FORKS_DURING_FIRST_USE, home]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.stdout.split() == ["0"], done
