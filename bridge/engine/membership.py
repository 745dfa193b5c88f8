"""An HSM's record of the cluster that it belongs to."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

HANDLES_PER_HSM = 1 << 32
"""Each HSM of a cluster gives out so many handles of its own, so that none of them means two keys."""


class Power(StrEnum):
    """Whether an HSM can be reached."""

    ON = "on"
    OFF = "off"
    REMOVED = "removed"
    """Its cluster goes on without it, for good."""


@dataclass(frozen=True)
class Faults:
    """Faults of an HSM that somebody ordered, for tests.

    Attributes:
        order: another number with each order, so that what was counted for the last one is forgotten.
        full: whether it has no room for token keys.
        slow: by how many milliseconds each operation takes longer.
        limit: how many operations a second are not too many; 0 for any number.
        real_limit: whether the HSM does as many operations with private keys as the real one of its type, and no more.
        fail: which operations fail: :data:`ALL`, or the first word of their names, such as ``generate``.
        code: the name of the return code that they fail with.
        times: how many operations of that kind the order is for; 0 for all to come.
        percent: how many in a hundred of those fail, chosen at random.
        seed: of that choice.
    """

    order: int = 0
    unreachable: bool = False
    full: bool = False
    slow: int = 0
    limit: int = 0
    real_limit: bool = False
    fail: str = ""
    code: str = "DEVICE_ERROR"
    times: int = 0
    percent: int = 100
    seed: int = 0


ALL = "all"
"""Operations of every kind."""

NO_FAULTS = Faults()


@dataclass(frozen=True)
class Membership:
    """The place of an HSM in its cluster.

    Attributes:
        number: of the HSM, which none of its cluster has or had; its new keys have handles from this many times
            :data:`HANDLES_PER_HSM` on.
        identifier: such as ``hsm-lgavqitns2a``.
        clustered: whether the cluster has, or had, more than one HSM.
        revision: grows whenever an HSM of the cluster comes, goes or changes in what is written here.
        last: the highest number that was given to another HSM of the cluster, also if that is gone.
        limited_write: whether users, policies and token keys stay as they are, because HSMs of another type are
            about to take over (user guide, "hsm1-to-hsm2-migration").
    """

    number: int = 0
    identifier: str = ""
    address: str = ""
    power: Power = Power.ON
    clustered: bool = False
    revision: int = 0
    last: int = 0
    faults: Faults = NO_FAULTS
    limited_write: bool = False

    @property
    def reachable(self) -> bool:
        """Whether programs reach the HSM."""
        return self.power is Power.ON and not self.faults.unreachable
