"""Create a twin of a production cluster, with its type, mode, number of HSMs, users and keys."""

from __future__ import annotations

import logging
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from contextlib import closing, nullcontext
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from bridge.cluster import Cluster, hsm_lifecycle
from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.attribute_defaults_and_rules import PUBLIC
from bridge.engine.audit_records import Event, Opcode
from bridge.engine.hsm_types_and_modes import PROFILES, HsmType, Mode, mode_of
from bridge.engine.limits import MAX_HSMS
from bridge.engine.new_keys import require_free_label, require_room
from bridge.engine.passwords import PasswordHasher
from bridge.engine.users import Actor, new_user, require_name
from bridge.production.twin_cluster import Production, write_production
from bridge.quoting import message_line
from bridge.store.backup_file_format import Progress
from bridge.store.errors import translate_errors
from bridge.store.home_creation import create_home, staged_home
from bridge.twin.files import Node, read_outputs
from bridge.twin.keys import Note, PlannedKey, generate_keys, planned_keys, users_of

_log = logging.getLogger(__name__)

_CLUSTER_FIELDS = (
    *("Mode", "HsmType", "Hsms", "ClusterId", "State", "StateMessage", "CreateTimestamp", "Certificates", "TagList"),
    *("BackupPolicy", "BackupRetentionPolicy", "SourceBackupId", "HsmTypeRollbackExpiration"),
    *("SecurityGroup", "SubnetMapping", "VpcId", "NetworkType"),
)
"""All fields, so that a misspelt one cannot give a twin that allows more than production."""


@dataclass(frozen=True)
class Plan:
    """The description of a new cluster.

    Attributes:
        hsms: their number; None if it is not specified.
        user: the default login, the crypto user who owns the most keys; None if the files name none.
        notes: the differences from the files that cannot be avoided.
        production: the cluster that the files describe, whatever options override; None if they describe none.
    """

    hsm_type: HsmType
    mode: Mode
    hsms: int | None
    user: str | None = None
    users: Sequence[Actor] = ()
    keys: Sequence[PlannedKey] = ()
    notes: Sequence[str] = ()
    production: Production | None = None


def plan_of(
    files: Iterable[Path | str] = (), *, hsm_type: str | None = None, mode: str | None = None, hsms: int | None = None
) -> Plan:
    """Read and check a plan; options override the files. Raises ``ARGUMENTS_BAD`` with the place of a mistake."""
    found = [output for file in files for output in read_outputs(Path(file))]
    differences = defaultdict[str, list[str]](list)

    def note(difference: str, name: str) -> None:
        differences[difference].append(repr(name))

    cluster = _cluster([output for output in found if "Clusters" in output])
    production = _production(cluster) if cluster else None
    if production and hsms is None:
        hsms = production.hsms or None
    mode = mode or (cluster.field("Mode", str) if cluster else None)
    with cluster.locate_errors() if cluster else nullcontext():
        kind = _one_of(HsmType, hsm_type or (production.hsm_type if production else HsmType.HSM2M_MEDIUM))
        chosen_mode = mode_of(kind, _one_of(Mode, mode) if mode else None)
        if hsms is not None and not 1 <= hsms <= MAX_HSMS:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"A cluster has 1 to {MAX_HSMS} HSMs, not {hsms}.")
    keys = planned_keys([output for output in found if "matched_keys" in output], chosen_mode, PROFILES[kind], note)
    users = _users([user for output in found for user in output.field("users", list)], keys, note)
    _require_labels(keys, "")
    owned = Counter(each.key.owner for each in keys if each.key.owner != "kmsuser")
    user = max((user.name for user in users if user.role is Role.CRYPTO_USER), key=owned.__getitem__, default=None)
    notes = [
        f"{difference}: {', '.join(names[:5])}{' and more' * (len(names) > 5)}"
        for difference, names in differences.items()
    ]
    return Plan(kind, chosen_mode, hsms, user, tuple(users), tuple(keys), tuple(notes), production)


def _production(cluster: Node) -> Production:
    hsm_type = cluster.field("HsmType", str) or HsmType.HSM2M_MEDIUM
    mode = cluster.field("Mode", str)
    hsms = sum("DELETE" not in hsm.field("State", str) for hsm in cluster.field("Hsms", list))
    with cluster.locate_errors():
        kind = _one_of(HsmType, hsm_type)
        return Production(kind, _one_of(Mode, mode) if mode else mode_of(kind, None), hsms)


def _one_of(names: Iterable[Any], text: str) -> Any:
    """Parse a type, a mode or a role in hsmbridge's or AWS's spelling."""
    for name in names:
        if name == text or name == text.strip().lower().replace("_", "-"):
            return name
    raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no {text!r}: choose {' or '.join(names)}.")


def _cluster(found: Sequence[Node]) -> Node | None:
    existing = [each for output in found for each in output.field("Clusters", list) if each.get("State") != "DELETED"]
    if found and len(existing) != 1:
        raise (existing or found)[-1].error_at(
            f"The files describe {len(existing)} clusters, and a twin is one: save what "
            "`aws cloudhsmv2 describe-clusters --filters clusterIds=ID` prints in the cluster's region."
        )
    return existing[0].allow_only(*_CLUSTER_FIELDS) if existing else None


def _users(nodes: Sequence[Node], keys: Sequence[PlannedKey], note: Note) -> dict[Actor, None]:
    """Return the users of a list in its order; without a list, the users that the keys name."""
    users: dict[Actor, None] = {}
    named = {name: node for each in keys for name, node in users_of(each.node).items()}
    for node in nodes or named.values():
        node.allow_only("username", "role", "locked", "mfa", "quorum", "cluster-coverage", "key-coverage")
        name, role = node.field("username", str), node.field("role", str) or Role.CRYPTO_USER
        with node.locate_errors():
            user = Actor(_one_of(Role, role), require_name(name))
        for differs, difference in (
            (user.role is Role.UNACTIVATED_ADMIN, "the admin is activated"),
            (str(node.get("locked")).lower() == "true", "users are not locked"),
            (node.get("mfa"), "users log in without MFA"),
            (node.get("quorum"), "users have yet to register their keys for quorum"),
        ):
            if differs:
                note(difference, name)
        if user.role in (Role.ADMIN, Role.CRYPTO_USER):
            users[user] = None
    for name, node in named.items():
        if Actor(Role.CRYPTO_USER, name) not in users:
            raise node.error_at(f"The list of users has no crypto user {name!r}: add that user, or list them again.")
    return users


def _require_labels(keys: Sequence[PlannedKey], first_user: str) -> None:
    seen: dict[tuple[str, str], Node] = {}
    for node, key, _ in keys:
        if key.label and key.object_class is not PUBLIC:
            first = seen.setdefault((key.owner or first_user, key.label), node)
            if first is not node:
                raise node["attributes"].error_at(
                    f"The owner has another private or secret key with the label {key.label!r}, at "
                    f"{first['attributes'].place('label')}: change one of the labels.",
                    "label",
                )


def create(home: Path, plan: Plan, *, progress: Progress | None = None, **login: Any) -> None:
    """Create a home from a plan, completely or not at all.

    ``login`` has the user, passwords and passphrase for :func:`create_home`. The user is added if the plan lacks it.
    """
    plain = not (plan.users or plan.keys or plan.notes or plan.production or (plan.hsms or 1) > 1)
    with nullcontext(home) if plain else staged_home(home) as new:
        create_home(new, mode=plan.mode, hsm_type=plan.hsm_type, **login)
        if not plain:
            with closing(Cluster(new, lambda: login.get("passphrase"))) as cluster:
                fill(cluster, plan, login["admin_password"], login["password"], progress)
                grow(cluster, plan)


def grow(cluster: Cluster, plan: Plan) -> None:
    """Add the other HSMs of a plan to a cluster of one."""
    for _ in range(1, plan.hsms or 1):
        hsm_lifecycle.add(cluster)


def fill(
    cluster: Cluster, plan: Plan, admin_password: bytes, password: bytes, progress: Progress | None = None
) -> None:
    """Add the users and keys of a plan to an activated cluster, all or none, and log the plan's notes as warnings.

    Existing users stay as they are. Keys without an owner go to the first crypto user.
    """
    hsm = cluster.first()
    existing = {Actor(user.role, user.name): user for user in sorted(hsm.users(), key=lambda user: user.number)}
    first_user = next((user.name for user in (*existing, *plan.users) if user.role is Role.CRYPTO_USER), "")
    if plan.keys and not first_user:
        raise plan.keys[0].node.error_at("The key needs an owner, and the cluster has no crypto user: create one.")
    _require_labels(plan.keys, first_user)
    new = [user for user in plan.users if user not in existing]
    if len(existing) + len(new) > hsm.profile.users:
        raise HsmError(ReturnCode.DEVICE_MEMORY, f"An {plan.hsm_type} has at most {hsm.profile.users:,} users.")
    with closing(PasswordHasher()) as hasher:
        users = [
            new_user(role, name, admin_password if role is Role.ADMIN else password, hasher=hasher)
            for role, name, _ in new
        ]
    keys = []
    for key in generate_keys(plan.keys, hsm.now_ms()):
        owner = key.owner or first_user
        keys.append(replace(key, handle=hsm.next_handle(), owner=owner, shared_with=key.shared_with - {owner}))
        if progress:
            progress("Making keys", len(keys), len(plan.keys))
    with hsm.transaction() as transaction:
        require_room(keys, hsm.count, hsm.profile)
        for number, user in enumerate(users, 1 + max(user.number for user in existing.values())):
            transaction.put(replace(user, number=number))
            opcode = Opcode.CREATE_CO if user.role is Role.ADMIN else Opcode.CREATE_USER
            transaction.audit(Event(opcode, hsm.now_us(), user=Actor(user.role, user.name)))
        for key in keys:
            require_free_label(key, hsm.keys_with_label(key.label) if key.label else ())
            transaction.put(key)
            transaction.audit(Event(Opcode.CREATE_OBJECT, hsm.now_us(), key=key.handle))
    if plan.production:
        with translate_errors(cluster.home):
            write_production(cluster.home, plan.production)
    for note in plan.notes:
        _log.warning("In the twin, %s.", message_line(note))
