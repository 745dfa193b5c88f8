"""Measure how the processor time of commands and AWS calls grows with ten times as many keys, users or HSMs.

    make bench BENCH=growth

Each row is common work that returns no more data and writes to no more HSMs in the larger setup. A command is measured
from start to end, a call in the server only. The two setups take turns, so a slow moment of the machine affects both.
"""

import resource
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import Role
from bridge.speed.measured_hsm import COMMAND, MeasuredHsm, measured_hsm
from bridge.store import open_home
from support.aws.served import Served

LIMIT = 1.5
TURNS = 9
CALLS = 50
PAGE = 100
NEW = ("generate-symmetric", "aes", "--label", "new", "--key-length-bytes", "32")
ONE = ("--filter", "attr.label=key-7")
COMMANDS = {
    "key list, of one label": ("key", "list", *ONE),
    "key generate-symmetric": ("key", *NEW),
    "key set-attribute": ("key", "set-attribute", *ONE, "--name", "encrypt", "--value", "true"),
    "cluster hsm-info": ("cluster", "hsm-info"),
}

# Does some work once, and returns its processor time in seconds.
Timer = Callable[[], float]


def timers_of_commands(place: MeasuredHsm) -> dict[str, Timer]:
    """Return a timer for each command."""
    name, password = place.credentials
    environment = {**place.environment, "CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"{name}:{password.decode()}"}

    def cost(words: tuple[str, ...]) -> float:
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        subprocess.run([*COMMAND, *words], env=environment, check=True, stdout=subprocess.DEVNULL)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime

    return {what: partial(cost, words) for what, words in COMMANDS.items()}


@contextmanager
def with_keys(number: int) -> Iterator[dict[str, Timer]]:
    """Yield timers of commands in an HSM with this many keys."""
    with measured_hsm(number) as place:
        yield timers_of_commands(place)


@contextmanager
def with_users(number: int) -> Iterator[dict[str, Timer]]:
    """Yield timers of commands in an HSM with this many more users."""
    with measured_hsm(PAGE) as place:
        with closing(open_home(place.home)) as hsm:
            (known,) = (user for user in hsm.users() if user.role is Role.CRYPTO_USER)
            with hsm.transaction() as transaction:
                for each in range(number):
                    transaction.put(replace(known, name=f"user{each}", number=100 + each))
        yield timers_of_commands(place)


@contextmanager
def with_hsms(number: int) -> Iterator[dict[str, Timer]]:
    """Yield timers of commands in a cluster of this many HSMs."""
    with measured_hsm(PAGE) as place:
        with closing(Cluster(place.home)) as cluster:
            while len(hsm_lifecycle.members(cluster)) < number:
                hsm_lifecycle.add(cluster)
        timers = timers_of_commands(place)
        yield {what: timers[what] for what in ("key list, of one label", "cluster hsm-info")}


@contextmanager
def with_kms_keys(number: int) -> Iterator[dict[str, Timer]]:
    """Yield timers of KMS calls with this many keys, each with an alias."""
    with tempfile.TemporaryDirectory() as folder:
        served = Served(Path(folder) / "home")
        try:
            kms = served.client("kms")
            keys = [kms.create_key()["KeyMetadata"]["KeyId"] for _ in range(number)]
            for each, key in enumerate(keys):
                kms.create_alias(AliasName=f"alias/a{each}", TargetKeyId=key)
            (pid,) = map(int, (served.home / "aws/serve.lock").read_text().split())
            calls: dict[str, Callable[[], Any]] = {
                "ListKeys, a page": lambda: kms.list_keys(Limit=PAGE),
                "ListAliases, a page": lambda: kms.list_aliases(Limit=PAGE),
                "ListAliases, of one key": lambda: kms.list_aliases(KeyId=keys[0]),
                "ListGrants": lambda: kms.list_grants(KeyId=keys[0]),
                "Encrypt": lambda: kms.encrypt(KeyId="alias/a7", Plaintext=b"text"),
                "CreateKey": kms.create_key,
            }
            yield {what: partial(_cost, pid, call) for what, call in calls.items()}
        finally:
            served.run("--stop")


def _cost(pid: int, call: Callable[[], Any]) -> float:
    before = _processor_seconds(pid)
    for _ in range(CALLS):
        call()
    return (_processor_seconds(pid) - before) / CALLS


def _processor_seconds(pid: int) -> float:
    """Return the processor time of a process in seconds; schedstat has nanoseconds for each thread."""
    tasks = Path(f"/proc/{pid}/task").iterdir()
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9


def compare(label: str, small: Timer, large: Timer) -> float:
    """Print a row of the table, and return the median of the turns' ratios."""
    turns = [(small(), large()) for _ in range(TURNS)]
    ratio = median(second / first for first, second in turns)
    times = " | ".join(f"{median(seconds) * 1000:.1f} ms" for seconds in zip(*turns, strict=True))
    print(f"| {label} | {times} | {ratio:.2f} |", flush=True)
    return ratio


def main() -> int:
    print(f"| with | work | time | with ten times as much | ratio, at most {LIMIT} |")
    print("| --- | --- | --- | --- | --- |")
    ratios = []
    for few, what, setup in (
        (1600, "keys", with_keys),
        (100, "users", with_users),
        (1, "HSMs", with_hsms),
        (1000, "KMS keys", with_kms_keys),
    ):
        with setup(few) as small, setup(10 * few) as large:
            ratios += [compare(f"{few:,} {what} | `{work}`", small[work], large[work]) for work in small]
    return int(max(ratios) > LIMIT)


if __name__ == "__main__":
    sys.exit(main())
