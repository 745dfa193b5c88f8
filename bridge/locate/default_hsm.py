"""The default home, its configuration files, and the HSM for commands and programs that name none."""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.config_file import ConfigFile
from bridge.locate.rules import RULES, rule_list
from bridge.system.path_checks import exists
from bridge.system.users import home_folder
from bridge.text import path_setting

# The variable that names the folder for a user's data, and the rule for its usual place.
_DATA_FOLDERS = {
    "linux": ("XDG_DATA_HOME", "home.data"),
    "darwin": ("XDG_DATA_HOME", "home.data_on_mac"),
    "win32": ("LOCALAPPDATA", "home.data_on_windows"),
}


def platform_home() -> Path | None:
    """Return the home in the platform's folder for user data; None if the user has no such folder."""
    variable, rule = _DATA_FOLDERS.get(sys.platform, _DATA_FOLDERS["linux"])
    data = os.environ.get(variable, "")
    if not os.path.isabs(data):
        data = os.path.join(home_folder(), RULES[rule])
    if not os.path.isabs(data):
        return None
    return Path(data, RULES["home.name"])


def default_home() -> Path:
    """Return ``$HSMBRIDGE_HOME``, or else :func:`platform_home`.

    Raises:
        HsmError: ``TOKEN_NOT_PRESENT`` if there is neither.
    """
    if home := path_setting("HSMBRIDGE_HOME") or platform_home():
        return home
    raise HsmError(
        ReturnCode.TOKEN_NOT_PRESENT,
        "Set HSMBRIDGE_HOME to the full path of the folder with your HSMs: this user has no home directory.",
    )


def config_path() -> Path:
    """Return the path of the configuration file for commands and Java programs."""
    return path_setting("HSMBRIDGE_CONFIG") or default_home() / RULES["file.java_config"]


def c_config_path() -> Path:
    """Return the path of the configuration file for C programs."""
    return path_setting("CLOUDHSM_CONFIG_FILENAME") or default_home() / RULES["file.c_config"]


def clusters_in(home: Path) -> dict[str, Path]:
    """Return the folders of the clusters in a home, by identifier."""
    databases = home.glob(f"{RULES['file.clusters']}/*/{RULES['file.database']}")
    return {file.parent.name: file.parent for file in databases}


def local_clusters() -> dict[str, Path]:
    """Return the folders of the clusters in the default home, by identifier."""
    return clusters_in(default_home())


class HsmChoice(NamedTuple):
    """A home, its identifier if it is one of :func:`local_clusters`, and the reason why it was chosen."""

    home: Path
    cluster: str | None = None
    reason: str = ""

    @property
    def exists(self) -> bool:
        """Whether the folder has an HSM."""
        return exists(self.home / RULES["file.database"])

    @property
    def daemon_home(self) -> Path:
        """The folder of its daemon: the daemon of the default home serves all clusters in that home too."""
        if HsmChoice(default_home()).exists:
            return default_home()
        return self.home


def default_hsm() -> HsmChoice:
    """Choose the HSM for programs that name none; if there is none, the default home.

    Raises:
        HsmError: like :func:`default_home`; ``FUNCTION_FAILED`` if there are clusters and the configuration is
            unreadable.
    """
    home = default_home()
    clusters = local_clusters()

    candidates = {}
    if clusters:
        first = str(ConfigFile(config_path()).first_identifier())
        if first in clusters:
            reason = f"{config_path()} names this cluster first"
            candidates["configured_cluster"] = HsmChoice(clusters[first], first, reason)
    if HsmChoice(home).exists:
        candidates["own_hsm"] = HsmChoice(home, None, "no configuration file names another")
    if len(clusters) == 1:
        (only,) = clusters
        candidates["only_cluster"] = HsmChoice(clusters[only], only, f"it is the only cluster in {home}")

    for name in rule_list("default_hsm"):
        if name in candidates:
            return candidates[name]
    count = len(clusters) or "no"
    return HsmChoice(home, None, f"{home} has {count} clusters, and no configuration file names one")
