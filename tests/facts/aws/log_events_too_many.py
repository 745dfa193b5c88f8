# CloudWatch Logs has its own error code for input that violates its model.
# Source: seen, https://github.com/localstack/localstack/tree/8b9a79f/tests/aws/services/logs
# Prints: InvalidParameterException: 1 validation error detected: Value '10001' at 'limit' failed to satisfy…
import boto3

boto3.client("logs").filter_log_events(logGroupName="/aws/cloudhsm/cluster-aaaaaaaaaaa", limit=10001)
