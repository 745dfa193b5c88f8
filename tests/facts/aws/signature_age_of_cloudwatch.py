# CloudWatch accepts a request signature for 5 minutes, then returns the error code of its older protocol.
# Source: seen, https://github.com/aws/aws-sdk-js-v3/issues/5192; the code as understudy's tests recorded it for SQS
# Prints: taken, SignatureDoesNotMatch: Signature expired: … is now earlier than … (… - 5 min.)
from datetime import UTC, datetime, timedelta
from unittest.mock import patch

import boto3

client = boto3.client("cloudwatch")
with patch("botocore.auth.get_current_datetime", lambda: datetime.now(UTC) - timedelta(minutes=4)):
    client.list_metrics()
print("taken")
with patch("botocore.auth.get_current_datetime", lambda: datetime.now(UTC) - timedelta(minutes=6)):
    client.list_metrics()
