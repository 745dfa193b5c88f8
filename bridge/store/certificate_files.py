"""File names of the certificates by which clients know a daemon or a cluster."""

from bridge.locate.rules import RULES

CA, SERVER, SERVER_KEY, REVOKED = RULES["file.ca"], "server.crt", "server.key", "crl.pem"
"""What a daemon reads in the folder of `hsmbridge certs`."""

IDENTITY = "identity"
"""The folder of a cluster's own certificate in a home; backups have it."""

KEY, CERTIFICATE, CUSTOMER_CA = "cluster.key", "cluster.crt", "customerCA.crt"
"""Its files."""

MAKER, HARDWARE, HSM = "maker.crt", "hardware.crt", "hsm.crt"
"""By what the customer knew the HSM before: the root of its maker, and the certificates that follow from it."""
