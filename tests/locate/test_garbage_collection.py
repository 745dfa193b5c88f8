"""The garbage collector and a provider's session."""

import time
from collections.abc import Sequence
from contextlib import closing
from typing import Any

from bridge.jvm import find_jdk, jar_path
from support.cli.command import clean_environment
from support.jvm.runner import Runner
from support.server.java_shell import Fake, frame
from support.short_lived import QUICK_START

ANSWERS = {"attributes": {"CLASS": 4, "KEY_TYPE": 31, "VALUE_LEN": 32}, "export": bytes(32), "random": bytes(9)}
ANSWERS |= {"generateKey": 1, "importForUse": 1, "importKey": 1, "find": [], "revision": "1"}
ANSWERS |= {"labels": [], "publicLabels": [], "newKey": ANSWERS["attributes"], "destroy": False}
COMPILED = ("io/hsmbridge/*", "java/security/*", "javax/crypto/*")


def answer_slowly(request: Sequence[Any]) -> bytes:
    """Answer late enough for a garbage collection to happen meanwhile."""
    time.sleep(0.06)
    return frame(request[0], 0, ANSWERS.get(request[1]))


def test_session_of_an_unreferenced_provider_stays_open_during_a_call(probe_classes, short_home):
    """Only compiled code drops a reference before its method ends, so inline as much as usual."""
    compiling = ["-Xcomp", "-XX:CompileCommand=quiet", *(f"-XX:CompileCommand=compileonly,{n}.*" for n in COMPILED)]
    program = ["-cp", f"{jar_path()}:{probe_classes}", "io.hsmbridge.locate.Fleeting"]
    with closing(Fake(short_home / "engine.sock", answer_slowly)):
        ran = Runner(find_jdk(), clean_environment(short_home, {})).java(*QUICK_START[:2], *compiling, *program)
    expected = "getEncoded: 32, verify: true, initialize: true, size: 0, containsAlias: false, setKeyEntry: true"
    assert ", ".join(ran.stdout.splitlines()) == f"{expected}, nextBytes: true, init: true", ran.stderr
