"""A cluster as production has it: type, mode, number of HSMs, users and keys."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import closing, nullcontext
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

from bridge.cluster import Cluster, members
from bridge.engine import HsmError, ReturnCode
from bridge.engine.policy import mode_of
from bridge.engine.settings import HsmType, Mode
from bridge.store import create_home
from bridge.store.creating import completing

_Name = TypeVar("_Name", HsmType, Mode)


@dataclass(frozen=True)
class Plan:
    """What a new cluster is to have.

    Attributes:
        hsms: how many; None if nobody said.
        user: the crypto user to log in as by default; None if the files name none.
    """

    hsm_type: HsmType
    mode: Mode
    hsms: int | None
    user: str | None = None


def plan_of(
    files: Iterable[Path | str] = (), *, hsm_type: str | None = None, mode: str | None = None, hsms: int | None = None
) -> Plan:
    """Read and check what a cluster is to have, and make nothing; the options count more than the files.

    Raises:
        HsmError: ``ARGUMENTS_BAD``.
    """
    for file in files:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{file}: this version reads no files for a twin.")
    if hsms is not None and not 1 <= hsms <= members.MOST_HSMS:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"A cluster has 1 to {members.MOST_HSMS} HSMs, not {hsms}.")
    kind = _one_of(HsmType, hsm_type or HsmType.HSM2M_MEDIUM)
    return Plan(kind, mode_of(kind, _one_of(Mode, mode) if mode else None), hsms)


def _one_of(kind: type[_Name], text: str) -> _Name:
    """Return a type or a mode, as hsmbridge or AWS writes it."""
    for member in kind:
        if member == text.strip().lower().replace("_", "-"):
            return member
    raise HsmError(ReturnCode.ARGUMENTS_BAD, f"No HSM is {text!r}: choose {' or '.join(kind)}.")


def create(
    home: Path,
    plan: Plan,
    *,
    admin_password: bytes,
    user: str,
    password: bytes,
    passphrase: str | None = None,
    random_passwords: bool = False,
) -> None:
    """Create a home with all of a plan, or nothing; arguments and refusals are those of :func:`create_home`."""
    plain = (plan.hsms or 1) == 1
    with nullcontext(home) if plain else completing(home) as new:
        create_home(
            new,
            admin_password=admin_password,
            user=user,
            password=password,
            passphrase=passphrase,
            mode=plan.mode,
            hsm_type=plan.hsm_type,
            random_passwords=random_passwords,
        )
        if not plain:
            with closing(Cluster(new, lambda: passphrase)) as cluster:
                for _ in range(1, plan.hsms or 1):
                    members.add(cluster)


def fill(cluster: Cluster, plan: Plan, admin_password: bytes, password: bytes) -> None:
    """Add the users and keys of a plan to an activated cluster; a plan without files has none."""
