"""Twins: clusters that have the type, mode, users and keys of a real one, made from its saved outputs."""
