"""``hsmbridge pkcs11``."""
