"""``cluster backup``, ``restore`` and ``clone``."""

from __future__ import annotations

import os
import secrets
from contextlib import closing
from functools import cache, partial
from pathlib import Path

import click

from bridge.cli.cloudhsm_cli.cluster_hsms import HomeCommand, chosen_home, new_home
from bridge.cli.file_io import read, write
from bridge.cli.help import environment
from bridge.cli.hsm_in_use import warn_if_hsm_changes
from bridge.cli.login_file import write_command
from bridge.cli.new_home import new_passphrase, passphrase_option
from bridge.cli.options import file_option
from bridge.cli.progress import exit_on_signals, progress_line
from bridge.cli.prompts import ask_passphrase, ask_secret
from bridge.cluster import Cluster
from bridge.cluster import backup as backups
from bridge.engine import HsmError, ReturnCode
from bridge.engine.settings import HsmType, Mode
from bridge.store import require_no_home
from bridge.store.backup import MAX_BYTES, Backup, seal, unseal
from bridge.store.files import require_private
from bridge.store.home import MASTER_KEY
from bridge.store.master_key import needs_passphrase
from bridge.text import strip_bom_and_newline

_ENVIRONMENT = environment("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE", "HSMBRIDGE_BACKUP_PASSPHRASE")


@click.command("backup", cls=HomeCommand, epilog=_ENVIRONMENT)
@click.argument("file", type=click.Path(path_type=Path))
@file_option(
    "--key-file", text="Seal it with what this file holds, not a passphrase. If there is no such file, it gets a key."
)
def backup(file: Path, key_file: Path | None) -> dict[str, object]:
    """Write a backup of the cluster to FILE, while it works.

    It has all users, keys, policies and certificates, and is sealed under a passphrase. A file of that name is
    replaced.

    Example:
      hsmbridge cluster backup monday.backup
      hsmbridge cluster backup --key-file backup.key monday.backup
    """
    home = chosen_home()
    if key_file is None:
        passphrase = ask_secret("HSMBRIDGE_BACKUP_PASSPHRASE", "New passphrase for the backup", new=True)
    else:
        if not os.path.exists(key_file):
            write(key_file, f"{secrets.token_urlsafe(32)}\n".encode(), private=True)
        passphrase = _text(key_file)
    with (
        closing(Cluster(home, partial(ask_passphrase, home))) as cluster,
        exit_on_signals(),
        progress_line() as progress,
    ):
        taken = backups.take(cluster)
        write(file, seal(taken, passphrase, progress), private=True)
    return {"backup": str(file), **_described(taken)}


@click.command("restore", cls=HomeCommand, epilog=_ENVIRONMENT)
@click.argument("file", type=click.Path(path_type=Path))
@file_option("--key-file", text="The file that sealed it, if no passphrase did.")
@click.option("--mode", type=click.Choice([mode.value for mode in Mode]), help="Refuse a backup of another mode.")
@click.option("--hsm-type", type=click.Choice([kind.value for kind in HsmType]), help="Refuse one of another type.")
@passphrase_option
def restore(
    file: Path, key_file: Path | None, mode: str | None, hsm_type: str | None, sealed: bool
) -> dict[str, object]:
    """Make a clone of a cluster from the backup in FILE.

    It is a new cluster, with one HSM, in a folder that is empty or new. It has the same users, passwords, keys and
    policies, and changes independently from then on.

    Example:
      hsmbridge cluster restore --home /srv/hsm-2 monday.backup
      hsmbridge cluster add-hsm --home /srv/hsm-2
    """
    home = new_home()
    require_no_home(home)
    data = read(file, MAX_BYTES)
    passphrase = (
        ask_secret("HSMBRIDGE_BACKUP_PASSPHRASE", f"Passphrase of {file}") if key_file is None else _text(key_file)
    )
    found = unseal(file, data, passphrase)
    settings = found.settings
    if mode not in (None, settings.mode.value) or hsm_type not in (None, settings.hsm_type.value):
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"The backup {file} is of an {settings.hsm_type.value} in {settings.mode.value} mode, and becomes nothing "
            "else: leave out --mode and --hsm-type.",
        )
    with warn_if_hsm_changes():
        return _restored(found, home, new_passphrase(sealed))


@click.command("clone", cls=HomeCommand)
@click.argument("folder", type=click.Path(path_type=Path))
@passphrase_option
def clone(folder: Path, sealed: bool) -> dict[str, object]:
    """Make a clone of the cluster in FOLDER, while it works.

    FOLDER is empty or new. This is `backup` and `restore` in one. If the cluster's master key has a passphrase, the
    clone's has the same.
    """
    home = chosen_home()
    require_no_home(folder)
    ask = cache(partial(ask_passphrase, home))
    with closing(Cluster(home, ask)) as cluster:
        taken = backups.take(cluster)
    return _restored(taken, folder, ask() if needs_passphrase(home / MASTER_KEY) else new_passphrase(sealed))


def _restored(taken: Backup, home: Path, passphrase: str | None) -> dict[str, object]:
    with exit_on_signals(), progress_line() as progress:
        backups.restore(taken, home, passphrase, progress)
    write_command(home)
    return {"home": str(home.absolute()), **_described(taken)}


def _text(key_file: Path) -> str:
    """Return what a key file holds, which may be any bytes, as a passphrase; only its owner can read it."""
    text = strip_bom_and_newline(read(key_file).decode("latin-1"))
    require_private(key_file)
    if not text:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{key_file} is empty: name a new file, which gets a key.")
    return text


def _described(taken: Backup) -> dict[str, object]:
    return {
        "created": taken.created,
        "hsm-type": taken.settings.hsm_type.value,
        "mode": taken.settings.mode.value,
        "keys": taken.keys,
        "users": taken.users,
    }
