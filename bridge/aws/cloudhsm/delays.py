"""How long each state of a cluster, HSM or backup lasts."""

from typing import NamedTuple

DAY = 24 * 60 * 60.0
ROLLBACK_SECONDS = DAY  # after a change of the HSM type


class Delays(NamedTuple):
    """Seconds that each in-progress state lasts, as measured at AWS; for key stores, the documented maximum."""

    create_cluster: float = 60
    create_hsm: float = 342
    initialize: float = 180
    activate: float = 80
    delete_hsm: float = 120
    delete_cluster: float = 60
    back_up: float = 60
    modify_hsm: float = 1800
    connect_key_store: float = 1200


REALISTIC = Delays()
AT_ONCE = Delays(*(0 for _ in REALISTIC))  # each in-progress state still appears in one response
