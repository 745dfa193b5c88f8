"""``cluster backup``, ``restore`` and ``clone``."""

from __future__ import annotations

import os
import secrets
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from functools import cache, partial
from pathlib import Path

import click

from bridge.cli.cloudhsm_cli.cluster_hsms import chosen_home, new_home
from bridge.cli.cloudhsm_cli.command_classes import HomeCommand
from bridge.cli.session.explanation import warn_if_hsm_changes
from bridge.cli.session.known_clusters import cluster_in
from bridge.cli.session.login import open_cluster
from bridge.cli.session.login_file import write_command
from bridge.cli.session.new_home import new_passphrase, passphrase_option
from bridge.cli.session.prompts import ask_passphrase, ask_secret
from bridge.cli.terminal.files import read, write
from bridge.cli.terminal.help import environment
from bridge.cli.terminal.options import AnySpelling, file_option
from bridge.cli.terminal.progress import exit_on_signals, progress_line
from bridge.cluster import Cluster, backups, hsm_lifecycle
from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.strict_mode import default_size, new_cluster_strictness
from bridge.engine.model.profiles import HsmType, Mode
from bridge.precious_files import Kind, kind_of_file, refuse_same_file, refuse_to_replace
from bridge.quoting import printable
from bridge.store import require_no_home
from bridge.store.backup import MAX_BYTES, Backup, seal, unseal
from bridge.store.disk.layout import MASTER_KEY, option_for_home, outer_home, strictness_files
from bridge.store.disk.private_files import is_device, require_private
from bridge.store.home.master_key import needs_passphrase
from bridge.text import strip_bom_and_newline

_PASSPHRASE = "HSMBRIDGE_BACKUP_PASSPHRASE"  # noqa: S105 - the name of a variable
_VARIABLES = ("HSMBRIDGE_HOME", "HSMBRIDGE_PASSPHRASE", _PASSPHRASE)


@click.command("backup", cls=HomeCommand, epilog=environment(*_VARIABLES))
@click.argument("file", type=click.Path(path_type=Path))
@file_option("--key-file", text="Encrypt with this file instead of a passphrase. A missing file is generated.")
def backup(file: Path, key_file: Path | None) -> dict[str, object]:
    """Back up the running cluster to FILE. An earlier backup there is replaced, but no other file.

    It holds users, persistent keys, policies and certificates, but no audit log, configuration file or env.sh. It is
    encrypted with a passphrase or a key file. Keep that, because `restore` needs it.

    A backup is a copy of the running HSM with the most keys. It lacks the users that this HSM missed, so first check
    that `hsmbridge user list` shows full coverage.

    AWS makes no backups on request, so the report has a note on this command. AWS's API and the console show only
    the automatic backups of `hsmbridge aws`.

    Example:
      hsmbridge cluster backup monday.backup
      hsmbridge cluster backup --key-file backup.key tuesday.backup
    """
    _check_backup_file(file)
    if key_file is not None:
        refuse_same_file("FILE", file, "--key-file", key_file)
        _check_key_file(key_file)

    home = chosen_home()
    new_key_file = None
    if key_file is None:
        passphrase = ask_secret(_PASSPHRASE, "New passphrase for the backup", new=True)
    elif os.path.exists(key_file):
        passphrase = _read_key_file(key_file)
    else:
        passphrase = secrets.token_urlsafe(32)
        new_key_file = key_file

    with open_cluster(home) as cluster, exit_on_signals(), progress_line() as progress:
        snapshot = backups.take(cluster)
        # After the snapshot, so that a refusal leaves no new key file.
        if new_key_file is not None:
            write(new_key_file, f"{passphrase}\n".encode(), private=True)
        write(file, seal(snapshot, passphrase, progress), private=True)

    for line in _explain_backup(file, home):
        click.echo(f"hsmbridge: {printable(line)}", err=True)
    return {"backup": str(file), **_backup_json(snapshot)}


def _check_backup_file(file: Path) -> None:
    """Refuse a file with any content but a backup: a key file that the user has made can look like anything."""
    refuse_to_replace(file, Kind.BACKUP)
    if not is_device(file) and os.path.isfile(file) and file.stat().st_size and kind_of_file(file) is None:
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"{file} is no backup, and this command would replace it: name another file for the output.",
        )


def _check_key_file(key_file: Path) -> None:
    """Refuse a file that has another job: whoever replaces or deletes it would lose this backup too."""
    kind = kind_of_file(key_file)
    if kind not in (None, Kind.SECRET_KEY):
        raise HsmError(
            ReturnCode.ARGUMENTS_BAD,
            f"{key_file} is {kind}, not a key file: "
            "give --key-file the key file of your other backups, or a new file, and a key is generated.",
        )


def _explain_backup(file: Path, home: Path) -> Iterator[str]:
    """Say where a backup is, and how to get one that AWS's API lists."""
    yield f"The backup is the file {file.absolute()}. AWS's API and the console list only automatic backups."

    option = option_for_home(outer_home(home))
    cluster = cluster_in(home)
    if cluster is None or cluster.region is None:
        yield f"To get one, start the API with `hsmbridge aws{option}`. It backs up an active cluster at once."
    else:
        yield (
            f"An active cluster gets one each day. To get the next one in {cluster.region} now, run "
            f"`hsmbridge aws move-clock 1d{option}`. That also ages all backups and KMS keys, and cannot be undone."
        )


@click.command("restore", cls=HomeCommand, epilog=environment(*_VARIABLES, "HSMBRIDGE_AS_AWS"))
@click.argument("file", type=click.Path(path_type=Path))
@file_option("--key-file", text="The key file of the backup, if it was made with one.")
@click.option("--mode", type=AnySpelling(Mode), help="Refuse a backup of another mode.")
@click.option("--hsm-type", type=AnySpelling(HsmType), help="Refuse another HSM type.")
@passphrase_option
def restore(file: Path, key_file: Path | None, mode: str | None, hsm_type: str | None, sealed: bool) -> object:
    """Create a clone of a cluster from the backup in FILE.

    The clone is a new cluster, in an empty or new folder: strict and with two HSMs, unless HSMBRIDGE_AS_AWS is false.
    It starts with the same users, passwords, keys and policies, and is independent from then on.

    It gets its own master key and HSM identifiers, but keeps the TLS certificates, so clients need only its address.
    On a machine with another name, run `hsmbridge certs renew --host NAME` afterwards.

    Example:
      hsmbridge cluster restore --home /srv/hsm-2 monday.backup
    """
    home = new_home()
    require_no_home(home)

    data = read(file, MAX_BYTES)
    if key_file:
        passphrase = _read_key_file(key_file)
    else:
        passphrase = ask_secret(_PASSPHRASE, f"Passphrase of {file}")
    found = unseal(file, data, passphrase)

    settings = found.settings
    if mode not in (None, settings.mode.value) or hsm_type not in (None, settings.hsm_type.value):
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"The backup {file} is of an {settings.hsm_type} in {settings.mode} mode, which cannot be changed: "
            "leave out --mode and --hsm-type.",
        )

    with warn_if_hsm_changes():
        home_passphrase = new_passphrase(sealed)
        return _restore_into(found, home, home_passphrase)


@click.command("clone", cls=HomeCommand)
@click.argument("folder", type=click.Path(path_type=Path))
@passphrase_option
def clone(folder: Path, sealed: bool) -> dict[str, object]:
    """Clone the running cluster into FOLDER. It must be empty or new.

    This combines `backup` and `restore`, so the clone is strict and has two HSMs. If the cluster's master key has a
    passphrase, the clone gets the same one.
    """
    home = chosen_home()
    require_no_home(folder)

    ask = cache(partial(ask_passphrase, home))
    with closing(Cluster(home, ask)) as cluster:
        snapshot = backups.take(cluster)

    if needs_passphrase(home / MASTER_KEY):
        passphrase: str | None = ask()
    else:
        passphrase = new_passphrase(sealed)
    return _restore_into(snapshot, folder, passphrase)


def _restore_into(snapshot: Backup, home: Path, passphrase: str | None) -> dict[str, object]:
    strictness = new_cluster_strictness()
    files = {**snapshot.files, **strictness_files(strictness)}
    with exit_on_signals(), progress_line() as progress:
        backups.restore(replace(snapshot, files=files), home, passphrase, progress)
        write_command(home)
        with closing(Cluster(home, lambda: passphrase)) as cluster:
            for _ in range(1, default_size(strictness)):
                hsm_lifecycle.add(cluster)
    return {"home": str(home.absolute()), **_backup_json(snapshot)}


def _read_key_file(key_file: Path) -> str:
    """Return a key file's bytes as a passphrase, and make the file private."""
    text = strip_bom_and_newline(read(key_file).decode("latin-1"))
    require_private(key_file)
    if not text:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{key_file} is empty: name a new file, and a key is generated.")
    return text


def _backup_json(snapshot: Backup) -> dict[str, object]:
    return {
        "created": snapshot.created,
        "hsm-type": snapshot.settings.hsm_type.value,
        "mode": snapshot.settings.mode.value,
        "keys": snapshot.keys,
        "users": snapshot.users,
    }
