"""A run with hsmbridge.properties. The classes that run are in ``cases/WithFile.java``."""

import pytest

from support.encodings import UNREAD_UNICODE
from support.needs import needs

pytestmark = needs("mvn")

FILE = """
mode = fips
configure-jce = --enable-ecdh-without-kdf
user.orders = test-password
user.batch = other password
accept.search-for-each-operation = Ten requests a day
"""

PASSING = {
    "WithoutHsm": 1,
    "Forgetful": 3,
    "Sharing": 2,
    "Restarting": 5,
    "StartingInAField": 2,
    "LoggingInForEachRequest": 2,
    "RollingBack": 2,
    "AfterRollback": 1,
    "Overriding": 2,
    "StartingOnce": 2,
}
DEVELOPERS_OWN = {"HSM_USER": "alice", "HSM_PASSWORD": "her own password", "HSMBRIDGE_HOME": "/nowhere"}
ONE_RELEASE = pytest.mark.parametrize("junit", ["compiled"], indirect=True)


@pytest.fixture(scope="module")
def run(junit):
    names = (*PASSING, "Judged", "RefusedAtStart")
    return junit.run(*(f"WithFile${name}" for name in names), file=FILE, variables=DEVELOPERS_OWN)


@pytest.mark.parametrize(("name", "tests"), PASSING.items())
def test_the_class_passes(run, name, tests):
    traces = [trace for test, each in run.traces.items() if test.startswith(f"WithFile${name}") for trace in each]

    assert traces == [""] * tests


def test_only_the_tests_that_cause_a_finding_fail(run):
    assert run.marks("WithFile$Judged.") == {
        "accepts": ".",
        "hasAnAcceptedHabit": ".",
        "isRefused": "F",
        "swallowsTheRefusal": "F",
        "usesAnotherClassLoader": "F",
        "wantsNothing": ".",
    }
    assert run.end == ""


@pytest.mark.parametrize("test", ["Judged.usesAnotherClassLoader", "RefusedAtStart.doesNothing"])
def test_the_failure_is_the_finding(run, test):
    (trace,) = run.traces[f"WithFile${test}"]

    assert trace.partition("\n")[0].endswith("(ecdsa-p1363).")


def test_a_failure_says_its_remedy_once(run):
    (trace,) = run.traces["WithFile$Judged.isRefused"]

    assert trace.count("convert its DER") == 1
    assert "in the strict mode" not in trace
    assert "convert its DER" not in run.errors
    assert "\n  ecdsa-p1363: the failed test has the remedy.\n" in run.errors


@pytest.mark.parametrize(
    ("test", "helps", "does_not_help"),
    [("isRefused", "@AcceptFinding", "@ExpectFinding"), ("swallowsTheRefusal", "@ExpectFinding", "@AcceptFinding")],
)
def test_a_failure_advises_only_the_declaration_that_helps(run, test, helps, does_not_help):
    (trace,) = run.traces[f"WithFile$Judged.{test}"]

    assert f'{helps}(name = "ecdsa-p1363"' in trace
    assert does_not_help not in trace


def test_all_class_loaders_share_one_report(run):
    assert run.errors.count("hsmbridge: ") == 1


@ONE_RELEASE
def test_the_login_comes_from_the_environment_if_the_file_says_so(junit):
    run = junit.run("WithFile$FromEnvironment", file=f"{FILE}environment-login = batch", variables=DEVELOPERS_OWN)

    assert list(run.traces.values()) == [[""]]


@ONE_RELEASE
def test_a_program_that_starts_once_is_told_that_it_cannot_have_two_clusters(junit):
    run = junit.run("WithFile$StartingOnce", "WithFile$StartingOnceForAnotherCluster", file=FILE)

    ((trace,),) = run.failures().values()
    assert "The tests describe several clusters" in trace


@ONE_RELEASE
def test_a_property_for_another_hsm_gets_a_warning_and_does_not_mislead_the_annotation(junit):
    run = junit.run("WithFile$StartingOnce", file=FILE, options=["-Dhsmbridge.home=/nowhere"])

    assert run.count() == 2
    assert run.failures() == {}
    assert run.errors.startswith("hsmbridge: WARNING: A setting, such as -Dhsmbridge.home, names another HSM")


@ONE_RELEASE
def test_the_finding_of_a_child_jvm_fails_the_test_that_has_given_it_the_hsm(junit):
    run = junit.run("WithFile$WithChild", file=FILE)

    assert ["(ecdsa-p1363)" in trace for (trace,) in run.traces.values()] == [True, True]


@ONE_RELEASE
def test_a_provider_of_java_security_is_there_for_each_cluster(junit, tmp_path):
    security = tmp_path / "java.security"
    security.write_text("security.provider.12 = com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider")
    options = [f"-Djava.security.properties={security}"]

    run = junit.run("WithFile$FromJavaSecurity", file=f"{FILE}environment-login = orders", options=options)

    assert list(run.traces.values()) == [[""]]


@ONE_RELEASE
def test_a_project_that_forbids_autodetection_fails_at_the_end(junit):
    options = ["-Djunit.jupiter.extensions.autodetection.enabled=false"]

    run = junit.run("WithFile$RefusedAtStart", file=FILE, options=options)

    assert run.failures() == {}
    assert run.end.startswith("WithFile$RefusedAtStart.doesNothing: This would fail in production.")


@ONE_RELEASE
def test_a_file_in_utf_32_ends_the_run_before_its_first_test(junit):
    run = junit.run("WithFile$WithoutHsm", beside={"hsmbridge.properties": "mode = fips".encode("utf-32")})

    assert run.count() == 0
    assert f"hsmbridge.properties cannot be read: {UNREAD_UNICODE}." in run.end


@ONE_RELEASE
def test_an_unknown_key_ends_the_run_before_its_first_test(junit):
    run = junit.run("WithFile$WithoutHsm", file="cluster-mode = fips")

    assert run.count() == 0
    assert 'line 1: There is no key "cluster-mode". The nearest is mode' in run.end


@ONE_RELEASE
@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("mode = flips", "choose non-fips or fips"),
        ("twin = nowhere.json", "nowhere.json cannot be read"),
        ("user.orders = short", "the one for 'orders' has 5"),
        ("accept.ecdsa-p1336 = Mistyped", "Did you mean ecdsa-p1363?"),
    ],
)
def test_a_wrong_value_fails_a_test_whose_program_hides_it(junit, line, message):
    run = junit.run("WithFile$HidingAnError", file=line)

    ((trace,),) = run.failures().values()
    assert trace.startswith("java.lang.AssertionError: Cannot create the HSM of hsmbridge.properties")
    assert message in trace.partition("\n")[0]
