"""Observe what programs do that may fail with AWS. :mod:`bridge.production.judge` decides what it means."""
