"""With hsmbridge.properties, findings fail the run under the engines of JUnit 4, Spock and Cucumber."""

import shutil
import subprocess
from dataclasses import replace

import pytest

from bridge.jvm import find_jdk, jar_path
from junit.runs import HERE, JUnit, jars_of
from support.needs import needs
from support.short_lived import QUICK_START, compile_java

pytestmark = needs("mvn")

FILE = "user.orders = test-password"
SOURCES = HERE / "engines"
HOW_TO_EXPECT = "add to hsmbridge.properties:\n  expect.ecdsa-p1363@Program = REASON"


def compile_groovy(sources, folder, libraries, *options):
    java = [find_jdk() / "bin/java", *QUICK_START, *options, "-cp", ":".join(map(str, [jar_path(), *libraries]))]
    subprocess.run([*java, "org.codehaus.groovy.tools.FileSystemCompiler", "-d", folder, *sources], check=True)


@pytest.fixture(scope="module")
def engines(compiled, tmp_path_factory):
    folder = tmp_path_factory.mktemp("engines")
    jars = [*jars_of("engines"), folder]
    compile_java(list(SOURCES.rglob("*.java")), folder, libraries=[compiled, *jars])
    shutil.copy(SOURCES / "orders.feature", folder)
    (folder / "META-INF/services").mkdir(parents=True)
    (folder / "META-INF/services/org.junit.platform.engine.TestEngine").write_text("Sentences")

    compile_groovy(SOURCES.glob("*.groovy"), folder, [compiled, *jars])
    return JUnit("engines", compiled, jars, tmp_path_factory.mktemp("project"))


def without_vintage(engines):
    return replace(engines, jars=[jar for jar in engines.jars if not jar.name.startswith("junit-vintage")])


@pytest.mark.parametrize(
    ("name", "guilty"),
    [("Engines$Vintage", "Engines$Vintage.swallowsTheRefusal"), ("Engines$Cucumber", r"\u003a:error::Guilty")],
)
def test_the_run_fails_at_its_end_and_names_the_test(engines, name, guilty):
    run = engines.run(name, file=FILE)

    assert run.count() == 2
    assert run.failures() == {}
    assert run.end.startswith(f"{guilty}: This would fail in production.")
    assert run.end.endswith(HOW_TO_EXPECT)


def test_the_finding_of_a_test_that_fails_anyway_counts_too(engines):
    run = engines.run("Engines$Flaky", file=FILE)

    assert run.end.startswith("Engines$Flaky.failsForAnotherReason: This would fail in production.")


def test_spock_fails_the_feature(engines):
    run = engines.run("OrdersSpec", file=FILE)

    assert run.marks("OrdersSpec.") == {"swallowsTheRefusal": "F", "isInnocent": "."}
    assert HOW_TO_EXPECT in run.traces["OrdersSpec.swallowsTheRefusal"][0]
    assert run.end == ""


@pytest.mark.parametrize("indy", ["true", "false"], ids=["invokedynamic", "call sites of Groovy 3"])
def test_groovy_is_no_library_that_deletes_a_key(engines, compiled, indy, tmp_path):
    compile_groovy(
        [SOURCES / "DeletionSpec.groovy"], tmp_path, [compiled, *engines.jars], f"-Dgroovy.target.indy={indy}"
    )

    run = replace(engines, jars=[tmp_path, *engines.jars]).run("DeletionSpec", file=FILE)

    assert run.marks("DeletionSpec.") == {"deletesItsOwnKeys": "."}, run.traces


@pytest.mark.parametrize("line", ["expect.ecdsa-p1363 = A probe", "fail-on = never"])
def test_a_line_of_the_file_lets_all_pass(engines, line):
    run = engines.run("Engines$Vintage", "Engines$Cucumber", "OrdersSpec", file=f"{FILE}\n{line}")

    assert run.count() == 6
    assert run.failures() == {}
    assert run.end == ""


@pytest.mark.parametrize("options", [{"file": FILE}, {}], ids=["with the file", "without it"])
def test_tests_without_an_engine_fail_the_run(engines, options):
    run = without_vintage(engines).run("Engines$Vintage", **options)

    assert run.end.startswith("The JUnit 4 tests of Engines$Vintage do not run")
    assert "org.junit.vintage:junit-vintage-engine" in run.end


def test_junit_4_on_the_class_path_alone_is_no_reason_to_complain(engines):
    run = without_vintage(engines).run("WithFile$WithoutHsm", "Engines$Migrated", file=FILE)

    assert run.count() == 2
    assert run.end == ""
    assert run.errors == ""


def test_under_gradle_another_task_may_run_them(engines):
    run = without_vintage(engines).run("Engines$Vintage", file=FILE, options=["-Dorg.gradle.test.worker=1"])

    assert run.end == ""
    assert "WARNING: The JUnit Platform has no engine for the JUnit 4 tests of Engines$Vintage." in run.errors


def test_a_test_that_is_no_method_is_named_in_each_session(engines):
    run = engines.run("Sentences", file=FILE, options=["-Dsessions=2"])

    assert run.end.count("Sentences > a voucher > is signed: This would fail in production.") == 2


def test_a_feature_of_spock_fails_again_when_it_is_repeated(engines):
    run = engines.run("RepeatedSpec", file=FILE, options=["-Dsessions=2"])

    assert run.marks("RepeatedSpec.") == {"hasAFinding": "FF", "isRetried": "FF"}
