"""``hsmbridge update``."""
