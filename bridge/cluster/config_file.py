"""The file ``cloudhsm-jce.cfg``, in which a Java program that hsmbridge does not start finds its HSMs.

Its keys are those that AWS's ``configure-jce`` writes, in any letter case. Unknown keys stay as they are. In Java,
``io.hsmbridge.locate`` reads the file.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from bridge.cluster.config_rules import CHOICES, PAIRS, clusters_of, require_usable
from bridge.cluster.config_rules import Entry as Entry
from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.limits import MIN_KEY_COPIES
from bridge.quoting import for_shell
from bridge.store import default_home
from bridge.store.files import replace_file
from bridge.store.home import CONFIG_FILE
from bridge.text import file_bytes, json_value, path_setting

VARIABLE = "HSMBRIDGE_CONFIG"

_LARGEST = 1024 * 1024
"""Bytes, as for Java programs."""

_KEYS = {
    *("clusters", "type", "cluster", "cluster_id", "servers", "hostname", "port", "enable", "hsm_ca_file"),
    *("options", "disable_key_availability_check", "disable_validate_key_at_init", "logging", "log_file"),
    *("enable_clear_key_extraction_in_software", "enable_certificate_storage", "aes_key_wrap_mapping"),
    *(name for pair in PAIRS for name in pair),
    *CHOICES,
}


def chosen_path(given: Path | None = None) -> Path:
    """Return the path of the file: the given one, that of ``$HSMBRIDGE_CONFIG``, or the one in the home."""
    named = given.absolute() if given else path_setting(VARIABLE)
    return named or default_home().absolute() / CONFIG_FILE


class ConfigFile:
    """The content of a configuration file; :meth:`write` saves it."""

    def __init__(self, path: Path, content: Entry | None) -> None:
        """Take the content; None if there is no file."""
        self.path = path
        self.exists = content is not None
        self._content: Entry = content or {}

    @classmethod
    def read(cls, path: Path) -> ConfigFile:
        """Read a file, which need not exist; what :meth:`require_usable` refuses can be mended."""
        try:
            content = json_value(file_bytes(path, _LARGEST), _object)
            clusters_of(content)
        except FileNotFoundError:
            return cls(path, None)
        except OSError as error:
            raise refused(path, f"cannot be read ({error.strerror})") from None
        except ValueError as error:
            raise refused(path, f"cannot be read: {error}") from None
        return cls(path, content)

    def require_usable(self) -> None:
        """Refuse a file that Java programs refuse: ``FUNCTION_FAILED``."""
        try:
            require_usable(self._content)
        except ValueError as error:
            raise refused(self.path, f"cannot be used: {error}") from None

    @property
    def content(self) -> Entry | None:
        """What the file holds, or None if there is none; raises as :meth:`require_usable`."""
        self.require_usable()
        return self._content if self.exists else None

    def cluster(self, identifier: str | None) -> Entry:
        """Return the entry of a cluster, to be changed; for None the first one.

        A file without clusters gets one, and a cluster without an identifier gets this one.
        """
        if (found := self.find(identifier)) is not None:
            return found
        unnamed = next((entry for entry in self._entries() if "cluster_id" not in entry), None)
        if unnamed is not None and identifier is not None:
            unnamed["cluster_id"] = identifier
            return unnamed
        if self._entries():
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"{self.path} has no cluster {identifier}, but {self._names()}. Add one with "
                f"`hsmbridge configure add-cluster --cluster-id {for_shell(identifier)}`, or remove the others with "
                "`hsmbridge configure remove-cluster`.",
            )
        return self._append(identifier)

    def find(self, identifier: str | None) -> Entry | None:
        """Return the entry of a cluster, for None the first one; None if there is no such cluster."""
        return next((each for each in self._entries() if identifier in (None, each.get("cluster_id"))), None)

    def min_hsms(self, identifier: str | None) -> int | None:
        """Return on how many HSMs a cluster's keys must be; None if the file does not say it."""
        disabled = (self.find(identifier) or {}).get("options", {}).get("disable_key_availability_check")
        return 1 if disabled is True else MIN_KEY_COPIES if disabled is False else None

    def repeats(self, identifier: str | None) -> bool:
        """Tell whether clients of a cluster repeat operations that were throttled."""
        return bool((self.find(identifier) or {}).get("options", {}).get("default_retry_mode") != "off")

    def add_cluster(self, identifier: str) -> Entry:
        """Add a cluster, which the file must not have yet, and return its entry."""
        if self.find(identifier) is not None:
            raise HsmError(
                ReturnCode.ACTION_PROHIBITED,
                f"{self.path} has the cluster {identifier} already. Change it with "
                f"`hsmbridge configure --cluster-id {for_shell(identifier)} -a ADDRESS`.",
            )
        return self._append(identifier)

    def remove_cluster(self, identifier: str | None) -> None:
        """Remove a cluster; None is the one without an identifier."""
        clusters = self._content.get("clusters", [])
        kept = [entry for entry in clusters if entry["cluster"].get("cluster_id") != identifier]
        if len(kept) == len(clusters):
            known = self._names() if clusters else "none"
            wanted = "cluster without an identifier" if identifier is None else f"cluster {identifier}"
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"{self.path} has no {wanted}, but {known}.")
        self._content["clusters"] = kept

    def change_logging(self, changes: Mapping[str, str]) -> None:
        """Change where and what programs log."""
        self._content.setdefault("logging", {}).update(changes)

    def write(self) -> None:
        """Save the content as a whole; only the owner can read the file. Raises as :meth:`require_usable`."""
        self.require_usable()
        path = self.path.resolve()
        try:
            path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            replace_file(path, json.dumps(self._content, indent=2, ensure_ascii=False).encode() + b"\n")
        except OSError as error:
            raise refused(self.path, f"cannot be written ({error.strerror})") from None
        except UnicodeEncodeError:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD, "A configuration file is in UTF-8, and so must be all names that it holds."
            ) from None
        self.exists = True

    def _entries(self) -> list[Entry]:
        return [entry["cluster"] for entry in self._content.get("clusters", [])]

    def _append(self, identifier: str | None) -> Entry:
        entry: Entry = {} if identifier is None else {"cluster_id": identifier}
        # configure-jce writes this type, whatever the type of the HSMs.
        self._content.setdefault("clusters", []).append({"type": "hsm1", "cluster": entry})
        return entry

    def _names(self) -> str:
        return ", ".join(str(entry.get("cluster_id", "one without identifier")) for entry in self._entries())


def _object(members: list[tuple[str, Any]]) -> Entry:
    """Return an object with the known keys in lower case; one that is null is as good as absent."""
    written: dict[str, str] = {}
    result: Entry = {}
    for name, value in members:
        key = name.lower() if name.lower() in _KEYS else name
        if key in written:
            raise ValueError(f'"{written[key]}" and "{name}" in it are the same key: keep the one that is right')
        written[key] = name
        if value is not None or key not in _KEYS:
            result[key] = value
    return result


def refused(path: Path, why: str) -> HsmError:
    """Return the error for a file that cannot be used; why is a clause."""
    return HsmError(
        ReturnCode.FUNCTION_FAILED,
        f"The configuration file {path} {why}. Correct it, remove it, or name another.",
    )
