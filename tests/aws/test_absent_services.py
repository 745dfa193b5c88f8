"""With one endpoint for all of AWS, calls of other services arrive too. Their clients can read the error."""

from typing import Any
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import boto3
import pytest
from botocore import UNSIGNED
from botocore.config import Config
from botocore.exceptions import ClientError

from support.aws.served import Served


def client(served: Served, service: str, **config: Any) -> Any:
    # Another emulator's access key, unknown here.
    login = {"aws_access_key_id": "other", "aws_secret_access_key": "other", "region_name": "us-east-1"}
    return boto3.client(service, endpoint_url=served.url, config=Config(**config), **login)


@pytest.mark.parametrize(
    ("service", "operation", "params", "code"),
    [
        ("s3", "list_buckets", {}, "NotImplemented"),
        ("s3", "get_object", {"Bucket": "console", "Key": "login"}, "NotImplemented"),
        ("s3", "put_object", {"Bucket": "maven", "Key": "a", "Body": bytes(3 << 20)}, "NotImplemented"),
        ("route53", "list_hosted_zones", {}, "InvalidAction"),
        ("sns", "list_topics", {}, "InvalidAction"),
        ("sqs", "list_queues", {}, "UnknownOperationException"),
        ("secretsmanager", "list_secrets", {}, "UnknownOperationException"),
        ("lambda", "list_functions", {}, "UnknownOperationException"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_error_names_the_missing_service(served, service, operation, params, code):
    with pytest.raises(ClientError, match=f"does not have the service {service}: ") as refused:
        getattr(client(served, service), operation)(**params)
    answer = refused.value.response
    assert answer["Error"]["Code"] == code
    assert answer["ResponseMetadata"]["RetryAttempts"] == 0


def test_unsigned_call_of_a_missing_service_gets_the_error(served):
    with pytest.raises(ClientError, match="does not have the service AWSCognitoIdentityService"):
        client(served, "cognito-identity").get_id(IdentityPoolId="us-east-1:0")
    with pytest.raises(ClientError, match="does not have the service of this call"):
        client(served, "s3", signature_version=UNSIGNED).get_object(Bucket="a-bucket", Key="a")


def test_presigned_url_with_the_bucket_in_the_host_gets_the_error(served):
    url = client(served, "s3", signature_version="s3v4").generate_presigned_url("list_buckets")
    with pytest.raises(HTTPError) as refused:
        urlopen(Request(url, headers={"Host": "a-bucket.localhost"}))  # noqa: S310
    with refused.value as answer:
        assert b"<Error><Code>NotImplemented</Code><Message>hsmbridge does not have the service s3" in answer.read()
