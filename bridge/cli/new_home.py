"""Make a home, and ask for what that needs."""

from __future__ import annotations

import os
import select
import sys
from collections.abc import Mapping
from contextlib import closing
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import click

from bridge.cli.connection import HOME
from bridge.cli.login_file import write_command, write_login
from bridge.cli.options import file_option, options
from bridge.cli.progress import exit_on_signals, progress_line
from bridge.cli.prompts import ask, ask_secret, encode_password, password_rule
from bridge.cluster import Cluster
from bridge.cluster.members import MAX_HSMS
from bridge.engine import HsmError, ReturnCode
from bridge.engine.limits import MIN_KEY_COPIES
from bridge.engine.settings import HsmType, Mode
from bridge.engine.strictness import NO_TALLY, Strictness, strictness_from_env, use_addition
from bridge.engine.users import FIRST_ADMIN, require_name
from bridge.production import twin
from bridge.store import create_unactivated_home, require_no_home
from bridge.store.errors import translate_errors
from bridge.store.home import LOGIN, set_strictness
from bridge.store.use_counts import Uses
from bridge.text import setting

_PASSPHRASE = "HSMBRIDGE_PASSPHRASE"  # noqa: S105 - the name of a variable
_KEYSTORE_PASSWORD = "HSMBRIDGE_KEYSTORE_PASSWORD"  # noqa: S105 - likewise


@dataclass(frozen=True)
class Made:
    """A new home, with the passphrase of its master key if it has one.

    ``user`` is its first crypto user; None if nobody has activated it. ``login`` is the file that keeps the passwords,
    if any; with ``keeps_passphrase`` it has the passphrase too.
    """

    home: Path
    plan: twin.Plan
    user: str | None
    passphrase: str | None = field(repr=False)
    login: Path | None = None
    keeps_passphrase: bool = False


passphrase_option = click.option(
    "--passphrase", "sealed", is_flag=True, help="Protect the master key with a passphrase."
)

new_home_options = options(
    click.option(
        "--mode",
        type=click.Choice([mode.value for mode in Mode]),
        help="Mode of the HSM, which you cannot change later; fips refuses what FIPS 140-3 forbids. By default "
        "non-fips; an hsm1.medium is always fips.",
    ),
    click.option(
        "--hsm-type",
        type=click.Choice([kind.value for kind in HsmType]),
        help="Type of the HSM, which you cannot change later. It limits how many keys and users there can be, and "
        "which attributes of a key can change. By default hsm2m.medium.",
    ),
    click.option("--hsms", type=click.IntRange(1, MAX_HSMS), metavar="N", help="How many HSMs."),
    file_option(
        *("--twin", "files"),
        multiple=True,
        text="Take users, keys, type, mode and number of HSMs from what `cloudhsm-cli user list`, `key list --verbose` "
        "and `aws cloudhsmv2 describe-clusters` printed. A file or a folder; may be repeated.",
    ),
    passphrase_option,
    click.option(
        "--keep-login/--no-keep-login",
        default=None,
        help="Write the passwords to the file env.sh in the HSM's folder, for other terminals, and the variable "
        "HSMBRIDGE_KEYSTORE_PASSWORD if it is set. By default init asks.",
    ),
    click.option(
        "--unactivated",
        is_flag=True,
        help="Give the admin no password, as AWS does; `hsmbridge cluster activate` then sets it.",
    ),
)
"""Those of :func:`make_home`."""

NEW_HOME = (
    *("HSMBRIDGE_HOME", "HSMBRIDGE_ADMIN_PASSWORD", "HSM_USER", "HSM_PASSWORD"),
    *("HSMBRIDGE_PASSPHRASE", "HSMBRIDGE_KEYSTORE_PASSWORD", "HSMBRIDGE_AS_AWS"),
)
"""The variables that :func:`make_home` reads."""


def make_home(
    home: Path, usual_hsms: int, *, sealed: bool, keep_login: bool | None, unactivated: bool, **asked: Any
) -> Made:
    """Create a home as :data:`new_home_options` say; ask for what the environment does not have."""
    require_no_home(home)
    plan = twin.plan_of(**asked)
    strictness = strictness_from_env()
    plan = replace(plan, hsms=plan.hsms or (usual_hsms if strictness is Strictness.OFF else MIN_KEY_COPIES))
    # A twin stands for a cluster that exists.
    new_hsm1 = plan.hsm_type is HsmType.HSM1_MEDIUM and not asked["files"]
    if new_hsm1:
        use_addition(NO_TALLY, strictness, "hsm1-new")
    if unactivated:
        if keep_login:
            raise click.UsageError("--keep-login has nothing to keep with --unactivated: nobody has a password yet.")
        if plan.users or plan.keys:
            raise click.UsageError("An HSM has no users and keys with --unactivated: leave it out for this twin.")
        passphrase = new_passphrase(sealed)
        create_unactivated_home(home, passphrase=passphrase, mode=plan.mode, hsm_type=plan.hsm_type)
        with closing(Cluster(home, lambda: passphrase)) as cluster:
            twin.grow(cluster, plan)
        _finish(home, strictness, new_hsm1)
        return Made(home, plan, None, passphrase)
    admin_password = ask_secret(
        "HSMBRIDGE_ADMIN_PASSWORD", "New password for admin", new=True, check=password_rule(FIRST_ADMIN)
    )
    user = (not setting("HSM_USER") and plan.user) or ask("HSM_USER", "Name of the first crypto user", require_name)
    password = ask_secret("HSM_PASSWORD", f"New password for crypto user {user}", new=True, check=password_rule(user))
    passphrase = new_passphrase(sealed)
    login = {"HSMBRIDGE_ADMIN_PASSWORD": admin_password, "HSM_USER": user, "HSM_PASSWORD": password}
    kept = _to_keep(home, login, passphrase, keep_login)
    passwords = {"admin_password": encode_password(admin_password), "password": encode_password(password)}
    with exit_on_signals(), progress_line() as progress:
        twin.create(home, plan, progress=progress, user=user, passphrase=passphrase, **passwords)
    _finish(home, strictness, new_hsm1)
    if kept is None:
        return Made(home, plan, user, passphrase)
    file = home / LOGIN
    try:
        write_login(file, kept)
    except OSError as error:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"The HSM is there, but {file} cannot be written ({error.strerror}): keep the passwords yourself.",
        ) from None
    return Made(home, plan, user, passphrase, file, _PASSPHRASE in kept)


def _finish(home: Path, strictness: Strictness, new_hsm1: bool) -> None:
    write_command(home)
    with translate_errors(home), closing(Uses(home)) as uses:
        set_strictness(home, strictness)
        if new_hsm1:
            use_addition(uses, strictness, "hsm1-new")


def new_passphrase(sealed: bool) -> str | None:
    """Return the passphrase that a new home gets, or None."""
    if sealed or os.environ.get(_PASSPHRASE):
        return ask_secret(_PASSPHRASE, "New passphrase for the master key", new=True)
    return None


def _to_keep(
    home: Path, login: Mapping[str, str], passphrase: str | None, keep: bool | None
) -> Mapping[str, str] | None:
    """Return the variables to keep in a file, or None."""
    file = home / LOGIN
    if keep is None:
        question = f"Keep the login in {file}, for other terminals? Only you can read that file."
        keep = _can_ask() and click.confirm(question, default=passphrase is None, err=True)
    if not keep:
        return None
    kept = {HOME: str(home), **login}
    if keystore_password := os.environ.get(_KEYSTORE_PASSWORD):
        kept[_KEYSTORE_PASSWORD] = keystore_password
    if passphrase is not None and _can_ask():
        question = "Keep the passphrase there too? Whoever gets the folder can then use the keys."
        if click.confirm(question, default=False, err=True):
            kept[_PASSPHRASE] = passphrase
    return kept


def _can_ask() -> bool:
    """Tell whether there is somebody to ask. Commands that were pasted after this one are no answers."""
    return sys.stdin.isatty() and not select.select([sys.stdin], [], [], 0)[0]
