# Clusters of hsm1.medium can no longer be created.
# Source: seen, https://github.com/RadiumGu/pix-proxy-samples/blob/HEAD/README-CloudHSM.md
# Prints: CloudHsmInvalidRequestException: …HsmType is not supported…
import boto3

cloudhsm = boto3.client("cloudhsmv2")
# The subnet does not exist either, so that no cluster can come of this.
cloudhsm.create_cluster(HsmType="hsm1.medium", SubnetIds=["subnet-00000000000000000"])
