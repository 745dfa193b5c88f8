from datetime import UTC, datetime

import application
import pytest
import time_machine


@pytest.mark.time_machine(datetime(2021, 6, 1, tzinfo=UTC), tick=False)
def test_moved_before_the_fixtures(cloudhsm, cloudhsm_provider):
    application.check(cloudhsm)
    assert datetime.now(UTC).year == 2021


@time_machine.travel(datetime(2021, 6, 1, tzinfo=UTC))
def test_aws_with_the_option(aws_endpoint, monkeypatch):
    monkeypatch.setattr("botocore.auth.get_current_datetime", aws_endpoint.now)
    assert aws_endpoint.client("kms").list_keys()["Keys"] == []


@time_machine.travel(datetime(2021, 6, 1, tzinfo=UTC))
def test_fails_without_the_option(aws_endpoint):
    aws_endpoint.client("kms").list_keys()
