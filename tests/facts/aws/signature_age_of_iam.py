# IAM accepts a request signature from a clock that is up to 15 minutes wrong.
# Source: inferred, from STS
# Prints: taken, SignatureDoesNotMatch: Signature not yet current: … is still later than … (… + 15 min.)
from datetime import UTC, datetime, timedelta
from unittest.mock import patch

import boto3

client = boto3.client("iam")
with patch("botocore.auth.get_current_datetime", lambda: datetime.now(UTC) - timedelta(minutes=14)):
    client.list_roles()
print("taken")
with patch("botocore.auth.get_current_datetime", lambda: datetime.now(UTC) + timedelta(minutes=16)):
    client.list_roles()
