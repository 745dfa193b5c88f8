"""File names of the certificates that identify a daemon or a cluster."""

from bridge.locate.rules import RULES

# The daemon's files, in the folder of `hsmbridge certs`.
CA = RULES["file.ca"]
SERVER = "server.crt"
SERVER_KEY = "server.key"
REVOKED = "crl.pem"

# The folder of the cluster's own certificate, which backups include, and its files.
IDENTITY = "identity"
KEY = "cluster.key"
CERTIFICATE = "cluster.crt"
CUSTOMER_CA = "customerCA.crt"

# The manufacturer's chain, by which a customer verifies the HSM before initializing the cluster.
MAKER = "maker.crt"
HARDWARE = "hardware.crt"
HSM = "hsm.crt"
