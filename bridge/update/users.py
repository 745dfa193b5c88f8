"""Add the users that a cluster lacks."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from bridge.cluster import Cluster
from bridge.engine import HsmError, ReturnCode, Role, Session
from bridge.engine.model.passwords import password_is_right
from bridge.engine.model.users import Actor
from bridge.engine.state.membership import Power
from bridge.twin.plan import Plan
from bridge.update.changes import Changes

PasswordOfRole = Callable[[Role], bytes]
"""Returns the password for a twin's new user without a line. As in a new twin, all of a role have the same."""


def missing_users(cluster: Cluster, plan: Plan, password_of: PasswordOfRole) -> dict[Actor, bytes]:
    """Return the users that any reachable HSM lacks, with their passwords.

    Raises:
        HsmError: ``DEVICE_MEMORY`` if they do not fit.
    """
    hsms = cluster.refreshed_hsms()
    missing = [user for user in plan.users if not all(hsm.has_user(user.role, user.name) for hsm in hsms)]

    first = cluster.first()
    count = len({*missing, *(Actor(user.role, user.name) for user in first.users())})
    if count > first.profile.users:
        raise HsmError(
            ReturnCode.DEVICE_MEMORY,
            f"An {plan.hsm_type} has at most {first.profile.users:,} users, and with the file's it would have "
            f"{count:,}: delete some with `hsmbridge user delete`. Nothing was changed.",
        )
    return {user: _own_password(user, plan) or password_of(user.role) for user in missing}


def _own_password(user: Actor, plan: Plan) -> bytes:
    return plan.passwords.get(user.name, "").encode() if user.role is Role.CRYPTO_USER else b""


def add_users(admin: Session, users: dict[Actor, bytes], changes: Changes) -> None:
    """Create users, as an admin would.

    Raises:
        HsmError: as :meth:`Session.create_user`, for example if that needs approvals.
    """
    for user, password in users.items():
        admin.create_user(user.role, user.name, password)
        changes.add("users", [user.name])


def compare_users(cluster: Cluster, plan: Plan, new: Sequence[Actor], changes: Changes) -> None:
    """Name the users who cannot log in with the file's password. No password counts as a failed login."""
    for name, password in plan.passwords.items():
        user = cluster.first().user(Role.CRYPTO_USER, name)
        remedy = f"As admin, run `hsmbridge user change-password --role crypto-user --username {name}`."
        if user.locked:
            changes.differs(f"The user {name!r} is locked.", remedy)
        elif Actor(user.role, name) not in new and not password_is_right(user.password, password.encode()):
            changes.differs(f"The user {name!r} has another password.", remedy)

    # As with AWS, an HSM does not get the users that it has missed.
    for hsm in cluster.all():
        lacks_user = not all(hsm.cached_user(user.role, user.name) for user in plan.users)
        if lacks_user and hsm.membership.power is not Power.REMOVED:
            changes.differs(
                f"The HSM {hsm.membership.identifier} cannot be reached, and lacks users.",
                "Start it with `hsmbridge cluster start-hsm`, or run `hsmbridge fault --clear`. Then update again.",
            )
