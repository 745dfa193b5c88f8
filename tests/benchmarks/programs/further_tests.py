"""A test with the fixture ``cloudhsm``, which pytest runs as often as each line of the input says."""

import sys
import time

import pytest

from bridge.engine import Attribute, MechanismType

P256 = bytes.fromhex("06082a8648ce3d030107")


def pytest_runtestloop(session: pytest.Session) -> bool:
    (item,) = session.items
    for line in sys.stdin:
        began = time.perf_counter()
        for _ in range(int(line)):
            item.ihook.pytest_runtest_protocol(item=item, nextitem=None)
        if session.testsfailed:
            break
        print(f"\nseconds {time.perf_counter() - began}", flush=True)
    return True


def test_signs(cloudhsm):
    session = cloudhsm.session
    pair = session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: P256}, {Attribute.SIGN: True})
    assert session.sign(pair[1], MechanismType.ECDSA, bytes(32))
