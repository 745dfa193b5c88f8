"""Choose the JDKs that a test runs on: the oldest and the newest, or one to keep the run short.

A test of what depends on the JDK's own behaviour runs on both. If it takes a JDK as a parameter, one run does that.
Otherwise it uses the default JDK, and ``make test-other-jdk`` runs it again with the other one as the default.

Each other test with such a parameter gets one fixed JDK, so that every file covers both. ``--every-jdk``, which
``make soak`` passes, runs those on both too.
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
from support.paths import ROOT

_ON_BOTH_JDKS = (
    "tests/client/test_registered_provider.py",
    "tests/junit/",
    "tests/jvm/test_fallback.py",
    "tests/jvm/test_own_provider.py",
    "tests/jvm/test_strict.py",
    "tests/production/test_stories.py",
    "tests/provider/",
    "tests/server/java_client/test_with_daemon.py::test_tls_works_with_this_provider_first",
    "tests/testing/test_java.py",
    "tests/testing/test_plugin_jvm.py",
    "tests/tools/",
)


@cache
def jdks() -> Sequence[Path]:
    """The oldest and the newest JDK of this machine that the project supports; one if they are the same."""
    # GitHub's setup-java names each JDK in a variable such as JAVA_HOME_26_X64.
    named = [Path(value) for name, value in os.environ.items() if re.match(r"JAVA_HOME_\d", name)]
    homes = {home.resolve() for home in (find_jdk(), *named, *Path("/usr/lib/jvm").glob("*"))}
    usable = sorted((home for home in homes if release(home) >= OLDEST), key=lambda home: (release(home), home))
    return tuple({release(home): home for home in (usable[0], usable[-1])}.values())


def other_jdk() -> Path | None:
    """Return the newest JDK, or the oldest if the newest is the default; None if the machine has only one."""
    return next((home for home in reversed(jdks()) if release(home) != release(find_jdk())), None)


def depends_on_jdk(item: pytest.Item) -> bool:
    """Return whether a test runs on both JDKs, or takes a JDK as a parameter."""
    return item.nodeid.startswith(_ON_BOTH_JDKS) or _jdk(item) is not None


def runs_again_on_other_jdk(item: pytest.Item) -> bool:
    """Return whether ``make test-other-jdk`` repeats a test."""
    return item.nodeid.startswith(_ON_BOTH_JDKS) and _jdk(item) is None


def may_run_again_on_other_jdk(path: Path) -> bool:
    """Return whether a file or folder may have such tests."""
    listed = (ROOT / name.partition("::")[0] for name in _ON_BOTH_JDKS)
    return any(path.is_relative_to(each) or each.is_relative_to(path) for each in listed)


def tests_for_other_jdks(items: Sequence[pytest.Item]) -> list[pytest.Item]:
    """Return the variants of tests that this run skips."""
    groups: dict[str, list[pytest.Item]] = defaultdict(list)
    for item in items:
        jdk = _jdk(item)
        if jdk is not None and not item.nodeid.startswith(_ON_BOTH_JDKS):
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


if __name__ == "__main__":
    print(other_jdk() or "")
