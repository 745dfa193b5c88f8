"""A cluster as a component's file names it, and connections to it."""

from __future__ import annotations

import socket
import ssl
from dataclasses import dataclass
from pathlib import Path

from bridge.client.tree import Component
from bridge.engine.errors import HsmError, ReturnCode
from bridge.server.client import TIMEOUT, RemoteSession, open_session
from bridge.server.endpoint import UnusableFile, connect_tls, contexts_of, failure_reason
from bridge.server.link import Link
from bridge.server.listeners import Address

_CONNECT_SECONDS = 10.0


@dataclass(frozen=True)
class Target:
    """The servers of a cluster, and what a client needs to use them.

    Attributes:
        file: the configuration file that names it.
        identifier: its name in that file. No daemon gets it: only the addresses decide.
        min_hsms: see :class:`bridge.engine.SessionRules`.
        switches: the fields of :class:`bridge.engine.model.settings.ClientSwitches` that are on.
    """

    component: Component
    file: Path
    identifier: str | None
    servers: tuple[Address, ...]
    ca: Path
    certificate: Path | None
    key: Path | None
    min_hsms: int | None
    switches: tuple[str, ...]

    def dial(self) -> tuple[socket.socket, Address]:
        """Connect to the first server that answers; return the connection and its address.

        Raises:
            HsmError: ``DEVICE_REMOVED`` if a file for TLS is unusable, or no server can be reached. The message has
                the remedy, and the reason for each server.
        """
        try:
            contexts = contexts_of(self.ca, self.certificate, self.key)
        except UnusableFile as error:
            raise self._file_error(error) from None

        reasons = []
        is_foreign = False
        for server in self.servers:
            try:
                return connect_tls(server, contexts, _CONNECT_SECONDS), server
            except ssl.SSLCertVerificationError as error:
                is_foreign = True
                reasons.append(f"{server}: {error.verify_message}")
            except OSError as error:
                reasons.append(f"{server}: {failure_reason(error)}")
            except UnicodeError:  # from the codec for host names
                reasons.append(f"{server}: this is not a host name")

        if is_foreign:
            remedy = self.component.advice("foreign_ca", self.ca)
        else:
            remedy = self.silence().message
        raise HsmError(ReturnCode.DEVICE_REMOVED, f"{remedy} Tried {'; '.join(reasons)}.")

    def connect(self) -> RemoteSession:
        """Open a session without a login.

        Raises:
            HsmError: ``DEVICE_REMOVED`` like :meth:`dial`, or if the server is silent or refuses the client's
                certificate; or the daemon's own refusal.
        """
        connection, server = self.dial()
        link = Link(connection, str(server), TIMEOUT)
        rules: dict[str, bool | str] = {"component": self.component.name, **dict.fromkeys(self.switches, True)}

        try:
            return open_session(link, min_hsms=self.min_hsms, rules=rules)
        except HsmError as error:
            if isinstance(error.__context__, TimeoutError):
                raise self.silence() from None
            if isinstance(error.__context__, OSError):
                raise self.rejection() from None
            raise

    def silence(self) -> HsmError:
        """Return the error for servers that do not answer."""
        return HsmError(ReturnCode.DEVICE_REMOVED, self.component.config_advice("no_answer", self.file))

    def rejection(self) -> HsmError:
        """Return the error for a server that ends a new connection: in TLS 1.3, that is how it refuses a client."""
        return HsmError(ReturnCode.DEVICE_REMOVED, self.component.config_advice("no_certificate", self.file))

    def _file_error(self, error: UnusableFile) -> HsmError:
        if error.path == self.ca:
            key = "hsm_ca_file"
            remedy = self.component.advice("no_ca", self.ca)
        else:
            key = "client_key_path" if error.path == self.key else "client_cert_path"
            remedy = f"Make it readable for this user, or name another in {self.file}."

        # It begins as AWS's message does.
        problem = f"Could not read configuration-referenced file {key} at location {error.path}: {error.reason}."
        return HsmError(ReturnCode.DEVICE_REMOVED, f"{problem} {remedy}")
