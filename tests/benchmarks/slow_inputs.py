"""The malformed input that keeps the provider busy for longest."""

from typing import Any

from provider.drivers import run_driver

from benchmarks.tasks import Setup, Task
from bridge.jvm import find_jdk
from bridge.speed.turns import Turn
from bridge.store import create_home
from support.paths import TESTS
from support.short_lived import compile_java
from support.users import PASSWORDS
from support.waiting import PATIENCE

_CASES = 5000
_SEED = 1


def _fuzz(setup: Setup) -> dict[str, Any]:
    home = setup.new_folder() / "home"
    create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"])
    classes = compile_java(TESTS.glob("provider/**/*.java"), setup.new_folder())
    return run_driver(TESTS / "provider/fuzz/driver.py", home, find_jdk(), PATIENCE, classes, _CASES, _SEED)


def _prepare(setup: Setup) -> Turn:
    """Fuzz only once, because that takes long. All rounds get the input's best time of three tries."""
    report = setup.once(_fuzz)
    return lambda: report["seconds"]


SLOWEST = Task(f"slowest of {_CASES:,} malformed inputs", _prepare, note=lambda setup: setup.once(_fuzz)["slowest"])
