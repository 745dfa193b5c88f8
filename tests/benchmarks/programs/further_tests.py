"""A test for each fixture. pytest runs the selected one as often as each line of the input says."""

import sys
import time

import pytest
from jpype import JClass

from bridge.engine import Attribute, MechanismType

P256 = bytes.fromhex("06082a8648ce3d030107")


def pytest_runtestloop(session: pytest.Session) -> bool:
    (item,) = session.items
    for line in sys.stdin:
        began = time.perf_counter()
        for _ in range(int(line)):
            item.ihook.pytest_runtest_protocol(item=item, nextitem=item.parent)  # wider fixtures stay
        if session.testsfailed:
            break
        print(f"\nseconds {time.perf_counter() - began}", flush=True)
    return True


def test_session(cloudhsm):
    session = cloudhsm.session
    pair = session.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, {Attribute.EC_PARAMS: P256}, {Attribute.SIGN: True})
    assert session.sign(pair[1], MechanismType.ECDSA, bytes(32))


def test_provider(cloudhsm_provider):
    generator = JClass("java.security.KeyPairGenerator").getInstance("EC", cloudhsm_provider)
    generator.initialize(256)
    signature = JClass("java.security.Signature").getInstance("SHA256withECDSA", cloudhsm_provider)
    signature.initSign(generator.generateKeyPair().getPrivate())
    assert signature.sign()


def test_endpoint(aws_endpoint):
    assert aws_endpoint.client("kms").create_key()
