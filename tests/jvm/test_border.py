"""The memory in which calls from Java reach the engine of this process."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from conftest import PASSWORDS
from forking import run

PROGRAM = """
import gc, json
import jpype
from bridge.jvm import start
start()
from bridge.jvm.engine import Channel
from bridge.jvm.engine import JPypeHost

KEY_GEN, CTR, GCM, ECB = 0x1080, 0x1086, 0x80001087, 0x1081
JLong, Map, Parameters = jpype.JLong, jpype.JClass("java.util.Map"), jpype.JClass("io.hsmbridge.engine.Parameters")
HsmException = jpype.JClass("io.hsmbridge.engine.HsmException")

def opened():
    engine = jpype.JClass("io.hsmbridge.hosted.InProcess").find().open(None, Map.of())
    engine.login("alice", jpype.JByte[:](b"alice-password"))
    return engine, engine.generateKey(KEY_GEN, Map.of("VALUE_LEN", JLong(32)))

def code(call):
    try:
        call()
    except HsmException as refusal:
        return int(refusal.code())

def memories():
    gc.collect()
    return [bytes(item._memory) for item in gc.get_objects() if isinstance(item, Channel)]

engine, key = opened()
counter = Parameters.iv(jpype.JByte[16])
"""


TRACES = """
answers = {}
for length in (200_000, 64):
    plain = b"a plaintext, 16 " * (length // 16)
    data = jpype.JByte[:](plain)
    sealed = engine.encrypt(key, CTR, counter, data)
    again = bytes(engine.decrypt(key, CTR, counter, sealed)) == plain
    padded = code(lambda: engine.encrypt(key, ECB, None, jpype.JByte[:](plain + b"a plaintext")))
    unknown = code(lambda: engine.encrypt(key + 4096, CTR, counter, data))
    traces = sum(b"plaintext" in memory for memory in memories())
    answers[length] = again, padded, unknown, traces, len(memories()) >= 2
"""

LENGTHS = """
answers = {}
for length in (0, 1, 57_000, 1_044_480, 5, 1_044_481):
    data = jpype.JByte[:](bytes(length))
    def there_and_back():
        sealed = engine.encrypt(key, CTR, counter, data)
        answers[length] = len(sealed), bytes(engine.decrypt(key, CTR, counter, sealed)) == bytes(length)
    answers[length] = code(there_and_back) or answers[length]
answers["parameter"] = code(lambda: engine.encrypt(key, GCM, jpype.JByte[1_044_481], jpype.JByte[1]))
"""

SESSIONS = """
answers = {}
other, its_key = opened()
other.close()
other.close()
answers["closed"] = code(lambda: other.encrypt(its_key, CTR, counter, jpype.JByte[16]))
answers["open"] = len(engine.encrypt(key, CTR, counter, jpype.JByte[16]))
"""

THREADS = """
answers = {}
import ctypes, threading
from bridge.jvm import engine as module
module._MAX_THREADS = 3
host = JPypeHost(None, None)
kept = []
ctypes.pythonapi.PyGILState_Ensure = lambda: kept.append(threading.get_ident())
for _ in range(5):
    thread = threading.Thread(target=lambda: (host.keepThread(), host.keepThread()))
    thread.start()
    thread.join()
answers["kept"] = len(kept)
"""

Answers = Callable[[str], Any]


@pytest.fixture(scope="module")
def border(pristine_home: Path, tmp_path_factory: pytest.TempPathFactory) -> Answers:
    """Run all programs in one process that hosts a JVM, and return the answers of one."""
    home = tmp_path_factory.mktemp("border") / "home"
    shutil.copytree(pristine_home, home)
    environment = {"HSMBRIDGE_HOME": str(home), "HSM_USER": "alice", "HSM_PASSWORD": PASSWORDS["alice"].decode()}
    programs = [TRACES, LENGTHS, SESSIONS, THREADS]
    ran = run(["-c", PROGRAM + "".join(f"{program}\nprint(json.dumps(answers))" for program in programs)], environment)
    answers = dict(zip(programs, ran.stdout.splitlines(), strict=False))

    def answers_of(program: str) -> Any:
        assert program in answers, ran.stderr
        return json.loads(answers[program])

    return answers_of


def test_no_data_stay_in_it(border: Answers) -> None:
    found = border(TRACES)
    assert found == {str(length): [True, 0x21, 0x82, 0, True] for length in (200_000, 64)}


def test_calls_of_every_length_up_to_the_most_come_back(border: Answers) -> None:
    found = border(LENGTHS)
    refused = 0x21
    lengths = {str(length): [length, True] for length in (0, 1, 57_000, 1_044_480, 5)}
    assert found == {**lengths, "1044481": refused, "parameter": refused}


def test_a_closed_session_is_refused_and_others_are_not(border: Answers) -> None:
    found = border(SESSIONS)
    assert found == {"closed": 0xB0, "open": 16}


def test_python_keeps_its_state_of_so_many_threads_and_no_more(border: Answers) -> None:
    found = border(THREADS)
    assert found == {"kept": 3}
