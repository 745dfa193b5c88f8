"""The tree: hsmbridge in the place of AWS's client, /opt/cloudhsm. Its components reach their HSMs over TLS only."""
