"""The pages of a cluster's users and keys, and the login to the cluster, with or without a second factor."""

from __future__ import annotations

import base64
import re
from collections.abc import Mapping, Sequence
from contextlib import closing
from typing import Any, NamedTuple
from urllib.parse import quote, urlencode

from starlette.responses import Response

from bridge.aws.console.backed_up_keys import backed_up_keys
from bridge.aws.console.page import Done, Form, Page, Visit
from bridge.aws.console.responses import redirect
from bridge.aws.console.sessions import Login
from bridge.aws.core.errors import AwsError
from bridge.aws.core.pagination import parse_token
from bridge.engine import Attribute, HsmError, KeyInfo, KeyType, ObjectClass, Role, Session, SessionRules
from bridge.engine.keys.attributes import number
from bridge.engine.keys.material import size_name
from bridge.engine.notations import attributes_json
from bridge.engine.operations.search import describe_keys
from bridge.text import base64_bytes

_PAGE_SIZE = 50
_REFERENCE = re.compile(r"(0x)?[0-9a-f]{1,16}", re.IGNORECASE)
_ROLES = {role.value: role for role in (Role.CRYPTO_USER, Role.ADMIN)}


class _KeyRow(NamedTuple):
    """A key as the pages name it."""

    handle: int
    reference: str
    label: str
    kind: str  # its type and size
    role: str  # such as "private key"
    owner: str
    shared: Sequence[str]
    can_leave: str  # whether and how it can leave the HSM


def _show(visit: Visit) -> Mapping[str, Any]:
    cluster = visit.describe()
    login = visit.login(cluster["ClusterId"])
    if login is None or login.role is None:
        digest = ""
        if login is not None:
            digest = base64.b64encode(login.digest).decode()
        return {"cluster": cluster, "login": None, "roles": _login_roles(visit, cluster["ClusterId"]), "digest": digest}

    content: dict[str, Any] = {"cluster": cluster, "login": login, "roles": list(_ROLES)}
    try:
        content["users"] = [user for user in login.hsm.users() if user.role in _ROLES.values()]
        content |= _keys_section(visit, login)
    except HsmError as error:
        # The user can still log out, and an admin manages users even if the keys fail the availability check.
        content["failure"] = error
    return content


def _keys_section(visit: Visit, login: Login) -> Mapping[str, Any]:
    """Return the template's variables for one page of the keys that a login sees."""
    label = visit.query.get("label", "")
    template = {}
    if label:
        template[Attribute.LABEL] = label
    handles = login.hsm.find(template)

    start = parse_token(visit.query.get("after", "")) or 0
    end = start + _PAGE_SIZE
    keys = describe_keys(login.hsm, handles[start:end])
    after = str(end) if end < len(handles) else None

    own = [key.handle for key in keys if login.role is Role.CRYPTO_USER and key.owner == login.name]
    return {
        "keys": [_key_row(key) for key in keys],
        "own": own,
        "copies": backed_up_keys(visit, login.cluster, own),
        "count": len(handles),
        "after": after,
        "label": label,
    }


def _login_roles(visit: Visit, cluster: str) -> Sequence[str]:
    """Return the roles that have users. A newly activated cluster has only its admin."""
    if not any(device.activated for device in visit.homes.devices(cluster)):
        return []

    with closing(visit.homes.open(cluster)) as opened:
        existing = {user.role for user in opened.open_session(SessionRules(internal=True)).users()}
    return [name for name, role in _ROLES.items() if role in existing]


def _key_row(key: KeyInfo) -> _KeyRow:
    attributes = key.attributes
    key_type = KeyType(number(attributes, Attribute.KEY_TYPE))
    key_class = ObjectClass(number(attributes, Attribute.CLASS))

    return _KeyRow(
        handle=key.handle,
        reference=f"0x{key.handle:016x}",
        label=str(attributes.get(Attribute.LABEL) or ""),
        kind=f"{key_type.name.replace('_', ' ')} {size_name(attributes)}",
        role=key_class.name.replace("_", " ").lower(),
        owner=key.owner,
        shared=sorted(key.shared_with),
        can_leave=_describe_extraction(key),
    )


def _describe_extraction(key: KeyInfo) -> str:
    """Say whether a key can leave the HSM, and on which conditions."""
    if number(key.attributes, Attribute.CLASS) == ObjectClass.PUBLIC_KEY:
        return "Yes: public"
    if not key.attributes.get(Attribute.EXTRACTABLE):
        return "No: not extractable"

    answer = "Yes: extractable"
    if key.attributes.get(Attribute.WRAP_WITH_TRUSTED):
        answer = "Only wrapped by a trusted key"
    if key.quorum.manage:
        answer += f", with {key.quorum.manage} approvals"
    return answer


def _show_key(visit: Visit) -> Mapping[str, Any] | Response:
    """Show a key as ``key list --verbose`` does. The HSM decides which keys and attributes the login sees."""
    cluster = visit.describe()
    reference = visit.path_params["key"]
    login = visit.login(cluster["ClusterId"])
    if login is None or login.role is None:
        return redirect(f"/{visit.region}/clusters/{cluster['ClusterId']}/users?{urlencode({'key': reference})}")

    found = describe_keys(login.hsm, [_handle(reference)])
    if not found:
        raise AwsError("NotFound", f"There is no key {reference} that {login.name} can see.", 404)

    key = found[0]
    return {
        "cluster": cluster,
        "key": _key_row(key),
        "quorum": key.quorum,
        "partial": bool(login.hsm.partial_keys([key.handle])),
        "attributes": attributes_json(key),
    }


def _handle(reference: str) -> int:
    if not _REFERENCE.fullmatch(reference):
        raise AwsError("ValidationException", f"{reference!r} is not a key reference.")
    return int(reference, 16)


def _selected_role(visit: Visit) -> Role:
    role = _ROLES.get(visit.field("role"))
    if role is None:
        raise AwsError("ValidationException", f"Choose a role: {' or '.join(_ROLES)}.")
    return role


def _log_in(visit: Visit) -> Done:
    cluster = visit.describe()["ClusterId"]
    signature = _signature(visit)
    if signature:
        login = _pending_login(visit, cluster)
    else:
        login = visit.connect(cluster)

    try:
        role = _selected_role(visit)
        login.hsm.login(role, visit.field("name"), visit.secret("password"), signature)
    except BaseException:
        if signature:
            _await_signature(visit, cluster, login)  # a digest is valid for one attempt
        else:
            login.cluster.close()
        raise

    if not signature:
        visit.log_out(cluster)
    visit.keep_login(cluster, login._replace(role=role, name=login.hsm.user_name, digest=b""))
    wanted = visit.query.get("key")  # whose page has asked for the login
    return Done("", f"/clusters/{cluster}/keys/{quote(wanted, safe='')}" if wanted else "")


def _signature(visit: Visit) -> bytes | None:
    try:
        return base64_bytes(visit.field("signature")) or None
    except ValueError as error:
        raise AwsError("ValidationException", f"The signature cannot be read: {error}.") from None


def _pending_login(visit: Visit, cluster: str) -> Login:
    """Return the unfinished login whose digest the second factor signed."""
    login = visit.login(cluster)
    if login is None or not login.digest:
        raise AwsError("ValidationException", "The signature is too old. Start the login with a second factor again.")
    return login


def _start_second_factor(visit: Visit) -> Done:
    cluster = visit.describe()["ClusterId"]
    login = visit.connect(cluster)
    visit.log_out(cluster)
    _await_signature(visit, cluster, login)
    return Done("")


def _await_signature(visit: Visit, cluster: str, login: Login) -> None:
    digest = login.hsm.mfa_token()
    visit.keep_login(cluster, login._replace(digest=digest))


def _log_out(visit: Visit) -> Done:
    visit.login(visit.path_params["cluster"])
    visit.log_out(visit.path_params["cluster"])
    return Done("You are logged out of the cluster.")


def _create_user(visit: Visit) -> Done:
    user = _hsm_session(visit).create_user(_selected_role(visit), visit.field("name"), visit.secret("password"))
    return Done(f"You created the {user.role.value} {user.name}.")


def _change_password(visit: Visit) -> Done:
    user = _hsm_session(visit).change_password(_selected_role(visit), visit.field("name"), visit.secret("password"))
    return Done(f"{user.name} has a new password.")


def _delete_user(visit: Visit) -> Done:
    user = _hsm_session(visit).delete_user(_selected_role(visit), visit.field("name"))
    return Done(f"The {user.role.value} {user.name} is deleted.")


def _delete_key(visit: Visit) -> Done:
    reference = visit.field("key")
    handle = _handle(reference)
    _hsm_session(visit).destroy(handle)
    return Done(f"The key {reference} is deleted.")


def _hsm_session(visit: Visit) -> Session:
    login = visit.login(visit.path_params["cluster"])
    if login is None or login.role is None:
        raise AwsError("ValidationException", "Your login to the cluster has ended: log in again.")
    return login.hsm


_FORMS: Mapping[str, Form] = {
    "log-in": _log_in,
    "second-factor": _start_second_factor,
    "log-out": _log_out,
    "create-user": _create_user,
    "change-password": _change_password,
    "delete-user": _delete_user,
    "delete-key": _delete_key,
}

PAGES = (
    Page("/clusters/{cluster}/users", "users.html", _show, _FORMS),
    Page("/clusters/{cluster}/keys/{key}", "hsm_key.html", _show_key),
)
