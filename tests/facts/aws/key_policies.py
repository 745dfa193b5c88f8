# A key has one policy, whose name is default.
# Source: documented, https://docs.aws.amazon.com/kms/latest/APIReference/API_ListKeyPolicies.html
# Prints: ['default']
import boto3

kms = boto3.client("kms")
key = kms.create_key()["KeyMetadata"]["KeyId"]
print(kms.list_key_policies(KeyId=key)["PolicyNames"])
