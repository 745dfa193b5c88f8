"""The log of calls: error codes in events, and a full disk."""

import json
from contextlib import closing
from unittest.mock import patch

import pytest

from bridge.aws import cloudtrail
from bridge.aws.cloudtrail import TrailFile
from bridge.aws.core.errors import AwsError
from bridge.aws.core.records import Place
from bridge.aws.iam.identities import ADMINISTRATOR
from support.aws.account import error_of


def test_change_is_refused_if_the_disk_is_too_full_to_log_it(tmp_path, monkeypatch):
    file = TrailFile(tmp_path / "cloudtrail.jsonl")
    file.require_room("CreateKey")
    monkeypatch.setattr(cloudtrail, "_MIN_FREE_BYTES", 2**80)
    with pytest.raises(AwsError, match="log of calls cannot be written") as caught:
        file.require_room("CreateKey")
    assert caught.value.code == "InternalFailure"
    file.require_room("Encrypt")
    file.close()


def test_service_event_does_not_fail_if_the_log_does(tmp_path):
    file = TrailFile(tmp_path / "cloudtrail.jsonl")
    file.close()  # as if it could not be written
    file.record_service_event("kms.amazonaws.com", Place("1", "eu-west-1"), "DeleteKey", {})


@pytest.mark.parametrize(
    ("user", "service", "operation", "params", "code"),
    [
        ("denied", "kms", "list_keys", {"Limit": 1}, "AccessDenied"),
        ("denied", "cloudhsmv2", "describe_clusters", {"MaxResults": 1}, "AccessDenied"),
        ("denied", "logs", "describe_log_groups", {"limit": 1}, "AccessDenied"),
        ("denied", "cloudwatch", "list_metrics", {"Namespace": "a"}, "AccessDenied"),
        ("denied", "iam", "list_users", {"MaxItems": 1}, "AccessDenied"),
        ("denied", "ec2", "describe_vpcs", {"VpcIds": ["vpc-1"]}, "Client.UnauthorizedOperation"),
        ("allowed", "ec2", "describe_vpcs", {"VpcIds": ["vpc-1"]}, "Client.InvalidVpcID.NotFound"),
        ("allowed", "iam", "get_role", {"RoleName": "none"}, "NoSuchEntityException"),
        ("allowed", "sts", "get_access_key_info", {"AccessKeyId": "A" * 20}, "ValidationException"),
        ("allowed", "kms", "describe_key", {"KeyId": "alias/none"}, "NotFoundException"),
    ],
)
def test_event_has_cloudtrails_error_code(region, tmp_path, user, service, operation, params, code):
    client = region.client(service, user=user, policy=ADMINISTRATOR if user == "allowed" else {"Statement": []})
    with closing(TrailFile(tmp_path / "trail")) as trail, patch.object(region.api, "trail", trail.record):
        error = error_of(getattr(client, operation), **params)
    event = json.loads((tmp_path / "trail").read_text())
    assert event["errorCode"] == code
    assert event["errorMessage"] == error["Message"]
    assert (event["requestParameters"] is None) is (code == "AccessDenied")
