"""Read the type, the mode and the number of HSMs from the output of ``describe-clusters``."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from bridge.engine.model.profiles import HsmType, Mode
from bridge.spellings import member_of, plain
from bridge.twin.differences import Differences
from bridge.twin.nodes import Node

_TYPE = ("HsmType",)
# The user guide's example has the second name ("hsm1-to-hsm2-migration").
_MODE = ("Mode", "ClusterMode")
_HSMS = ("Hsms",)

_OTHER_FIELDS = (
    "BackupPolicy",
    "BackupRetentionPolicy",
    "Certificates",
    "ClusterId",
    "CreateTimestamp",
    "HsmTypeRollbackExpiration",
    "NetworkType",
    "PreCoPassword",
    "SecurityGroup",
    "SourceBackupId",
    "State",
    "StateMessage",
    "SubnetMapping",
    "TagList",
    "VpcId",
)
"""The fields that do not matter to a twin (API Reference, "Cluster")."""


class Description(NamedTuple):
    """What the files say about a cluster. A field is None if they leave it out, or if its value is unknown."""

    node: Node
    hsm_type: HsmType | None
    mode: Mode | None
    hsms: int | None


def is_cluster(node: Node) -> bool:
    """Return whether an object outside a list of clusters is one. Backups and HSMs have a type too."""
    if "BackupId" in node or "HsmId" in node:
        return False
    mode = node.get(_field(node, _MODE))
    has_mode = isinstance(mode, str) and member_of(Mode, mode) is not None
    return has_mode or _field(node, _TYPE + _HSMS) != ""


def described_cluster(clusters: Sequence[Node], lists: Sequence[Node], differences: Differences) -> Description | None:
    """Return the one cluster that is not deleted; None if the files have no output of ``describe-clusters``.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if they describe none or several, or one in two ways.
    """
    if not clusters and not lists:
        return None

    descriptions = [_description(node, differences) for node in clusters if node.get("State") != "DELETED"]
    found = _distinct(descriptions)
    if len(found) == 1:
        return found[0]

    if found:
        last = found[-1].node
    else:
        last = [*clusters, *lists][-1]

    identifiers = {each.node.text("ClusterId") for each in found}
    if len(identifiers) == 1 and identifiers != {""}:
        raise last.error_at(
            f"This cluster has another type, mode or number of HSMs at {found[0].node.place()}: keep the newer output."
        )
    raise last.error_at(
        f"The files describe {len(found)} clusters, and a twin is one: "
        "save what `aws cloudhsmv2 describe-clusters --filters clusterIds=ID` prints in the cluster's region."
    )


def _joined(first: Description, second: Description) -> Description | None:
    """Return what two descriptions say together; None if they are of two clusters, or disagree."""
    if not any(_facts(first)) or not any(_facts(second)):
        return None
    for one, other in zip(_facts(first), _facts(second), strict=True):
        if None not in (one, other) and one != other:
            return None

    node = first.node
    if not node.text("ClusterId"):
        node = second.node
    hsms = first.hsms
    if hsms is None:
        hsms = second.hsms
    return Description(node, first.hsm_type or second.hsm_type, first.mode or second.mode, hsms)


def _facts(description: Description) -> tuple[object, ...]:
    return description.node.text("ClusterId") or None, description.hsm_type, description.mode, description.hsms


def _distinct(descriptions: Sequence[Description]) -> list[Description]:
    """Return one description for each cluster. jq may have left other fields of it in each file."""
    found: list[Description] = []
    for description in descriptions:
        for position, earlier in enumerate(found):
            if joined := _joined(earlier, description):
                found[position] = joined
                break
        else:
            found.append(description)
    return found


def _description(node: Node, differences: Differences) -> Description:
    type_field = _field(node, _TYPE)
    mode_field = _field(node, _MODE)
    hsms_field = _field(node, _HSMS)
    differences.add_unknown(node, (type_field, mode_field, hsms_field, *_TYPE, *_MODE, *_HSMS, *_OTHER_FIELDS))

    hsm_type = member_of(HsmType, node.text(type_field))
    if hsm_type is None and node.text(type_field):
        differences.add("the type of HSM differs, because hsmbridge does not know this one", node[type_field])

    mode = member_of(Mode, node.text(mode_field))
    if mode is None and node.text(mode_field):
        differences.add("the mode differs, because hsmbridge does not know this one", node[mode_field])

    return Description(node, hsm_type, mode, _count_hsms(node, hsms_field))


def _count_hsms(cluster: Node, name: str) -> int | None:
    """Count the HSMs that are not being deleted. A query may have left only their number, or their identifiers."""
    hsms = cluster.get(name)
    if not isinstance(hsms, list):
        return cluster.number(name)
    return len([hsm for hsm in hsms if not _is_deleted(hsm)])


def _is_deleted(hsm: object) -> bool:
    state = hsm  # a query may have left only that
    if isinstance(hsm, Node):
        state = hsm.get("State")
    return state in ("DELETE_IN_PROGRESS", "DELETED")


def _field(node: Node, names: Sequence[str]) -> str:
    """Return the object's own spelling of the first of these fields that it has; empty if it has none."""
    spellings = {plain(name): name for name, value in node.items() if value is not None}
    for name in map(plain, names):
        if name in spellings:
            return spellings[name]
    return ""
