"""The key availability check when a program uses a handle that it already has."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from bridge.engine import MechanismType, ReturnCode, Session, SessionRules
from bridge.engine.findings.strict_mode import Strictness
from bridge.store.home.stored_counts import read_uses
from support.cli.command import Cli
from support.engine.samples import new_pair, refused
from support.users import log_in

STRICT = SessionRules(as_aws=Strictness.ON)


@pytest.fixture
def cluster(home: Path) -> Iterator[Cluster]:
    with closing(Cluster(home)) as cluster:
        yield cluster


def sign(session: Session, key: int) -> bytes:
    return session.sign(key, MechanismType.ECDSA, bytes(32))


def test_the_strict_mode_refuses_a_key_that_never_had_a_copy(cluster):
    _, key = new_pair(log_in(cluster, "alice"), TOKEN=True)
    with refused(ReturnCode.FUNCTION_FAILED, "availability requirements"):
        sign(log_in(cluster, "alice", STRICT), key)

    assert sign(log_in(cluster, "alice"), key)
    assert sign(log_in(cluster, "alice", SessionRules(as_aws=Strictness.ON, min_hsms=1)), key)


@pytest.mark.parametrize(("hsms", "min_hsms", "is_named"), [(2, None, True), (2, 1, False), (3, None, False)])
def test_a_key_that_lost_its_copy_works_and_is_named(home, cluster, hsms, min_hsms, is_named):
    for _ in range(hsms - 1):
        Cli(home, {}).ok("cluster add-hsm")
    session = log_in(cluster, "alice", SessionRules(as_aws=Strictness.ON, min_hsms=min_hsms))
    _, key = new_pair(session, TOKEN=True)
    sign(session, key)

    Cli(home, {}).ok("cluster stop-hsm 127.0.1.1")
    assert sign(session, key)
    assert ("key-lost-its-copy" in {use.name for use in read_uses(home)}) is is_named


def test_the_strict_mode_spares_session_keys_and_the_sessions_of_hsmbridge_itself(cluster):
    strict = log_in(cluster, "alice", STRICT)
    _, session_key = new_pair(strict)
    assert sign(strict, session_key)

    _, key = new_pair(log_in(cluster, "alice"), TOKEN=True)
    assert sign(log_in(cluster, "alice", SessionRules(as_aws=Strictness.ON, internal=True)), key)
