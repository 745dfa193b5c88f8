# An invalid marker is refused without a message.
# Source: seen, AWS's answer as understudy's parity tests recorded it in 2026
# Prints: InvalidMarkerException
import boto3

kms = boto3.client("kms")
kms.list_keys(Marker="garbage")
