"""Encodings in which hsmbridge reads a file only if its format is ASCII, as PEM is."""

import pytest

in_unread_unicode = pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be", "utf-32", "utf-32-be"])
"""Of these, only ``utf-32`` writes a byte-order mark."""

UNREAD_UNICODE = "it looks like UTF-32, or UTF-16 without a byte-order mark: save it as UTF-8"
