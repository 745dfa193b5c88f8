# Rotating a disabled RSA key fails because it is disabled, not because it is an RSA key.
# Source: seen, https://github.com/localstack/localstack/blob/8b9a79f/tests/aws/services/kms/test_kms.snapshot.json
# Prints: DisabledException: arn:aws:kms:… is disabled.
import boto3

kms = boto3.client("kms")
key = kms.create_key(KeySpec="RSA_2048", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
kms.disable_key(KeyId=key)
kms.rotate_key_on_demand(KeyId=key)
