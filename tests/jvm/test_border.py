"""The shared memory in which calls from Java reach the engine of this process."""

import shutil
from pathlib import Path
from subprocess import CompletedProcess

import pytest

from bridge.jvm import find_jdk
from support import forking
from support.jvm.runner import environment_of

SETUP = """
import ctypes, gc, threading, jpype, bridge.jvm
bridge.jvm.start(jvm_options=["-XX:TieredStopAtLevel=1"])
from bridge.engine import ReturnCode
from bridge.jvm import engine as module

KEY_GEN, CTR, GCM, ECB, Bytes = 0x1080, 0x1086, 0x80001087, 0x1081, jpype.JByte[:]
Map, counter = jpype.JClass("java.util.Map"), jpype.JClass("io.hsmbridge.engine.Parameters").iv(jpype.JByte[16])

def open_session():
    engine = jpype.JClass("io.hsmbridge.hosted.InProcess").find().open(None, Map.of())
    engine.login("alice", Bytes(b"alice-password"))
    return engine, engine.generateKey(KEY_GEN, Map.of("VALUE_LEN", jpype.JLong(32)))

def error(call, *arguments):
    try:
        call(*arguments)
    except jpype.JClass("io.hsmbridge.engine.HsmException") as refusal:
        return ReturnCode(int(refusal.code())).name

def round_trip(plain):
    return bytes(engine.decrypt(key, CTR, counter, engine.encrypt(key, CTR, counter, Bytes(plain)))) == plain

engine, key = open_session()
"""
RULES = {
    "no data stay in the memory": """
for plain in (b"a plaintext, 16 " * 12_500, b"a plaintext, 16 " * 4):
    assert round_trip(plain)
    assert error(engine.encrypt, key, ECB, None, Bytes(plain + b"a plaintext")) == "DATA_LEN_RANGE"
    assert error(engine.encrypt, key + 4096, CTR, counter, Bytes(plain)) == "OBJECT_HANDLE_INVALID"
    memories = [bytes(item._memory) for item in gc.get_objects() if isinstance(item, module.Channel)]
    assert len(memories) >= 2 and not any(b"plaintext" in memory for memory in memories)""",
    "every length up to the limit works": """
assert all(round_trip(bytes(length)) for length in (0, 1, 57_000, 1_044_480, 5))
assert error(round_trip, bytes(1_044_481)) == "DATA_LEN_RANGE"
assert error(engine.encrypt, key, GCM, jpype.JByte[1_044_481], jpype.JByte[1]) == "DATA_LEN_RANGE" """,
    "only the closed session is refused": """
other, its_key = open_session()
other.close(), other.close()
assert error(other.encrypt, its_key, CTR, counter, jpype.JByte[16]) == "SESSION_CLOSED" and round_trip(b"x")""",
    "the number of kept threads is limited": """
module._MAX_THREADS, host, kept = 3, module.JPypeHost(None, None), []
ctypes.pythonapi.PyGILState_Ensure = lambda: kept.append(threading.get_ident())
for _ in range(5):
    thread = threading.Thread(target=lambda: (host.keepThread(), host.keepThread()))
    thread.start(), thread.join()
assert len(kept) == 3""",
}


@pytest.fixture(scope="module")
def ran(pristine_home: Path, tmp_path_factory: pytest.TempPathFactory) -> CompletedProcess[str]:
    """One process that checks all rules, and prints those that hold."""
    home = shutil.copytree(pristine_home, tmp_path_factory.mktemp("border") / "home")
    checks = "".join(f"{code}\nprint({rule!r})" for rule, code in RULES.items())
    return forking.run(["-c", SETUP + checks], environment_of(home, find_jdk()))


@pytest.mark.parametrize("rule", RULES)
def test_rule_of_the_shared_memory_holds(ran, rule):
    assert rule in ran.stdout.splitlines(), ran.stderr
