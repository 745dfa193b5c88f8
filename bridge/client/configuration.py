"""The configuration file of a tree's component: its defaults, and the clusters and the log that it names."""

from __future__ import annotations

from pathlib import Path
from typing import override

from bridge.client.log import Log
from bridge.client.target import Target
from bridge.client.tree import Component
from bridge.engine.errors import HsmError, ReturnCode
from bridge.locate.config_check import DEFAULT_PORT, Entry
from bridge.locate.config_file import NO_ADDRESS, ConfigFile, tls_files
from bridge.locate.rules import rule_list
from bridge.quoting import for_shell
from bridge.server.listeners import Address


def default_cluster(component: Component) -> Entry:
    """Return the entry of a cluster as AWS's packages ship it: with the CA's path, and no usable address."""
    server = {"hostname": NO_ADDRESS, "port": DEFAULT_PORT, "enable": True}
    return {"hsm_ca_file": str(component.tree.ca), "servers": [server]}


def default_logging(component: Component) -> Entry:
    """Return the log settings of a new file (user guide, "hsm-client-logs")."""
    log_type = "term" if component.name == "dyn" else "file"
    return {
        "log_type": log_type,
        "log_file": str(component.log),
        "log_level": "info",
        "log_interval": "daily",
    }


def default_log(component: Component) -> Log:
    """Return the log of a component whose file cannot be used."""
    return _log_of(component, default_logging(component), component.config.parent)


def _log_of(component: Component, settings: Entry, folder: Path) -> Log:
    file = None
    if settings["log_type"] == "file":
        file = folder / settings["log_file"]
    return Log(component, file, settings["log_interval"])


def has_address(cluster: Entry) -> bool:
    """Return whether a cluster's entry names a server, and not only the placeholder of a new file."""
    return any(server.get("hostname") != NO_ADDRESS for server in cluster.get("servers", []))


class Configuration(ConfigFile):
    """A component's file. Reading it raises ``FUNCTION_FAILED`` if it is not JSON of the right shape."""

    def __init__(self, component: Component, path: Path | None = None) -> None:
        """Read the component's own file, or the one at ``path``."""
        self.component = component
        super().__init__(path or component.config)

    @override
    def error(self, problem: str) -> HsmError:
        tool = for_shell(self.component.tool)
        clause = problem.replace("`hsmbridge configure ", f"`{tool} ")
        return HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"The configuration file {self.path} {clause}. "
            f"Correct it, or remove it and write a new one with `{tool} -a ADDRESS`.",
        )

    @override
    def unconfigured(self) -> HsmError:
        return HsmError(ReturnCode.FUNCTION_FAILED, self.component.config_advice("no_address", self.path))

    def log(self) -> Log:
        """Return the component's log.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the file has an invalid value.
        """
        self.check()
        settings = default_logging(self.component) | self.content.get("logging", {})
        return _log_of(self.component, settings, self.path.parent)

    def targets(self) -> list[Target]:
        """Return all clusters.

        Raises:
            HsmError: ``FUNCTION_FAILED`` if the file is missing or invalid, or has no cluster, or one without a server.
        """
        return [self._target(cluster) for cluster in self._checked_clusters()]

    def target(self, identifier: str | None) -> Target:
        """Return a cluster, or for None the only one.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if the file lacks it, or for None has several; and like :meth:`targets`.
        """
        clusters = self._checked_clusters()
        # After `-a` alone the file has no identifier to compare with.
        if len(clusters) == 1 and (identifier is None or "cluster_id" not in clusters[0]):
            return self._target(clusters[0])

        if identifier is None:
            message = f"{self.path} has several clusters: choose one with --cluster-id. They are {self.names()}."
            raise HsmError(ReturnCode.ARGUMENTS_BAD, message)
        return self._target(self.require_cluster(identifier))

    def require_cluster(self, identifier: str | None) -> Entry:
        """Return the entry that :meth:`find` returns.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` if there is none.
        """
        cluster = self.find(identifier)
        if cluster is None:
            add = f"{for_shell(self.component.tool)} add-cluster --cluster-id {for_shell(identifier)}"
            message = f"{self.path} has no cluster {identifier}, but {self.names()}. Add it with `{add}`."
            raise HsmError(ReturnCode.ARGUMENTS_BAD, message)
        return cluster

    def _checked_clusters(self) -> list[Entry]:
        if not self.exists:
            raise HsmError(ReturnCode.FUNCTION_FAILED, self.component.config_advice("no_file", self.path))
        self.check()
        return self.clusters() or [{}]

    def _target(self, cluster: Entry) -> Target:
        servers = tuple(Address(host, port) for host, port in self.servers(cluster))
        if not servers:
            raise self.unconfigured()

        ca, certificate, key = tls_files(cluster, self.path.parent)
        identifier = cluster.get("cluster_id")
        options = cluster.get("options", {})
        switches = (pair.split() for pair in rule_list("config.switches"))
        return Target(
            component=self.component,
            file=self.path,
            identifier=identifier,
            servers=servers,
            ca=ca or self.component.tree.ca,
            certificate=certificate,
            key=key,
            min_hsms=self.min_hsms(identifier),
            switches=tuple(switch for option, switch in switches if options.get(option)),
        )
