"""Run the storm in this process, and count objects before and after. Arguments: classes, seconds, seed, threads."""

import gc
import re
import sys
import time
import zipfile
from collections import Counter
from collections.abc import Callable

import jpype

from bridge.jvm import jar_path
from provider.drivers import count_sessions, finish, start_provider
from provider.jca import HSM, java
from provider.maps import all_keys
from support.engine.samples import private_info, software_rsa
from support.waiting import PATIENCE

KEYS = "bridge.engine.model.objects.HsmObject"
CONNECTION_PARTS = ("io.hsmbridge.engine.Message", "io.hsmbridge.socket.")
CLEAN_UPS = "io.hsmbridge.engine.Janitor$$Lambda"


def initialize_classes() -> None:
    """Create the constants of all classes in the jar. Some would otherwise appear only after a rare race."""
    with zipfile.ZipFile(jar_path()) as jar:
        files = [name for name in jar.namelist() if name.startswith("io/") and name.endswith(".class")]
    for file in files:
        java(file.removesuffix(".class").replace("/", "."))


def count_objects() -> Counter[str]:
    """Count the live objects of engine and provider by class, and the daemon's sessions. Collects Java's garbage."""
    command = java("javax.management.ObjectName")("com.sun.management:type=DiagnosticCommand")
    server = java("java.lang.management.ManagementFactory").getPlatformMBeanServer()
    histogram = server.invoke(command, "gcClassHistogram", jpype.JObject[1], ["[Ljava.lang.String;"])
    rows = re.findall(r"\d+:\s+(\d+)\s+\d+\s+(io\.hsmbridge\.\S+)", str(histogram))
    gc.collect()
    types = Counter(map(type, gc.get_objects()))
    counts = Counter({f"{kind.__module__}.{kind.__qualname__}": count for kind, count in types.items()})
    engine = Counter({name: count for name, count in counts.items() if name.startswith("bridge.")})
    return engine + Counter({name: int(count) for count, name in rows}) + Counter(sessions=count_sessions())


def count_when(settled: Callable[[Counter[str], Counter[str]], bool]) -> Counter[str]:
    """Count until the last two counts meet a condition, or patience ends; return the last."""
    end = time.monotonic() + PATIENCE
    previous = Counter[str]()
    latest = count_objects()
    while not settled(previous, latest) and time.monotonic() < end:
        time.sleep(0.2)
        previous = latest
        latest = count_objects()
    return latest


def main(classes: str, seconds: str, seed: str, threads: str) -> None:
    def leaks(counts: Counter[str]) -> dict[str, int]:
        # A client keeps a connection, with its parts, for each thread that was active at the same time as others.
        # The JVM keeps the one instance of a lambda without variables from its first use, which may be in a rare race.
        extra = [(name, n) for name, n in (counts - before).items() if n > 1 or "$$Lambda" not in name]
        # The observations of habits grow up to a bound, which tests/engine/test_habits.py proves.
        extra = [(name, n) for name, n in extra if not name.startswith("bridge.engine.findings.")]
        # Each connection has two clean-ups, for its channel and its selector.
        connections = (counts - before)["io.hsmbridge.socket.SocketWire"]
        extra = [(name, n) for name, n in extra if n != 2 * connections or not name.startswith(CLEAN_UPS)]
        return {name: n for name, n in extra if n > int(threads) or not name.startswith(CONNECTION_PARTS)}

    start_provider(classes)
    storm = java("Storm")(int(seed), [private_info(software_rsa(bits)) for bits in (2048, 2304)])
    # Objects that are created on first use and then cached are not a leak.
    initialize_classes()
    storm.runEachOnce()
    before = count_when(lambda previous, latest: previous == latest and not latest[KEYS])
    storm.run(int(threads), float(seconds), 12)
    after = count_when(lambda _, latest: not leaks(latest))
    counts = {"actions": int(storm.actions.get()), "abandoned": int(storm.abandoned.get())}
    problems = [str(problem) for problem in storm.problems]
    finish({**counts, "problems": problems, "keys": [len(all_keys(HSM)), before[KEYS]], "leaks": leaks(after)})


main(*sys.argv[1:])
