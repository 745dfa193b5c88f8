# An invalid marker is refused without a message.
# Source: seen, https://github.com/sustinbebustin/understudy/tree/HEAD/testdata/parity
# Prints: InvalidMarkerException
import boto3

kms = boto3.client("kms")
kms.list_keys(Marker="garbage")
