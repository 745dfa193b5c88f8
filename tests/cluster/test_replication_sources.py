"""What AWS refuses while the HSMs of a cluster differ: replicating a key or user, and repairing a trust anchor."""

from collections.abc import Iterator
from contextlib import closing, contextmanager

import pytest

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import HsmError, Role, Session, SessionRules
from bridge.engine.findings.strict_mode import Strictness
from bridge.production.collection import collect
from support.aws.customer import Authority
from support.engine.samples import new_aes
from support.users import PASSWORDS

CAROL = b"carols-password"


@pytest.fixture
def two(home) -> Iterator[Cluster]:
    with closing(Cluster(home)) as cluster:
        hsm_lifecycle.add(cluster)
        yield cluster


@contextmanager
def second_stopped(cluster: Cluster) -> Iterator[None]:
    identifier = cluster.all()[1].membership.identifier
    hsm_lifecycle.stop(cluster, identifier)
    yield
    hsm_lifecycle.start(cluster, identifier)


def session_of(cluster: Cluster, name: str, strictness: Strictness = Strictness.OFF) -> closing[Session]:
    session = cluster.open_session(SessionRules(min_hsms=1, as_aws=strictness))
    session.login(Role.ADMIN if name == "admin" else Role.CRYPTO_USER, name, PASSWORDS.get(name, CAROL))
    return closing(session)


def add_carol(cluster: Cluster) -> None:
    with session_of(cluster, "admin") as admin:
        admin.create_user(Role.CRYPTO_USER, "carol", CAROL)


def rows(cluster: Cluster) -> set[str]:
    return {use.name for use in collect(cluster.home) if use.name.startswith(("replicate-", "anchor-"))}


def test_inconsistent_user_is_named_and_refused_until_repaired(two):
    with second_stopped(two):
        add_carol(two)
    with session_of(two, "admin") as admin:
        assert admin.extract_masked_user(Role.CRYPTO_USER, "alice")
        assert rows(two) == set()
        assert admin.extract_masked_user(Role.CRYPTO_USER, "carol")
        assert rows(two) == {"replicate-inconsistent-user"}

    with session_of(two, "admin", Strictness.ON) as admin:
        with pytest.raises(HsmError, match=r"^Specified user is inconsistent across the cluster"):
            admin.extract_masked_user(Role.CRYPTO_USER, "Carol")
        add_carol(two)
        assert admin.extract_masked_user(Role.CRYPTO_USER, "carol")


def test_inconsistent_key_is_named_and_refused_until_repaired(two):
    with second_stopped(two):
        add_carol(two)
    with session_of(two, "carol") as carol:
        key = new_aes(carol, TOKEN=True)
        assert carol.extract_masked(key)
    assert rows(two) == {"replicate-inconsistent-key"}

    with session_of(two, "carol", Strictness.ON) as carol, pytest.raises(HsmError, match=r"^The selected key is not"):
        carol.extract_masked(key)
    add_carol(two)
    with session_of(two, "carol", Strictness.ON) as carol:
        assert carol.extract_masked(key)


def test_repair_of_a_trust_anchor_works_and_fails(two):
    certificate = Authority().certificate.encode()
    with second_stopped(two), session_of(two, "admin", Strictness.ON) as admin:
        admin.register_trust_anchor(certificate)
    assert rows(two) == set()

    with session_of(two, "admin", Strictness.ON) as admin:
        assert len(admin.partial_anchors()) == 1
        with pytest.raises(HsmError, match="Trust anchor is already installed in Hsm"):
            admin.register_trust_anchor(certificate)
        assert admin.partial_anchors() == []
