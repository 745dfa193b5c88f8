"""Plan the users of a twin from the entries of ``user list``, and from the users that its keys name."""

from __future__ import annotations

from collections.abc import Sequence

from bridge.engine import Role
from bridge.engine.model.users import FIRST_ADMIN, Actor, require_name
from bridge.spellings import member_of
from bridge.twin.differences import Differences
from bridge.twin.keys import PlannedKey
from bridge.twin.nodes import INCONSISTENT, Node
from bridge.twin.pages import users_of

_FIELDS = ("username", "role", "locked", "mfa", "quorum", "cluster-coverage", "key-coverage")

_FIXED_ROLES = {FIRST_ADMIN: Role.ADMIN, "app_user": None}
"""The users of every cluster. The second is the service's own, which every twin has."""


def planned_users(entries: Sequence[Node], keys: Sequence[PlannedKey], differences: Differences) -> list[Actor]:
    """Return the admins and crypto users of a list in its order, and then the others who own or share a key.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for a name that no HSM takes.
    """
    users: dict[Actor, None] = {}
    with_role = {_name(node) for node in entries if node.text("role")}
    for node in entries:
        name = _name(node)
        differences.add_unknown(node, _FIELDS)
        if name in with_role and not node.text("role"):
            continue

        role = _role(node, differences)
        _compare_state(node, differences)
        if role is not None:
            users[Actor(role, name)] = None

    if any(user.role is Role.ADMIN for user in users) and Actor(Role.ADMIN, FIRST_ADMIN) not in users:
        differences.add("the first admin exists, although the list has only others", FIRST_ADMIN)

    for each in keys:
        for node in users_of(each.node, "key-owners") + users_of(each.node, "shared-users"):
            differences.add_unknown(node, _FIELDS)
            user = Actor(Role.CRYPTO_USER, _name(node))
            if entries and user not in users:
                differences.add("crypto users exist who have keys, although the list of users lacks them", user.name)
            users[user] = None
    return list(users)


def _name(node: Node) -> str:
    name = node.text("username")
    if not name:
        raise node.error_at("The user has no 'username': keep that field of the output.")
    with node.locate_errors():
        return require_name(name)


def _role(node: Node, differences: Differences) -> Role | None:
    """Return the role with which the twin gets a user; None if it has the user anyway, or cannot have them."""
    name = node["username"]
    text = node.text("role")
    role = member_of(Role, text)

    if role is Role.UNACTIVATED_ADMIN:
        differences.add("the admin is activated", name)
    if role in (Role.ADMIN, Role.CRYPTO_USER):
        return role
    if role is not None:
        return None

    if not text and name in _FIXED_ROLES:
        return _FIXED_ROLES[name]
    if not text:
        differences.add("users are crypto users if their entry has no 'role'", name)
        return Role.CRYPTO_USER
    if text == INCONSISTENT:
        differences.add("users whose role is inconsistent between the HSMs are crypto users", name)
        return Role.CRYPTO_USER
    differences.add(f"users are left out because hsmbridge does not know the role {text!r}", name)
    return None


def _compare_state(node: Node, differences: Differences) -> None:
    """Note what would keep a test from logging in as the user, or needs a key that only the user has."""
    name = node["username"]
    if str(node.get("locked")).lower() in ("true", INCONSISTENT):
        differences.add("users are not locked", name)
    if node.get("mfa"):
        differences.add("users log in without MFA", name)
    if node.get("quorum"):
        differences.add("users have yet to register their keys for quorum", name)
    if node.get("cluster-coverage") == INCONSISTENT:
        differences.add("users whom only some HSMs have are on all", name)
