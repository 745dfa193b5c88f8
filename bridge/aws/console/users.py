"""The page of a cluster's users and keys, and the login to the cluster, with a second factor for those who have one."""

from __future__ import annotations

import base64
from collections.abc import Mapping, Sequence
from contextlib import closing
from typing import Any

from bridge.aws.console.page import Done, Form, Page, Visit
from bridge.aws.console.sessions import Login
from bridge.aws.errors import AwsError
from bridge.aws.pagination import number_in
from bridge.engine import Attribute, KeyInfo, KeyType, ObjectClass, Role
from bridge.engine.attributes import number
from bridge.engine.key_material import size_name
from bridge.engine.key_search import describe_keys
from bridge.text import base64_bytes

_PAGE = 50
_ROLES = {role.value: role for role in (Role.CRYPTO_USER, Role.ADMIN)}


def _show(visit: Visit) -> Mapping[str, Any]:
    cluster = visit.described()
    login = visit.login(cluster["ClusterId"])
    if login is None or login.role is None:
        digest = base64.b64encode(login.digest).decode() if login else ""
        return {"cluster": cluster, "login": None, "roles": _roles_at(visit, cluster["ClusterId"]), "digest": digest}
    wanted, first = visit.query.get("label", ""), number_in(visit.query.get("after", "")) or 0
    handles = login.hsm.find({Attribute.LABEL: wanted} if wanted else {})
    keys = [_shown(key) for key in describe_keys(login.hsm, handles[first : first + _PAGE])]
    after = str(first + _PAGE) if first + _PAGE < len(handles) else None
    people = [user for user in login.hsm.users() if user.role in _ROLES.values()]
    return {
        "cluster": cluster,
        "login": login,
        "roles": list(_ROLES),
        "users": people,
        "keys": keys,
        "count": len(handles),
        "after": after,
        "label": wanted,
    }


def _roles_at(visit: Visit, cluster: str) -> Sequence[str]:
    """Return the roles in which somebody can log in: after the activation of a cluster there is only its admin."""
    if not any(device.activated for device in visit.homes.devices(cluster)):
        return []
    with closing(visit.homes.open(cluster)) as opened:
        there = {user.role for user in opened.open_session().users()}
    return [name for name, role in _ROLES.items() if role in there]


def _shown(key: KeyInfo) -> Mapping[str, Any]:
    """Return what a row says of a key."""
    attributes = key.attributes
    names = KeyType(number(attributes, Attribute.KEY_TYPE)), ObjectClass(number(attributes, Attribute.CLASS))
    kind, role = (name.name.replace("_", " ") for name in names)
    return {
        "reference": f"0x{key.handle:016x}",
        "label": attributes.get(Attribute.LABEL) or "",
        "kind": f"{kind} {size_name(attributes)}",
        "role": role.lower(),
        "owner": key.owner,
        "shared": sorted(key.shared_with),
    }


def _role_in(visit: Visit) -> Role:
    """Return the role that somebody chose."""
    role = _ROLES.get(visit.field("role"))
    if role is None:
        raise AwsError("ValidationException", f"Choose a role: {' or '.join(_ROLES)}.")
    return role


def _log_in(visit: Visit) -> Done:
    cluster, signature = visit.described()["ClusterId"], _signature(visit)
    login = _begun(visit, cluster) if signature else visit.connect(cluster)
    try:
        role = _role_in(visit)
        login.hsm.login(role, visit.field("name"), visit.secret("password"), signature)
    except BaseException:
        if signature:
            _await_factor(visit, cluster, login)  # the digest was good for one try
        else:
            login.cluster.close()
        raise
    if not signature:
        visit.session.log_out(cluster)
    visit.session.logins[cluster] = login._replace(role=role, name=login.hsm.user_name, digest=b"")
    return Done("")


def _signature(visit: Visit) -> bytes | None:
    """Return the second factor's signature; None if there is none."""
    try:
        return base64_bytes(visit.field("signature")) or None
    except ValueError as error:
        raise AwsError("ValidationException", f"The signature cannot be read: {error}.") from None


def _begun(visit: Visit, cluster: str) -> Login:
    """Return the login for which a second factor has signed."""
    login = visit.login(cluster)
    if login is None or not login.digest:
        raise AwsError("ValidationException", "This was signed too long ago: begin with the second factor once more.")
    return login


def _ask_second_factor(visit: Visit) -> Done:
    cluster = visit.described()["ClusterId"]
    login = visit.connect(cluster)
    visit.session.log_out(cluster)
    _await_factor(visit, cluster, login)
    return Done("")


def _await_factor(visit: Visit, cluster: str, login: Login) -> None:
    visit.session.logins[cluster] = login._replace(digest=login.hsm.mfa_token())


def _log_out(visit: Visit) -> Done:
    visit.login(visit.names["cluster"])
    visit.session.log_out(visit.names["cluster"])
    return Done("You are logged out of the cluster.")


def _create(visit: Visit) -> Done:
    made = _login(visit).hsm.create_user(_role_in(visit), visit.field("name"), visit.secret("password"))
    return Done(f"The {made.role.value} {made.name} is there.")


def _change(visit: Visit) -> Done:
    changed = _login(visit).hsm.change_password(_role_in(visit), visit.field("name"), visit.secret("password"))
    return Done(f"{changed.name} has a new password.")


def _delete(visit: Visit) -> Done:
    gone = _login(visit).hsm.delete_user(_role_in(visit), visit.field("name"))
    return Done(f"The {gone.role.value} {gone.name} is deleted.")


def _delete_key(visit: Visit) -> Done:
    reference = visit.field("key")
    try:
        handle = int(reference, 16)
    except ValueError:
        raise AwsError("ValidationException", f"{reference!r} is no key reference.") from None
    _login(visit).hsm.destroy(handle)
    return Done(f"The key {reference} is deleted.")


def _login(visit: Visit) -> Login:
    login = visit.login(visit.names["cluster"])
    if login is None or login.role is None:
        raise AwsError("ValidationException", "Your login to the cluster has ended: log in again.")
    return login


_FORMS: Mapping[str, Form] = {
    "log-in": _log_in,
    "second-factor": _ask_second_factor,
    "log-out": _log_out,
    "create-user": _create,
    "change-password": _change,
    "delete-user": _delete,
    "delete-key": _delete_key,
}

PAGES = (Page("/clusters/{cluster}/users", "users.html", _show, _FORMS),)
