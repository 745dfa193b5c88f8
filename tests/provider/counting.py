"""Count the calls of the engine, in its sessions or by the daemon."""

import gc
from collections import Counter
from pathlib import Path
from typing import Any

import pytest

from bridge.cluster.session import ClusterSession
from bridge.engine import Session
from bridge.server import metrics
from support.transport import over_socket

_METHODS = {
    "encrypt": "encrypt",
    "importForUse": "import_for_use",
    "destroy": "destroy",
    "find": "find",
    "revision": "revision",
    "labels": "labels",
    "publicLabels": "public_labels",
    "attributes": "attributes",
}
"""The methods of a session by those of the contract."""


class Counting:
    """Counts the calls of some methods of the contract, from now on, whoever makes them."""

    def __init__(self, home: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        """Start counting: by the home's daemon if the tests use one, or else by patching ``Session``."""
        self._metrics = home / metrics.FILE
        self._counts: Counter[str] = Counter()
        self._before: Counter[str] = Counter()
        if not over_socket():
            for name, own in _METHODS.items():
                monkeypatch.setattr(Session, own, self._counted(name, getattr(Session, own)))
            for each in gc.get_objects():
                if type(each) is ClusterSession:
                    each._operations.clear()  # it has the methods as they were
        self._before = self._all()

    def __getitem__(self, method: str) -> int:
        """Return how often a method has succeeded."""
        return self._all()[method] - self._before[method]

    def all(self) -> Counter[str]:
        """Return the successful calls of all methods."""
        return self._all() - self._before

    def _all(self) -> Counter[str]:
        if over_socket():
            requests = metrics.read(self._metrics).requests
            return Counter({name: requests[name].succeeded for name in _METHODS})
        return self._counts.copy()

    def _counted(self, name: str, original: Any) -> Any:
        def call(*arguments: Any) -> Any:
            result = original(*arguments)
            self._counts[name] += 1
            return result

        return call
