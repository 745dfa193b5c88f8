"""A plain JVM that puts mixed load on a daemon, and what it reports; see java/Load.java."""

import json
import subprocess
import sys
import threading
import time
from collections import defaultdict
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import accumulate
from pathlib import Path
from typing import Any

from bridge.jvm import jar_path
from support.jvm.runner import environment_of
from support.paths import TESTS
from support.server.daemon import Daemon
from support.short_lived import QUICK_START
from support.waiting import PATIENCE, until

PROGRAMS = TESTS / "soak/java"
STOCK = [f"stock {name}" for name in ("AES", "EC", "EC", "RSA", "RSA")]
# With the whole heap touched at the start, the process grows only outside it.
QUICK = {"JDK_JAVA_OPTIONS": f"{QUICK_START[0]} -XX:+AlwaysPreTouch", "LOAD_PAUSE_MS": "20"}


@dataclass
class Load:
    """The JVM, and its output so far."""

    process: subprocess.Popen[str]
    labels: defaultdict[str, set[str]] = field(default_factory=lambda: defaultdict(set))  # by try, keep and leave
    heap: list[tuple[float, int]] = field(default_factory=list)  # times, and bytes in use after a garbage collection
    ready: bool = False
    report: dict[str, Any] = field(default_factory=dict)  # at its end: problems, and chapters
    killed: bool = False
    _heap_at_rest: int = 0  # without the buffers of running operations
    _done: threading.Semaphore = field(default_factory=lambda: threading.Semaphore(0))

    def listen(self) -> None:
        """Read the JVM's output until it exits."""
        for line in self.process.stdout:
            word, _, rest = line.rstrip("\n").partition(" ")
            match word:
                case "try" | "keep" | "leave":
                    self.labels[word].add(rest)
                case "heap":
                    self.heap.append((time.monotonic(), int(rest)))
                case "heap-at-rest":
                    self._heap_at_rest = int(rest)
                case "ready":
                    self.ready = True
                case "done":
                    self._done.release()
                case "report":
                    self.report = json.loads(rest)

    def next_chapter(self) -> None:
        """Begin a new chapter, and wait for the operations of the last one."""
        self._ask("")

    def work(self, operations: int) -> int:
        """Wait for more successful operations in this chapter; return the bytes of the heap in use."""
        self._ask(str(operations))
        return self._heap_at_rest

    def _ask(self, command: str) -> None:
        self.process.stdin.write(f"{command}\n")
        self.process.stdin.flush()
        assert self._done.acquire(timeout=PATIENCE), "the load does not go on"

    def kill(self) -> None:
        self.killed = True
        self.process.kill()

    @property
    def chapters(self) -> list[dict[str, Any]]:
        return self.report["chapters"]


@contextmanager
def loading(
    home: Path,
    jdk: Path,
    classes: Path,
    threads: int,
    seed: int,
    /,
    name: str = "t",
    hosted: bool = False,
    **environment: str,
) -> Iterator[Load]:
    """Put load on a home's HSM during the block; the report is available afterwards.

    ``name`` separates loads that share a home. A ``hosted`` JVM runs in Python's process, without a daemon.
    """
    java = [sys.executable, "-m", "bridge.cli", "java"] if hosted else [str(jdk / "bin" / "java")]
    # By default, even a full collection leaves some dead objects, which would look like a leak.
    options = ["-Xms96m", "-Xmx96m", "-XX:+UseSerialGC", "-XX:MarkSweepDeadRatio=0", "-cp", f"{jar_path()}:{classes}"]
    errors = home / f"load-{name}.txt"
    with errors.open("wb") as sink:
        process = subprocess.Popen(
            [*java, *options, "Load", str(threads), str(seed)],
            env={**environment_of(home, jdk), "LOAD_NAME": name, **environment},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=sink,
            text=True,
        )
    load = Load(process)
    listener = threading.Thread(target=load.listen)
    listener.start()
    try:
        until(lambda: load.ready or process.poll() is not None, "the load begins")
        assert load.ready, errors.read_text()
        yield load
        if not load.killed:
            process.stdin.close()
        process.wait(PATIENCE)
    finally:
        process.kill()
        process.wait()
        listener.join()
        process.stdin.close()
        process.stdout.close()
    if load.killed:
        return
    assert process.returncode == 0, problems_in(errors)
    assert problems_in(errors) == []
    assert load.report, "the load ended without a report"


def problems_in(errors: Path) -> list[str]:
    """Return the exceptions in a JVM's standard error."""
    return [line for line in errors.read_text().splitlines() if "Exception" in line or line.startswith("\tat ")]


def assert_only_kept_keys(load: Load, daemon: Daemon, *others: Load) -> None:
    """Check that all confirmed keys exist, and no others except those whose answer was lost."""
    with daemon.alice() as peer:
        found = [peer.call("attributes", handle) for handle in peer.call("find", {})]
    assert all(attributes["TOKEN"] for attributes in found)
    labels = sorted(attributes["LABEL"] for attributes in found)
    loads = [load, *others]
    # Both halves of a pair have the same label.
    assert [label for label in labels if label.startswith("stock ")] == sorted(STOCK * len(loads))
    own = [label for label in labels if not label.startswith("stock ")]
    assert len(own) == len(set(own)), "something was made twice"
    assert set().union(*(each.labels["keep"] - each.labels["leave"] for each in loads)) <= set(own), (
        "something that was kept is lost"
    )
    assert set(own) <= set().union(*(each.labels["try"] for each in loads))


def quantile(chapter: Mapping[str, Any], share: float) -> float:
    """Return the milliseconds within which a share of a chapter's operations ended."""
    counts = sorted((int(nanoseconds), count) for nanoseconds, count in chapter["latencies"].items())
    totals = zip(counts, accumulate(count for _, count in counts), strict=True)
    return next((bound / 1e6 for (bound, _), total in totals if total >= share * chapter["actions"]), 0)


def restart(daemon: Daemon) -> None:
    daemon.stop()
    daemon.start()


DISTURBANCES = (Daemon.kill_server, restart, Daemon.kill_and_start)
