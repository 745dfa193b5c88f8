"""File names of the certificates that identify a daemon or a cluster."""

from bridge.locate.rules import RULES

# The daemon's files, in the folder of `hsmbridge certs`.
CA, SERVER, SERVER_KEY, REVOKED = RULES["file.ca"], "server.crt", "server.key", "crl.pem"

# The folder of the cluster's own certificate, which backups include, and its files.
IDENTITY = "identity"
KEY, CERTIFICATE, CUSTOMER_CA = "cluster.key", "cluster.crt", "customerCA.crt"

# The manufacturer's chain, by which a customer verifies the HSM before initializing the cluster.
MAKER, HARDWARE, HSM = "maker.crt", "hardware.crt", "hsm.crt"
