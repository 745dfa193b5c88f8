"""The life of a session key, as the provider asks for it, leaves nothing in memory."""

import gc
import sys
from contextlib import closing

import pytest

from bridge.cluster import Cluster
from bridge.contract.protocol_frames import LENGTH_BYTES, unpack
from bridge.contract.request_dispatch import RequestContext, execute, session_rules
from bridge.engine import KeyType, MechanismType, ObjectClass
from support.users import log_in

WRAP = int(MechanismType.CLOUDHSM_AES_KEY_WRAP_NO_PAD)
AES = {"CLASS": int(ObjectClass.SECRET_KEY), "KEY_TYPE": int(KeyType.AES)}
PLACE = {"own": ("shop.Records", "seal", "Records.java", 12)}


@pytest.mark.parametrize("keys", [2000, pytest.param(1_000_000, marks=[pytest.mark.soak, pytest.mark.timeout(3600)])])
def test_memory_stays_flat_over_many_session_keys(home, keys):
    def call(method, *arguments):
        frame, failed = execute(1, method, context, arguments)
        assert not failed
        return unpack(frame[LENGTH_BYTES:])[2]

    def generate():
        return call("generateKey", int(MechanismType.AES_KEY_GEN), {**AES, "VALUE_LEN": 32})

    def use_and_destroy(key):
        call("newKey", key, 1, PLACE)
        call("encrypt", key, int(MechanismType.AES_ECB), None, bytes(16))
        wrapped = call("wrap", master, WRAP, None, key)
        call("destroy", key)
        return wrapped

    def blocks_after(count):
        for _ in range(count // 2):
            use_and_destroy(call("unwrap", master, WRAP, None, use_and_destroy(generate()), AES))
        gc.collect()
        return sys.getallocatedblocks()

    with closing(Cluster(home)) as cluster:
        context = RequestContext(log_in(cluster, "alice", session_rules({"program": "1-1"})), str(home))
        master = generate()
        before = blocks_after(500)

        assert blocks_after(keys) - before < 1000
