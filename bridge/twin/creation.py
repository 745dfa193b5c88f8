"""Create a cluster from a plan, with the users and keys of a twin."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.hsm import Hsm
from bridge.engine.model.audit import Event, Opcode
from bridge.engine.model.objects import Certificate, HsmObject
from bridge.engine.model.passwords import PasswordHasher
from bridge.engine.model.profiles import PROFILES
from bridge.engine.model.users import FIRST_ADMIN, Actor, User, new_user
from bridge.engine.operations.new_keys import require_room
from bridge.engine.state.storage import Transaction
from bridge.production.twin_cluster import add_keys, write_production
from bridge.properties.switches import client_switches
from bridge.store.backup import Progress
from bridge.store.disk.errors import translate_errors
from bridge.store.home.creation import create_home, staged_home
from bridge.store.home.probed_findings import write_probed
from bridge.system import real_time
from bridge.twin.certificates import stored_certificates
from bridge.twin.home_files import write_home_files
from bridge.twin.issuing import with_issued_certificates
from bridge.twin.keys import PlannedKey, keys_with_values
from bridge.twin.plan import Plan
from bridge.twin.summary import log_line

_PROGRESS_SECONDS = 10


def create(home: Path, plan: Plan, *, progress: Progress | None = None, **login: Any) -> None:
    """Create a home from a plan, completely or not at all.

    Args:
        progress: None logs long work instead.
        login: the user, passwords and passphrase for :func:`create_home`. The user is added if the plan lacks it.

    Raises:
        HsmError: ``DEVICE_MEMORY`` if the users do not fit into an HSM; see also :func:`create_home`.
    """
    if _is_plain(plan):
        create_home(home, mode=plan.mode, hsm_type=plan.hsm_type, **login)
        return

    with staged_cluster(home, plan, progress=progress, **login):
        pass


@contextmanager
def staged_cluster(home: Path, plan: Plan, *, progress: Progress | None = None, **login: Any) -> Iterator[Path]:
    """Yield the temporary path of a home as :func:`create` makes it; move it to ``home`` unless the block raises."""
    require_room_for_users(plan, login["user"])
    with staged_home(home) as new:
        create_home(new, mode=plan.mode, hsm_type=plan.hsm_type, **login)
        if not _is_plain(plan):
            with closing(Cluster(new, lambda: login.get("passphrase"))) as cluster:
                fill(cluster, plan, login["admin_password"], login["password"], progress)
                grow(cluster, plan)
        yield new


def _is_plain(plan: Plan) -> bool:
    """Return whether a plan asks for no more than one HSM with its first users."""
    return not (plan.is_twin or plan.users or plan.properties.lines) and (plan.hsms or 1) == 1


def require_room_for_users(plan: Plan, user: str) -> None:
    """Check that an HSM holds a plan's users beside its first ones, of whom ``user`` is one.

    Raises:
        HsmError: ``DEVICE_MEMORY`` if they are too many.
    """
    appliance_users = 1
    users = {*plan.users, Actor(Role.ADMIN, FIRST_ADMIN), Actor(Role.CRYPTO_USER, user.lower())}
    count = len(users) + appliance_users

    limit = PROFILES[plan.hsm_type].users
    if count > limit:
        raise HsmError(
            ReturnCode.DEVICE_MEMORY,
            f"An {plan.hsm_type} has at most {limit:,} users. "
            f"With {FIRST_ADMIN!r}, {user!r} and the service's own user, the twin would have {count:,}: "
            "take some out of the files, or choose another type.",
        )


def grow(cluster: Cluster, plan: Plan) -> None:
    """Add the other HSMs of a plan to a cluster of one."""
    for _ in range(1, plan.hsms or 1):
        hsm_lifecycle.add(cluster)


def fill(
    cluster: Cluster, plan: Plan, admin_password: bytes, password: bytes, progress: Progress | None = None
) -> None:
    """Add the users and keys of a plan to a new cluster, all or none.

    The cluster has its first admin, and one crypto user, who gets the keys without an owner. Check the plan with
    :func:`require_room_for_users` first. Without ``progress``, long work is logged.
    """
    hsm = cluster.first()
    existing = {Actor(user.role, user.name): user for user in hsm.users()}
    (first_user,) = (user.name for user in existing if user.role is Role.CRYPTO_USER)

    users = _numbered_users(plan, existing, {Role.ADMIN: admin_password, Role.CRYPTO_USER: password})
    keys = new_keys(hsm, plan.keys, first_user, progress or _logged_progress())
    certified = with_issued_certificates(plan.keys, keys, plan.properties)

    with put_objects(hsm, keys, stored_certificates(certified, plan.hsm_type)) as transaction:
        for user in users:
            transaction.put(user)
            actor = Actor(user.role, user.name)
            if actor not in existing:
                opcode = Opcode.CREATE_CO if user.role is Role.ADMIN else Opcode.CREATE_USER
                transaction.audit(Event(opcode, hsm.now_us(), user=actor))

    # These are for the clients that bring no switches of their own.
    if plan.properties.jce:
        hsm.configure(**client_switches(plan.properties.jce)._asdict())

    with translate_errors(cluster.home):
        if plan.is_twin:
            add_keys(cluster.home, [key.handle for key in keys])
        if plan.production:
            write_production(cluster.home, plan.production)
        if plan.probed.refused:
            write_probed(cluster.home, plan.probed.refused)
        write_home_files(cluster.home, plan, certified)


def _numbered_users(plan: Plan, existing: dict[Actor, User], passwords: dict[Role, bytes]) -> list[User]:
    """Return a plan's users but the first admin, with numbers that make `user list` print them in the plan's order."""
    planned = [actor for actor in plan.users if actor != Actor(Role.ADMIN, FIRST_ADMIN)]
    last = max(user.number for actor, user in existing.items() if actor not in planned)

    users = []
    with closing(PasswordHasher()) as hasher:
        for number, actor in enumerate(planned, last + 1):
            password = passwords[actor.role]
            if actor.role is Role.CRYPTO_USER and actor.name in plan.passwords:
                password = plan.passwords[actor.name].encode()
            user = existing.get(actor) or new_user(actor.role, actor.name, password, hasher=hasher)
            users.append(replace(user, number=number))
    return users


def new_keys(hsm: Hsm, planned: Sequence[PlannedKey], first_user: str, progress: Progress) -> list[HsmObject]:
    """Return planned keys with their values and handles. Those without an owner belong to ``first_user``."""
    keys = []
    for key in keys_with_values([each.with_owner(first_user) for each in planned], hsm.now_ms()):
        keys.append(replace(key, handle=hsm.next_handle()))
        progress("Making keys", len(keys), len(planned))
    return keys


@contextmanager
def put_objects(hsm: Hsm, keys: Sequence[HsmObject], certificates: Sequence[Certificate]) -> Iterator[Transaction]:
    """Store new keys and certificates in one transaction, after what the block puts into it.

    Raises:
        HsmError: ``DEVICE_MEMORY`` if the keys do not fit.
    """
    with_handles = [replace(each, handle=hsm.next_handle()) for each in certificates]
    objects: list[HsmObject | Certificate] = [*keys, *with_handles]
    with hsm.transaction() as transaction:
        require_room(keys, hsm.count, hsm.profile)
        yield transaction

        for each in objects:
            transaction.put(each)
            transaction.audit(Event(Opcode.CREATE_OBJECT, hsm.now_us(), key=each.handle))


def _logged_progress() -> Progress:
    """Return progress for the logs of containers and builds, which cannot overwrite a line."""
    due = real_time.monotonic() + _PROGRESS_SECONDS

    def log(task: str, done: int, total: int) -> None:
        nonlocal due
        if real_time.monotonic() >= due:
            due = real_time.monotonic() + _PROGRESS_SECONDS
            log_line(f"{task}: {done:,} of {total:,}.")

    return log
