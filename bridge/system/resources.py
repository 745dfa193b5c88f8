"""What a process may use, and has used: processors, open files and memory."""

from __future__ import annotations

import ctypes
import os
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from bridge.system import real_time

if sys.platform != "win32":
    import resource

_LIBC: Any = ctypes.CDLL(None) if sys.platform == "linux" else None
_IS_GLIBC = hasattr(_LIBC, "malloc_trim")
_M_ARENA_MAX = -8


def processor_count() -> int:
    """Return the number of processors that this process may use."""
    if sys.platform == "linux":
        return len(os.sched_getaffinity(0))
    return os.cpu_count() or 1


def switch_threads_every(seconds: float) -> None:
    """Set Python's thread switch interval, or the shortest one that this system can wait for."""
    if sys.platform == "win32":
        # Python rounds the wait down to milliseconds (Python/condvar.h). With none, a waiting thread would spin.
        seconds = max(seconds, 0.001)
    sys.setswitchinterval(seconds)


def cpu_time_of(pid: int) -> str:
    """Return a process's processor time as text that changes while it works; not on Windows."""
    if sys.platform == "linux":
        with suppress(OSError):
            stat = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8", errors="replace")
            _, _, state = stat.rpartition(") ")
            if state.startswith("D"):  # it waits for the disk
                return f"at {real_time.monotonic_ns()}"

        # This is the clock id of clock_getcpuclockid(3). It works even where systemd's ProtectProc hides /proc/PID.
        clock_id = ~pid << 3 | 2
        return str(time.clock_gettime_ns(clock_id) // 10_000_000)

    ps = subprocess.run(["/bin/ps", "-o", "time=", "-p", str(pid)], capture_output=True, check=False)
    return ps.stdout.decode()


def open_file_limit() -> int | None:
    """Return how many files and sockets this process may open; None if there is no limit."""
    if sys.platform != "win32":
        soft, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
        if soft != resource.RLIM_INFINITY:
            return soft
    return None


def allow_open_files(count: int) -> None:
    """Raise :func:`open_file_limit` to ``count``, or as far as the system allows."""
    limit = open_file_limit()
    if sys.platform != "win32" and limit is not None and limit < count:
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        if hard != resource.RLIM_INFINITY:
            count = min(count, hard)
        with suppress(ValueError, OSError):  # macOS may refuse a limit below the hard one too
            resource.setrlimit(resource.RLIMIT_NOFILE, (count, hard))


def use_one_heap() -> None:
    """Make all threads share one heap: each extra heap takes 64 MB of addresses, and malloc_trim(3) skips its top."""
    if _IS_GLIBC:
        _LIBC.mallopt(_M_ARENA_MAX, 1)


def trim_heap() -> None:
    """Return glibc's free pages to the system; the allocators of musl, macOS and Windows do so by themselves."""
    if _IS_GLIBC:
        _LIBC.malloc_trim(ctypes.c_size_t(0))
