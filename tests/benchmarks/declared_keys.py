"""Measure a first test whose hsmbridge.properties declares three keys, beside one whose file declares none.

    make bench BENCH=declared_keys

A run is a new JVM, from its start to its end. It has no JUnit, whose own start would make the ratio smaller.
"""

import os
import statistics
import subprocess
import sys
import tempfile
import time
from itertools import permutations
from operator import truediv
from pathlib import Path

from bridge.jvm import jar_path
from support.jvm.runtime import JAVA, class_path
from support.short_lived import compile_java

ROUNDS = 5  # of all six orders
LIMIT = 1.15

LOGIN = "mode = fips\nuser.orders = test-password\nenvironment-login = orders\n"
KINDS = {"no keys": None, "three P-256 keys": "ec secp256r1", "three AES keys": "aes 256"}


def seconds(classes: Path, resources: Path) -> float:
    """Return the time of one run with the file in a folder."""
    environment = {"HOME": str(resources), "LANG": "C.UTF-8", "PATH": f"{Path(sys.executable).parent}:{os.defpath}"}
    command = [JAVA, "-cp", class_path(classes, resources, jar_path()), "FirstWithFile"]
    start = time.perf_counter()
    subprocess.run(command, env=environment, capture_output=True, check=True)
    return time.perf_counter() - start


def main() -> None:
    """Print the medians and their ratios; exit with 1 if one misses the limit."""
    times = {name: [] for name in KINDS}
    with tempfile.TemporaryDirectory() as folder:
        classes = compile_java([Path(__file__).parent / "programs/FirstWithFile.java"], Path(folder, "classes"))
        for name, kind in KINDS.items():
            Path(folder, name).mkdir()
            keys = "".join(f"key.{label} = {kind}\n" for label in "abc" if kind)
            Path(folder, name, "hsmbridge.properties").write_text(LOGIN + keys)

        for order in list(permutations(KINDS)) * ROUNDS:
            for name in order:
                times[name].append(seconds(classes, Path(folder, name)))

    # Neighbours in time are compared, because the machine's speed drifts.
    ratios = {name: statistics.median(map(truediv, each, times["no keys"])) for name, each in times.items()}
    for name, ratio in ratios.items():
        print(f"{name:17} {statistics.median(times[name]):.2f} s: {ratio:.2f} times as long; the limit is {LIMIT}")
    sys.exit(1 if max(ratios.values()) > LIMIT else 0)


if __name__ == "__main__":
    main()
