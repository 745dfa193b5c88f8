"""Read keys and certificates from other programs' files: JKS, JCEKS, PKCS#12, PEM, DER, OpenSSH and .NET."""
