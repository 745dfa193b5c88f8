"""Files, folders and file systems."""
