"""``hsmbridge aws`` and its commands."""
