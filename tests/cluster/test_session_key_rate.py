"""With AWS's limits, more HSMs raise the rate of a persistent key, and not that of a session key."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from bridge.cluster.rates import RATES
from bridge.engine import KeyType, MechanismType, ReturnCode, Session, SessionRules
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.model.profiles import HsmType
from support.cli.command import Cli
from support.engine.samples import new_pair, refused
from support.users import log_in

RATE = 10


@pytest.fixture
def limited(home: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Session]:
    """A session with two HSMs whose clock stands still, so that each takes RATE signatures."""
    monkeypatch.setitem(RATES[HsmType.HSM2M_MEDIUM], KeyType.EC, RATE)
    Cli(home, {}).ok("cluster add-hsm")
    with closing(Cluster(home, clock=lambda: 1_800_000_000.0)) as cluster:
        yield log_in(cluster, "alice", SessionRules(as_aws=Strictness.LIMITS))


@pytest.mark.parametrize(("token", "signatures"), [(True, 2 * RATE), (False, RATE)])
def test_a_session_key_has_the_rate_of_one_hsm(limited, token, signatures):
    _, key = new_pair(limited, TOKEN=token)
    for _ in range(signatures):
        limited.sign(key, MechanismType.ECDSA, bytes(32))
    with refused(ReturnCode.DEVICE_BUSY):
        limited.sign(key, MechanismType.ECDSA, bytes(32))
