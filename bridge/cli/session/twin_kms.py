"""Give the KMS keys of a twin from ``init`` or ``cluster create`` to the home's ``hsmbridge aws``."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

from bridge.aws.cloudhsm import CloudHsm, Homes
from bridge.aws.core.clock import Clock
from bridge.aws.iam.credentials_file import first_place
from bridge.aws.kms.twin_keys import add_twin_keys
from bridge.aws.state import open_state
from bridge.twin.plan import Plan


def add_kms_keys(home: Path, plan: Plan, passphrase: str | None) -> list[str]:
    """Add the keys to the state of AWS's API in a default home, and return the new ones. No server need run."""
    with closing(open_state(home)) as records:
        clusters = CloudHsm(records, Homes(home, lambda: passphrase), first_place(records))
        return add_twin_keys(clusters, Clock(records).now(), plan.kms_keys)
