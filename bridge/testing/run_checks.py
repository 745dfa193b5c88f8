"""Judge a test by all that it has done: on its own HSM, on those of other tests, and with AWS's API."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection

from bridge.engine.findings.observations import Observation
from bridge.production.judge import WITH_KEYS, FailOn, judge
from bridge.production.report_file import Rows, observations_as_json, observations_from_json
from bridge.server import metrics
from bridge.testing.checks import failure_of
from bridge.testing.hsm_requests import Answer, HsmRequests
from bridge.testing.run_report import of_test


class RunChecks:
    """Checks the tests of one JVM, one after another.

    Attributes:
        explained: the findings that have failed a test, with their remedies.
    """

    def __init__(self) -> None:
        self.explained: set[str] = set()
        self._traffic: dict[HsmRequests, int | None] = {}  # of each watched HSM's daemon, at the last check
        self._unchecked = Counter[Observation]()  # of AWS's API
        self._checked = Counter[Observation]()

    def watch(self, hsm: HsmRequests) -> None:
        """Include an HSM in all checks: a program may keep its provider beyond the test that has made it."""
        self._traffic[hsm] = None

    def forget(self, hsm: HsmRequests) -> None:
        """Leave out an HSM that is removed."""
        self._traffic.pop(hsm, None)

    def add(self, rows: Rows) -> None:
        """Add uses of AWS's API to the next check."""
        self._unchecked.update(observations_from_json(rows))

    def rows(self) -> Rows:
        """Return the uses of AWS's API, for the report of the run."""
        return observations_as_json(self._checked + self._unchecked)

    def check(self, test: str, fail_on: FailOn, own: HsmRequests, allowed: Collection[HsmRequests]) -> Answer:
        """Judge the uses since the previous check, with the declarations of the test's own HSM.

        Args:
            allowed: the other HSMs on which the test may work with keys.

        Returns:
            The failure, if there is one. It has ``strayed`` if the test has worked on an HSM that is not allowed:
            that is another cluster than the test describes, so its findings prove nothing.

        Raises:
            HsmError: if a home cannot be read.
        """
        uses = own.take_uses(test)
        of_aws = own.declarations.applied_to(self._unchecked)
        self._unchecked = Counter()
        self._checked.update(of_test(test, of_aws))
        uses.update(of_aws)

        has_strayed = False
        for other in self._used_besides(own):
            of_other = other.take_uses(test)
            uses.update(own.declarations.applied_to(of_other))
            if other not in allowed and any(each.name in WITH_KEYS for each in of_other):
                has_strayed = True

        answer: dict[str, object] = {}
        if has_strayed and fail_on is not FailOn.NEVER:
            answer["strayed"] = True
        if failure := failure_of(judge(uses).failing(fail_on), test):
            self.explained.update(failure.names)
            answer |= failure.as_answer()
        return answer

    def _used_besides(self, own: HsmRequests) -> list[HsmRequests]:
        """Return the other HSMs whose daemons have had requests. Reading the uses of all would slow each test."""
        before = self._traffic
        self._traffic = {hsm: _traffic_of(hsm) for hsm in before}
        return [hsm for hsm, now in self._traffic.items() if hsm is not own and (now is None or now != before[hsm])]


def _traffic_of(hsm: HsmRequests) -> int | None:
    try:
        return metrics.read_traffic(hsm.home / metrics.FILE)
    except FileNotFoundError:
        return None  # a test has stopped the daemon
