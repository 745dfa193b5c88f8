"""A cluster as production has it: type, mode, number of HSMs, users and keys."""

from __future__ import annotations

import logging
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Sequence
from contextlib import closing, nullcontext
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from bridge.cluster import Cluster, members
from bridge.engine import HsmError, ReturnCode, Role, policy
from bridge.engine.attributes import PUBLIC
from bridge.engine.audit import Event, Opcode
from bridge.engine.settings import PROFILES, HsmType, Mode
from bridge.engine.users import Actor, PasswordHasher, new_user, require_name
from bridge.production.twin_files import Node, answers
from bridge.production.twin_keys import Listed, Note, generated, listed, users_of
from bridge.quoting import message_line
from bridge.store.creating import create_home, staged_home

_log = logging.getLogger(__name__)

Progress = Callable[[str, int, int], None]
"""Takes what is being done, how many are done, and how many there are."""

_OF_CLUSTERS = (
    *("Mode", "HsmType", "Hsms", "ClusterId", "State", "StateMessage", "CreateTimestamp", "Certificates", "TagList"),
    *("BackupPolicy", "BackupRetentionPolicy", "SourceBackupId", "HsmTypeRollbackExpiration"),
    *("SecurityGroup", "SubnetMapping", "VpcId", "NetworkType"),
)
"""All fields, so that a misspelt mode does not give a twin that allows more than production."""


@dataclass(frozen=True)
class Plan:
    """What a new cluster is to have.

    Attributes:
        hsms: how many; None if nobody said.
        user: the crypto user to log in as by default, who owns the most keys; None if the files name none.
        notes: what cannot be the same as in the files.
    """

    hsm_type: HsmType
    mode: Mode
    hsms: int | None
    user: str | None = None
    users: Sequence[Actor] = ()
    keys: Sequence[Listed] = ()
    notes: Sequence[str] = ()


def plan_of(
    files: Iterable[Path | str] = (), *, hsm_type: str | None = None, mode: str | None = None, hsms: int | None = None
) -> Plan:
    """Read and check what a cluster is to have, and make nothing; the options count more than the files.

    Raises:
        HsmError: ``ARGUMENTS_BAD``, with the place of a mistake in a file.
    """
    found = [answer for file in files for answer in answers(Path(file))]
    differences = defaultdict[str, list[str]](list)

    def note(what: str, name: str) -> None:
        differences[what].append(repr(name))

    cluster = _cluster([answer for answer in found if "Clusters" in answer])
    said = [cluster.field(name, str) if cluster else "" for name in ("HsmType", "Mode")]
    if cluster and hsms is None:
        hsms = sum("DELETE" not in hsm.field("State", str) for hsm in cluster.field("Hsms", list)) or None
    with cluster.checking() if cluster else nullcontext():
        kind = _one_of(HsmType, hsm_type or said[0] or HsmType.HSM2M_MEDIUM)
        chosen = policy.mode_of(kind, _one_of(Mode, mode or said[1]) if mode or said[1] else None)
        if hsms is not None and not 1 <= hsms <= members.MAX_HSMS:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"A cluster has 1 to {members.MAX_HSMS} HSMs, not {hsms}.")
    keys = listed([answer for answer in found if "matched_keys" in answer], chosen, PROFILES[kind], note)
    users = _users([user for answer in found for user in answer.field("users", list)], keys, note)
    _require_labels(keys, "")
    owned = Counter(each.key.owner for each in keys if each.key.owner != "kmsuser")
    user = max((user.name for user in users if user.role is Role.CRYPTO_USER), key=owned.__getitem__, default=None)
    notes = [f"{what}: {', '.join(names[:5])}{' and more' * (len(names) > 5)}" for what, names in differences.items()]
    return Plan(kind, chosen, hsms, user, tuple(users), tuple(keys), tuple(notes))


def _one_of(names: Iterable[Any], text: str) -> Any:
    """Return a type, a mode or a role, as hsmbridge or AWS writes it."""
    for name in names:
        if name == text or name == text.strip().lower().replace("_", "-"):
            return name
    raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no {text!r}: choose {' or '.join(names)}.")


def _cluster(found: Sequence[Node]) -> Node | None:
    there = [each for answer in found for each in answer.field("Clusters", list) if each.get("State") != "DELETED"]
    if found and len(there) != 1:
        raise (there or found)[-1].mistake(
            f"The files describe {len(there)} clusters, and a twin is one: save what "
            "`aws cloudhsmv2 describe-clusters --filters clusterIds=ID` prints in the cluster's region."
        )
    return there[0].only(*_OF_CLUSTERS) if there else None


def _users(nodes: Sequence[Node], keys: Sequence[Listed], note: Note) -> dict[Actor, None]:
    """Return the users of a list in its order; without a list, those whom the keys name."""
    users: dict[Actor, None] = {}
    named = {name: node for each in keys for name, node in users_of(each.node).items()}
    for node in nodes or named.values():
        node.only("username", "role", "locked", "mfa", "quorum", "cluster-coverage", "key-coverage")
        name, role = node.field("username", str), node.field("role", str) or Role.CRYPTO_USER
        with node.checking():
            user = Actor(_one_of(Role, role), require_name(name))
        for differs, what in (
            (user.role is Role.UNACTIVATED_ADMIN, "the admin is activated"),
            (str(node.get("locked")).lower() == "true", "users are not locked"),
            (node.get("mfa"), "users log in without MFA"),
            (node.get("quorum"), "users have yet to register their keys for quorum"),
        ):
            if differs:
                note(what, name)
        if user.role in (Role.ADMIN, Role.CRYPTO_USER):
            users[user] = None
    for name, node in named.items():
        if Actor(Role.CRYPTO_USER, name) not in users:
            raise node.mistake(f"The list of users has no crypto user {name!r}: add that user, or list them again.")
    return users


def _require_labels(keys: Sequence[Listed], first_user: str) -> None:
    seen: dict[tuple[str, str], Node] = {}
    for node, key, _ in keys:
        if key.label and key.object_class is not PUBLIC:
            first = seen.setdefault((key.owner or first_user, key.label), node)
            if first is not node:
                raise node["attributes"].mistake(
                    f"The owner has another private or secret key with the label {key.label!r}, at "
                    f"{first['attributes'].place('label')}: change one of the labels.",
                    "label",
                )


def create(home: Path, plan: Plan, *, progress: Progress | None = None, **login: Any) -> None:
    """Create a home with all of a plan, or nothing.

    Args:
        login: ``admin_password``, ``user``, ``password``, ``passphrase`` and ``random_passwords``, as for
            :func:`create_home`, whose refusals it has too. The user is added if the plan has none of that name.
    """
    plain = not (plan.users or plan.keys or plan.notes or (plan.hsms or 1) > 1)
    with nullcontext(home) if plain else staged_home(home) as new:
        create_home(new, mode=plan.mode, hsm_type=plan.hsm_type, **login)
        if not plain:
            with closing(Cluster(new, lambda: login.get("passphrase"))) as cluster:
                fill(cluster, plan, login["admin_password"], login["password"], progress)
                grow(cluster, plan)


def grow(cluster: Cluster, plan: Plan) -> None:
    """Add the other HSMs of a plan to a cluster of one."""
    for _ in range(1, plan.hsms or 1):
        members.add(cluster)


def fill(
    cluster: Cluster, plan: Plan, admin_password: bytes, password: bytes, progress: Progress | None = None
) -> None:
    """Add the users and keys of a plan to an activated cluster, all or none, and log the plan's notes as warnings.

    Users who are there stay as they are. Keys without an owner go to the first crypto user.
    """
    hsm = cluster.first()
    there = {Actor(user.role, user.name): user for user in sorted(hsm.users(), key=lambda user: user.number)}
    first_user = next((user.name for user in (*there, *plan.users) if user.role is Role.CRYPTO_USER), "")
    if plan.keys and not first_user:
        raise plan.keys[0].node.mistake("The key needs an owner, and the cluster has no crypto user: create one.")
    _require_labels(plan.keys, first_user)
    new = [user for user in plan.users if user not in there]
    if len(there) + len(new) > hsm.profile.users:
        raise HsmError(ReturnCode.DEVICE_MEMORY, f"An {plan.hsm_type} has at most {hsm.profile.users:,} users.")
    with closing(PasswordHasher()) as hasher:
        users = [
            new_user(role, name, admin_password if role is Role.ADMIN else password, hasher=hasher)
            for role, name, _ in new
        ]
    keys = []
    for key in generated(plan.keys, hsm.now_ms()):
        owner = key.owner or first_user
        keys.append(replace(key, handle=hsm.next_handle(), owner=owner, shared_with=key.shared_with - {owner}))
        if progress:
            progress("Making keys", len(keys), len(plan.keys))
    with hsm.changing() as transaction:
        policy.require_room(keys, hsm.count, hsm.profile)
        for number, user in enumerate(users, 1 + max(user.number for user in there.values())):
            transaction.put(replace(user, number=number))
            opcode = Opcode.CREATE_CO if user.role is Role.ADMIN else Opcode.CREATE_USER
            transaction.audit(Event(opcode, hsm.now_us(), user=Actor(user.role, user.name)))
        for key in keys:
            policy.require_free_label(key, hsm.keys_with_label(key.label) if key.label else ())
            transaction.put(key)
            transaction.audit(Event(Opcode.CREATE_OBJECT, hsm.now_us(), key=key.handle))
    for note in plan.notes:
        _log.warning("In the twin, %s.", message_line(note))
