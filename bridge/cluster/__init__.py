"""Several HSMs as one, and which ones a cluster's identifier means."""

from bridge.cluster.cluster import Cluster
from bridge.cluster.clusters import VARIABLE, Clusters, clusters_from_environment, home_of

__all__ = ["VARIABLE", "Cluster", "Clusters", "clusters_from_environment", "home_of"]
