"""The serial number of a cluster's token, while its HSMs come and go."""

from contextlib import closing

import pytest

from bridge.cluster import Cluster, backups, hsm_lifecycle
from bridge.engine import ReturnCode
from bridge.store.disk.layout import TOKEN_SERIAL
from bridge.store.disk.sqlite import DATABASE
from bridge.store.home.image import HomeImage
from support.aws.customer import Customer
from support.engine.samples import refused


def serials(cluster: Cluster) -> set[bytes]:
    """Return the answers to more calls than the cluster has HSMs."""
    session = cluster.open_session()
    return {session.token_serial() for _ in range(4)}


def test_a_cluster_of_one_has_the_number_of_its_hsm(cluster):
    assert serials(cluster) == {cluster.first().identity}


@pytest.mark.parametrize("change", [hsm_lifecycle.stop, hsm_lifecycle.remove, hsm_lifecycle.renew])
@pytest.mark.parametrize("hsm", ["0", "1"])
def test_the_number_outlasts_any_hsm(cluster, other, home, change, hsm):
    session = cluster.open_session()
    first = session.token_serial()

    hsm_lifecycle.add(other)
    assert serials(cluster) == {first}

    change(other, hsm)
    assert session.token_serial() == first
    with closing(Cluster(home)) as reopened:
        assert serials(reopened) == {first}


def test_an_old_home_that_has_lost_its_first_hsm_keeps_the_number_of_the_other(cluster, home, second):
    hsm_lifecycle.remove(cluster, "0")
    (home / TOKEN_SERIAL).unlink()  # 0.7.0 writes none
    survivor = cluster.first().identity
    assert serials(cluster) == {survivor}

    hsm_lifecycle.renew(cluster, second)
    assert serials(cluster) == {survivor}


def test_an_old_home_keeps_the_number_when_its_first_hsm_is_damaged(home):
    with closing(Cluster(home)) as cluster:
        hsm_lifecycle.add(cluster)
        (home / TOKEN_SERIAL).unlink()
        before = serials(cluster)

    (home / DATABASE).write_text("damaged")
    with closing(Cluster(home)) as damaged:
        assert serials(damaged) == before != {damaged.first().identity}


def test_an_empty_file_counts_as_none(cluster, home, second):
    (home / TOKEN_SERIAL).write_bytes(b"")
    assert serials(cluster) == {cluster.first().identity}


def test_there_is_no_number_while_no_hsm_answers(cluster):
    hsm_lifecycle.stop(cluster, "0")
    with refused(ReturnCode.DEVICE_REMOVED):
        serials(cluster)


def test_a_clone_has_its_own_number(cluster, second, tmp_path):
    backups.restore(backups.take(cluster), tmp_path / "clone", None, lambda *_: None)
    with closing(Cluster(tmp_path / "clone")) as clone:
        assert serials(clone) == {clone.first().identity}


def test_a_copy_for_a_test_has_its_own_number(home, tmp_path):
    with closing(Cluster(home)) as cluster:
        hsm_lifecycle.add(cluster)
    HomeImage(home).write(tmp_path / "copy", lambda _: None, lambda membership, _: membership)

    with closing(Cluster(tmp_path / "copy")) as copy:
        assert serials(copy) == {copy.first().identity}


def test_the_number_outlasts_a_time_without_hsms(tmp_path):
    with closing(Customer(tmp_path)) as customer:
        identifier = customer.active_cluster()
        first = customer.hsm.homes.token_serial(identifier)
        (hsm,) = customer.described(identifier)["Hsms"]

        customer.cloudhsm.delete_hsm(ClusterId=identifier, HsmId=hsm["HsmId"])
        assert customer.described(identifier)["Hsms"] == []
        customer.add_hsm(identifier)

        assert customer.hsm.homes.token_serial(identifier) == first
