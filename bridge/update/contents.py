"""Add the users, keys and certificates that a cluster lacks.

Each step looks at what exists, and each change is one transaction or one renamed file. So a second update does nothing,
and it completes a killed one. All refusals come before the first change.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from bridge.cluster import Cluster
from bridge.cluster.key_sync import synchronise
from bridge.engine import Hsm, HsmError, ReturnCode, Role, Session
from bridge.engine.model.users import Actor
from bridge.engine.operations.new_keys import require_room
from bridge.production.twin_cluster import add_keys
from bridge.store.backup import Progress
from bridge.store.disk.errors import translate_errors
from bridge.twin.creation import new_keys, put_objects
from bridge.twin.keys import PlannedKey
from bridge.twin.plan import Plan
from bridge.update.certificates import chains_in_storage, missing_in_storage, with_chains
from bridge.update.changes import Changes
from bridge.update.files import HomeFiles
from bridge.update.keys import matched_keys
from bridge.update.users import PasswordOfRole, add_users, compare_users, missing_users


class Access(NamedTuple):
    """What an update needs beside the file.

    Attributes:
        admin: a session in which an admin is logged in.
        user: the crypto user for the keys that name no owner.
        store_passwords: for the stores that the file's passwords do not open.
    """

    admin: Session
    user: str
    password_of: PasswordOfRole
    store_passwords: Sequence[str]


def add_contents(cluster: Cluster, plan: Plan, access: Access, progress: Progress, changes: Changes) -> None:
    """Add what a cluster and its files lack of a plan. The caller keeps other writers from those files.

    Raises:
        HsmError: if a file does not open, the HSM has no room, or it takes no changes.
    """
    with translate_errors(cluster.home):
        files = HomeFiles(cluster.home, plan, access.store_passwords, changes)
    users = missing_users(cluster, plan, access.password_of)

    hsm = cluster.first()
    hsm.require_writable()
    matched = matched_keys(_with_owners(hsm, plan, access.user), hsm.all(), changes)
    present = [each for each in matched if each.key.handle]
    missing = [each for each in matched if not each.key.handle]
    require_room([each.key for each in missing], hsm.count, hsm.profile)

    made = new_keys(hsm, missing, access.user, progress)
    keys = [*present, *(replace(each, key=key) for each, key in zip(missing, made, strict=True))]
    if files.keystores:  # otherwise no pair has a certificate
        first, *further = files.keystores.values()
        others = [*(each.chains for each in further), chains_in_storage(hsm)]
        keys = with_chains(keys, first, others, plan.properties, changes)
    certificates = missing_in_storage(hsm, keys, plan.properties, changes)

    add_users(access.admin, users, changes)
    with cluster.lock:
        synchronise(cluster.refreshed_hsms())  # an HSM takes no key of a user whom it has missed
    compare_users(cluster, plan, list(users), changes)
    if made or certificates:
        with put_objects(hsm, made, certificates):
            changes.add("keys", [key.label for key in made])
            changes.add("certificates", [each.label or "(an issuer without a label)" for each in certificates])

    with translate_errors(cluster.home):
        files.add(keys)
        if plan.is_twin:
            add_keys(cluster.home, [each.key.handle for each in keys])


def _with_owners(hsm: Hsm, plan: Plan, user: str) -> list[PlannedKey]:
    """Return the plan's keys with the owners and shares that they get."""
    exists = hsm.has_user(Role.CRYPTO_USER, user) or Actor(Role.CRYPTO_USER, user) in plan.users
    if not exists and not all(each.key.owner for each in plan.keys):
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"The keys that name no owner would belong to {user!r}, but the cluster has no such crypto user. "
            "Name one in HSM_USER, or add a line user.NAME. Nothing was changed.",
        )
    return [each.with_owner(user) for each in plan.keys]
