"""Benchmarks for ``hsmbridge speed``. A measurement that cannot run raises HsmError, usually ``FUNCTION_FAILED``."""
