"""What fails a test of pytest, and the text of that failure. The plugin imports this when a test uses a fixture."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import pytest

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.strict_mode import strictness_from_env, strictness_of
from bridge.production.declarations import Declarations, checked_reasons, parse_reasons
from bridge.production.judge import FailOn
from bridge.properties.reading import read_properties
from bridge.quoting import one_of
from bridge.testing.checks import Trial, require_passable
from bridge.testing.pytest_remedies import advice_on_switches, for_pytest
from bridge.testing.pytest_settings import configured, given, in_file, markers_of, reading_files, shape_of


class Policy:
    """What fails a test, and what it declares."""

    def __init__(self, config: pytest.Config, file: Path | None = None) -> None:
        """Read a file hsmbridge.properties, the ini file and the options; each overrides those before it.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` for an unknown level or name, a blank reason, or a mistake in
                hsmbridge.properties.
        """
        properties = read_properties(file)
        default = properties.fail_on if file else FailOn.NEVER
        self.fail_on = _level(configured(config, "fail_on") or default)

        self.declarations = Declarations(
            {**properties.accepted, **_configured(config, "accept")},
            {**properties.expected, **_configured(config, "expect")},
        )

    def apply_marker(self, arguments: Mapping[str, Any]) -> None:
        """Replace the level, and add the declarations.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` for an unknown level or name, a blank reason, or if they are no mapping.
        """
        self.fail_on = _level(arguments.get("fail_on") or self.fail_on)

        accepted, expected = self.declarations
        self.declarations = Declarations(
            {**accepted, **_marked(arguments, "accept")}, {**expected, **_marked(arguments, "expect")}
        )


def policy_of(config: pytest.Config, item: pytest.Item | None) -> Policy:
    """Return what fails a test, and what it declares."""
    shape = shape_of(config, item)
    try:
        with reading_files(config, item):
            policy = Policy(config, shape.get("properties"))
        for marker in markers_of(item):
            policy.apply_marker(marker.kwargs)
        strictness = strictness_of(str(shape.get("as_aws", "")))
        require_passable(policy.declarations.accepted, strictness.or_stricter(strictness_from_env()))
    except HsmError as error:
        raise pytest.fail.Exception(error.message, pytrace=False) from None
    return policy


def _configured(config: pytest.Config, verb: str) -> dict[str, str]:
    from_options = given(config, f"cloudhsm_{verb}") or ()
    return parse_reasons([*in_file(config, verb), *from_options])


def _marked(arguments: Mapping[str, Any], verb: str) -> dict[str, str]:
    reasons = arguments.get(verb, {})
    if not isinstance(reasons, Mapping):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f'{verb} takes a dictionary: {verb}={{"NAME": "REASON"}}.')
    return checked_reasons(reasons)


def _marker(verb: str, names: Sequence[str]) -> str:
    reasons = ", ".join(f'"{name}": "REASON"' for name in names)
    return f"@pytest.mark.cloudhsm({verb}={{{reasons}}})"


def _level(value: object) -> FailOn:
    try:
        return FailOn(str(value).strip().lower().replace("_", "-"))
    except ValueError:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"fail_on is {one_of(FailOn)}, not {value!r}.") from None


def new_findings(trial: Trial) -> str:
    """Describe the findings that fail a test, and that no earlier call has; empty if there are none."""
    failure = None if trial.fail_on is FailOn.NEVER else trial.new_failure()
    if failure is None:
        return ""

    lines = [for_pytest(failure.text), "", *advice_on_switches(failure.text)]
    if failure.refusals:
        lines.append(f"If you expect this error, add: {_marker('expect', failure.refusals)}")
    lines.append(f"If it does no harm, accept it: {_marker('accept', failure.names)}")
    return "\n".join(lines)
