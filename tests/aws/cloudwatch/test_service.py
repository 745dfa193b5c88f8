"""Metrics of HSMs through CloudWatch's API."""

from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from aws.kms.calls import refused
from bridge.aws.cloudwatch.samples import Sample, Samples
from bridge.aws.core.records import Place
from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import Role
from bridge.server.client import connect
from bridge.server.home_lock import HomeLock
from support.aws.customer import Customer
from support.engine.samples import new_aes
from support.server.daemon import running
from support.users import PASSWORDS, log_in
from support.waiting import until

HOUR = 3600


def watching(home: Path) -> Customer:
    """Return an account whose only ``cluster`` is the home's. Its clock starts at a full hour."""
    account = Customer(home)
    account.services["cloudwatch"]._clock = account.clock  # in place of the real time
    account.cluster = account.cloudhsm.describe_clusters()["Clusters"][0]["ClusterId"]
    return account


@pytest.fixture
def account(home: Path) -> Customer:
    """A cluster of two HSMs, one of them switched off, with a key."""
    with closing(Cluster(home)) as cluster:
        new_aes(log_in(cluster, "alice"), TOKEN=True)
        hsm_lifecycle.stop(cluster, hsm_lifecycle.add(cluster).identifier)
    return watching(home)


def moment(account: Customer, minutes: float = 0) -> datetime:
    return datetime.fromtimestamp(account.clock.now + minutes * 60, UTC)


def statistics(account: Customer, name: str, minutes: float = 5, period: int = 60, **overrides: Any) -> list[Any]:
    """Return a metric of the last minutes."""
    request = {
        "Namespace": "AWS/CloudHSM",
        "MetricName": name,
        "Dimensions": [{"Name": "ClusterId", "Value": account.cluster}],
        "StartTime": moment(account, -minutes),
        "EndTime": moment(account, 1),
        "Period": period,
        "Statistics": ["Sum", "Maximum", "SampleCount"],
    }
    present = {name: value for name, value in (request | overrides).items() if value}
    found = account.client("cloudwatch").get_metric_statistics(**present)
    return [{"at": point.pop("Timestamp"), **point} for point in found["Datapoints"]]


def test_each_hsm_has_its_metrics(account):
    client = account.client("cloudwatch")
    listed = client.list_metrics(Namespace="AWS/CloudHSM", Dimensions=[{"Name": "HsmId"}])["Metrics"]
    names = {"HsmUnhealthy", "HsmKeysSessionOccupied", "HsmKeysTokenOccupied", "HsmSessionCount", "HsmUsersAvailable"}
    assert {metric["MetricName"] for metric in listed} == names
    assert len(listed) == 2 * 5
    assert client.list_metrics(Namespace="AWS/EC2")["Metrics"] == []
    assert client.list_metrics(MetricName="HsmUnhealthy", RecentlyActive="PT3H")["Metrics"] != []
    (unhealthy,) = statistics(account, "HsmUnhealthy")
    assert unhealthy == {"at": moment(account), "Unit": "Count", "Sum": 1, "Maximum": 1, "SampleCount": 2}
    assert [point["Sum"] for point in statistics(account, "HsmKeysTokenOccupied")] == [2]
    hsms = [metric["Dimensions"] for metric in listed if metric["MetricName"] == "HsmUnhealthy"]
    assert sorted(statistics(account, "HsmUnhealthy", Dimensions=hsm)[0]["Sum"] for hsm in hsms) == [0, 1]


def test_samples_are_taken_each_minute_and_grouped_by_period(account):
    for _ in range(4):
        account.api.run_due_tasks()
        account.api.run_due_tasks()
        account.clock.move(60)
    account.api.run_due_tasks()
    begin = moment(account, -4)
    points = statistics(account, "HsmUnhealthy", 4)
    expected = [(moment(account, at), 2) for at in range(-4, 1)]
    assert [(point["at"], point["SampleCount"]) for point in points] == expected
    first, second = statistics(account, "HsmUsersAvailable", 4, 180, Statistics=["Average"], ExtendedStatistics=["p50"])
    assert first["at"] == begin
    assert second["at"] == moment(account, -1)
    assert first["Average"] == first["ExtendedStatistics"]["p50"] == 1024 - 4
    metric = {"Namespace": "AWS/CloudHSM", "MetricName": "HsmUnhealthy"}
    metric["Dimensions"] = [{"Name": "ClusterId", "Value": account.cluster}]
    query = {"Id": "q", "MetricStat": {"Metric": metric, "Period": 60, "Stat": "Maximum"}}
    params = {"StartTime": begin, "EndTime": moment(account, 1), "ScanBy": "TimestampAscending", "MaxDatapoints": 3}
    paginator = account.client("cloudwatch").get_paginator("get_metric_data")
    pages = paginator.paginate(MetricDataQueries=[query, {**query, "Id": "r", "Label": "again"}], **params)
    results = [result for page in pages for result in page["MetricDataResults"]]
    for name, label in (("q", "HsmUnhealthy"), ("r", "again")):
        mine = [result for result in results if result["Id"] == name]
        assert {result["Label"] for result in mine} == {label}
        assert [time for result in mine for time in result["Timestamps"]] == [point["at"] for point in points]
        assert [value for result in mine for value in result["Values"]] == [1] * 5


def test_samples_expire_after_15_days(account):
    begun = account.clock.now
    for days in (0, 14, 2):
        account.clock.move(days * 24 * HOUR)
        account.api.run_due_tasks()
    times = {
        sample.time
        for sample in account.samples.between(account.hsm.home_place, account.cluster, 0, account.clock.now + 1)
    }
    assert times == {begun + days * 24 * HOUR for days in (14, 16)}


@pytest.mark.programs
def test_daemon_counts_sessions_their_keys_and_requests(pristine_home):
    with running(pristine_home) as daemon, closing(connect(f"unix:{daemon.socket}")) as session:
        account = watching(daemon.home)
        session.login(Role.CRYPTO_USER, "alice", PASSWORDS["alice"])
        new_aes(session)

        def is_counted() -> bool:
            account.clock.move(60)
            names = ("HsmSessionCount", "HsmKeysSessionOccupied")
            return [statistics(account, name, 0)[0]["Sum"] for name in names] == [1, 1]

        until(is_counted, "the HSM has a session with a key")
        for _ in range(10):
            session.random(8)
        account.clock.move(60)
        (request,) = statistics(account, "Requests", 0, Namespace="hsmbridge")
        assert request["Sum"] >= 10
        (metric,) = account.client("cloudwatch").list_metrics(Namespace="hsmbridge")["Metrics"]
        assert [each["Name"] for each in metric["Dimensions"]] == ["ClusterId"]


@pytest.mark.parametrize(
    ("overrides", "code"),
    [
        ({"Period": 61}, "InvalidParameterValue"),
        ({"Statistics": []}, "MissingParameter"),
        ({"Namespace": "empty", "ExtendedStatistics": ["q5"]}, "InvalidParameterValue"),
        ({"StartTime": datetime(2020, 1, 1, tzinfo=UTC)}, "InvalidParameterCombination"),
        ({"StartTime": datetime(2100, 1, 1, tzinfo=UTC)}, "ValidationError"),
    ],
)
def test_invalid_request_has_cloudwatchs_error(account, overrides, code):
    with refused(code):
        statistics(account, "HsmUnhealthy", **overrides)


def test_invalid_token_is_refused(region):
    with refused("InvalidNextToken"):
        region.client("cloudwatch").list_metrics(NextToken="9" * 5000)


def test_damaged_database_is_reset(tmp_path):
    file = tmp_path / "metrics.db"
    sample = Sample("cluster-1", "", 60, {"Requests": 1.0})
    for _ in range(2):
        samples = Samples(file)
        samples.add(Place("1", "eu-west-1"), [sample])
        assert list(samples.between(Place("1", "eu-west-1"), "cluster-1", 0, 120)) == [sample]
        samples.close()
        file.write_bytes(bytes(file.stat().st_size))


def test_starting_daemon_has_counted_nothing(account, home):
    lock = HomeLock(home)
    try:
        assert [point["Sum"] for point in statistics(account, "Requests", Namespace="hsmbridge")] == [0]
    finally:
        lock.release()
