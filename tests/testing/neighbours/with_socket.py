import application
import pytest


@pytest.mark.disable_socket
def test_banned_before_the_fixtures(cloudhsm, cloudhsm_provider):
    application.check(cloudhsm)


@pytest.mark.allow_hosts(["127.0.0.1"])
def test_aws_with_the_option(aws_endpoint):
    assert aws_endpoint.client("kms").list_keys()["Keys"] == []


@pytest.mark.disable_socket
def test_fails_without_the_option(aws_endpoint):
    aws_endpoint.client("kms").list_keys()
