"""The private CA of a home, which gives servers and clients their certificates for TLS."""
