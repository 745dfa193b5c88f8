"""Bring an existing home up to ``hsmbridge.properties``: add what it lacks, and name what differs."""
