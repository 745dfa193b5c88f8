"""AWS's HTTP APIs for the clusters on this machine."""
