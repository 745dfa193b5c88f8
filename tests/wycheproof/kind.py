"""The common part of all kinds of vectors."""

from abc import ABC, abstractmethod
from functools import cached_property
from typing import Any

from wycheproof.answers import Refused
from wycheproof.jca import Keys, verify
from wycheproof.vectors import Fields, Test


class Kind(ABC):
    """Runs one group of vectors at one door, by default the provider.

    The constructor raises NotApplicable if the whole group is beyond the HSM's limits. ``keys`` holds the keys that all
    tests of the group share; ``Keys`` is the door's class for that.
    """

    Keys: type[Any] = Keys

    def __init__(self, algorithm: str, group: Fields) -> None:
        self.algorithm = algorithm
        self.group = group
        self.keys = self.Keys()

    def check(self, test: Test) -> None:  # noqa: B027 - most kinds have nothing to check
        """Raise NotApplicable if one test is beyond the HSM's limits."""

    @abstractmethod
    def refusals(self, test: Test) -> set[str]:
        """Return the refusals that a caller expects, as values of ``Refused.how``."""

    @abstractmethod
    def run(self, test: Test, keys: Keys) -> None:
        """Run a test, with ``keys`` for its own keys; raises Refused or Mismatch."""


class Verify(Kind):
    """Verifies signatures with the group's public key."""

    key_algorithm: str
    jca_name: str

    @cached_property
    def _key(self) -> Any:
        return self.keys.public(self.key_algorithm, self.group.hex("publicKeyDer"))

    def refusals(self, test: Test) -> set[str]:
        """Expect false for a wrong signature; a malformed one may throw."""
        return {Refused.FALSE, "SignatureException"}

    def run(self, test: Test, keys: Keys) -> None:
        verify(self.jca_name, self._key, test.hex("msg"), test.hex("sig"))
