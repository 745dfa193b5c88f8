"""Providers with and without the strict mode, and the findings that the HSM records for them."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from bridge.engine.findings.rules.rule import Effect
from bridge.engine.findings.rules.table import FINDINGS
from bridge.production.judge import HANDLED, judge
from bridge.store.home.stored_counts import read_uses
from provider.accounts import PASSWORD, Jvm
from provider.jca import java, pin
from provider.maps import PROVIDER

SURROUNDINGS = {"no-configuration", "other-system", "other-jdk", "wrong-address"}
"""Rows that depend on the machine and the way to the engine."""


class Found(NamedTuple):
    name: str
    detail: str
    place: str


def provider_in_mode(user: str | None, as_aws: str, *, checks: bool = False, at: Jvm | None = None) -> Any:
    """Make a provider with a connection of its own; by default, as for one HSM, without the availability check."""
    cluster = java(f"{PROVIDER}.CloudHsmCluster").builder().withClusterUniqueIdentifier("one")
    if at is not None:
        server = java(f"{PROVIDER}.CloudHsmServer").builder().withHostIP(at.server[0]).withPort(at.server[1]).build()
        cluster.withServer(server).withHsmCAFilePath(str(at.authority))
    if not checks:
        cluster.withOptions(java(f"{PROVIDER}.OptionalParameters").KEY_AVAILABILITY_CHECK, True)
    config = java(f"{PROVIDER}.CloudHsmProviderConfig").builder().withCluster(cluster.build()).build()
    java("java.lang.System").setProperty("hsmbridge.as.aws", as_aws)
    try:
        provider = java(f"{PROVIDER}.CloudHsmProvider")(config)
    finally:
        java("java.lang.System").clearProperty("hsmbridge.as.aws")
    if user is not None:
        provider.login(None, pin(f"{user}:{PASSWORD}"))
    return provider


@contextmanager
def recording(home: Path) -> Iterator[list[Found]]:
    """Give the findings of a block, each with each of its details, without needs and handled refusals.

    Habits are left out too. The tests of a process share one JVM, so its habits depend on the tests that ran before.
    tests/testing/test_java.py proves them, with a program of its own.
    """
    before = read_uses(home)
    found: list[Found] = []
    yield found
    left_out = (Effect.NEED, Effect.HABIT, Effect.LOSS)
    names = {name for name, rule in FINDINGS.items() if rule.effect not in left_out} - SURROUNDINGS
    names.remove("keystore-never-stored")  # most tests have no reason to store; report/test_caught.py proves it
    found += sorted(
        Found(each["row"], detail, " ".join(each["places"]))
        for each in judge(read_uses(home) - before).findings
        if each["row"] in names and each["section"] != HANDLED
        for detail in each["details"] or [""]
    )
