"""The test's home as a cluster."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from bridge.cluster import Cluster, hsm_lifecycle


@pytest.fixture
def cluster(home: Path) -> Iterator[Cluster]:
    with closing(Cluster(home)) as cluster:
        yield cluster


@pytest.fixture
def other(home: Path) -> Iterator[Cluster]:
    """The same cluster, opened again as another process would."""
    with closing(Cluster(home)) as cluster:
        yield cluster


@pytest.fixture
def second(cluster: Cluster) -> str:
    """Add an HSM, and return its identifier."""
    return hsm_lifecycle.add(cluster).identifier
