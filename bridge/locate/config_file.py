"""Read ``cloudhsm-jce.cfg`` and ``cloudhsm-pkcs11.cfg``, in which Java and C programs find their HSMs.

The keys are those of AWS's ``configure-jce``, in any letter case. Unknown keys are kept.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any, NamedTuple

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.limits import MIN_KEY_COPIES
from bridge.locate.config_check import CLIENT_FILES, DEFAULT_PORT, Entry, check_structure, check_values
from bridge.locate.rules import RULES
from bridge.quoting import for_shell
from bridge.text import file_bytes, json_value

NO_ADDRESS = RULES["tree.no_address"]


class TlsFiles(NamedTuple):
    """The files that a cluster's entry names for TLS."""

    ca: Path | None
    certificate: Path | None
    key: Path | None


class ConfigFile:
    """A configuration file, which need not exist. Its values may be wrong until :meth:`check` has passed."""

    def __init__(self, path: Path) -> None:
        """Read the file; see :meth:`read`."""
        self.path = path
        self.read()

    def read(self) -> None:
        """Replace the content with what the file has now.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if it exists and cannot be read, or is not JSON of the right shape.
        """
        self.exists = True
        try:
            data = file_bytes(self.path, int(RULES["config.max_bytes"]))
            self.content: Entry = json_value(data, _normalize_keys)
            check_structure(self.content)
        except FileNotFoundError:
            self.content = {}
            self.exists = False
        except OSError as error:
            raise self.error(f"cannot be read ({error.strerror})") from None
        except ValueError as error:
            raise self.error(f"cannot be read: {error}") from None

    def check(self) -> None:
        """Refuse a file that Java programs refuse.

        Raises:
            HsmError: ``FUNCTION_FAILED``, with the first mistake.
        """
        try:
            check_values(self.content)
        except ValueError as error:
            raise self.error(f"cannot be used: {error}") from None

    def clusters(self) -> list[Entry]:
        """Return the entries of all clusters."""
        return [entry["cluster"] for entry in self.content.get("clusters", [])]

    def find(self, identifier: str | None) -> Entry | None:
        """Return the entry of a cluster, or for None the first entry."""
        return next((each for each in self.clusters() if identifier in (None, each.get("cluster_id"))), None)

    def names(self) -> str:
        """List the identifiers of all clusters, for a message."""
        return ", ".join(str(entry.get("cluster_id", "one without identifier")) for entry in self.clusters())

    def first_identifier(self) -> str | None:
        """Return the identifier of the first cluster."""
        return (self.find(None) or {}).get("cluster_id")

    def min_hsms(self, identifier: str | None) -> int | None:
        """Return the number of HSMs that a cluster's keys must be on, if the file sets it."""
        disabled = self._option(identifier, "disable_key_availability_check")
        if disabled is True:
            return 1
        if disabled is False:
            return MIN_KEY_COPIES
        return None

    def repeats(self, identifier: str | None) -> bool:
        """Return whether clients of a cluster retry throttled operations."""
        return self._option(identifier, "default_retry_mode") != "off"

    def servers(self, cluster: Entry) -> list[tuple[str, int]]:
        """Return the hosts and ports of a cluster's entry.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if all its servers are disabled, or one has the placeholder of a new file.
        """
        servers = cluster.get("servers", [])
        enabled = [(each["hostname"], each.get("port", DEFAULT_PORT)) for each in servers if each.get("enable", True)]
        if servers and not enabled:
            raise self.error('has a cluster whose servers all have "enable": false')
        if any(host == NO_ADDRESS for host, _ in enabled):
            raise self.unconfigured()
        return enabled

    def unconfigured(self) -> HsmError:
        """Return the ``FUNCTION_FAILED`` error for a file into which nobody has written an address."""
        tool = f"hsmbridge configure --config {for_shell(self.path)}"
        return HsmError(ReturnCode.FUNCTION_FAILED, RULES["error.no_address"] % (self.path, tool) + ".")

    def error(self, problem: str) -> HsmError:
        """Return the ``FUNCTION_FAILED`` error for a problem with this file."""
        message = f"The configuration file {self.path} {problem}. Correct it, remove it, or name another."
        return HsmError(ReturnCode.FUNCTION_FAILED, message)

    def _option(self, identifier: str | None, name: str) -> object:
        cluster = self.find(identifier) or {}
        return cluster.get("options", {}).get(name)


def tls_files(cluster: Entry, folder: Path) -> TlsFiles:
    """Return the CA, client certificate and client key of a cluster's entry; relative paths begin at the folder."""

    def path_of(key: str) -> Path | None:
        if key not in cluster:
            return None
        return Path(folder, cluster[key])

    certificate, key = next((pair for pair in CLIENT_FILES if pair[0] in cluster), CLIENT_FILES[0])
    return TlsFiles(path_of("hsm_ca_file"), path_of(certificate), path_of(key))


def _normalize_keys(members: list[tuple[str, Any]]) -> Entry:
    """Put the known keys of an object in lower case, and drop those that are null."""
    spellings: dict[str, str] = {}
    result: Entry = {}
    for name, value in members:
        is_known = f"key.{name.lower()}" in RULES
        key = name.lower() if is_known else name
        if key in spellings:
            raise ValueError(f'"{spellings[key]}" and "{name}" in it are the same key: keep the one that is right')

        spellings[key] = name
        if value is not None or not is_known:
            result[key] = value
    return result
