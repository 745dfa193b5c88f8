"""An HSM's record of the cluster that it belongs to."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

HANDLES_PER_HSM = 1 << 32
"""Each HSM of a cluster has its own range of handles, so that no handle means two keys."""


class Power(StrEnum):
    """Whether an HSM can be reached."""

    ON = "on"
    OFF = "off"
    REMOVED = "removed"  # from its cluster, permanently


@dataclass(frozen=True)
class Faults:
    """Faults that a test has ordered for an HSM.

    Attributes:
        order: changes with each order, which resets the counters.
        full: whether it has no room for token keys.
        slow: the delay of each operation, in milliseconds.
        limit: the most operations a second; 0 for no limit.
        real_limit: whether operations with private keys are limited to the real HSM's rate.
        fail: the operations that fail: :data:`ALL`, or the first word of their names, such as ``generate``.
        code: the name of the return code that they fail with.
        times: the number of such operations that the order covers; 0 for all.
        percent: the share of those that fail, chosen at random with ``seed``.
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
        number: unique in the cluster's history; new keys have handles from this times :data:`HANDLES_PER_HSM` on.
        identifier: such as ``hsm-lgavqitns2a``.
        clustered: whether the cluster has, or had, more than one HSM.
        revision: grows whenever an HSM of the cluster is added or removed, or its membership changes.
        last: the highest number that another HSM of the cluster ever had.
        limited_write: whether users, policies and token keys are frozen for a migration to another type (user guide,
            "hsm1-to-hsm2-migration").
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
