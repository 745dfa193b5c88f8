"""A request for an algorithm that AWS lacks counts unless the program goes on with another."""

import pytest

from bridge.production.judge import FailOn, judge
from bridge.store.home.stored_counts import read_uses
from support.short_lived import QUICK_START


def failing(home):
    return {each["row"] for each in judge(read_uses(home)).failing(FailOn.MAY_FAIL)}


@pytest.mark.parametrize(
    ("as_aws", "steps", "rows"),
    [
        ("true", "ask ask useAnother", ""),
        ("true", "useAnother ask", "ecdsa-p1363"),
        ("true", "ask useRsa", "ecdsa-p1363"),
        ("true", "ask useAnotherByOid", "names-by-oid"),
        ("true", "askOften useAnother", ""),
        ("true", "fallBackInThreads", ""),
        ("true", "testThatFallsBack", ""),
        ("true", "testThatStartsUp testThatFallsBack", ""),
        ("true", "testThatStartsUp useAnotherInThreads", ""),
        ("true", "testThatAsks useAnotherInThreads", ""),
        ("true", "findNoService", "ecdsa-p1363"),
        ("true", "findNoService useAnother findServiceByOid", ""),
        ("false", "findService", ""),
        ("false", "ask useAnother", "tested-algorithm"),
        ("false", "ask ask useIt useAnother", "ecdsa-p1363"),
        ("false", "ask useAnother useIt", "ecdsa-p1363"),
    ],
)
def test_request_is_handled_only_after_a_refusal_and_a_fallback(runner, home, classes, as_aws, steps, rows):
    program = ("java", *QUICK_START, "-cp", str(classes), "Fallback", *steps.split())
    ran = runner.with_variables(HSMBRIDGE_AS_AWS=as_aws).bridge(*program)
    assert ran.returncode == 0, ran.stderr
    named = failing(home)
    assert named & {"ecdsa-p1363", "tested-algorithm", "names-by-oid"} == set(rows.split())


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
    assert failing(home) & {"ecdsa-p1363", "tested-algorithm"} == {row}
