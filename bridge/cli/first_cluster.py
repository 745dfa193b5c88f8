"""The cluster that ``hsmbridge aws --ready`` makes."""

from __future__ import annotations

import hashlib
import json
import secrets
from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

from bridge.aws.clock import Clock
from bridge.aws.cloudhsm import CloudHsm, Homes
from bridge.aws.cloudhsm.ready_cluster import Users, abandon_cluster, begin_cluster, finish_cluster
from bridge.aws.credentials_file import usual_region
from bridge.aws.identities import FIRST_ACCOUNT
from bridge.aws.records import Place, Records
from bridge.aws.server_files import DATABASE, aws_folder
from bridge.cli.aws_variables import FIRST_CLUSTER
from bridge.cli.login_file import ADMIN_PASSWORD, PASSWORD, USER, first_login, write_login
from bridge.cli.prompts import encode_password
from bridge.engine import HsmError, ReturnCode
from bridge.engine.limits import MIN_KEY_COPIES
from bridge.engine.users import FIRST_ADMIN, require_name, require_password
from bridge.production.twin import Plan, plan_of
from bridge.quoting import printable
from bridge.store.errors import translate_errors
from bridge.store.home import LOGIN
from bridge.text import absolute_path, strip_bom_and_newline

_PLAIN = {"hsm_type": "hsm2m.medium", "mode": "non-fips", "hsms": 1}
"""The shape of a cluster whose record has none."""


def make_ready(home: Path, twin: Sequence[str] = (), *, strict: bool = False, **options: Any) -> None:
    """Make an active cluster with a crypto user in a home that never had a cluster; redo one that was not finished.

    Passwords that nobody gives are random, and the file env.sh in the cluster's home has them. The options are those of
    :func:`plan_of`. Raises HsmError, before anything is made, for a mistake in what is given, or if the home has
    another kind of cluster.
    """
    plan = plan_of([absolute_path(strip_bom_and_newline(file)) for file in twin], **options)
    # Files say the type and the mode too, if only by leaving them out.
    said = {**options, **(dict.fromkeys(("twin", "hsm_type", "mode"), True) if twin else {}), "hsms": plan.hsms}
    plan = replace(plan, hsms=plan.hsms or (MIN_KEY_COPIES if strict else 1))
    shape = {"twin": _digest(plan), "hsm_type": plan.hsm_type, "mode": plan.mode, "hsms": plan.hsms}
    database, homes = aws_folder(home) / DATABASE, Homes(home)
    if not (database.exists() or homes.all()):
        _login(plan)
    with closing(Records(database)) as records:
        clusters = CloudHsm(records, homes, Place(FIRST_ACCOUNT, usual_region()))
        now, known = Clock(records).now(), records.get(*FIRST_CLUSTER)
        if known["ready"] if known else homes.all() or any(records.scan("cluster")):
            asked = {name: value for name, value in shape.items() if said.get(name)}
            _require_shape(home, asked, known.get("shape", _PLAIN) if known else {})
            return
        users, kept = _login(plan)
        if known:
            abandon_cluster(clusters, now, known["cluster"])
        with records.transaction():
            known = {"cluster": begin_cluster(clusters, now, plan), "ready": False, "shape": shape}
            records.put(*FIRST_CLUSTER, known)
        finish_cluster(clusters, now, known["cluster"], lambda: users, plan)
        with translate_errors(home):
            write_login(homes.folder(known["cluster"]) / LOGIN, kept)
        records.put(*FIRST_CLUSTER, known | {"ready": True})


def _digest(plan: Plan) -> str | None:
    """Return a short name for the users and keys of a twin, in whatever order and layout its files have them."""
    parts = [user.name for user in plan.users] + [json.dumps(key.node, sort_keys=True) for key in plan.keys]
    return f"of content {hashlib.sha256(' '.join(sorted(parts)).encode()).hexdigest()[:12]}" if parts else None


def _require_shape(home: Path, asked: Mapping[str, object], made: Mapping[str, object]) -> None:
    for name, value in asked.items():
        if made.get(name) != value:
            option = f"--{name.replace('_', '-')}"
            how = f"with {option} {made[name]}, not {value or 'none'}" if made.get(name) else f"without {option}"
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"The cluster in {printable(home)} was made {how}. Give the options of its first start, or none of "
                "them; for another cluster, take an empty volume or home.",
            )


def _login(plan: Plan) -> tuple[Users, Mapping[str, str]]:
    """Return the first users, and the variables to keep for them; refuse users that no HSM can have."""
    random = {ADMIN_PASSWORD: secrets.token_hex(12), USER: plan.user or "crypto_user", PASSWORD: secrets.token_hex(12)}
    given = first_login()
    found = random | given
    users = Users(encode_password(found[ADMIN_PASSWORD]), found[USER], encode_password(found[PASSWORD]))
    require_password(FIRST_ADMIN, users.admin_password)
    require_password(require_name(users.name), users.password)
    # Always with the name, so that nobody tries the password for another user.
    return users, {name: found[name] for name in random if name == USER or name not in given}
