# Clusters of hsm1.medium can no longer be created.
# Source: seen in 2026; here the subnet is none either, so that no cluster can come of it
# Prints: CloudHsmInvalidRequestException: …
import boto3

cloudhsm = boto3.client("cloudhsmv2")
cloudhsm.create_cluster(HsmType="hsm1.medium", SubnetIds=["subnet-00000000000000000"])
