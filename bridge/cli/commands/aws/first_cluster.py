"""Create the first cluster for ``hsmbridge aws --ready``."""

from __future__ import annotations

import hashlib
import json
import secrets
from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

from bridge.aws.cloudhsm import CloudHsm, Homes
from bridge.aws.cloudhsm.ready_cluster import Users, abandon_cluster, begin_cluster, finish_cluster
from bridge.aws.core.clock import Clock
from bridge.aws.core.records import Records
from bridge.aws.http.server_files import DATABASE, aws_folder
from bridge.aws.iam.credentials_file import first_place
from bridge.aws.kms.twin_keys import add_twin_keys, require_fitting_files
from bridge.cli.commands.aws.login import FIRST_CLUSTER
from bridge.cli.session.login_file import ADMIN_PASSWORD, PASSWORD, USER, first_login, write_login
from bridge.cli.session.prompts import encode_password
from bridge.engine import HsmError, ReturnCode
from bridge.engine.keys.material import encode
from bridge.engine.limits import MIN_KEY_COPIES
from bridge.engine.model.passwords import require_password
from bridge.engine.model.users import FIRST_ADMIN, require_name
from bridge.quoting import printable
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import LOGIN
from bridge.text import absolute_path, strip_bom_and_newline
from bridge.twin.creation import require_room_for_users
from bridge.twin.plan import Plan, plan_of

_DEFAULT_SHAPE = {"hsm_type": "hsm2m.medium", "mode": "non-fips", "hsms": 1}  # if the record has no shape


def make_ready(
    home: Path, twin: Sequence[str] = (), *, strict: bool = False, cluster_id: str | None = None, **options: Any
) -> None:
    """Create an active cluster with a crypto user in a home that never had one, or redo an unfinished one.

    Missing passwords are generated and saved in the cluster's env.sh. The options are those of :func:`plan_of`. Invalid
    input, or an existing cluster of another shape, raises HsmError before anything is created.
    """
    plan = plan_of([absolute_path(strip_bom_and_newline(file)) for file in twin], **options)
    require_fitting_files(plan.kms_keys)
    # Twin files also determine type and mode, even by leaving them out.
    specified = {**options, **(dict.fromkeys(("twin", "hsm_type", "mode"), True) if twin else {}), "hsms": plan.hsms}
    if plan.is_mode_assumed:
        # Version 0.4.0 assumed the other mode, and its volumes must still start.
        specified["mode"] = False
    plan = replace(plan, hsms=plan.hsms or (MIN_KEY_COPIES if strict else 1))
    shape = {"twin": _digest(plan), "hsm_type": plan.hsm_type, "mode": plan.mode, "hsms": plan.hsms}
    database = aws_folder(home) / DATABASE
    homes = Homes(home)
    if not (database.exists() or homes.all()):
        _first_users(plan)
    with closing(Records(database)) as records:
        clusters = CloudHsm(records, homes, first_place(records))
        now = Clock(records).now()
        record = records.get(*FIRST_CLUSTER)
        if record["ready"] if record else homes.all() or any(records.scan("cluster")):
            requested = {name: value for name, value in shape.items() if specified.get(name)}
            actual = {**record.get("shape", _DEFAULT_SHAPE), "cluster_id": record["cluster"]} if record else {}
            _require_shape(home, requested | ({"cluster_id": cluster_id} if cluster_id else {}), actual)
            return
        users, saved = _first_users(plan)
        if record:
            abandon_cluster(clusters, now, record["cluster"])
        add_twin_keys(clusters, now, plan.kms_keys)
        with records.transaction():
            record = {"cluster": begin_cluster(clusters, now, plan, cluster_id), "ready": False, "shape": shape}
            records.put(*FIRST_CLUSTER, record)
        finish_cluster(clusters, now, record["cluster"], users, plan)
        with translate_errors(home):
            write_login(homes.folder(record["cluster"]) / LOGIN, saved)
        records.put(*FIRST_CLUSTER, record | {"ready": True})


def _digest(plan: Plan) -> str | None:
    """Return a short hash of a twin's users and keys that does not depend on their order or layout."""
    parts = [user.name for user in plan.users] + [json.dumps(key.node, sort_keys=True) for key in plan.keys]
    parts += [json.dumps([key.arn, key.spec, key.state, sorted(key.aliases)]) for key in plan.kms_keys]

    values = [key.value for key in plan.keys if key.file and key.value]
    values += [key.given.value for key in plan.kms_keys if key.given]
    parts += [hashlib.sha256(encode(value)).hexdigest() for value in values]
    if not parts:
        return None
    return f"of content {hashlib.sha256(' '.join(sorted(parts)).encode()).hexdigest()[:12]}"


def _require_shape(home: Path, requested: Mapping[str, object], actual: Mapping[str, object]) -> None:
    for name, value in requested.items():
        if actual.get(name) != value:
            option = f"--{name.replace('_', '-')}"
            how = f"with {option} {actual[name]}, not {value or 'none'}" if actual.get(name) else f"without {option}"
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"The cluster in {printable(home)} was created {how}. Use the options of its first start, or none. "
                "For a different cluster, use an empty volume or home.",
            )


def _first_users(plan: Plan) -> tuple[Users, Mapping[str, str]]:
    """Return the first users and the variables to save for them. Invalid names or passwords raise HsmError."""
    random = {ADMIN_PASSWORD: secrets.token_hex(12), USER: plan.user or "crypto_user", PASSWORD: secrets.token_hex(12)}
    supplied = first_login()
    login = random | supplied
    users = Users(encode_password(login[ADMIN_PASSWORD]), login[USER], encode_password(login[PASSWORD]))
    require_password(FIRST_ADMIN, users.admin_password)
    require_password(require_name(users.name), users.password)
    require_room_for_users(plan, users.name)
    # Always save the name, so that the password is never tried for another user.
    return users, {name: login[name] for name in random if name == USER or name not in supplied}
