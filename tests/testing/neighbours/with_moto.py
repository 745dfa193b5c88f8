import application
import boto3
from moto import mock_aws


@mock_aws
def test_with_the_hsm(cloudhsm, cloudhsm_provider):
    assert boto3.client("s3", "us-east-1").list_buckets()["Buckets"] == []
    application.check(cloudhsm)


@mock_aws(config={"core": {"mock_credentials": False}})
def test_each_has_its_services(aws_endpoint):
    assert boto3.client("s3").list_buckets()["Buckets"] == []
    boto3.client("kms").create_key()
    assert len(aws_endpoint.client("kms").list_keys()["Keys"]) == 1


@mock_aws
def test_fails_without_the_option(aws_endpoint):
    boto3.client("kms").list_keys()
