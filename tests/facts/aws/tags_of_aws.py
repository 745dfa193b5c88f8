# Tags that begin with "aws:", in any case, are reserved.
# Source: seen, AWS's answer as LocalStack's tests recorded it in 2025
# Prints: TagException: Tags beginning with aws: are reserved
import boto3

kms = boto3.client("kms")
kms.create_key(Tags=[{"TagKey": "AWS:team", "TagValue": "payments"}])
