# A presigned URL of STS is valid for 15 minutes, regardless of X-Amz-Expires.
# Source: seen, https://github.com/aws/aws-sdk-go/issues/2167, and the source of aws-iam-authenticator
# Prints: 200, 403
from datetime import UTC, datetime, timedelta
from unittest.mock import patch
from urllib.error import HTTPError
from urllib.request import urlopen

import boto3

sts = boto3.client("sts")
for minutes, seconds in ((14, 60), (16, 3600)):
    with patch("botocore.auth.get_current_datetime", return_value=datetime.now(UTC) - timedelta(minutes=minutes)):
        url = sts.generate_presigned_url("get_caller_identity", ExpiresIn=seconds, HttpMethod="GET")
    try:
        print(urlopen(url).status)  # noqa: S310
    except HTTPError as refused:
        print(refused.code)
