"""A request for an algorithm that AWS lacks stays in the report unless the program goes on with another."""

import pytest
from short_lived import QUICK_START

from bridge.store.use_counts import read_uses


@pytest.mark.parametrize(
    ("as_aws", "steps", "is_named"),
    [
        ("true", "ask ask useAnother", False),
        ("true", "useAnother ask", True),
        ("true", "testThatFallsBack", False),
        ("true", "testThatAsks testThatFallsBack", True),
        ("false", "ask useAnother", False),
        ("false", "ask ask useIt useAnother", True),
        ("false", "ask useAnother useIt", True),
    ],
)
def test_request_is_withdrawn_only_after_a_fallback(runner, home, classes, as_aws, steps, is_named):
    program = ("java", *QUICK_START, "-cp", str(classes), "Fallback", *steps.split())
    ran = runner.with_variables(HSMBRIDGE_AS_AWS=as_aws).bridge(*program)
    assert ran.returncode == 0, ran.stderr
    assert ("ecdsa-p1363" in {use.name for use in read_uses(home)}) is is_named


@pytest.mark.parametrize(
    ("steps", "row"),
    [
        ("exists askAndUse askAndUse", "tested-algorithm"),
        ("askAndUse", "ecdsa-p1363"),
    ],
)
def test_use_after_a_test_for_the_algorithm_is_only_a_doubt(runner, home, classes, steps, row):
    ran = runner.bridge("java", *QUICK_START, "-cp", str(classes), "Fallback", *steps.split())
    assert ran.returncode == 0, ran.stderr
    assert {use.name for use in read_uses(home)} & {"ecdsa-p1363", "tested-algorithm"} == {row}
