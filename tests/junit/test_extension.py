"""``@CloudHsmTest`` without Spring on the class path. The classes that run are in ``cases/``."""

import re

import pytest

from junit.runs import HERE
from support.needs import needs

pytestmark = needs("mvn")

PASSING = {
    "Parameters": 3,
    "Sources": 3,
    "OwnProviders": 4,
    "UsesASingleton": 1,
    "UsesItToo": 1,
    "Isolation": 12,
    "Fields": 2,
    "OneInstance": 2,
    "WithoutRollback": 2,
    "Outer": 4,
    "OnlyAMethod": 2,
    "Accepted": 3,
    "Milder": 2,
    "ManyTests": 25,
}
FAILING = ("Strict", "Lenient", "LazyKey", "InFipsMode", "InBeforeAll", "InAfterAll", "InConstructor", "Mistakes")
NEED_5_12 = ("Fields", "InConstructor")

WOULD_FAIL = "java.lang.AssertionError: This would fail in production."
MAY_FAIL = "java.lang.AssertionError: This may fail in production."


def supported(junit, names):
    return [name for name in names if junit.release != "oldest" or name not in NEED_5_12]


def line_of(file, text):
    (number,) = (n for n, line in enumerate((HERE / "cases" / file).read_text().splitlines(), 1) if text in line)
    return number


@pytest.fixture(scope="module")
def passing(junit):
    return junit.run(*(f"Passing${name}" for name in supported(junit, PASSING)))


@pytest.fixture(scope="module")
def failing(junit):
    return junit.run(*(f"Failing${name}" for name in supported(junit, FAILING)))


def test_tests_get_their_hsm_and_see_nothing_of_each_other(junit, passing):
    assert passing.failures() == {}
    assert passing.count() == sum(PASSING[name] for name in supported(junit, PASSING))


def test_the_jvm_is_left_as_it_was(passing, failing):
    assert passing.left == failing.left == "null null"


def test_the_report_lists_an_accepted_finding_with_its_reason(passing):
    assert '\n  ecdsa-p1363: Only the "demo" page = uses it, not Zürich\'s\n' in passing.errors


def test_the_options_reach_the_hsm(passing):
    assert "hsm1.medium: support ended" in passing.errors


def test_only_the_tests_that_cause_a_finding_fail(failing):
    assert failing.marks("Failing$Strict.") == {
        "accepts": ".",
        "isRefused": "FF",
        "isInnocent": ".",
        "swallowsTheRefusal": "F",
        "hasAHabit": "FF",
        "hasAlsoAWrongResult": "F",
        "connectsTwice": "F",
        "throwsByItself": "F",
        "makesTests": ".F.",
    }


def test_a_failure_has_the_verdict_the_remedy_and_the_way_to_accept_it(failing):
    trace = failing.traces["Failing$Strict.isRefused"][1]

    assert trace.startswith(f"{WOULD_FAIL} The program signs or verifies with")
    assert "\n  Remedy: Use `…withECDSA`, and convert its DER signature to P1363." in trace
    assert '@AcceptFinding(name = "ecdsa-p1363", reason = "...")' in trace


def test_the_stack_trace_is_the_line_of_the_program_and_that_of_the_test(failing):
    (trace,) = failing.traces["Failing$Strict.swallowsTheRefusal"]

    assert re.findall(r"\tat (.*)", trace) == [
        f"App.signForTheBrowser(App.java:{line_of('App.java', 'P1363Format')})",
        f"Failing$Strict.swallowsTheRefusal(Failing.java:{line_of('Failing.java', 'assertThrows(')})",
    ]


def test_the_place_of_a_dynamic_test_ends_at_junit(failing):
    _, trace, _ = failing.traces["Failing$Strict.makesTests"]

    assert re.findall(r"\tat (.*)\(", trace) == ["App.searchEachTime"]


def test_the_refusal_of_the_strict_mode_is_the_cause(failing):
    assert "\nCaused by: java.security.NoSuchAlgorithmException" in failing.traces["Failing$Strict.isRefused"][0]


def test_without_the_strict_mode_the_program_runs_and_the_test_fails(failing):
    traces = failing.traces["Failing$Lenient.isNotRefused"]

    assert [trace.startswith(WOULD_FAIL) and "Caused by" not in trace for trace in traces] == [True, True]


def test_a_refusal_by_the_mode_fails_the_test_that_catches_it(failing):
    (trace,) = failing.traces["Failing$InFipsMode.swallowsTheRefusal"]

    assert trace.startswith(f"{WOULD_FAIL} The program generates triple DES keys")
    assert "this HSM's type or mode has refused it" in trace


def test_the_use_of_an_undone_key_says_how_to_keep_it(failing):
    first, second = failing.traces["Failing$LazyKey.usesIt"]

    assert first == ""
    assert "write @CloudHsmTest(rollback = false)" in second.splitlines()[0]


def test_a_failed_assertion_stays_first(failing):
    (trace,) = failing.traces["Failing$Strict.hasAlsoAWrongResult"]

    assert trace.startswith("org.opentest4j.AssertionFailedError: expected: <1> but was: <2>")
    assert f"Suppressed: {MAY_FAIL}" in trace


def test_an_exception_without_a_finding_is_left_alone(failing):
    (trace,) = failing.traces["Failing$Strict.throwsByItself"]

    assert trace.startswith("java.lang.UnsupportedOperationException: its own")
    assert "production" not in trace


@pytest.mark.parametrize("name", ["Failing$InBeforeAll", "Failing$InAfterAll"])
def test_a_finding_outside_the_tests_fails_their_class(failing, name):
    (trace,) = failing.traces[name]

    assert trace.startswith(MAY_FAIL)
    assert [each for each in failing.failures() if each.startswith(name)] == [name]


@pytest.mark.parametrize("junit", ["compiled", "newest"], indirect=True)
def test_a_finding_in_a_constructor_fails_only_its_test(failing):
    first, second = failing.traces["Failing$InConstructor.onlyOnce"]

    assert WOULD_FAIL in first
    assert second == ""


@pytest.mark.parametrize(
    ("test", "message"),
    [
        ("acceptsAnUnknownFinding", "Did you mean ecdsa-p1363?"),
        ("acceptsWithoutAReason", "or expected without a reason"),
        ("asksForAWrongMode", "choose non-fips or fips"),
        ("asksForAMissingTwin", "nowhere.json cannot be read"),
        ("closesTheHsm", "A test has closed the HSM of @CloudHsmTest"),
        ("comesAfterTheClose", "A test has closed the HSM of @CloudHsmTest"),
    ],
)
def test_a_mistake_is_named(failing, test, message):
    (trace,) = failing.traces[f"Failing$Mistakes.{test}"]

    assert message in trace.splitlines()[0]


def test_a_mistake_does_not_harm_the_next_test(failing):
    assert failing.traces["Failing$Mistakes.carriesOn"] == [""]


def test_parallel_tests_take_turns(junit):
    parallel = {"enabled": "true", "mode.default": "concurrent", "config.strategy": "fixed"}
    parallel["config.fixed.parallelism"] = "4"
    options = [f"-Djunit.jupiter.execution.parallel.{key}={value}" for key, value in parallel.items()]

    run = junit.run(*(f"Parallel${name}" for name in ("First", "Second", "Methods", "WithoutHsm")), options=options)

    assert run.failures() == {}
    assert run.count() == 14
