"""``key replicate`` and ``user replicate``: from a cluster to a clone of it."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import click

from bridge.cli.cloudhsm_cli.command_classes import HsmCommand
from bridge.cli.cloudhsm_cli.common_options import KeyFilter, approval_option, filter_option, user_options
from bridge.cli.formats.json import new_key_json, user_json
from bridge.cli.session.findings import note_finding, note_login, recording_errors
from bridge.cli.session.login import Credentials, credentials, interactive_session, kept_credentials, open_session
from bridge.cli.session.selection import Connection, cluster_id, connection, home_of
from bridge.cli.terminal.options import Decorator, options
from bridge.engine import HsmError, ReturnCode, Role, Session
from bridge.engine.errors import NO_FINDING
from bridge.engine.findings.rules.refusals import restated
from bridge.engine.model.profiles import HsmType
from bridge.engine.model.quorum import Approval

_DESTINATION = "DESTINATION_"


def _cluster_option(side: str, text: str) -> Decorator:
    return click.option(f"--{side}-cluster-id", side, required=True, type=cluster_id, metavar="ID", help=text)


_cluster_options = options(
    _cluster_option("source", "The cluster to copy from."),
    _cluster_option("destination", "Its clone to copy to."),
)


@click.command("replicate", cls=HsmCommand)
@filter_option()
@_cluster_options
def key(filter: KeyFilter, source: str, destination: str) -> dict[str, object]:
    """Copy a key to a clone of the cluster.

    The copy has the same attributes, owner, shares and quorum values, and a new reference. The key need not be
    extractable. You must own it, or be an admin, on both clusters. For the login to the destination, set
    DESTINATION_CLOUDHSM_ROLE and DESTINATION_CLOUDHSM_PIN.

    No approvals are needed. But only an admin can replicate a trusted key or a key with quorum values, because an old
    copy could undo later restrictions.

    Both clusters must be on one machine or daemon. With AWS and in the client tree, any two clusters with a common
    backup will do.

    `hsmbridge cluster clone` makes a clone. HSMBRIDGE_CLUSTERS names the homes. For a clone on another machine,
    hsmbridge has a file, which AWS lacks: see `key generate-file --encoding masked-object`.

    Example:
      export HSMBRIDGE_CLUSTERS=cluster-1=/srv/hsm-1:cluster-2=/srv/hsm-2
      DESTINATION_CLOUDHSM_ROLE=crypto-user DESTINATION_CLOUDHSM_PIN=alice:... \\
          hsmbridge key replicate --filter attr.label=signer attr.class=private-key \\
          --source-cluster-id cluster-1 --destination-cluster-id cluster-2
    """
    with _clone_sessions(source, destination, Role.CRYPTO_USER) as (origin, target):
        masked = origin.extract_masked(filter.one(origin))
        handle = target.insert_masked(masked)
        copy = new_key_json(target, handle)
    return {"key": copy, "message": "Successfully replicated key"}


@click.command("replicate", cls=HsmCommand)
@user_options
@_cluster_options
@approval_option()
def user(username: str, role: Role, source: str, destination: str, approval: Approval | None) -> dict[str, object]:
    """Copy a user to a clone of the cluster.

    The copy has the same password, second factor and approver's key. You must be an admin on both clusters. For the
    login to the destination, set DESTINATION_CLOUDHSM_ROLE and DESTINATION_CLOUDHSM_PIN.

    Both clusters must be on one machine or daemon. With AWS and in the client tree, any two clusters with a common
    backup will do.

    `hsmbridge cluster clone` makes a clone. HSMBRIDGE_CLUSTERS names the homes.

    Example:
      export HSMBRIDGE_CLUSTERS=cluster-1=/srv/hsm-1:cluster-2=/srv/hsm-2
      DESTINATION_CLOUDHSM_ROLE=admin DESTINATION_CLOUDHSM_PIN=admin:... \\
          hsmbridge user replicate --username bob --role crypto-user \\
          --source-cluster-id cluster-1 --destination-cluster-id cluster-2
    """
    with _clone_sessions(source, destination, Role.ADMIN) as (origin, target):
        if origin.settings.hsm_type is HsmType.HSM2M_MEDIUM and target.settings.hsm_type is HsmType.HSM1_MEDIUM:
            note_finding(target, "replicate-user-to-hsm1")

        masked = origin.extract_masked_user(role, username)
        copy = target.insert_masked_user(masked, approval)
        return {"user": user_json(copy, target.partial_users(), {}), "message": "Successfully replicated user"}


def _log_in(cluster: str, session: Session, login: Credentials) -> None:
    """Log in; a refusal names the cluster."""
    try:
        login.log_in(session)
    except HsmError as error:
        raise restated(error, message=f"Cluster {cluster}: {error.message}") from None


@contextmanager
def _clone_sessions(source: str, destination: str, default: Role) -> Iterator[tuple[Session, Session]]:
    """Yield logged-in sessions on two clusters.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if they are the same; ``ACTION_PROHIBITED`` if they are not clones of each other.
    """
    interactive = interactive_session()
    where = interactive.where if interactive else connection()
    if where.cluster is not None and not interactive:
        raise click.UsageError("--cluster-id does not apply: use --source-cluster-id and --destination-cluster-id.")

    at_source = where._replace(cluster=source)
    at_destination = where._replace(cluster=destination)
    source_home = home_of(at_source)
    if source == destination or (source_home is not None and source_home == home_of(at_destination)):
        why = f"Clusters {source} and {destination} are the same home: name the home of each in HSMBRIDGE_CLUSTERS."
        raise HsmError(ReturnCode.ARGUMENTS_BAD, why, finding=NO_FINDING)

    with _reuse_or_open(at_source) as origin, _reuse_or_open(at_destination) as target, recording_errors(origin):
        if origin.lineage != target.lineage:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"Clusters {source} and {destination} are not clones: "
                "one must be made from a backup of the other, or both from one backup.",
            )

        login = None
        if _uses_variables(origin, at_source):
            login = credentials(default, source_home)
            _log_in(source, origin, login)
            note_login(origin)

        if _uses_variables(target, at_destination):
            # Clones start with the same users, so reuse the login unless variables name another.
            has_own_login = any(os.environ.get(_DESTINATION + name) for name in ("CLOUDHSM_ROLE", "CLOUDHSM_PIN"))
            if not has_own_login:
                note_finding(origin, "one-login-for-two")
            if has_own_login or login is None:
                login = credentials(default, home_of(at_destination), _DESTINATION)
            elif login.saved_in:
                login = _kept_at_destination(login.role, home_of(at_destination))
            _log_in(destination, target, login)

        yield origin, target


def _kept_at_destination(role: Role, home: Path | None) -> Credentials:
    """Return the destination's kept login. The source's is not tried there: it might lock a clone's user."""
    login = kept_credentials(role, home)
    if login is None:
        raise click.UsageError(
            f"The destination has no kept login: set {_DESTINATION}CLOUDHSM_ROLE to {role.value}, "
            f"and {_DESTINATION}CLOUDHSM_PIN to user:password."
        )
    return login


def _uses_variables(session: Session, where: Connection) -> bool:
    """Return whether the command logs in to a cluster by itself.

    AWS's interactive mode never does. hsmbridge's does where `login` has not, except in the home that it began with.
    """
    interactive = interactive_session()
    if interactive is None:
        return True
    if where.config is not None or session.logged_in:
        return False
    return interactive.first_home is None or interactive.first_home != home_of(where)


@contextmanager
def _reuse_or_open(where: Connection) -> Iterator[Session]:
    """Provide the session with a cluster. A login that the block makes ends with the block."""
    interactive = interactive_session()
    # At a daemon, the variables log in, unless the user has begun to log in to each cluster.
    if interactive is None or (where.endpoint is not None and not interactive.logs_in_by_cluster):
        with open_session(where) as session:
            yield session
        return

    session = interactive.session_at(where.cluster)
    was_logged_in = session.logged_in
    try:
        yield session
    finally:
        if session.logged_in and not was_logged_in:
            session.logout()
