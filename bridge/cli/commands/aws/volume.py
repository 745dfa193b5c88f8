"""Let a volume start with the file that ``hsmbridge update`` has brought its first cluster up to."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

from bridge.aws.core.records import Records
from bridge.cli.commands.aws.digests import digest_of_properties, digest_of_twin
from bridge.cli.commands.aws.model import DEFAULT_SHAPE, load_first_cluster, save_first_cluster
from bridge.store.disk.layout import SERVICE, SERVICE_DATABASE, outer_home
from bridge.system.path_checks import exists
from bridge.twin.plan import Plan


def adopt_plan(home: Path, plan: Plan, hsms: int) -> bool:
    """Record a plan as that of the first cluster, which has ``hsms`` now. For any other cluster, return False.

    Raises:
        HsmError: if the state of AWS's API cannot be written.
    """
    database = outer_home(home) / SERVICE / SERVICE_DATABASE
    if outer_home(home) == home or not exists(database):
        return False

    with closing(Records(database)) as records, records.transaction():
        first = load_first_cluster(records)
        if first is None or first["cluster"] != home.name:
            return False

        shape = first.get("shape", DEFAULT_SHAPE).copy()
        shape["properties"] = digest_of_properties(plan)
        if plan.hsms == hsms:
            shape["hsms"] = hsms
        if plan.is_twin:
            shape["twin"] = digest_of_twin(plan)
        save_first_cluster(records, {**first, "shape": shape})
    return True
