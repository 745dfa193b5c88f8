"""Plan a new cluster from options and ``hsmbridge.properties``, and for a twin from its files."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from functools import partial
from pathlib import Path
from typing import Any

from bridge.engine import HsmError, ReturnCode, Role
from bridge.engine.limits import MAX_HSMS
from bridge.engine.model.profiles import PROFILES, HsmType, Mode, mode_of
from bridge.engine.model.users import Actor
from bridge.engine.operations.new_keys import require_kind
from bridge.importing.certificates import Certificate
from bridge.production.twin_cluster import Production
from bridge.properties.limits import require_room_for_lines
from bridge.properties.places import require_twin
from bridge.properties.settings import NO_PROPERTIES, Properties
from bridge.spellings import member_of
from bridge.twin.certificates import note_missing_certificates, with_ids
from bridge.twin.cluster import Description, described_cluster
from bridge.twin.declared import refusals_of_short_secrets, require_users, with_declared
from bridge.twin.differences import Differences
from bridge.twin.files import read_outputs
from bridge.twin.imports import passwords_of, read_imports
from bridge.twin.key_files import given_keys
from bridge.twin.keys import PlannedKey, is_possible, planned_keys, possible_keys, require_room_for_keys
from bridge.twin.keystores import require_pairs_of_keystores
from bridge.twin.kms import PlannedKmsKey, planned_kms_keys
from bridge.twin.material import entries_for, with_material, without_listed
from bridge.twin.outputs import Outputs, give_owners
from bridge.twin.pages import listed_keys
from bridge.twin.pairs import with_pairs
from bridge.twin.probe_results import NOT_PROBED, Probed, probed_by
from bridge.twin.users import planned_users

_NO_MODE = "The files do not give the mode, which older AWS CLIs leave out: use a newer one, or `--mode`"


@dataclass(frozen=True)
class Plan:
    """The description of a new cluster.

    Attributes:
        hsms: their number; None if it is not specified.
        user: the default login: that of the properties, or else the crypto user who owns the most keys, or None.
        passwords: those of the crypto users who have their own.
        trusted: by alias, the imported certificates that belong to no key.
        kms_keys: those for AWS's API, which are not in the cluster.
        notes: sentences on what the cluster cannot copy from the files.
        refusals: of the lines that no new HSM follows; only :func:`plan_as_read` returns any.
        production: the cluster that the files describe, whatever options override; None if they describe none.
        probed: what the probe has measured on that cluster.
        is_twin: whether it was made from files.
        is_mode_assumed: whether the files describe a cluster without its mode, and no option gives that.
    """

    hsm_type: HsmType
    mode: Mode
    hsms: int | None
    user: str | None = None
    users: Sequence[Actor] = ()
    keys: Sequence[PlannedKey] = ()
    passwords: Mapping[str, str] = field(default_factory=dict, repr=False)
    trusted: Mapping[str, Certificate] = field(default_factory=dict)
    kms_keys: Sequence[PlannedKmsKey] = ()
    notes: Sequence[str] = ()
    refusals: Sequence[HsmError] = ()
    production: Production | None = None
    probed: Probed = NOT_PROBED
    is_twin: bool = False
    is_mode_assumed: bool = False
    properties: Properties = NO_PROPERTIES


def plan_of(files: Iterable[Path | str] = (), *, properties: Properties = NO_PROPERTIES, **options: Any) -> Plan:
    """Return the plan for a new cluster, or for what a cluster lacks. See :func:`plan_as_read` for the options.

    Raises:
        HsmError: as :func:`plan_as_read`, and ``ARGUMENTS_BAD`` for a line that may be meant otherwise.
    """
    properties.require_one_meaning()
    plan = plan_as_read(files, properties=properties, **options)
    require_no_refusal(plan)
    return plan


def require_no_refusal(plan: Plan) -> None:
    """Refuse a plan that only an existing cluster may have."""
    plan.properties.require_one_meaning()
    if plan.refusals:
        raise plan.refusals[0]


def plan_as_read(
    files: Iterable[Path | str] = (),
    *,
    hsm_type: str | None = None,
    mode: str | None = None,
    hsms: int | None = None,
    properties: Properties = NO_PROPERTIES,
) -> Plan:
    """Read and check a plan. Options that are not None override the properties, and those the twin's files.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` for a wrong option, or with the place of a mistake in a file. ``PIN_INCORRECT`` or
            ``DATA_INVALID`` for a key file that does not open.
    """
    wanted_type = _option(HsmType, hsm_type) or properties.hsm_type
    wanted_mode = _option(Mode, mode) or properties.mode
    paths = [Path(file) for file in files] or list(map(require_twin, properties.twin))
    if hsms is None:
        hsms = properties.hsms

    differences = Differences()
    outputs = read_outputs(paths, differences)
    cluster = described_cluster(outputs.clusters, outputs.cluster_lists, differences)
    listed, kms_keys = _keys(outputs, passwords_of(properties), differences)
    users = _with_declared_users(planned_users(outputs.users, listed, differences), properties)

    production = None
    is_mode_assumed = False
    if cluster is not None:
        production = _production(cluster, wanted_type, wanted_mode, listed, differences)
        is_mode_assumed = cluster.mode is None and wanted_mode is None
        wanted_type = wanted_type or production.hsm_type
        wanted_mode = wanted_mode or production.mode
        if hsms is None and production.hsms:
            hsms = production.hsms

    chosen_type = wanted_type or HsmType.HSM2M_MEDIUM
    chosen_mode = mode_of(chosen_type, wanted_mode)
    if hsms is not None and not 1 <= hsms <= MAX_HSMS:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"A cluster has 1 to {MAX_HSMS} HSMs, not {hsms}.")

    keys, trusted = _all_keys(listed, properties, chosen_type, chosen_mode, differences)
    known_mode = cluster.mode if cluster else None
    probed = probed_by(outputs.probe_results, known_mode or chosen_mode, differences, is_mode_known=bool(known_mode))
    return Plan(
        chosen_type,
        chosen_mode,
        hsms,
        user=properties.default_user or _default_user(users, keys),
        users=tuple(users),
        keys=tuple(keys),
        passwords=properties.users,
        trusted=trusted,
        kms_keys=tuple(kms_keys),
        notes=differences.sentences("the twin" if paths else "the cluster"),
        refusals=tuple(differences.refusals),
        production=production,
        probed=probed,
        is_twin=bool(paths),
        is_mode_assumed=is_mode_assumed,
        properties=properties,
    )


def _with_declared_users(of_twin: Sequence[Actor], properties: Properties) -> list[Actor]:
    users = list(dict.fromkeys([*of_twin, *(Actor(Role.CRYPTO_USER, name) for name in properties.logins)]))
    require_users(properties, {user.name for user in users if user.role is Role.CRYPTO_USER})
    return users


def _all_keys(
    listed: Sequence[PlannedKey], properties: Properties, hsm_type: HsmType, mode: Mode, differences: Differences
) -> tuple[list[PlannedKey], Mapping[str, Certificate]]:
    """Return the keys of the twin and of the properties, and the certificates that belong to no key."""
    profile = PROFILES[hsm_type]
    require_room_for_lines(properties, profile)

    check = partial(require_kind, mode=mode, profile=profile)
    imported = read_imports(properties, check)
    of_twin = possible_keys(listed, mode, profile, differences)
    keys = with_ids(with_declared(of_twin, properties, imported, check, differences))

    require_room_for_keys(keys, profile)
    require_pairs_of_keystores(keys, properties)
    differences.refusals += refusals_of_short_secrets(keys, properties, mode)
    note_missing_certificates(keys, hsm_type, properties, differences)
    return keys, imported.trusted


def _keys(
    outputs: Outputs, passwords: Sequence[str], differences: Differences
) -> tuple[list[PlannedKey], list[PlannedKmsKey]]:
    """Return the keys of the cluster and of KMS.

    A key file goes to a listed key that it fits, else to a KMS key. Without a list, the others become new keys.
    """
    given = given_keys(outputs.key_files, differences, passwords)
    entries = listed_keys(outputs.pages, differences)
    give_owners(entries, outputs, differences)
    listed = with_pairs(planned_keys(entries, differences), differences)
    kms_keys = planned_kms_keys(outputs.kms_keys, outputs.aliases, without_listed(listed, given), differences)

    for_kms = {key.given for key in kms_keys}
    for_cluster = [key for key in given if key not in for_kms]
    if not outputs.pages:
        listed = planned_keys(entries_for(for_cluster), differences)
    return with_material(listed, for_cluster, differences), kms_keys


def _option[M: StrEnum](members: type[M], text: str | None) -> M | None:
    if not text:
        return None
    member = member_of(members, text)
    if member is None:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no {text!r}: choose {' or '.join(members)}.")
    return member


def _production(
    cluster: Description,
    wanted_type: HsmType | None,
    wanted_mode: Mode | None,
    keys: Sequence[PlannedKey],
    differences: Differences,
) -> Production:
    """Return the real cluster. What the files leave open comes from the options, or is assumed with a note."""
    hsm_type = cluster.hsm_type or wanted_type
    if hsm_type is None:
        hsm_type = HsmType.HSM2M_MEDIUM
        differences.add(f"the type is {hsm_type}, the newest. If production has another, give it with `--hsm-type`")

    modes = PROFILES[hsm_type].modes
    if cluster.mode is not None:
        mode = cluster.mode
    elif len(modes) == 1:
        mode = modes[0]
    elif wanted_mode is not None:
        mode = wanted_mode
    else:
        mode = _assumed_mode(hsm_type, keys, differences)

    with cluster.node.locate_errors():
        return Production(hsm_type, mode_of(hsm_type, mode), cluster.hsms or 0)


def _assumed_mode(hsm_type: HsmType, keys: Sequence[PlannedKey], differences: Differences) -> Mode:
    for each in keys:
        if not is_possible(each.key, Mode.FIPS, PROFILES[hsm_type]):
            differences.add(f"the mode is NON_FIPS, because FIPS has no key like {each.key.label!r}. {_NO_MODE}")
            return Mode.NON_FIPS

    differences.add(f"the mode is FIPS, the stricter one. {_NO_MODE}")
    return Mode.FIPS


def _default_user(users: Sequence[Actor], keys: Sequence[PlannedKey]) -> str | None:
    owned = Counter(each.key.owner for each in keys)
    owned["kmsuser"] = -1  # KMS's own user comes last, however many keys it has
    names = [user.name for user in users if user.role is Role.CRYPTO_USER]
    return max(names, key=lambda name: owned[name], default=None)
