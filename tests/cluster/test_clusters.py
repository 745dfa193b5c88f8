"""Clusters that are created and deleted while a process runs."""

import shutil
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster, Clusters, home_of
from bridge.cluster.identifiers import cluster_identifier
from bridge.engine import ReturnCode
from support.engine.samples import code_of, new_aes, refused
from support.users import log_in
from support.waiting import until


@pytest.fixture
def clusters(home: Path) -> Iterator[Clusters]:
    with closing(Clusters(Cluster(home))) as clusters:
        yield clusters


def test_new_cluster_is_found_at_once(clusters, home, pristine_home):
    assert clusters.find("blue") is clusters.find(None)
    shutil.copytree(pristine_home, home / "clusters" / "blue")
    blue = clusters.find("blue")
    assert blue is not clusters.find(None)
    assert blue.home == home / "clusters" / "blue"
    with refused(ReturnCode.TOKEN_NOT_PRESENT, "no cluster 'green'"):
        clusters.find("green")


def test_deleted_cluster_is_closed_and_not_confused_with_its_successor(clusters, home, pristine_home):
    shutil.copytree(pristine_home, home / "clusters" / "blue")
    session = log_in(clusters.find("blue"), "alice")
    new_aes(session, TOKEN=True)
    shutil.rmtree(home / "clusters" / "blue")
    with refused(ReturnCode.TOKEN_NOT_PRESENT, "no cluster 'blue'"):
        clusters.find("blue")
    shutil.copytree(pristine_home, home / "clusters" / "blue")
    other = clusters.find("blue")
    assert log_in(other, "alice").find({}) == []
    until(lambda: code_of(lambda: session.find({})) is ReturnCode.SESSION_CLOSED, "the HSM that was removed is closed")


def test_deleted_cluster_invalidates_its_sessions(clusters, home, pristine_home):
    """Otherwise a login to one HSM would count for its successor."""
    for _ in range(3):
        shutil.copytree(pristine_home, home / "clusters" / "blue")
        blue = clusters.find("blue")
        clusters.require_present(blue)
        shutil.rmtree(home / "clusters" / "blue")
        with refused(ReturnCode.SESSION_HANDLE_INVALID, "open a new session"):
            clusters.require_present(blue)


@pytest.mark.parametrize("identifier", ["..", ".", "", "../clusters/blue", "blue/", "a\0b", "x" * 300])
def test_identifier_cannot_name_another_path(home, pristine_home, monkeypatch, identifier):
    shutil.copytree(pristine_home, home / "clusters" / "blue")
    monkeypatch.setenv("HSMBRIDGE_HOME", str(home))
    monkeypatch.delenv("HSMBRIDGE_CLUSTERS", raising=False)
    assert home_of("blue") == home / "clusters" / "blue"
    with refused(ReturnCode.TOKEN_NOT_PRESENT, f"the known ones are blue, {cluster_identifier(home)}."):
        home_of(identifier)
    monkeypatch.setenv("HSMBRIDGE_CLUSTERS", f"green={home}")
    with refused(ReturnCode.TOKEN_NOT_PRESENT, "the known ones are blue, green"):
        home_of(identifier)


def test_home_is_found_by_its_own_identifier(home, pristine_home, monkeypatch):
    blue = home / "clusters" / "blue"
    shutil.copytree(pristine_home, blue)
    monkeypatch.setenv("HSMBRIDGE_CLUSTERS", f"green={home}")
    for own in (home, blue):
        monkeypatch.setenv("HSMBRIDGE_HOME", str(own))
        identifier = cluster_identifier(own)
        assert home_of(identifier) == own
    assert identifier == "blue"
