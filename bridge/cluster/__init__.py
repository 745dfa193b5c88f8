"""Use several HSMs as one, and find a cluster by its identifier."""

from bridge.cluster.cluster import Cluster
from bridge.cluster.cluster_lookup import VARIABLE, Clusters, clusters_from_environment, home_of

__all__ = ["VARIABLE", "Cluster", "Clusters", "clusters_from_environment", "home_of"]
