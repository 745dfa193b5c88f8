"""What a test does beside its own HSM: on those of other tests, and with AWS's API."""

from __future__ import annotations

from collections import Counter

from bridge.engine.findings.observations import Observation
from bridge.production.declarations import Declarations
from bridge.server import metrics
from bridge.testing.run_report import of_test
from bridge.testing.servers.hsm_requests import HsmRequests


class OtherSources:
    """Hands out those observations test by test, for the tests of one JVM."""

    def __init__(self) -> None:
        self._traffic: dict[HsmRequests, int | None] = {}  # of each watched HSM's daemon, at the last check
        self._waiting = Counter[Observation]()  # of AWS's API
        self._taken = Counter[Observation]()

    def watch(self, hsm: HsmRequests) -> None:
        """Include an HSM in all checks: a program may keep its provider beyond the test that has made it."""
        self._traffic[hsm] = None

    def forget(self, hsm: HsmRequests) -> None:
        """Leave out an HSM that is removed."""
        self._traffic.pop(hsm, None)

    def add_of_aws(self, observations: Counter[Observation]) -> None:
        """Keep observations of AWS's API for the next check."""
        self._waiting.update(observations)

    def all_of_aws(self) -> Counter[Observation]:
        """Return the observations of AWS's API, for the report of the run."""
        return self._taken + self._waiting

    def take_of_aws(self, test: str, declarations: Declarations) -> Counter[Observation]:
        """Return those since the last call, with the declarations of the test."""
        observations = declarations.applied_to(self._waiting)
        self._waiting = Counter()
        self._taken.update(of_test(test, observations))
        return observations

    def take_of_hsms(self, test: str, own: HsmRequests) -> dict[HsmRequests, Counter[Observation]]:
        """Return the observations of the other HSMs whose daemons have had requests. Reading all would slow each test.

        Raises:
            HsmError: if a home cannot be read.
        """
        before = self._traffic
        self._traffic = {hsm: _traffic_of(hsm) for hsm in before}
        return {
            hsm: own.declarations.applied_to(hsm.take(test))
            for hsm, now in self._traffic.items()
            if hsm is not own and (now is None or now != before[hsm])
        }


def _traffic_of(hsm: HsmRequests) -> int | None:
    try:
        return metrics.read_scalars(hsm.home / metrics.FILE)[metrics.Scalar.BYTES_IN]
    except FileNotFoundError:
        return None  # a test has stopped the daemon
