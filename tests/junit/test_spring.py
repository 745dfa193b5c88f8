"""``@CloudHsmTest`` with ``@SpringBootTest``. The classes that run are in ``spring/``."""

import pytest

from support.needs import needs

pytestmark = needs("mvn")

PASSING = ("First", "WithoutSpring", "OtherCluster", "Cached", "DirtyBefore", "DirtyAfter", "AfterDirty")
FAILING = ("Spring$Mistakes", "Spring$RefusedAtStart")
DIRTY = ("DirtyClassWithSetUp", "DirtyTestsWithSetUp", "DirtyMethodWithSetUp")
WITH_A_FINDING_AT_START = (
    "Never",
    "StrictAfterNever",
    "StrictAfterStrict",
    "Accepting",
    "StrictAfterAccepting",
    "OnlyRefusals",
    "StrictWithLenientTest",
)


@pytest.fixture(scope="module")
def run(junit):
    return junit.run(*(f"Spring${name}" for name in PASSING), *FAILING, spring=True)


def test_an_hsm_lasts_as_long_as_its_context(run):
    traces = [trace for name, each in run.traces.items() if not name.startswith(FAILING) for trace in each]

    assert traces == [""] * 23


def test_the_jvm_is_left_as_it_was(run):
    assert run.left == "null null"


def test_spring_has_nothing_to_warn_of(run):
    assert "CloudHsmTest" not in run.errors


def test_a_finding_fails_its_test(run):
    (trace,) = run.traces["Spring$Mistakes.hasAFinding"]

    assert trace.startswith("java.lang.AssertionError: This may fail in production.")


def test_a_bean_that_is_refused_is_named(run):
    # Before JUnit 5.12, the context starts on behalf of the class.
    trace = "".join([*run.traces["Spring$RefusedAtStart.neverRuns"], *run.traces.get("Spring$RefusedAtStart", [])])

    assert "This would fail in production." in trace
    assert ") from browser(Spring.java:" in trace


def test_a_method_cannot_have_another_cluster_than_its_context(run):
    (trace,) = run.traces["Spring$Mistakes.asksForAnotherCluster"]

    assert "describes another cluster than its Spring context has" in trace.splitlines()[0]


@pytest.fixture(scope="module")
def in_order(junit):
    names = (*WITH_A_FINDING_AT_START, "Lenient", "AfterLenient", *DIRTY, "ClosedByBoot", "ClosedByItsOwnHook")
    return junit.run(*(f"Spring${name}" for name in names), spring=True)


@pytest.mark.parametrize("name", WITH_A_FINDING_AT_START)
def test_a_finding_of_the_start_fails_each_strict_class(in_order, name):
    (trace,) = in_order.traces[f"Spring${name}.starts"]

    if name.startswith("Strict"):
        assert "(search-for-each-operation)" in trace.partition("\n")[0]
    else:
        assert trace == ""


def test_lenient_and_strict_classes_share_a_context_without_findings(in_order):
    assert in_order.traces["Spring$AfterLenient.sharesAContextWithoutFindings"] == [""]


@pytest.mark.parametrize("label", ["context 1", "context 2"])
def test_beans_have_their_hsm_when_the_jvm_ends(in_order, label):
    assert f"CLOSING {label} [{label}]" in in_order.errors


def test_the_report_has_the_findings_of_a_beans_end(in_order):
    assert "ecdsa-p1363" in in_order.errors.partition("This would fail in production.")[2]


@pytest.mark.parametrize("name", DIRTY)
def test_a_class_that_dirties_a_cached_context_keeps_the_keys_of_its_set_up(in_order, name):
    assert in_order.traces[f"Spring${name}.keepsItsKey"] == ["", ""]


def test_with_the_file_beans_start_the_application_and_have_the_hsm_of_their_tests(junit):
    names = ("First", "OtherContext", "OtherCluster", "WithoutAnnotation", "InTheOtherOrder", "WithoutEquals")

    run = junit.run(*(f"SpringApplications${name}" for name in names), spring=True, file="user.orders = test-password")

    assert run.failures() == {}
    assert run.count() == 16
    assert run.end == ""


@pytest.fixture(scope="module")
def lenient(junit):
    return junit.run("SpringApplications$Lenient", spring=True, file="user.orders = test-password")


def test_with_the_file_a_lenient_class_does_not_hide_the_start_from_the_others(lenient):
    (trace,) = lenient.traces["SpringApplications$Lenient.starts"]

    assert "(search-for-each-operation)" in trace.partition("\n")[0]


def test_with_the_file_the_report_has_the_findings_of_a_beans_end(lenient):
    assert "ecdsa-p1363" in lenient.errors.partition("This would fail in production.")[2]
