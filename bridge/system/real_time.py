"""The machine's clock, whatever a test has done to the modules ``time`` and ``datetime``.

An HSM may share its process with tests, and it shares its home with other processes, which must agree on the time.
"""

import sys
from collections.abc import Callable
from datetime import UTC, datetime
from importlib.machinery import BuiltinImporter, ModuleSpec
from importlib.util import module_from_spec

# freezegun and unittest.mock replace the functions of the module that everybody imports. This copy has its own.
_time = module_from_spec(ModuleSpec("time", BuiltinImporter()))

monotonic: Callable[[], float] = _time.monotonic
monotonic_ns: Callable[[], int] = _time.monotonic_ns
perf_counter: Callable[[], float] = _time.perf_counter
perf_counter_ns: Callable[[], int] = _time.perf_counter_ns
sleep: Callable[[float], None] = _time.sleep


def time_ns() -> int:
    """Return the nanoseconds since 1970."""
    # time-machine changes the C functions behind all copies (time_machine/__init__.py, "escape hatch").
    escape_hatch = getattr(sys.modules.get("time_machine"), "escape_hatch", None)
    if escape_hatch is not None and escape_hatch.is_travelling():
        return int(escape_hatch.time.time_ns())
    return int(_time.time_ns())


def time() -> float:
    """Return the seconds since 1970."""
    return time_ns() / 1e9


def now() -> datetime:
    """Return the present moment in UTC."""
    return datetime.fromtimestamp(time(), UTC)
