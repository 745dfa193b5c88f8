"""Hand out the observations of a shared home test by test."""

from __future__ import annotations

from collections import Counter
from pathlib import Path

from bridge.engine.findings.observations import Observation
from bridge.production.collection import collect
from bridge.production.declarations import Declarations
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import home_strictness
from bridge.store.home.accepted_findings import set_accepted
from bridge.testing.checks import require_passable
from bridge.testing.run_report import of_test


class Backlog:
    """The observations of a home that tests use one after another. Not thread-safe.

    Each test takes the counts out of the home, so that nothing that a later test does can change them, and each process
    starts its search for habits anew. From then on, only :meth:`observations` has them all.

    Attributes:
        test: the place of findings that have none, and that no test takes.
    """

    def __init__(self, home: Path) -> None:
        self._home = home
        self.declarations = Declarations()
        self.test = ""
        self._waiting = Counter[Observation]()
        self._taken = Counter[Observation]()

    def declare(self, declarations: Declarations) -> None:
        """Replace the declarations, for what happens from now on. The strict mode lets accepted findings pass.

        Raises:
            HsmError: as :func:`require_passable`. Nothing has changed then.
        """
        if declarations == self.declarations:
            return
        require_passable(declarations.accepted, home_strictness(self._home))

        self._empty_home()
        with translate_errors(self._home):
            set_accepted(self._home, declarations.accepted)
        self.declarations = declarations

    def take(self, test: str) -> Counter[Observation]:
        """Return the observations since the last call, which are those of a test.

        Raises:
            HsmError: if the home cannot be read.
        """
        self._empty_home()
        observations = self._waiting
        self._waiting = Counter()
        self._taken.update(of_test(test, observations))
        return observations

    def waiting(self) -> Counter[Observation]:
        """Return those that the next :meth:`take` would, and leave them there."""
        return self._waiting + self.declarations.applied_to(collect(self._home))

    def observations(self) -> Counter[Observation]:
        """Return all so far, for the report of the run."""
        return self._taken + of_test(self.test, self.waiting())

    def _empty_home(self) -> None:
        self._waiting.update(self.declarations.applied_to(collect(self._home, take=True)))
