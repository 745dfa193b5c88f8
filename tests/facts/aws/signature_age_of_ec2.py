# EC2 accepts a request signature for 5 minutes.
# Source: seen, https://github.com/hashicorp/packer/issues/3140
# Prints: taken, AuthFailure: AWS was not able to validate the provided access credentials…
from datetime import UTC, datetime, timedelta
from unittest.mock import patch

import boto3

client = boto3.client("ec2")
with patch("botocore.auth.get_current_datetime", lambda: datetime.now(UTC) - timedelta(minutes=4)):
    client.describe_regions()
print("taken")
with patch("botocore.auth.get_current_datetime", lambda: datetime.now(UTC) - timedelta(minutes=6)):
    client.describe_regions()
