"""Drills under the extension, which fails a test for each finding. The tests are in ``cases/Drilled.java``."""

import pytest

from support.needs import needs

pytestmark = [needs("mvn"), pytest.mark.parametrize("junit", ["compiled"], indirect=True)]

FAULTY = "Drilled.createsTwoProvidersInOneStart"


@pytest.mark.parametrize("file", [None, "user.orders = test-password"])
def test_only_the_programs_own_mistake_is_a_finding(junit, file):
    run = junit.run("Drilled", file=file)

    assert run.failures().keys() == {FAULTY}, run.failures()
    assert "second-provider" in run.traces[FAULTY][0]
    assert run.count() == 9
