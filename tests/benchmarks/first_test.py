"""Measure a first test with the runtime on the class path, and with the installed command.

    make bench BENCH=first_test

A run is a new JVM, from its start to its end: it makes an HSM, signs, and closes it. The two ways take turns.
"""

import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from bridge.jvm import jar_path
from support.jvm.runtime import JAVA, class_path, compile_programs, real_runtime

TURNS = 15
LIMIT = 1.2


def seconds(environment: dict[str, str], *entries: Path) -> float:
    """Return the time of one run with this class path."""
    start = time.perf_counter()
    command = [JAVA, "-cp", class_path(*entries), "FirstTest"]
    subprocess.run(command, env=environment, capture_output=True, check=True)
    return time.perf_counter() - start


def main() -> None:
    """Print the medians and their ratio; exit with 1 if that misses the limit."""
    runtime = real_runtime()
    with tempfile.TemporaryDirectory() as folder:
        program = (compile_programs(Path(folder, "classes")), jar_path())
        environment = {
            "HOME": folder,
            "LANG": "C.UTF-8",
            "PATH": f"{Path(sys.executable).parent}:{os.defpath}",
        }
        seconds(environment, *program)  # writes the installed command's bytecode
        unpacking = seconds(environment, *program, runtime)
        turns = [(seconds(environment, *program), seconds(environment, *program, runtime)) for _ in range(TURNS)]

    installed, unpacked = map(statistics.median, zip(*turns, strict=True))
    ratio = unpacked / installed
    print(f"first test with the installed command  {installed:.2f} s")
    print(f"first test with the unpacked runtime   {unpacked:.2f} s: {ratio:.2f} times as long; the limit is {LIMIT}")
    print(f"first test that unpacks the runtime    {unpacking:.2f} s")
    sys.exit(1 if ratio > LIMIT else 0)


if __name__ == "__main__":
    main()
