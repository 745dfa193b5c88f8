"""The way to a cluster's servers over TLS, as a configuration file describes it."""

from __future__ import annotations

import hashlib
import socket
import ssl
from abc import ABC, abstractmethod
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from bridge.engine.errors import HsmError, ReturnCode
from bridge.server.endpoint import UnusableFile, connect_tls, failure_reason
from bridge.server.listeners import Address

_CONNECT_SECONDS = 10.0


@dataclass(frozen=True)
class Route(ABC):
    """The servers of a cluster, and the files for TLS. A tree and a home each add their own remedies.

    Attributes:
        file: the configuration file that names the cluster.
        ca: a file, or the certificates themselves if a variable has them.
    """

    file: Path
    servers: tuple[Address, ...]
    ca: Path | bytes
    certificate: Path | None
    key: Path | None

    def digest(self) -> str:
        """Return a hash of all fields. It changes with the configuration, and not with the content of its files."""
        return hashlib.sha256(ascii(self).encode()).hexdigest()

    def dial(self) -> tuple[socket.socket, Address]:
        """Read the files for TLS, and connect to the first server that answers; return the connection and its address.

        Raises:
            HsmError: ``DEVICE_REMOVED`` if a file for TLS is unusable, or no server can be reached. The message has
                the remedy, and the reason for each server. Also as :meth:`_contexts`.
        """
        try:
            contexts = self._contexts()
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

        remedy = self._ca_advice("foreign_ca") if is_foreign else self._config_advice("no_answer")
        raise HsmError(ReturnCode.DEVICE_REMOVED, f"{remedy} Tried {'; '.join(reasons)}.")

    def hello_error(self, server: Address, cause: OSError) -> HsmError:
        """Return the error for a server that is silent after the handshake, or ends the connection.

        In TLS 1.3, a server refuses a client's certificate only then.
        """
        is_silent = isinstance(cause, TimeoutError)
        remedy = self._config_advice("no_answer" if is_silent else "no_certificate")
        if self.certificate is not None and not is_silent:
            remedy += f" It has {self.certificate}: register its CA with `cluster mtls register-trust-anchor`."
        return HsmError(ReturnCode.DEVICE_REMOVED, f"{remedy} Tried {server}: {failure_reason(cause)}.")

    def _file_error(self, error: UnusableFile) -> HsmError:
        if error.path == self.ca:
            key = "hsm_ca_file"
            remedy = self._ca_advice("no_ca")
        else:
            key = "client_key_path" if error.path == self.key else "client_cert_path"
            remedy = f"Make it readable for this user, or name another in {self.file}."
            if "KEY_VALUES_MISMATCH" in error.reason:
                remedy = f"The key is not that of the certificate: name two files that belong together in {self.file}."

        # It begins as AWS's message does.
        problem = f"Could not read configuration-referenced file {key} at location {error.path}: {error.reason}."
        return HsmError(ReturnCode.DEVICE_REMOVED, f"{problem} {remedy}")

    @abstractmethod
    def _contexts(self) -> Sequence[ssl.SSLContext]:
        """Read the files anew, as :func:`bridge.server.endpoint.contexts_of` does."""

    @abstractmethod
    def _config_advice(self, error: str) -> str:
        """Return the message of a rule ``error.*`` that names the configuration file."""

    @abstractmethod
    def _ca_advice(self, error: str) -> str:
        """Return the message of a rule ``error.*`` that names the CA."""
