"""Create the first cluster for ``hsmbridge aws --ready``."""

from __future__ import annotations

import secrets
from collections.abc import Mapping, Sequence
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any

from bridge.aws.cloudhsm import CloudHsm, Homes
from bridge.aws.cloudhsm.ready_cluster import Users, abandon_cluster, begin_cluster, finish_cluster
from bridge.aws.cloudhsm.resource_records import CLUSTER
from bridge.aws.core.clock import Clock
from bridge.aws.core.records import Records
from bridge.aws.http.server_files import DATABASE, aws_folder
from bridge.aws.iam.credentials_file import first_place
from bridge.aws.kms.twin_keys import add_twin_keys, require_fitting_files
from bridge.aws.state import open_state, state_strictness
from bridge.cli.commands.aws.customer_ca import read_customer_ca
from bridge.cli.commands.aws.digests import digest_of_properties, digest_of_twin
from bridge.cli.commands.aws.model import DEFAULT_SHAPE, FirstCluster, Shape, load_first_cluster, save_first_cluster
from bridge.cli.session.login_file import ADMIN_PASSWORD, PASSWORD, USER, first_login, write_login
from bridge.cli.session.prompts import encode_password
from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.strict_mode import default_size, stated_strictness
from bridge.engine.model.passwords import require_password
from bridge.engine.model.users import FIRST_ADMIN, require_name
from bridge.production.home_declarations import declare
from bridge.properties.reading import read_properties
from bridge.quoting import printable
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.layout import LOGIN, SERVICE
from bridge.system.path_checks import exists
from bridge.text import absolute_path, strip_bom_and_newline
from bridge.twin.creation import require_room_for_users
from bridge.twin.plan import Plan, plan_as_read, require_no_refusal


def make_ready(
    home: Path,
    twin: Sequence[str] = (),
    *,
    properties: str | None = None,
    cluster_id: str | None = None,
    ca_cert: str | None = None,
    ca_key: str | None = None,
    **options: Any,
) -> None:
    """Create an active cluster with a crypto user in a home that never had one, or redo an unfinished one.

    Missing passwords are generated and saved in the cluster's env.sh.

    Args:
        twin: the files and folders that describe production.
        properties: a file hsmbridge.properties. The paths that it chooses are those of another machine.
        ca_cert, ca_key: the CA that issues the cluster's certificate; see :func:`read_customer_ca`.
        options: those of :func:`plan_as_read`.

    Raises:
        HsmError: for invalid input, or ``ACTION_PROHIBITED`` for an existing cluster of another shape. In both cases
            nothing is created.
    """
    files = [absolute_path(strip_bom_and_newline(file)) for file in twin]
    plan = plan_as_read(files, properties=read_properties(properties), **options)
    require_fitting_files(plan.kms_keys)
    specified = _specified_options(plan, options, has_twin=bool(twin))

    hsms = plan.hsms or default_size(stated_strictness() or state_strictness(home))
    plan = replace(plan, hsms=hsms)
    shape = Shape(twin=digest_of_twin(plan), hsm_type=plan.hsm_type, mode=plan.mode, hsms=hsms)
    if properties:
        shape["properties"] = digest_of_properties(plan)
        specified |= {"properties", "hsm_type", "mode"}

    ca = read_customer_ca(ca_cert, ca_key)
    if ca:
        shape["ca_cert"] = f"of SHA-256 fingerprint {ca.fingerprint()[:12]}"
        specified.add("ca_cert")

    homes = Homes(home)
    if not (exists(aws_folder(home) / DATABASE) or homes.all()):
        # Refuse before the database is created.
        require_no_refusal(plan)
        _first_users(plan)

    with closing(open_state(home)) as records:
        clusters = CloudHsm(records, homes, first_place(records))
        now = Clock(records).now()

        first = load_first_cluster(records)
        if _has_had_cluster(first, homes, records):
            if properties and first and first.get("shape", DEFAULT_SHAPE).get("properties") != shape["properties"]:
                # Version 0.7.0 read a line key.1 in another way, and its volumes must still start.
                earlier = plan_as_read(files, properties=replace(plan.properties, takes_nameless_key=False), **options)
                shape["twin"] = digest_of_twin(earlier)
                shape["properties"] = digest_of_properties(earlier)

            requested = {name: value for name, value in shape.items() if name in specified}
            if cluster_id:
                requested["cluster_id"] = cluster_id
            _require_shape(home, requested, first)
            if properties:
                declare(home / SERVICE, plan.properties.declarations)
            return

        require_no_refusal(plan)
        users, saved = _first_users(plan)
        if first:
            abandon_cluster(clusters, now, first["cluster"])
        add_twin_keys(clusters, now, plan.kms_keys)

        with records.transaction():
            cluster = begin_cluster(clusters, now, plan, cluster_id)
            save_first_cluster(records, {"cluster": cluster, "ready": False, "shape": shape})

        finish_cluster(clusters, now, cluster, users, plan, ca)
        with translate_errors(home):
            write_login(homes.folder(cluster) / LOGIN, saved)
        declare(home / SERVICE, plan.properties.declarations)
        save_first_cluster(records, {"cluster": cluster, "ready": True, "shape": shape})


def _specified_options(plan: Plan, options: Mapping[str, object], *, has_twin: bool) -> set[str]:
    """Return the fields of the shape that the user has chosen, and that an existing cluster must match."""
    specified = {name for name in ("hsm_type", "mode") if options.get(name)}
    if plan.hsms:
        specified.add("hsms")
    if has_twin:
        # Twin files also determine type and mode, even by leaving them out.
        specified |= {"twin", "hsm_type", "mode"}
    if plan.is_mode_assumed:
        # Version 0.4.0 assumed the other mode, and its volumes must still start.
        specified.discard("mode")
    return specified


def _has_had_cluster(first: FirstCluster | None, homes: Homes, records: Records) -> bool:
    if first:
        return first["ready"]
    return bool(homes.all()) or any(records.scan(CLUSTER))


def _require_shape(home: Path, requested: Mapping[str, object], first: FirstCluster | None) -> None:
    actual: dict[str, object] = {}
    if first:
        actual = {**first.get("shape", DEFAULT_SHAPE), "cluster_id": first["cluster"]}

    for name, value in requested.items():
        if actual.get(name) == value:
            continue

        option = f"--{name.replace('_', '-')}"
        if actual.get(name):
            how = f"with {option} {actual[name]}, not {value or 'none'}"
        else:
            how = f"without {option}"
        update = (
            "`hsmbridge update --properties FILE` brings it up to that file. "
            if name in ("properties", "twin", "hsms") and "properties" in requested
            else ""
        )
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"The cluster in {printable(home)} was created {how}. Use the options of its first start, or none. "
            f"{update}For a different cluster, use an empty volume or home.",
        )


def _first_users(plan: Plan) -> tuple[Users, Mapping[str, str]]:
    """Return the first users and the variables to save for them.

    Raises:
        HsmError: if a name or password is invalid, or the cluster has no room for the users.
    """
    defaults = {
        ADMIN_PASSWORD: secrets.token_hex(12),
        USER: plan.user or "crypto_user",
        PASSWORD: secrets.token_hex(12),
    }
    supplied = first_login()
    defaults[PASSWORD] = plan.passwords.get((defaults | supplied)[USER].lower(), defaults[PASSWORD])
    login = defaults | supplied
    users = Users(encode_password(login[ADMIN_PASSWORD]), login[USER], encode_password(login[PASSWORD]))

    require_password(FIRST_ADMIN, users.admin_password)
    user_name = require_name(users.name)
    require_password(user_name, users.password)
    require_room_for_users(plan, users.name)

    # Always save the name, so that the password is never tried for another user.
    return users, {name: login[name] for name in defaults if name == USER or name not in supplied}
