"""What fails a test of pytest, and the text of that failure. The plugin imports this when a test uses a fixture."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from pathlib import Path

import pytest

from bridge.engine.findings.observations import Observation
from bridge.production.declarations import parse_reasons
from bridge.production.judge import FailOn
from bridge.properties.reading import read_properties
from bridge.testing.checks import Check, require_passable
from bridge.testing.fixture_options import POLICY
from bridge.testing.plugin import settings
from bridge.testing.plugin.remedies import advice_on_switches, for_pytest
from bridge.testing.policy import Policy
from bridge.testing.templates import strictness_of_shape


def configured_policy(config: pytest.Config, file: Path | None) -> Policy:
    """Read a file hsmbridge.properties, the ini file and the options; each overrides those before it.

    Raises:
        HsmError: as :meth:`Policy.overridden`, and for a mistake in hsmbridge.properties.
    """
    of_file = Policy.of(read_properties(file))
    return of_file.overridden(
        settings.configured(config, "fail_on"), _configured(config, "accept"), _configured(config, "expect")
    )


def policy_of(config: pytest.Config, item: pytest.Item | None) -> Policy:
    """Return what fails a test, and what it declares; for None, the same for code outside all tests."""
    shape = settings.shape_of(config, item)
    with settings.without_traceback():
        with settings.reading_files(config, item):
            policy = configured_policy(config, shape.get("properties"))
        for marker in settings.markers_of(item):
            policy = policy.overridden(*map(marker.kwargs.get, POLICY))
        require_passable(policy.declarations.accepted, strictness_of_shape(shape))
    return policy


def _configured(config: pytest.Config, verb: str) -> dict[str, str]:
    from_options = settings.given(config, f"cloudhsm_{verb}") or ()
    return parse_reasons([*settings.in_file(config, verb), *from_options])


def _marker(verb: str, names: Sequence[str]) -> str:
    reasons = ", ".join(f'"{name}": "REASON"' for name in names)
    return f"@pytest.mark.cloudhsm({verb}={{{reasons}}})"


def _options(verb: str, names: Sequence[str]) -> str:
    return " ".join(f'--cloudhsm-{verb}="{name}=REASON"' for name in names)


def new_findings(check: Check, error: str = "", *, is_of_test: bool = True) -> str:
    """Describe the findings that fail a test, and that no earlier call has; ``error`` has ended the test."""
    failure = None if check.fail_on is FailOn.NEVER else check.new_failure()
    if failure is None:
        return ""

    lines = [for_pytest(failure.text), "", *advice_on_switches(failure.findings)]
    if not is_of_test:
        return "\n".join([*lines, *failure.advice(_options, is_narrow=True)])

    lines += failure.advice(_marker)
    if for_file := failure.lines_for_file(error):
        lines.append("If that holds for this code in all tests, add to the file of `--cloudhsm-properties` instead:")
        lines += (f"  {line}" for line in for_file)
    return "\n".join(lines)


def judge_outside_tests(
    config: pytest.Config, place: str, observations: Counter[Observation]
) -> tuple[Counter[Observation], str]:
    """Judge what no test answers for. Return it with the run's declarations, and the findings that fail the run."""
    try:
        policy = policy_of(config, None)
    except pytest.fail.Exception as mistake:
        return observations, str(mistake)

    declared = policy.declarations.applied_to(observations)
    return declared, new_findings(Check(place, policy.fail_on, [declared.copy]), is_of_test=False)
