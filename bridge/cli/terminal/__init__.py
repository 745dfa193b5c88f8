"""Verbs, options, help, progress and output."""
