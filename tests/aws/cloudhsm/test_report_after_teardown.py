"""The report keeps what a cluster was found to use when its HSMs, or the cluster itself, are deleted."""

from contextlib import closing
from pathlib import Path

from bridge.aws.cloudhsm import Homes
from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import Observation
from bridge.engine.model.profiles import HsmType, Mode
from bridge.production.collection import collect
from bridge.production.twin_cluster import Production, write_production
from bridge.store.home.retired_uses import KEPT_APART
from bridge.store.home.stored_counts import StoredCounts
from support.aws.customer import Customer
from support.cli.command import answer, run

KEY_FILE = Observation("key-files", "masked-object", place_in("deploy.sh"))


def record(home: Path, use: Observation) -> None:
    with closing(StoredCounts(home)) as uses:
        uses.add(use)


def delete_last_hsm(customer: Customer, cluster: str) -> None:
    (hsm,) = customer.described(cluster)["Hsms"]
    customer.cloudhsm.delete_hsm(ClusterId=cluster, HsmId=hsm["HsmId"])
    assert customer.described(cluster)["Hsms"] == []


def refused_rows(customer: Customer, *options: str) -> list[str]:
    report = answer(run(customer.folder, {}, "report", "--json", *options))
    return [finding["row"] for finding in report["refused"]]


def test_findings_survive_hsm_and_cluster_until_they_are_cleared(customer):
    cluster = customer.active_cluster()
    other = customer.active_cluster()
    record(customer.home(cluster), KEY_FILE)

    delete_last_hsm(customer, cluster)
    assert refused_rows(customer) == ["key-files"]
    assert refused_rows(customer, "--cluster-id", cluster) == ["key-files"]
    assert refused_rows(customer, "--cluster-id", other) == []

    customer.cloudhsm.delete_cluster(ClusterId=cluster)
    assert customer.described(cluster)["State"] == "DELETED"
    assert refused_rows(customer, "--cluster-id", cluster) == ["key-files"]

    assert run(customer.folder, {}, "report", "--clear").exit_code == 0
    assert collect(customer.folder) == {}


def test_a_deleted_twin_is_still_judged_against_production(customer):
    cluster = customer.active_cluster()
    write_production(customer.home(cluster), Production(HsmType.HSM2M_MEDIUM, Mode.FIPS, 2))
    record(customer.home(cluster), Observation("fips-ed25519"))

    delete_last_hsm(customer, cluster)
    assert refused_rows(customer) == ["unlike-the-twin"]


def test_counts_add_up_over_the_restored_hsms_of_a_cluster(customer):
    cluster = customer.active_cluster()
    for _ in range(2):
        record(customer.home(cluster), KEY_FILE)
        delete_last_hsm(customer, cluster)
        customer.add_hsm(cluster)
    record(customer.home(cluster), KEY_FILE)

    assert collect(customer.folder)[KEY_FILE] == 3
    assert collect(customer.home(cluster))[KEY_FILE] == 3

    assert run(customer.folder, {}, "report", "--clear", "--cluster-id", cluster).exit_code == 0
    assert KEY_FILE not in collect(customer.folder)


def test_hundreds_of_clusters_leave_few_files_and_every_count(tmp_path):
    for number in range(300):
        home = tmp_path / "clusters" / f"cluster-{number}"
        home.mkdir(parents=True)
        record(home, KEY_FILE)
        Homes(tmp_path).drop(home.name)

    assert collect(tmp_path) == {KEY_FILE: 300}
    assert collect(home) == {KEY_FILE: 1}
    assert len([path for path in tmp_path.rglob("*") if path.is_file()]) == KEPT_APART + 1
