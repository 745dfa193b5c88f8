# For an unknown cluster, DescribeClusters returns an empty list, but ListTags fails.
# Source: inferred, from the errors in https://docs.aws.amazon.com/cloudhsm/latest/APIReference/
# Prints: [], CloudHsmResourceNotFoundException: …
import boto3

cloudhsm = boto3.client("cloudhsmv2")
print(cloudhsm.describe_clusters(Filters={"clusterIds": ["cluster-aaaaaaaaaaa"]})["Clusters"])
cloudhsm.list_tags(ResourceId="cluster-aaaaaaaaaaa")
