# XksKeyId requires the origin EXTERNAL_KEY_STORE.
# Source: inferred; the API reference has the rule, but not the code
# Prints: ValidationException: …
import boto3

kms = boto3.client("kms")
kms.create_key(XksKeyId="orders")
