# An alias that does not exist cannot be deleted.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_DeleteAlias.html
# Prints: NotFoundException: …
import sys

import boto3

kms = boto3.client("kms")
kms.delete_alias(AliasName=f"alias/{sys.argv[1]}")
