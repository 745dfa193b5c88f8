"""Support for the drivers of the fuzzer and the storm: Python programs that start a JVM and count what it leaks."""

import json
import os
from pathlib import Path
from typing import Any

from bridge.jvm import start
from bridge.jvm.host import start_jvm
from bridge.server import metrics
from provider.jca import java
from support.forking import run
from support.jvm.runner import environment_of
from support.short_lived import QUICK_KEYSTORES, QUICK_START
from support.transport import PROVIDER, VARIABLE, Transport, choose, over_socket, transport


def run_driver(driver: Path, home: Path, jdk: Path, seconds: float, *arguments: object) -> Any:
    """Run a driver, which must succeed, and return the JSON of its last line."""
    own = {VARIABLE: transport().value, "PYTHONPATH": str(Path(__file__).parents[1])}
    ran = run([str(driver), *map(str, arguments)], environment_of(home, jdk) | own, timeout=seconds)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert ran.stderr == "", ran.stdout + ran.stderr
    return json.loads(ran.stdout.splitlines()[-1])


def start_provider(classes: str) -> None:
    """Start a JVM on the transport of this test run, with the provider registered and logged in."""
    choose(Transport(os.environ[VARIABLE]))
    options = (*QUICK_START, *QUICK_KEYSTORES)
    if over_socket():
        start_jvm(options, [classes], interrupt=False)
        java("java.security.Security").addProvider(java(PROVIDER)())
    else:
        start(classpath=[classes], jvm_options=options)
        # The first provider that a program creates shares the registered one's session; all others have their own.
        java(PROVIDER)()


def count_sessions() -> int:
    """Return the number of the daemon's sessions; 0 without a daemon."""
    if not over_socket():
        return 0
    return metrics.read(Path(os.environ["HSMBRIDGE_HOME"]) / metrics.FILE).scalars[metrics.Scalar.SESSIONS]


def finish(report: dict[str, Any]) -> None:
    """Print the report. After a problem, exit at once: a thread that hangs must not keep the process alive."""
    print(json.dumps(report), flush=True)
    if report["problems"]:
        os._exit(0)
