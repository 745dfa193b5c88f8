"""The encodings and seals of stored data."""
