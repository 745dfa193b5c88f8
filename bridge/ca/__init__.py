"""The private CA of a home, which issues TLS certificates for servers and clients."""
