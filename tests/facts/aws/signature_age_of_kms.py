# KMS accepts a request signature for 5 minutes.
# Source: seen, https://github.com/aws/aws-sdk-js-v3/issues/6400
# Prints: taken, InvalidSignatureException: Signature expired: … is now earlier than … (… - 5 min.)
from datetime import UTC, datetime, timedelta
from unittest.mock import patch

import boto3

client = boto3.client("kms")
with patch("botocore.auth.get_current_datetime", lambda: datetime.now(UTC) - timedelta(minutes=4)):
    client.generate_random(NumberOfBytes=1)
print("taken")
with patch("botocore.auth.get_current_datetime", lambda: datetime.now(UTC) - timedelta(minutes=6)):
    client.generate_random(NumberOfBytes=1)
