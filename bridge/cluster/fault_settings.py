"""Order, list and clear faults of HSMs, for tests."""

from __future__ import annotations

import secrets
from dataclasses import asdict
from typing import TypedDict, Unpack

from bridge.cluster import hsm_lifecycle
from bridge.cluster.cluster import Cluster
from bridge.cluster.key_sync import replace_tokens, synchronise
from bridge.engine import Hsm, HsmError, ReturnCode
from bridge.engine.state.membership import ALL, NO_FAULTS, Faults, Power

KINDS = (
    ALL,
    "login",
    "find",
    "generate",
    "import",
    "derive",
    "destroy",
    "sign",
    "verify",
    "encrypt",
    "decrypt",
    "wrap",
    "unwrap",
    "export",
    "random",
)
"""The values of :attr:`Faults.fail`."""

_FAIL_OPTIONS = ("code", "times", "percent", "seed")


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
    """Replace the faults of one HSM (by identifier, address or number) or of all; without faults, clear them.

    They apply to the next operation of every program.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for an unknown HSM, kind or code.
    """
    set_faults(cluster, _parse_order(faults), hsm)


def set_faults(cluster: Cluster, ordered: Faults, hsm: str = "") -> None:
    """Replace the faults as :func:`order` does."""
    with cluster.exclusive_access():
        existing = hsm_lifecycle.existing_hsms(cluster)
        selected = _select_hsms(cluster, hsm)

        # Copy keys first: programs will look for them on an HSM that was unreachable.
        synchronise([each for each in existing if each.membership.power is Power.ON])
        for each in existing:
            replace_tokens(each, cluster.reachable_hsms())

        hsm_lifecycle.update_membership(selected, faults=ordered)
        hsm_lifecycle.update_membership(each for each in existing if each not in selected)

        # An HSM that was full accepts keys only now.
        synchronise(cluster.reachable_hsms())


def _parse_order(options: Order) -> Faults:
    if options.pop("busy", False):
        options = {"fail": ALL, "code": ReturnCode.DEVICE_BUSY.name, **options}
    if not options:
        return NO_FAULTS
    if "code" in options:
        # AWS's documents and PKCS#11 write the codes with this prefix.
        options = {**options, "code": options["code"].upper().removeprefix("CKR_")}

    faults = Faults(secrets.randbits(63), **options)  # type: ignore[misc] # busy is gone
    wants_failures = bool(faults.fail) or any(name in options for name in _FAIL_OPTIONS)
    if wants_failures and faults.fail not in KINDS:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"Say which operations fail: {', '.join(KINDS)}.")
    if faults.code not in ReturnCode.__members__:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"There is no return code {faults.code!r}; one is {ReturnCode.DEVICE_ERROR.name}.",
        )
    return faults


def current_faults(cluster: Cluster, hsm: str = "") -> dict[str, dict[str, object]]:
    """Return the faults of each HSM that has any, by identifier."""
    by_hsm = {}
    for each in _select_hsms(cluster, hsm):
        membership = each.membership
        if faults := describe_faults(membership.faults):
            by_hsm[membership.identifier] = {"address": membership.address, **faults}
    return by_hsm


def describe_faults(faults: Faults) -> dict[str, object]:
    """Return faults by the option names of ``hsmbridge fault``."""
    defaults = asdict(NO_FAULTS)
    options = asdict(faults)
    del options["order"]
    return {name.replace("_", "-"): value for name, value in options.items() if value != defaults[name]}


def _select_hsms(cluster: Cluster, hsm: str) -> list[Hsm]:
    if hsm:
        return [hsm_lifecycle.find(cluster, hsm)]
    return hsm_lifecycle.existing_hsms(cluster)
