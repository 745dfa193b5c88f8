"""Choose the JDKs that a test runs on: all, or one to keep the run short.

Tests of how our provider works with the JDK's own run on every JDK. Each other test gets one fixed JDK, so that every
file covers the oldest and the newest. ``--every-jdk``, which ``make soak`` passes, runs all tests on all.
"""

import os
import re
import zlib
from collections import defaultdict
from collections.abc import Sequence
from functools import cache
from pathlib import Path

import pytest

from bridge.jvm import find_jdk
from bridge.jvm.jdk import OLDEST, release

_ON_EVERY_JDK = (
    "tests/client/test_registered_provider.py::test_a_jvm_that_",
    "tests/provider/test_choice.py",
    "tests/provider/test_unnamed.py::test_attributes_reach_the_hsm",
    "tests/server/java_client/test_with_daemon.py::test_tls_works_with_this_provider_first",
    "tests/tools/test_jarsigner.py::test_missing_store_type_gets_a_remedy",
)


@cache
def jdks() -> Sequence[Path]:
    """The oldest and the newest JDK of this machine that the project supports; one if they are the same."""
    # GitHub's setup-java names each JDK in a variable such as JAVA_HOME_26_X64.
    named = [Path(value) for name, value in os.environ.items() if re.match(r"JAVA_HOME_\d", name)]
    homes = {home.resolve() for home in (find_jdk(), *named, *Path("/usr/lib/jvm").glob("*"))}
    usable = sorted((home for home in homes if release(home) >= OLDEST), key=lambda home: (release(home), home))
    return tuple({release(home): home for home in (usable[0], usable[-1])}.values())


def tests_for_other_jdks(items: Sequence[pytest.Item]) -> list[pytest.Item]:
    """Return the variants of tests that this run skips."""
    groups: dict[str, list[pytest.Item]] = defaultdict(list)
    for item in items:
        jdk = _jdk(item)
        if jdk is not None and not item.nodeid.startswith(_ON_EVERY_JDK):
            groups[item.nodeid.replace(f"jdk{release(jdk)}", "").replace(jdk.name, "")].append(item)
    return [
        item
        for name, group in groups.items()
        for number, item in enumerate(group)
        if number != zlib.crc32(name.encode()) % len(group)
    ]


def _jdk(item: pytest.Item) -> Path | None:
    """Return the JDK that is a parameter of a test; None if it has none."""
    spec = getattr(item, "callspec", None)
    if spec is None:
        return None
    known = jdks()
    return next((value for value in spec.params.values() if isinstance(value, Path) and value in known), None)
