"""The cluster that ``hsmbridge aws --ready`` makes."""

from __future__ import annotations

import secrets
from contextlib import closing
from pathlib import Path

from bridge.aws.clock import Clock
from bridge.aws.cloudhsm import CloudHsm, Homes
from bridge.aws.cloudhsm.ready import Users, begin, finish
from bridge.aws.folder import DATABASE, folder_of
from bridge.aws.identities import FIRST_ACCOUNT
from bridge.aws.profiles import usual_region
from bridge.aws.state import Place, Records
from bridge.cli.aws_variables import FIRST_CLUSTER
from bridge.cli.home_files import ADMIN_PASSWORD, PASSWORD, USER, first_login, write_login
from bridge.cli.prompts import encoded
from bridge.store.errors import translating
from bridge.store.home import LOGIN


def make_ready(home: Path) -> None:
    """Make an active cluster with a crypto user in a home that never had a cluster.

    Passwords that nobody gives are random, and the file env.sh in the cluster's home has them.
    """
    with closing(Records(folder_of(home) / DATABASE)) as records:
        clusters = CloudHsm(records, Homes(home), Place(FIRST_ACCOUNT, usual_region()))
        now, known = Clock(records).now(), records.get(*FIRST_CLUSTER)
        if known is None:
            if clusters.homes.all() or any(True for _ in records.everywhere("cluster")):
                return
            with records.changing():
                known = {"cluster": begin(clusters, now), "ready": False}
                records.put(*FIRST_CLUSTER, known)
        if not known["ready"]:
            finish(clusters, now, known["cluster"], lambda: _users(clusters.homes.folder(known["cluster"])))
            records.put(*FIRST_CLUSTER, known | {"ready": True})


def _users(home: Path) -> Users:
    random = {ADMIN_PASSWORD: secrets.token_hex(12), USER: "crypto_user", PASSWORD: secrets.token_hex(12)}
    given = first_login(home)
    found = random | given
    if not (home / LOGIN).exists():
        with translating(home):
            # Always with the name, so that nobody tries the password for another user.
            write_login(home / LOGIN, {name: found[name] for name in random if name == USER or name not in given})
    return Users(encoded(found[ADMIN_PASSWORD]), found[USER], encoded(found[PASSWORD]))
