# STS accepts a request signature for 15 minutes.
# Source: seen, https://github.com/sustinbebustin/understudy/tree/HEAD/testdata/parity
# Prints: taken, SignatureDoesNotMatch: Signature expired: … is now earlier than … (… - 15 min.)
from datetime import UTC, datetime, timedelta
from unittest.mock import patch

import boto3

client = boto3.client("sts")
with patch("botocore.auth.get_current_datetime", lambda: datetime.now(UTC) - timedelta(minutes=14)):
    client.get_caller_identity()
print("taken")
with patch("botocore.auth.get_current_datetime", lambda: datetime.now(UTC) - timedelta(minutes=16)):
    client.get_caller_identity()
