"""Order faults of HSMs, for tests."""

from __future__ import annotations

import secrets
from dataclasses import asdict
from typing import TypedDict, Unpack

from bridge.cluster import members
from bridge.cluster.cluster import Cluster
from bridge.cluster.fault_injection import operations_since_order
from bridge.cluster.key_sync import replace_tokens, synchronise
from bridge.engine import Hsm, HsmError, ReturnCode
from bridge.engine.membership import ALL, NO_FAULTS, Faults, Power

KINDS = (
    *(ALL, "login", "find", "generate", "import", "derive", "destroy"),
    *("sign", "verify", "encrypt", "decrypt", "wrap", "unwrap", "export", "random"),
)
"""Kinds of operations, as :attr:`Faults.fail` names them."""

_OF_FAILURES = ("code", "times", "percent", "seed")


class Order(TypedDict, total=False):
    """An order of faults: the fields of :class:`Faults`, and ``busy`` for failing with ``DEVICE_BUSY``."""

    unreachable: bool
    full: bool
    busy: bool
    slow: int
    limit: int
    real_limit: bool
    fail: str
    code: str
    times: int
    percent: int
    seed: int


def order(cluster: Cluster, hsm: str = "", **faults: Unpack[Order]) -> None:
    """Order faults, which all programs meet with their next operation; without any, end those that there are.

    They replace the earlier faults of the HSM with that identifier, address or number; of all if ``hsm`` is empty.
    Raises ``ARGUMENTS_BAD`` for an unknown HSM, kind or code, and as :class:`bridge.engine.storage.Storage`.
    """
    ordered = _faults(faults)
    with cluster.exclusive_access():
        there, chosen = members.existing_hsms(cluster), _chosen(cluster, hsm)
        # Before programs look for keys on an HSM that could not be reached.
        synchronise([each for each in there if each.membership.power is Power.ON])
        for each in there:
            replace_tokens(each, cluster.reachable_hsms())
        members.update_membership(chosen, faults=ordered)
        members.update_membership(each for each in there if each not in chosen)
        # An HSM that was full takes them only now.
        synchronise(cluster.reachable_hsms())


def _faults(given: Order) -> Faults:
    if given.pop("busy", False):
        given = {"fail": ALL, "code": ReturnCode.DEVICE_BUSY.name, **given}
    if not given:
        return NO_FAULTS
    faults = Faults(secrets.randbits(63), **given)  # type: ignore[misc] # busy is gone
    if faults.fail not in KINDS and (faults.fail or any(name in given for name in _OF_FAILURES)):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"Say which operations fail: {', '.join(KINDS)}.")
    if faults.code not in ReturnCode.__members__:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"There is no return code {faults.code!r}; one is {ReturnCode.DEVICE_ERROR.name}.",
        )
    return faults


def current_faults(cluster: Cluster, hsm: str = "") -> dict[str, dict[str, object]]:
    """Return what is ordered for the HSMs that have faults, by identifier; see :func:`order` for the arguments."""
    return {
        each.membership.identifier: {"address": each.membership.address, **faults}
        for each in _chosen(cluster, hsm)
        if (faults := describe_faults(each.membership.faults))
    }


def count_operations(cluster: Cluster) -> int:
    """Return how many operations of the kind that is ordered to fail there were since, at the HSM that had most."""
    return max((operations_since_order(hsm, cluster.home) for hsm in members.existing_hsms(cluster)), default=0)


def describe_faults(faults: Faults) -> dict[str, object]:
    """Return what is ordered, by the names of the options of ``hsmbridge fault``."""
    usual, given = asdict(NO_FAULTS), asdict(faults)
    del given["order"]
    return {name.replace("_", "-"): value for name, value in given.items() if value != usual[name]}


def _chosen(cluster: Cluster, hsm: str) -> list[Hsm]:
    return [members.find(cluster, hsm)] if hsm else members.existing_hsms(cluster)
