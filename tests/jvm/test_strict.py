"""Strictness reaches the engine from each way to start Java, and the report names the place in the program."""

import platform
from pathlib import Path

import pytest

from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.rules.table import FINDINGS
from bridge.jvm import find_jdk, jar_path
from bridge.store.home.stored_counts import read_uses
from support.jvm.runner import Runner, environment_of
from support.server.daemon import running
from support.short_lived import QUICK_START

NAME = "NONEwithECDSAinP1363Format"
REFUSAL = f"java.security.NoSuchAlgorithmException: no such algorithm: {NAME} for provider CloudHSM."
USE = Observation("ecdsa-p1363", NAME, place_in("Findings.main(Findings.java:14)"))


def findings(home: Path) -> set[Observation]:
    """Return the recorded findings, after checking the one about this machine."""
    uses = {use._replace(outcome="") for use in read_uses(home) if use.name in FINDINGS}
    system = platform.freedesktop_os_release()["ID"] if platform.system() == "Linux" else "Mac OS X"
    other = {use for use in uses if use.name == "other-system"}
    assert other == (set() if system in ("amzn", "rhel", "ubuntu") else {Observation("other-system", system)})
    return {use for use in uses - other if use.name != "other-jdk"}


def test_option_makes_a_hosted_program_strict(runner, home, classes):
    ran = runner.bridge("java", "--as-aws", *QUICK_START, "-cp", str(classes), "Findings", "127.0.0.1")
    assert ran.stdout.startswith(REFUSAL), ran.stderr
    assert findings(home) == {USE, Observation("wrong-address")}


@pytest.mark.parametrize(("ending", "is_refused"), [("none", True), ("reset", False)])
def test_reset_ends_an_open_operation(runner, home, classes, ending, is_refused):
    ran = runner.bridge("java", "--aws-limits", *QUICK_START, "-cp", str(classes), "OpenOperations", ending)
    assert ran.stdout == ("" if is_refused else "1100\n"), ran.stderr
    assert ("open-operations" in {use.name for use in read_uses(home)}) is is_refused


def test_program_without_the_provider_uses_no_finding(home):
    ran = Runner(find_jdk(), environment_of(home, find_jdk())).bridge("keytool", "-showinfo", "-tls")
    assert ran.returncode == 0, ran.stderr
    assert not FINDINGS.keys() & {use.name for use in read_uses(home)}


def test_variable_and_property_reach_a_daemon(pristine_home, classes):
    with running(pristine_home) as daemon:
        lax = Runner(find_jdk(), environment_of(daemon.home, find_jdk()))
        strict = lax.with_variables(HSMBRIDGE_AS_AWS="TRUE")
        hosted = lax.with_variables(HSMBRIDGE_ENDPOINT=f"unix:{daemon.socket}")
        program = (*QUICK_START, "-cp", f"{jar_path()}:{classes}", "Findings")
        assert strict.java(*program).stdout.startswith(REFUSAL)
        assert strict.java("-Dhsmbridge.as.aws=false", *program).stdout == f"{NAME}\n"
        assert hosted.bridge("--aws-limits", "java", *program).stdout.startswith(REFUSAL)
        assert findings(daemon.home) == {USE, Observation("no-configuration")}
