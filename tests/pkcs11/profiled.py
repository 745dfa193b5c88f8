"""A daemon's prelude: for each answer, write the Python calls between select and send to ``calls.txt`` in the home."""

import os
import threading
from pathlib import Path
from types import FrameType

from bridge.server import connection_handler

_FILE = Path(os.environ["HSMBRIDGE_HOME"], "calls.txt")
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


# Profiling would make each request count as slow, and send it to a worker.
connection_handler._SLOW_NANOSECONDS = 10**12
threading.setprofile(_note)
