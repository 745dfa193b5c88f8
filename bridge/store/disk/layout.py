"""The layout of a home, the folder that holds a cluster, and checks of it."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.strict_mode import Strictness
from bridge.locate.default_hsm import clusters_in as clusters_in
from bridge.locate.default_hsm import default_home as default_home
from bridge.locate.default_hsm import platform_home
from bridge.locate.rules import RULES
from bridge.quoting import for_shell
from bridge.store.disk.errors import translate_errors
from bridge.store.disk.mounts import require_local
from bridge.store.disk.sqlite import DATABASE
from bridge.system.path_checks import exists, is_dir, is_file
from bridge.system.shells import SHELL
from bridge.system.users import is_own, owner_name, user_name
from bridge.text import path_setting, setting

MASTER_KEY = "master.key"
GENERATION = "generation"  # the change counter

# The serial number for PKCS#11, in binary. A cluster that has always had one HSM needs none.
TOKEN_SERIAL = "token-serial"  # noqa: S105 - the name of a file

# `hsmbridge configure` writes these two.
CONFIG_FILE = RULES["file.java_config"]
C_FILE = RULES["file.c_config"]

LOGIN = "env.sh"  # the passwords for a shell, from `hsmbridge init --keep-login`
AS_AWS = "as-aws"  # makes a cluster strict with all clients; in the folder SERVICE, the API and its new clusters
CERTIFICATES = RULES["file.certificates"]  # the folder of the CA, with the certificates of the daemon and its clients
CLUSTERS = RULES["file.clusters"]  # the folder of the default home with the homes of named clusters
SERVICE = "aws"  # the folder of the default home with the state of AWS's API
SERVICE_DATABASE = "state.db"  # in that folder
HISTORY = "history"  # of `interactive`; on macOS and Windows, the user's folder for state is the default home

# The daemon's files, in the folder of `hsmbridge certs`.
CA = RULES["file.ca"]
SERVER = "server.crt"
SERVER_KEY = "server.key"
REVOKED = "crl.pem"

# The folder of the cluster's own certificate, which backups include, and its files.
IDENTITY = "identity"
KEY = "cluster.key"
CERTIFICATE = "cluster.crt"
CUSTOMER_CA = "customerCA.crt"

# The manufacturer's chain, by which a customer verifies the HSM before initializing the cluster.
MAKER = "maker.crt"
HARDWARE = "hardware.crt"
HSM = "hsm.crt"

_WITHOUT_HSM = CONFIG_FILE, C_FILE, CLUSTERS, SERVICE

# A home that is being copied into an existing folder has this subfolder. It lists the names that the copy adds, and
# holds the master key until they are all there.
UNFINISHED = ".hsmbridge-unfinished-home"
UNFINISHED_NAMES = "names"

KEYSTORE_PASSWORD = "HSMBRIDGE_KEYSTORE_PASSWORD"  # noqa: S105 - the name of a variable
"""The variable, in the environment or in :data:`LOGIN`, with the password of CloudHSM keystore files."""

Passphrase = Callable[[], str | None]
"""Asks for the passphrase of a home; returns None if it cannot ask."""


def outer_home(home: Path) -> Path:
    """Return the home that a named cluster lies in; any other home itself."""
    if home.parent.name == CLUSTERS:
        return home.parent.parent
    return home


def option_for_home(home: Path) -> str:
    """Return `` --home PATH`` for a command in a message, or nothing for the platform's default home.

    The user's shell may have another ``$HSMBRIDGE_HOME``, because ``--home`` sets it for one command only.
    """
    if home == platform_home() and not path_setting("HSMBRIDGE_HOME"):
        return ""
    return f" --home {for_shell(home)}"


def options_for_hsm(home: Path) -> str:
    """Return :func:`option_for_home`, with ``--cluster-id`` for a named cluster."""
    if home.parent.name != CLUSTERS:
        return option_for_home(home)
    return f"{option_for_home(home.parent.parent)} --cluster-id {for_shell(home.name)}"


def passphrase_from_environment() -> str | None:
    """Return ``$HSMBRIDGE_PASSPHRASE``, or None."""
    return os.environ.get("HSMBRIDGE_PASSPHRASE")


def strictness_files(strictness: Strictness) -> dict[str, bytes]:
    """Return the files, by name, that give a new home a strict mode."""
    if strictness is Strictness.OFF:
        return {}
    return {AS_AWS: strictness.encode()}


def set_strictness(home: Path, strictness: Strictness) -> None:
    """Set the strict mode of one cluster's home for new sessions, or that of the folder of AWS's API.

    Raises:
        HsmError: if the home cannot be written.
    """
    with translate_errors(home):
        if strictness is Strictness.OFF:
            (home / AS_AWS).unlink(missing_ok=True)
        else:
            (home / AS_AWS).touch(0o600)
            (home / AS_AWS).write_bytes(strictness.encode())


def folders_with_strictness(home: Path) -> list[Path]:
    """Return the folders in a default home that have a strict mode: those of its clusters, and of AWS's API."""
    with translate_errors(home):
        folders = [folder for folder in (home, *sorted(home.glob(f"{CLUSTERS}/[!.]*"))) if has_hsm(folder)]
        if exists(home / SERVICE / SERVICE_DATABASE):
            folders.append(home / SERVICE)
        return folders


def home_strictness(home: Path) -> Strictness:
    """Return the strict mode that a home sets for all its clients."""
    with translate_errors(home):
        try:
            if b"limits" in (home / AS_AWS).read_bytes().lower():
                return Strictness.LIMITS
            return Strictness.ON
        except FileNotFoundError:
            return Strictness.OFF


def require_no_home(home: Path) -> None:
    """Check the path for a new home.

    Raises:
        HsmError: ``ACTION_PROHIBITED`` unless it is a local folder that is missing, or :func:`is_free`.
    """
    with translate_errors(home):
        require_local(home)
        if exists(home) and not (is_dir(home) and is_free(home)):
            raise not_empty_error(home)


def is_free(folder: Path) -> bool:
    """Return whether a folder holds only files that may precede its HSM, such as configuration and other clusters.

    The :func:`unfinished_parts` of a home do not count.
    """
    allowed = (*_WITHOUT_HSM, HISTORY, UNFINISHED, *unfinished_parts(folder))
    return all(entry.name in allowed for entry in folder.iterdir())


def unfinished_parts(folder: Path) -> list[str]:
    """Return the names that an unfinished copy of a home adds to a folder. No HSM has ever been opened from them."""
    # Once the master key has left the subfolder, the home was complete, even if that key is missing now.
    if not exists(folder / UNFINISHED / MASTER_KEY) or os.path.lexists(folder / MASTER_KEY):
        return []

    try:
        listed = (folder / UNFINISHED / UNFINISHED_NAMES).read_bytes().splitlines()
    except FileNotFoundError:
        return []
    return [entry.name for entry in folder.iterdir() if os.fsencode(entry.name) in listed]


def has_hsm(folder: Path) -> bool:
    """Return whether a folder is the home of an HSM."""
    return is_file(folder / DATABASE) and is_file(folder / MASTER_KEY)


def home_around(file: Path) -> Path | None:
    """Return the outermost home around a master key, an HSM's database or the database of AWS's API; or None."""
    if file.name not in (MASTER_KEY, DATABASE, SERVICE_DATABASE):
        return None

    resolved = file.parent.resolve() / file.name
    for folder in reversed(resolved.parents):
        if has_hsm(folder) or os.path.isfile(folder / SERVICE / SERVICE_DATABASE):
            return folder
    return None


def own_parts(home: Path) -> list[Path]:
    """Return the paths of a home that belong to hsmbridge: AWS's API also accepts a folder with other files."""
    if has_hsm(home) or is_free(home):
        return [home]
    return [home / name for name in _WITHOUT_HSM]


def not_empty_error(home: Path) -> HsmError:
    """Return the error for a folder that is not empty."""
    hint = "it may hold an HSM already"
    if is_file(SHELL.script(home / LOGIN)):
        hint = f"it holds an HSM already. To go on with that, type `{SHELL.read_script(home / LOGIN)}`"
    elif exists(home / DATABASE):
        hint = "it holds an HSM already. To go on with that, use the passwords that you gave it"

    return HsmError(
        ReturnCode.ACTION_PROHIBITED, f"{home} is not empty: {hint}. For a new HSM choose another folder with --home."
    )


def initialized_homes(home: Path) -> list[Path]:
    """Return the homes of a default home's initialized clusters, which have a certificate."""
    return [path.parents[1] for path in home.glob(f"{CLUSTERS}/cluster-*/{IDENTITY}/{CERTIFICATE}")]


def require_home(home: Path) -> None:
    """Check that a folder is a home of this user.

    Raises:
        HsmError: ``TOKEN_NOT_PRESENT`` if it holds no HSM; ``ACTION_PROHIBITED`` if it is another user's.
    """
    with translate_errors(home):
        if has_hsm(home):
            _require_owner(home)
            return
        if is_dir(home):
            os.listdir(home)  # an unreadable folder gets its own message
        clusters = sorted(clusters_in(home))

    if clusters:
        configure = f"hsmbridge configure{option_for_home(home)} --cluster-id ID"
        remedy = f"choose a cluster ({', '.join(clusters)}) with `{configure}`"
    elif endpoint := setting("HSMBRIDGE_ENDPOINT"):
        raise HsmError(
            ReturnCode.TOKEN_NOT_PRESENT,
            f"There is no HSM in {home}. "
            f"HSMBRIDGE_ENDPOINT names the daemon at {endpoint}, but this needs a home: "
            "run it where that daemon runs, or set HSMBRIDGE_HOME to a home on this machine.",
        )
    else:
        remedy = f"set HSMBRIDGE_HOME to another home. {RULES['error.no_login']}"

    raise HsmError(
        ReturnCode.TOKEN_NOT_PRESENT,
        f"There is no HSM in {home}: create one with `hsmbridge init{option_for_home(home)}`, or {remedy}.",
    )


def _require_owner(home: Path) -> None:
    """Refuse root: the files that root creates would lock the owner out."""
    database = home / DATABASE
    if not is_own(database):
        raise HsmError(
            ReturnCode.ACTION_PROHIBITED,
            f"The home {home} belongs to the user {owner_name(database)}, and this runs as {user_name()}: "
            "run it as its owner, or choose a home of your own with HSMBRIDGE_HOME.",
        )
