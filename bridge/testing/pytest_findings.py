"""Judge the HSMs of one test of pytest. The plugin imports this when a test uses a fixture."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

import pytest

from bridge.engine.errors import HsmError, ReturnCode
from bridge.production.acceptance import checked_reasons, parse_reasons, with_reasons
from bridge.production.report import FailOn
from bridge.quoting import one_of
from bridge.store.home.use_counts import Observation
from bridge.testing.findings import failure_of
from bridge.testing.run_report import Rows, rows_of, uses_of


class Policy:
    """What fails a test, and what it accepts."""

    def __init__(self, config: pytest.Config) -> None:
        """Read the ini file, and the options, which override it.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` for an unknown level or row, or a blank reason.
        """
        levels = config.getoption("cloudhsm_fail_on") or [config.getini("cloudhsm_fail_on") or FailOn.NEVER]
        self.fail_on = _level(levels[-1])

        from_ini = config.getini("cloudhsm_accept")
        from_options = config.getoption("cloudhsm_accept") or ()
        self.reasons = parse_reasons([*from_ini, *from_options])

    def apply_marker(self, arguments: Mapping[str, Any]) -> None:
        """Replace the level, and add the accepted findings.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` for an unknown level or row, a blank reason, or if ``accept`` is no mapping.
        """
        self.fail_on = _level(arguments.get("fail_on") or self.fail_on)

        reasons = arguments.get("accept", {})
        if not isinstance(reasons, Mapping):
            raise HsmError(ReturnCode.ARGUMENTS_BAD, 'accept takes a dictionary: accept={"NAME": "REASON"}.')
        self.reasons |= checked_reasons(reasons)


def _level(value: object) -> FailOn:
    try:
        return FailOn(str(value).strip().lower().replace("_", "-"))
    except ValueError:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"fail_on is {one_of(FailOn)}, not {value!r}.") from None


class Trial:
    """One test with its HSMs. They are its own, so their counts stay where they are.

    Attributes:
        sources: for each fixture that is set up, a function that returns its uses so far.
    """

    def __init__(self, test: str, policy: Policy) -> None:
        self.policy = policy
        self.sources: dict[str, Callable[[], Rows]] = {}
        self._test = test
        self._ended: Rows = []
        self._judged = set[Observation]()

    def end(self, fixture: str) -> Rows:
        """Return the uses of a fixture that is torn down, for the report of the run."""
        source = self.sources.pop(fixture)
        rows = source()
        self._ended += rows
        return rows_of(with_reasons(uses_of(rows), self.policy.reasons))

    def new_findings(self) -> str:
        """Describe the findings that fail the test, and that no earlier call has; empty if there are none."""
        if self.policy.fail_on is FailOn.NEVER:
            return ""

        rows = self._ended + [row for source in self.sources.values() for row in source()]
        uses = with_reasons(uses_of(rows), self.policy.reasons)
        failure = failure_of(uses.keys() - self._judged, self._test, self.policy.fail_on)
        self._judged.update(uses)
        if failure is None:
            return ""

        reasons = ", ".join(f'"{name}": "REASON"' for name in failure.names)
        return f"{failure.text}\n\nIf it does no harm, accept it: @pytest.mark.cloudhsm(accept={{{reasons}}})"
