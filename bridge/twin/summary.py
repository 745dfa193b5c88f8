"""Tell the user what was understood of a twin's files."""

from __future__ import annotations

import logging
import textwrap
from collections import Counter

from bridge.engine import Role
from bridge.engine.model.profiles import HsmType, Mode
from bridge.engine.model.users import FIRST_ADMIN
from bridge.quoting import printable
from bridge.twin.certificates import KEYSTORE
from bridge.twin.plan import Plan

_log = logging.getLogger(__name__)

_WIDTH = 100
_NO_BREAK_SPACE = "\xa0"  # keeps each user in one line with the number of keys

_IN_LOGS = "hsmbridge twin: "
"""Begins each line in a log. Java's ``TwinLog`` picks these lines from the output of a command or a container."""


def summary(plan: Plan, user: str | None) -> list[str]:
    """Return lines with the type, the mode, the HSMs, the users and their keys.

    ``user`` is the crypto user that the cluster was created with; None if it is not activated.
    """
    details = [_source_of_shape(plan)]
    if user is not None:
        details += _users_and_keys(plan, user.lower())
    details += _kms_keys(plan)
    details += _probed(plan)

    lines = [f"Cluster: {_shape(plan.hsm_type, plan.mode, plan.hsms or 1)}."]
    for detail in filter(None, details):
        lines += textwrap.wrap(detail, _WIDTH, subsequent_indent="  ", break_on_hyphens=False)
    return [printable(line.replace(_NO_BREAK_SPACE, " ")) for line in lines]


def log_summary(plan: Plan, user: str | None) -> None:
    """Log the :func:`summary` and the notes of a twin, or only the notes of another plan."""
    for line in _summary_and_notes(plan, user):
        log_line(line)


def summary_text(plan: Plan, user: str | None) -> str:
    """Return what :func:`log_summary` logs."""
    return "".join(f"{_IN_LOGS}{line}\n" for line in _summary_and_notes(plan, user))


def _summary_and_notes(plan: Plan, user: str | None) -> list[str]:
    if not plan.is_twin:
        return list(plan.notes)
    return [*summary(plan, user), *plan.notes]


def log_line(line: str) -> None:
    """Log a line about a twin as a warning, which shows without any set-up of logging."""
    _log.warning("%s%s", _IN_LOGS, line)


def _shape(hsm_type: HsmType, mode: Mode, hsms: int) -> str:
    return f"{hsm_type}, {mode.name}, {_count(hsms, 'HSM')}"


def _source_of_shape(plan: Plan) -> str:
    """Return a sentence if type, mode or HSMs are not those of the files."""
    real = plan.production
    if real is None:
        return (
            "These are options or defaults, because the files describe no cluster. "
            "To get production's, add the output of `aws cloudhsmv2 describe-clusters`."
        )

    hsms = real.hsms or plan.hsms or 1
    if (real.hsm_type, real.mode, hsms) != (plan.hsm_type, plan.mode, plan.hsms or 1):
        return f"Options override the files, by which the report judges: {_shape(real.hsm_type, real.mode, hsms)}."
    if real.hsms:
        return ""
    return "The files list no HSMs, so their number is an option or the default."


def _users_and_keys(plan: Plan, user: str) -> list[str]:
    planned_admins = [each.name for each in plan.users if each.role is Role.ADMIN]
    planned_crypto_users = [each.name for each in plan.users if each.role is Role.CRYPTO_USER]
    admins = dict.fromkeys([FIRST_ADMIN, *planned_admins])
    crypto_users = dict.fromkeys([*planned_crypto_users, user])

    owned = Counter(each.key.owner or user for each in plan.keys)
    with_keys = [f"{name} ({_count(owned[name], 'key')})".replace(" ", _NO_BREAK_SPACE) for name in crypto_users]
    details = [f"Admins: {', '.join(admins)}.", f"Crypto users: {', '.join(with_keys)}."]

    if ownerless := sum(not each.key.owner for each in plan.keys):
        details.append(f"The files name no owner for {_count(ownerless, 'key')}, so that is {user}.")
    if with_defaults := sum(each.has_defaults for each in plan.keys):
        details.append(
            f"The files leave out attributes of {_count(with_defaults, 'key')}, "
            "so those have the defaults of AWS's JCE provider."
        )
    if from_files := sum(each.file is not None for each in plan.keys):
        details.append(f"Key files give the values of {_count(from_files, 'key')}.")
    if with_chain := sum(each.is_certified for each in plan.keys):
        details.append(f"The keystore file {KEYSTORE} in the home has certificates for {_count(with_chain, 'key')}.")
    return details


def _kms_keys(plan: Plan) -> list[str]:
    if not plan.kms_keys:
        return []

    places = Counter((key.arn.account, key.arn.region) for key in plan.kms_keys)
    counts = [f"{_count(number, 'key')} of {account} in {region}" for (account, region), number in places.items()]
    aliases = sum(len(key.aliases) for key in plan.kms_keys)
    details = [f"KMS, where AWS's API is served: {', '.join(counts)}. Aliases: {aliases:,}. Key policies: the default."]
    if from_files := sum(key.given is not None for key in plan.kms_keys):
        details.append(f"Key files give the values of {_count(from_files, 'KMS key')}.")
    return details


def _probed(plan: Plan) -> list[str]:
    sources, refused = plan.probed
    if not sources:
        return []

    details = [f"The probe ({'; '.join(sources)}) has settled {_count(len(refused), 'finding')}."]
    if seen := [name for name in refused if refused[name]]:
        details.append(f"Your cluster refuses: {', '.join(seen)}.")
    if removed := [name for name in refused if not refused[name]]:
        details.append(f"Your cluster allows, so they are no findings: {', '.join(removed)}.")
    return details


def _count(number: int, noun: str) -> str:
    if number == 1:
        return f"1 {noun}"
    return f"{number:,} {noun}s"
