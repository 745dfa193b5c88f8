# CloudHSM accepts a request signature for 5 minutes.
# Source: inferred, from KMS
# Prints: taken, InvalidSignatureException: Signature expired: … is now earlier than … (… - 5 min.)
from datetime import UTC, datetime, timedelta
from unittest.mock import patch

import boto3

client = boto3.client("cloudhsmv2")
with patch("botocore.auth.get_current_datetime", lambda: datetime.now(UTC) - timedelta(minutes=4)):
    client.describe_clusters()
print("taken")
with patch("botocore.auth.get_current_datetime", lambda: datetime.now(UTC) - timedelta(minutes=6)):
    client.describe_clusters()
