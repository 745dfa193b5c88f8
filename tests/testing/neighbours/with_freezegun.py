from datetime import UTC, datetime

import application
import pytest
from freezegun import freeze_time


@pytest.mark.freeze_time("2021-06-01", tz_offset=5)
def test_frozen_before_the_fixtures(cloudhsm, cloudhsm_provider):
    application.check(cloudhsm)
    assert datetime.now(UTC).year == 2021


@pytest.mark.cloudhsm(hsms=3)
@freeze_time("2040-01-01")
def test_a_drill_ends_and_leaves_its_program_the_frozen_time(cloudhsm, cloudhsm_provider):
    def program():
        assert datetime.now(UTC).year == 2040
        application.sign_in_java()

    assert cloudhsm.drill("lose-hsm", program, patience=5).survived


@freeze_time("2021-06-01", tz_offset=5)
def test_aws_with_the_option(aws_endpoint, monkeypatch):
    monkeypatch.setattr("botocore.auth.get_current_datetime", aws_endpoint.now)
    assert aws_endpoint.client("kms").list_keys()["Keys"] == []


@freeze_time("2021-06-01")
def test_fails_without_the_option(aws_endpoint):
    aws_endpoint.client("kms").list_keys()
