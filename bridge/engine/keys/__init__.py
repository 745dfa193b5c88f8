"""Attributes and key material."""
