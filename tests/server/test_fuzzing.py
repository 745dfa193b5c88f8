"""Thousands of random, truncated and oversized frames: the daemon neither dies nor grows, and others do not notice."""

import os
import time

import pytest

from server.calls import AES, IV, PAIR, M
from server.fuzzer import Fuzzer
from server.signer import undisturbed_signer
from support.server.daemon import Daemon, memory

pytestmark = pytest.mark.programs

SEED = int(os.environ.get("HSMBRIDGE_SEED", time.time_ns() % 1_000_000))
MAX_GROWTH = 32 << 20  # bytes, after the first tenth of the frames


def fuzz(daemon: Daemon, count: int, seed: int) -> Fuzzer:
    """Send frames while another connection signs, and check the daemon's health."""
    server = daemon.server()
    fuzzer = Fuzzer(daemon, seed)
    again = f"HSMBRIDGE_SEED={seed}"
    with undisturbed_signer(daemon):
        fuzzer.run(count // 10)
        before = memory(server)
        fuzzer.run(count - fuzzer.sent)
        after = memory(server)
    assert fuzzer.problems == [], again
    assert daemon.facts()["restarts"] == 0, again
    assert after - before < MAX_GROWTH, again
    return fuzzer


def test_fuzzed_frames_do_no_harm(daemon):
    """The suite repeats the same frames; the soak test seeks new ones."""
    fuzzer = fuzz(daemon, 2_000, int(os.environ.get("HSMBRIDGE_SEED", "1")))
    # The frames reach deep: many are right, many are refused for many reasons, many end the connection.
    assert fuzzer.answers[0] > 70
    assert len(fuzzer.answers) > 10
    assert fuzzer.answers[7] > 140


def test_valid_requests_leak_no_memory(daemon):
    with daemon.alice() as peer:
        server = daemon.server()
        _, private = peer.call("generateKeyPair", M.EC_KEY_PAIR_GEN, PAIR, {})

        def work(rounds: int) -> int:
            for _ in range(rounds):
                key = peer.call("generateKey", M.AES_KEY_GEN, {**AES, "LABEL": "short-lived"})
                for _ in range(5):
                    assert peer.call("sign", private, M.ECDSA, None, bytes(32))
                    assert peer.call("encrypt", key, M.AES_CBC_PAD, IV, bytes(5_000))
                assert peer.call("find", {"LABEL": "short-lived"}) == [key]
                peer.call("destroy", key)
            return memory(server)

        before = work(100)
        assert work(200) - before < 1 << 20


@pytest.mark.soak
@pytest.mark.timeout(1800)
def test_a_million_fuzzed_frames_do_no_harm(daemon):
    fuzz(daemon, 1_000_000, SEED)
