"""Standard input and output, where they are a terminal or a pipe."""

from __future__ import annotations

import errno
import io
import select
import sys
from typing import IO, TextIO

if sys.platform == "win32":
    import ctypes
    import msvcrt

# POSIX writes this many bytes to a pipe whole or not at all.
ATOMIC_WRITE_BYTES: int = getattr(select, "PIPE_BUF", 4096)


def is_terminal(stream: TextIO | None) -> bool:
    """Return whether a person is at a standard stream. Python has None for one that was closed at its start."""
    if stream is None:
        return False
    if sys.platform == "win32" and stream.isatty():
        # There, `isatty` is true for every character device, including NUL. Python has a class for consoles (PEP 528).
        with open_unbuffered(stream) as raw:
            return not isinstance(raw, io.FileIO)
    return stream.isatty()


def open_unbuffered(stream: TextIO) -> io.RawIOBase:
    """Open a standard stream once more, for bytes. Unlike ``FileIO``, this shows UTF-8 on a console of Windows."""
    if stream.writable():
        return open(stream.fileno(), "wb", buffering=0, closefd=False)
    return open(stream.fileno(), "rb", buffering=0, closefd=False)


def has_typed_input() -> bool:
    """Return whether input is waiting on standard input. Windows tells that only of a terminal."""
    if sys.platform == "win32":
        return msvcrt.kbhit()

    waiting, _, _ = select.select([sys.stdin], [], [], 0)
    return bool(waiting)


def wait_for_pipe(pipe: IO[str], poll_seconds: float) -> None:
    """Wait until a pipe can be read, and let Python handle signals at an interval; on Windows, leave it to the read."""
    while sys.platform != "win32" and not select.select([pipe], [], [], poll_seconds)[0]:
        pass


def is_broken_pipe(error: BaseException | None) -> bool:
    """Return whether a write has failed because the pipe's reader has exited."""
    # The source of `subprocess` says that Windows reports this as EINVAL too.
    if sys.platform == "win32" and isinstance(error, OSError) and error.errno == errno.EINVAL:
        return True
    return isinstance(error, BrokenPipeError)


def is_writable_now(descriptor: int) -> bool:
    """Return whether a short write to a file, pipe or terminal would not wait; True on Windows, which does not tell."""
    if sys.platform == "win32":
        return True

    _, writable, _ = select.select([], [descriptor], [], 0)
    return bool(writable)


if sys.platform == "win32":
    # https://learn.microsoft.com/windows-hardware/drivers/ddi/ntifs/ns-ntifs-_file_pipe_local_information
    _PIPE_LOCAL_INFORMATION = 24
    _FIELDS = 10
    _STATE_FIELD = 8
    _CLOSING = 4

    def has_lost_reader(descriptor: int) -> bool:
        """Return whether a descriptor is the writing end of a pipe that has no reader."""
        handle = ctypes.c_void_p(msvcrt.get_osfhandle(descriptor))
        status = (ctypes.c_void_p * 2)()
        fields = (ctypes.c_uint32 * _FIELDS)()

        # For anything but a pipe, the call fails and leaves the fields at zero.
        query = ctypes.WinDLL("ntdll").NtQueryInformationFile
        query(handle, status, fields, ctypes.sizeof(fields), _PIPE_LOCAL_INFORMATION)
        return bool(fields[_STATE_FIELD] == _CLOSING)

else:

    def has_lost_reader(descriptor: int) -> bool:
        """Return whether a descriptor is the writing end of a pipe that has no reader."""
        poll = select.poll()
        poll.register(descriptor, select.POLLOUT)
        return any(events & (select.POLLERR | select.POLLHUP) for _, events in poll.poll(0))
