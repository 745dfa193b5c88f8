"""Repeated tests, other resolvers, paused contexts and a killed HSM. See ``cases/Runners.java``."""

import re

import pytest

from junit.runs import HERE, JUnit, jars_of
from support.docs.messages import quoted
from support.needs import needs
from support.short_lived import compile_java

pytestmark = needs("mvn")

FILE = "user.orders = test-password"
NEWEST = pytest.mark.parametrize("junit", ["newest"], indirect=True)
WITH_AND_WITHOUT_FILE = pytest.mark.parametrize("file", [FILE, None], ids=["file", "no file"])
FINDING = "java.lang.AssertionError: This would fail in production."


@WITH_AND_WITHOUT_FILE
def test_a_finding_fails_its_test_again_and_a_flake_stays_a_flake(junit, file):
    name = "Runners$Repeated" if file else "Runners$RepeatedAnnotated"

    run = junit.run(name, "Runners$InSetUp", "Runners$Asserting", file=file, options=["-Dsessions=2"])

    are_findings = {test: [trace.startswith(FINDING) for trace in traces] for test, traces in run.traces.items()}
    assert are_findings == {
        f"{name}.hasAFinding": [True, True],
        f"{name}.isRetried": [True, True],
        f"{name}.hasDynamicTests": [True] * 4,
        f"{name}.isFlaky": [False, False],
        "Runners$InSetUp": [True, True],
        "Runners$Asserting.hasAFinding": [True, True],
        "Runners$Asserting.expectsAFindingAndIsFlaky": [False, False],
    }
    assert run.marks(name)[".isFlaky"] == "F."
    assert run.marks("Runners$Asserting.")["expectsAFindingAndIsFlaky"] == "F."
    assert re.findall(r"^(\S+): This would fail", run.end, re.MULTILINE) == [
        *[f"{name}.hasDynamicTests"] * 2,
        "Runners$InSetUp",
    ]


def test_a_parameter_is_left_to_its_source_or_resolver(junit):
    run = junit.run("Runners$Parameters", "Runners$OwnResolver")

    assert run.failures() == {}
    assert run.count() == 3


def with_parameterized_classes(release, compiled, folder):
    jars = jars_of(release)
    compile_java([HERE / "parameterized/Hashes.java"], folder, libraries=[compiled, *jars])
    return JUnit(release, compiled, [*jars, folder], folder)


@pytest.mark.parametrize("release", ["compiled", "newest"])
def test_a_parameterized_class_gets_the_provider_of_its_source(release, compiled, tmp_path):
    run = with_parameterized_classes(release, compiled, tmp_path).run("Hashes")

    assert run.marks("Hashes.") == {"hasBothProviders": "."}
    assert "WARNING" not in run.errors


def test_a_junit_that_refuses_the_locks_of_such_a_class_gets_a_remedy_that_works(compiled, tmp_path):
    run = with_parameterized_classes("refusing_locks", compiled, tmp_path).run("Hashes", "Hashes$OnMethods")

    assert run.marks("Hashes") == {"": "F", "$OnMethods.hasBothProviders": "."}
    quoted("Dynamic test descriptors must not declare exclusive resources").assert_in(run.traces["Hashes"][0])
    assert "hsmbridge: WARNING: This release of JUnit runs no @ParameterizedClass" in run.errors


@NEWEST
def test_the_admin_of_a_test_can_log_in(junit):
    assert junit.run("Runners$Admin").marks("Runners$Admin.") == {"logsIn": "."}


@NEWEST
@WITH_AND_WITHOUT_FILE
@pytest.mark.parametrize("option", ["pause=on_context_switch", "pause=always", "maxSize=1"])
def test_a_cached_context_stops_and_starts_on_its_own_hsm(junit, file, option):
    names = [f"Pauses${name}" for name in ("First", "Fips", "LikeFirst", "LikeFips")]

    run = junit.run(*names, spring=True, file=file, options=[f"-Dspring.test.context.cache.{option}"])

    assert run.failures() == {}
    assert run.count() == 4
    assert "FAILED" not in run.errors
    assert run.errors.count("WORKED start") == run.errors.count("WORKED stop") == 4
    assert run.end == ""


@NEWEST
@WITH_AND_WITHOUT_FILE
def test_a_finding_of_a_pause_fails_the_run_and_no_test(junit, file):
    run = junit.run("Pauses$Faulty", "Pauses$Fips", spring=True, file=file)

    assert run.failures() == {}
    assert run.end.startswith("The beans of Pauses$Faulty, between two classes: This would fail")


@NEWEST
@WITH_AND_WITHOUT_FILE
def test_what_its_class_has_declared_holds_for_a_pause(junit, file):
    run = junit.run("Pauses$Declaring", "Pauses$First", spring=True, file=file)

    assert run.marks("Pauses$") == {f"{name}.hasTheHsmOfItsBeanAndNoBeanOfOurs": "." for name in ("Declaring", "First")}
    assert run.end == ""


@NEWEST
@WITH_AND_WITHOUT_FILE
def test_a_test_whose_hsm_was_killed_is_told_so(junit, file):
    run = junit.run("Runners$Killed", "Runners$NextProcess", file=file)

    (trace,) = run.traces["Runners$Killed.losesItsHsm"]
    assert "It was killed" in trace.partition("\n")[0]
    assert "is not closed" not in run.traces["Runners$NextProcess.removesTheFolderOfTheKilledOne"][0]
    assert "hsmbridge has no complete report of this run" in run.errors


@NEWEST
def test_each_call_says_so_and_the_next_hsm_works(junit):
    run = junit.run("Runners$KilledTemporary")

    assert list(run.traces.values()) == [[""]]
