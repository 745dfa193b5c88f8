"""What a page of the report covers, who may see it, and how it is cleared."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from bridge.aws.console.page import Done, Visit
from bridge.aws.core.errors import AwsError
from bridge.production.collection import folders_of, folders_of_cluster
from bridge.store.disk.errors import translate_errors
from bridge.store.home.stored_counts import clear_uses

_TO_CLEAR = "ModifyCluster"  # a user who may only read or log in does not have it


class Scope(NamedTuple):
    """What a report covers: a cluster, or for None the whole home; and the folders with its counts."""

    cluster: Mapping[str, Any] | None
    home: Path
    folders: Sequence[Path]


def scope_of(visit: Visit) -> Scope:
    """Return what the page's report covers.

    The home's report covers all accounts and regions. So it needs a user of the home's own account who may use every
    cluster.

    Raises:
        AwsError: if there is no such cluster, or the user may not see the report.
    """
    home = visit.homes.home
    if "cluster" not in visit.path_params:
        _require_first_account(visit)
        visit.require_all_clusters()
        return Scope(None, home, folders_of(home))

    cluster = visit.describe()
    visit.require_cluster(cluster["ClusterId"])
    folder = visit.homes.folder(cluster["ClusterId"])
    return Scope(cluster, folder, folders_of_cluster(folder))


def _require_first_account(visit: Visit) -> None:
    account = visit.api.identities.first_account
    if visit.caller.account != account:
        raise AwsError(
            "AccessDeniedException",
            f"This report covers all accounts, so only users of the account {account} see it. "
            "Open a cluster to see its own report.",
            403,
        )


def may_clear(visit: Visit) -> bool:
    """Return whether a user who sees the page's report may also clear it."""
    try:
        visit.require_action(_TO_CLEAR, visit.path_params.get("cluster"))
    except AwsError:
        return False
    return True


def clear(visit: Visit) -> Done:
    """Clear the page's report, as ``hsmbridge report --clear`` does."""
    scope = scope_of(visit)
    visit.require_action(_TO_CLEAR, visit.path_params.get("cluster"))

    with translate_errors(scope.home):
        for folder in scope.folders:
            clear_uses(folder)
    return Done("You cleared the report. It covers what programs do from now on.")
