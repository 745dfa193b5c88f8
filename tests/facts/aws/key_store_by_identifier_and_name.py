# DescribeCustomKeyStores accepts an ID or a name, not both.
# Source: inferred; the API reference has the rule, but not the code
# Prints: ValidationException: …
import boto3

kms = boto3.client("kms")
kms.describe_custom_key_stores(CustomKeyStoreId="cks-1234567890abcdef0", CustomKeyStoreName="none")
