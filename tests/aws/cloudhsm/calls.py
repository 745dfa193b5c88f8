"""Helpers for tests with a CloudHSM client."""

from typing import Any

import pytest
from botocore.exceptions import ClientError

from aws.kms.calls import policy
from support.aws.customer import Customer

SHARE = policy({"Principal": {"AWS": "444455556666"}, "Action": ["cloudhsm:DescribeBackups", "cloudhsm:CreateCluster"]})


def refusal(account: Customer, operation: str, params: dict[str, Any], client: Any = None) -> tuple[str, int]:
    """Return the code and the HTTP status with which a call is refused."""
    with pytest.raises(ClientError) as caught:
        getattr(client or account.cloudhsm, operation)(**account.with_ids(params))
    answer = caught.value.response
    assert answer["Error"]["Message"]
    # The service's own errors have a member of that name.
    assert ("Message" in answer) is answer["Error"]["Code"].startswith("CloudHsm")
    return answer["Error"]["Code"], answer["ResponseMetadata"]["HTTPStatusCode"]
