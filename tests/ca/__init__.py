"""Tests of the private CA."""
