# A new multi-Region key is a primary key without replicas, and its identifier begins with mrk-.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: mrk- PRIMARY []
import boto3

kms = boto3.client("kms")
key = kms.create_key(MultiRegion=True)["KeyMetadata"]
shared = key["MultiRegionConfiguration"]
print(key["KeyId"][:4], shared["MultiRegionKeyType"], shared["ReplicaKeys"])
