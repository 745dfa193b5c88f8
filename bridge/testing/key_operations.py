"""Tell a test what the HSM has done with the keys of a label."""

from __future__ import annotations

from collections import Counter
from contextlib import closing
from pathlib import Path

from bridge.cluster import Cluster
from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.observations import Observation, label_digest
from bridge.production.judge import WITH_KEYS
from bridge.store.home.stored_counts import read_uses


class KeyOperations:
    """The operations in a home since its counts were cleared, or since :meth:`restart`."""

    def __init__(self, home: Path) -> None:
        self._home = home
        self._before = Counter[Observation]()

    def restart(self) -> None:
        """Count from here."""
        self._before = read_uses(self._home)

    def with_label(self, label: str) -> dict[str, int]:
        """Return the number of each operation, such as ``sign``, with the keys that had this label at that time.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the keys of some operations are not known.
        """
        with closing(Cluster(self._home)) as cluster:
            digest = label_digest(cluster.all()[0].masker.key, label)

        operations = Counter[str]()
        for each, count in (read_uses(self._home) - self._before).items():
            if each.key.startswith(digest):
                operations[each.name] += count
            elif each.name in WITH_KEYS and each.detail and not each.key:
                raise HsmError(
                    ReturnCode.FUNCTION_FAILED,
                    "The HSM has used too many labels to count the operations of each: use a new HSM for this test.",
                )
        return dict(operations)
