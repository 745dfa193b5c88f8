# For an unknown cluster, DescribeClusters returns an empty list, but ListTags fails.
# Source: documented, API reference of cloudhsmv2, the errors of both
# Prints: [], CloudHsmResourceNotFoundException: …
import boto3

cloudhsm = boto3.client("cloudhsmv2")
print(cloudhsm.describe_clusters(Filters={"clusterIds": ["cluster-aaaaaaaaaaa"]})["Clusters"])
cloudhsm.list_tags(ResourceId="cluster-aaaaaaaaaaa")
