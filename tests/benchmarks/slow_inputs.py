"""Fuzz the provider, and fail if an input takes more than a second in each of three tries."""

import sys
import tempfile
from pathlib import Path

from provider.drivers import run_driver

from bridge.jvm import find_jdk
from bridge.store import create_home
from support.paths import TESTS
from support.short_lived import compile_java
from support.users import PASSWORDS
from support.waiting import PATIENCE

CASES = 5000
SEED = 1


def main() -> int:
    with tempfile.TemporaryDirectory() as folder:
        home = Path(folder, "home")
        create_home(home, admin_password=PASSWORDS["admin"], user="alice", password=PASSWORDS["alice"])
        classes = compile_java(TESTS.glob("provider/**/*.java"), Path(folder, "classes"))
        report = run_driver(TESTS / "provider/fuzz/driver.py", home, find_jdk(), PATIENCE, classes, CASES, SEED)

    slow = report["slow"]
    print(f"{len(slow)} of {report['cases']} inputs take more than a second; the limit is 0.", *slow, sep="\n  ")
    return int(bool(slow))


if __name__ == "__main__":
    sys.exit(main())
