"""``key replicate`` and ``user replicate``: from a cluster to a clone of it."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import replace

import click

from bridge.cli.additions import note_login
from bridge.cli.cloudhsm_cli.command_classes import HsmCommand
from bridge.cli.cloudhsm_cli.common_options import KeyFilter, approval_option, filter_option, user_options
from bridge.cli.connection import Connection, cluster_id, connection, home_of
from bridge.cli.key_and_user_json import new_key, whole_user
from bridge.cli.options import options
from bridge.cli.sessions import Credentials, credentials, kept, opened
from bridge.engine import HsmError, ReturnCode, Role, Session
from bridge.engine.quorum import Approval

_DESTINATION = "DESTINATION_"

_cluster_options = options(
    *(
        click.option(f"--{side}-cluster-id", side, required=True, type=cluster_id, metavar="ID", help=text)
        for side, text in (
            ("source", "The cluster to copy from, of HSMBRIDGE_CLUSTERS."),
            ("destination", "A clone of it, of HSMBRIDGE_CLUSTERS."),
        )
    )
)


@click.command("replicate", cls=HsmCommand)
@filter_option()
@_cluster_options
def key(filter: KeyFilter, source: str, destination: str) -> dict[str, object]:
    """Copy a key to a clone of the cluster.

    The copy has the same attributes, owner, shares and quorum values, and another reference. The key need not be
    extractable. You must own it, or be an admin, on both clusters. To log in to the destination as somebody else, set
    DESTINATION_CLOUDHSM_ROLE and DESTINATION_CLOUDHSM_PIN.

    `hsmbridge cluster clone` makes a clone. HSMBRIDGE_CLUSTERS names the folders. To a clone on another machine a key
    goes in a file: see `key generate-file --encoding masked-object`.

    Example:
      export HSMBRIDGE_CLUSTERS=cluster-1=/srv/hsm-1:cluster-2=/srv/hsm-2
      hsmbridge key replicate --filter attr.label=signer attr.class=private-key \\
          --source-cluster-id cluster-1 --destination-cluster-id cluster-2
    """
    with _clones(source, destination, Role.CRYPTO_USER) as (near, far):
        copy = new_key(far, far.insert_masked(near.extract_masked(filter.one(near))))
    return {"key": copy, "message": "Successfully replicated key"}


@click.command("replicate", cls=HsmCommand)
@user_options
@_cluster_options
@approval_option()
def user(username: str, role: Role, source: str, destination: str, approval: Approval | None) -> dict[str, object]:
    """Copy a user to a clone of the cluster.

    The copy has the same password, second factor and approver's key. You must be an admin on both clusters. To log in
    to the destination as somebody else, set DESTINATION_CLOUDHSM_ROLE and DESTINATION_CLOUDHSM_PIN.

    `hsmbridge cluster clone` makes a clone. HSMBRIDGE_CLUSTERS names the folders.

    Example:
      export HSMBRIDGE_CLUSTERS=cluster-1=/srv/hsm-1:cluster-2=/srv/hsm-2
      hsmbridge user replicate --username bob --role crypto-user \\
          --source-cluster-id cluster-1 --destination-cluster-id cluster-2
    """
    with _clones(source, destination, Role.ADMIN) as (near, far):
        copy = whole_user(
            far.insert_masked_user(near.extract_masked_user(role, username), approval), far.partial_users()
        )
    return {"user": copy, "message": "Successfully replicated user"}


def _log_in(cluster: str, session: Session, given: Credentials) -> None:
    """Log in; a refusal says to which of the two."""
    try:
        replace(given, kept_in=None).log_in(session)  # that a clone refuses it does not make it wrong
    except HsmError as error:
        raise HsmError(error.code, f"Cluster {cluster}: {error.message}") from None


@contextmanager
def _clones(source: str, destination: str, default: Role) -> Iterator[tuple[Session, Session]]:
    """Give sessions with two clones, logged in with the role of the environment or the default; refuse others."""
    stays = kept()
    where = stays.where if stays else connection()
    if where.cluster is not None and not stays:
        raise click.UsageError(
            "--cluster-id has no place here: --source-cluster-id and --destination-cluster-id name two."
        )
    sides = [where._replace(cluster=identifier) for identifier in (source, destination)]
    if source == destination or (where.endpoint is None and home_of(sides[0]) == home_of(sides[1])):
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"Clusters {source} and {destination} are the same home: name the home of each in HSMBRIDGE_CLUSTERS.",
        )
    with _opened(sides[0]) as near, _opened(sides[1]) as far:
        if near.lineage != far.lineage:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"Clusters {source} and {destination} are not clones: one must be made from a backup of the other, or "
                "both from one backup.",
            )
        # In interactive mode, people log in to its session by themselves.
        own, given = stays.session if stays else None, None
        if near is not own:
            given = credentials(default)
            _log_in(source, near, given)
            note_login(near)
        if far is not own:
            # Clones begin with the same users, so the same one most likely logs in unless variables name another.
            says = any(name.startswith(_DESTINATION) and os.environ[name] for name in os.environ)
            _log_in(destination, far, credentials(default, _DESTINATION) if says or given is None else given)
        yield near, far


def _opened(where: Connection) -> AbstractContextManager[Session]:
    """Open a session with a cluster, or take that of the interactive mode if it is the same."""
    stays = kept()
    same = stays and stays.home is not None and stays.home == home_of(where)
    return nullcontext(stays.session) if stays and same else opened(where)
