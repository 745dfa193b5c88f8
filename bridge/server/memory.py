"""Give free memory back to the system; the allocators of musl and macOS do so by themselves."""

from __future__ import annotations

import ctypes

_LIBC = ctypes.CDLL(None)
_IS_GLIBC = hasattr(_LIBC, "malloc_trim")
_M_ARENA_MAX = -8


def use_one_heap() -> None:
    """Let new threads share one heap. Each other heap takes 64 MB of addresses, and malloc_trim(3) leaves its top."""
    if _IS_GLIBC:
        _LIBC.mallopt(_M_ARENA_MAX, 1)


def give_back() -> None:
    """Give back the pages that are free now."""
    if _IS_GLIBC:
        _LIBC.malloc_trim(ctypes.c_size_t(0))
