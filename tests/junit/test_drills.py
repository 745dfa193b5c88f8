"""Drills under the extension, which fails a test for each finding. The tests are in ``cases`` and ``retries``."""

import pytest

from junit.runs import HERE, JUnit, jars_of
from support.needs import needs
from support.short_lived import compile_java

pytestmark = [needs("mvn"), pytest.mark.parametrize("junit", ["compiled"], indirect=True)]

FILE = "user.orders = test-password"
FAULTY = "Drilled.createsTwoProvidersInOneStart"


@pytest.mark.parametrize("file", [None, FILE])
def test_only_the_programs_own_mistake_is_a_finding(junit, file):
    run = junit.run("Drilled", file=file)

    assert run.failures().keys() == {FAULTY}, run.failures()
    assert "second-provider" in run.traces[FAULTY][0]
    assert run.count() == 9


def test_logins_that_real_libraries_retry(junit, tmp_path):
    # Spring Retry also needs Spring's core, which comes with JUnit's jars.
    jars = [junit.classes, *junit.jars, *jars_of("retries")]
    classes = compile_java(HERE.glob("retries/*.java"), tmp_path / "classes", "-Xlint:all,-classfile", libraries=jars)

    run = JUnit(junit.release, classes, jars, tmp_path).run("RetriedLogins", spring=True, file=FILE)

    assert not run.failures(), run.failures()
    assert run.count() == 10


def test_only_a_key_that_the_rollback_has_removed_is_blamed_on_it(junit):
    run = junit.run("EndedKeys", file=FILE)

    assert not run.failures(), run.failures()
    assert run.count() == 8
