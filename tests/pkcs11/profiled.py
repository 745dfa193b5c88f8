"""The command hsmbridge, which writes down the Python functions that its threads call from a selector to a send.

The first argument is a file, which gets a line of names for each answer.
"""

from __future__ import annotations

import runpy
import sys
import threading
from pathlib import Path
from types import FrameType

from bridge.server import connection

_FILE = Path(sys.argv.pop(1))
_called: dict[int, list[str]] = {}


def _note(frame: FrameType, event: str, function: object) -> None:
    thread = threading.get_ident()
    if event == "call":
        if frame.f_globals.get("__name__") == "selectors" and frame.f_code.co_name == "select":
            _called[thread] = []
        if thread in _called:
            _called[thread].append(frame.f_code.co_qualname)
    elif event == "c_call" and getattr(function, "__qualname__", "") == "socket.send" and thread in _called:
        with _FILE.open("a") as file:
            print(*_called.pop(thread), file=file)


# Taking notes would make each request count as slow, and send it to a worker.
connection._SLOW_NANOSECONDS = 10**12
threading.setprofile(_note)
runpy.run_module("bridge.cli", run_name="__main__")
