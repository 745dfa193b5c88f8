"""Audit logs through the API of CloudWatch Logs."""

import shutil
import sqlite3
import time
from contextlib import closing
from itertools import chain
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest
from botocore.exceptions import ClientError

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import HsmError, Role
from bridge.engine.model.audit_text import format_record
from bridge.store import read_audit
from bridge.store.disk.sqlite import DATABASE
from support.aws.account import DAY, code_of
from support.aws.customer import Customer
from support.users import log_in


@pytest.fixture
def account(home: Path) -> Customer:
    """A cluster of two HSMs, with a few logins."""
    with closing(Cluster(home)) as cluster:
        hsm_lifecycle.add(cluster)
        for name in ("alice", "bob", "alice"):
            log_in(cluster, name).close()
        with closing(cluster.open_session()) as session, pytest.raises(HsmError):
            session.login(Role.CRYPTO_USER, "mallory", b"a wrong password")
    return Customer(home)


@pytest.fixture
def logs(account: Customer) -> Any:
    return account.client("logs")


@pytest.fixture
def group(account: Customer) -> str:
    return f"/aws/cloudhsm/{account.cloudhsm.describe_clusters()['Clusters'][0]['ClusterId']}"


def test_each_cluster_is_a_group_and_each_hsm_a_stream(account, logs, group):
    (found,) = logs.describe_log_groups(logGroupNamePrefix="/aws/cloudhsm/")["logGroups"]
    assert found["logGroupName"] == group
    assert found["arn"] == f"arn:aws:logs:eu-central-1:111122223333:log-group:{group}:*"
    with closing(Cluster(account.folder)) as cluster:
        identifiers = {member.membership.identifier for member in hsm_lifecycle.members(cluster)}
    streams = logs.describe_log_streams(logGroupName=group)["logStreams"]
    assert {stream["logStreamName"] for stream in streams} == identifiers
    newest = logs.describe_log_streams(logGroupIdentifier=found["logGroupArn"], orderBy="LastEventTime", limit=1)
    assert len(newest["logStreams"]) == 1
    assert "nextToken" in newest
    assert "storedBytes" not in logs.describe_log_groups(logGroupNamePattern="cloudhsm")["logGroups"][0]
    assert logs.describe_log_groups(logGroupNamePattern="CLOUDHSM")["logGroups"] == []
    assert logs.describe_log_groups(logGroupClass="DELIVERY")["logGroups"] == []
    # Regions and accounts are apart.
    assert account.client("logs", "us-east-1").describe_log_groups()["logGroups"] == []
    assert account.client("logs", account="444455556666").describe_log_groups()["logGroups"] == []


def test_events_are_the_audit_records_in_pages_both_ways(account, logs, group):
    wanted = [format_record(record) for record in read_audit(account.folder)]
    with closing(Cluster(account.folder)) as cluster:
        stream = hsm_lifecycle.members(cluster)[0].membership.identifier
    named = {"logGroupName": group, "logStreamName": stream, "limit": 2}

    def pages(token: str, **first: Any) -> list[list[str]]:
        found = []
        params = first
        while True:
            page = logs.get_log_events(**named, **params)
            if page[token] == params.get("nextToken"):
                return found
            found.append([event["message"] for event in page["events"]])
            params = {"nextToken": page[token]}

    forward = pages("nextForwardToken", startFromHead=True)
    assert [*chain(*forward)] == wanted
    assert [*chain(*reversed(pages("nextBackwardToken")))] == wanted
    assert [len(page) for page in forward[:-2]] == [2] * (len(forward) - 2)


def test_events_are_filtered_by_terms_and_time(logs, group, monkeypatch):
    monkeypatch.setattr("bridge.aws.cloudwatch.logs._READ_BATCH", 3)

    def search(pattern: str = "", **params: Any) -> list[dict[str, Any]]:
        pages = logs.get_paginator("filter_log_events").paginate(
            logGroupName=group, filterPattern=pattern, PaginationConfig={"PageSize": 2}, **params
        )
        return [event for page in pages for event in page["events"]]

    every = search()
    assert [event["timestamp"] for event in every] == sorted(event["timestamp"] for event in every)
    assert len({(event["eventId"], event["logStreamName"]) for event in every}) == len(every)
    logins = search("CN_LOGIN")
    assert {event["logStreamName"] for event in logins} == {event["logStreamName"] for event in every}
    assert logins
    assert logins == [event for event in every if "CN_LOGIN (0xd)" in event["message"]]
    assert len(search('CN_LOGIN "User Name : alice"')) == 2 * len(search('CN_LOGIN "User Name : bob"'))
    assert len(search("CN_LOGIN ?alice ?bob")) == len(search("CN_LOGIN SUCCESS")) < len(logins)
    assert search("CN_LOGIN -SUCCESS") == [event for event in logins if "SUCCESS" not in event["message"]]
    last = every[-1]["timestamp"]
    assert search(startTime=last, endTime=last) == [event for event in every if event["timestamp"] == last]
    assert search(startTime=last + 1) == []
    newest_first = {"startFromHead": False, "startTime": every[0]["timestamp"]}
    assert search(**newest_first) == every[::-1]
    assert search("CN_LOGIN", **newest_first) == logins[::-1]
    # The token's direction counts, and not the member's.
    token = logs.filter_log_events(logGroupName=group, limit=1, **newest_first)["nextToken"]
    assert logs.filter_log_events(logGroupName=group, nextToken=token, startFromHead=True)["events"] == every[-2::-1]
    one = logins[0]["logStreamName"]
    assert search("CN_LOGIN", logStreamNames=[one]) == [event for event in logins if event["logStreamName"] == one]


def test_invalid_requests_are_refused(logs, group):

    missing = "ResourceNotFoundException"
    invalid = "InvalidParameterException"
    assert code_of(logs.describe_log_streams, logGroupName="/aws/cloudhsm/cluster-aaaaaaaaaaa") == missing
    assert code_of(logs.get_log_events, logGroupName=group, logStreamName="hsm-none") == missing
    assert code_of(logs.filter_log_events, logGroupName=group, logStreamNames=["hsm-none"]) == missing
    assert code_of(logs.filter_log_events, logGroupName=group, filterPattern="{ $.a = 1 }") == invalid
    assert code_of(logs.filter_log_events, logGroupName=group, nextToken="x") == invalid
    assert code_of(logs.describe_log_groups, nextToken="x") == invalid
    assert code_of(logs.describe_log_groups, nextToken="9" * 5000) == invalid
    assert code_of(logs.filter_log_events) == invalid
    assert code_of(logs.filter_log_events, logGroupName=group, filterPattern="CN_*") == invalid
    assert code_of(logs.filter_log_events, logGroupName=group, startFromHead=False, startTime=1704067199999) == invalid
    by_time = {"logGroupName": group, "orderBy": "LastEventTime"}
    assert code_of(logs.describe_log_streams, **by_time, logStreamNamePrefix="h") == invalid
    assert code_of(logs.describe_log_streams, logGroupName=group, logGroupIdentifier=group) == "ValidationException"


def test_retention_and_deletion_hide_events(logs, group, account):
    def event_count() -> int:
        return len(logs.filter_log_events(logGroupName=group)["events"])

    logs.put_retention_policy(logGroupName=group, retentionInDays=7)
    assert logs.describe_log_groups()["logGroups"][0]["retentionInDays"] == 7
    every = event_count()
    now = time.time()
    assert every
    with patch("time.time", lambda: now + 8 * DAY):
        assert event_count() == 0
        logs.delete_retention_policy(logGroupName=group)
        assert event_count() == every
    logs.delete_log_group(logGroupName=group)
    assert event_count() == 0
    with pytest.raises(ClientError, match=r"Invalid retention value. Valid values are: \[1, 3, 5"):
        logs.put_retention_policy(logGroupName=group, retentionInDays=2)
    # The HSM's own log stays.
    assert len(list(read_audit(account.folder))) > 4


def test_damaged_cluster_does_not_hide_others(account, logs, group):
    home = account.folder
    other = "cluster-aaaaaaaaaaa"
    account.records.put("cluster", account.hsm.home_place, other, {"ClusterId": other})
    shutil.copytree(home, home / "clusters" / other, ignore=shutil.ignore_patterns("aws"))
    (home / "clusters" / other / DATABASE).write_bytes(b"nonsense" * 1000)
    found = [each["logGroupName"] for each in logs.describe_log_groups()["logGroups"]]
    assert set(found) == {group, f"/aws/cloudhsm/{other}"}
    assert logs.describe_log_streams(logGroupName=group)["logStreams"]
    with pytest.raises(ClientError, match="changed outside the HSM"):
        logs.describe_log_streams(logGroupName=f"/aws/cloudhsm/{other}")


def test_deleted_hsm_leaves_its_log_and_no_keys(customer):
    cluster = customer.new_cluster()
    hsm = customer.add_hsm(cluster)["HsmId"]
    logs = customer.client("logs")
    group = f"/aws/cloudhsm/{cluster}"
    before = logs.filter_log_events(logGroupName=group)["events"]
    assert before
    customer.cloudhsm.delete_hsm(ClusterId=cluster, HsmId=hsm)
    assert customer.described(cluster)["Hsms"] == []
    assert not customer.home(cluster).exists()
    assert logs.filter_log_events(logGroupName=group, logStreamNames=[hsm])["events"] == before
    assert [found["logGroupName"] for found in logs.describe_log_groups()["logGroups"]] == [group]
    (saved,) = (customer.folder / "aws/logs").rglob("*.db")
    assert oct(saved.stat().st_mode)[-3:] == "600"
    assert {oct(folder.stat().st_mode)[-3:] for folder in saved.parents[:4]} == {"700"}
    with closing(sqlite3.connect(saved)) as database:
        assert database.execute("SELECT count(*) FROM records").fetchone() == (0,)
    logs.delete_log_group(logGroupName=group)
    assert logs.describe_log_groups()["logGroups"] == []
    assert not saved.exists()
