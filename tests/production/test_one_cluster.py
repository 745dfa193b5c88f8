"""``report --cluster-id`` covers that cluster alone, also the first one, whose folder has all the others."""

import pytest

from bridge.cluster.identifiers import cluster_identifier
from bridge.engine.findings.observations import Observation
from bridge.store import create_home
from bridge.store.disk.layout import CLUSTERS, SERVICE
from bridge.store.home.stored_counts import add_uses
from support.cli.command import answer, run


@pytest.fixture
def clusters(home, tmp_path):
    """The identifiers of two clusters. Each has its own finding, and AWS's API has a third."""
    create_home(tmp_path / "second", admin_password=b"a password", user="alice", password=b"a password")
    second = cluster_identifier(tmp_path / "second")
    (home / CLUSTERS).mkdir()
    (tmp_path / "second").rename(home / CLUSTERS / second)

    add_uses(home, {Observation("ecdsa-p1363"): 1})
    add_uses(home / CLUSTERS / second, {Observation("hkdf"): 1})
    add_uses(home / SERVICE, {Observation("cluster-at-once"): 1})
    return {"first": cluster_identifier(home), "second": second}


def findings(home, *options):
    report = answer(run(home, {}, "report", "--json", *options))
    return {each["row"] for section in ("refused", "may-be-refused", "limits", "habits") for each in report[section]}


@pytest.mark.parametrize(("name", "own"), [("first", "ecdsa-p1363"), ("second", "hkdf")])
def test_a_cluster_is_read_and_cleared_alone(home, clusters, name, own):
    assert findings(home, "--cluster-id", clusters[name]) == {own}

    assert run(home, {}, "report", "--cluster-id", clusters[name], "--clear").exit_code == 0

    assert findings(home) == {"ecdsa-p1363", "hkdf", "cluster-at-once"} - {own}


def test_the_first_cluster_is_checked_alone(home, clusters):
    check = ("report", "--cluster-id", clusters["first"], "--check")
    assert run(home, {}, *check, "--clear").exit_code == 3

    add_uses(home, {Observation("sign", "AES"): 1})

    assert run(home, {}, *check).exit_code == 0
    assert run(home, {}, "report", "--cluster-id", clusters["second"], "--check").exit_code == 3


def test_a_file_is_not_cleared_for_one_cluster(home, clusters, tmp_path):
    (tmp_path / "hsm.json").touch()

    result = run(home, {}, "report", tmp_path / "hsm.json", "--cluster-id", clusters["first"], "--clear")

    assert result.exit_code == 2
    assert (tmp_path / "hsm.json").exists()
