"""Read the status of a home's daemon, from its files and by asking it."""

from __future__ import annotations

import json
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from enum import Enum
from pathlib import Path
from typing import Any

import msgpack

from bridge.contract.protocol_frames import MalformedFrame, encode_frame
from bridge.contract.release import OTHER_RELEASE, PROTOCOL, mismatch_of_daemon, release_in_record
from bridge.engine.errors import HsmError
from bridge.server.home_lock import RECORD, is_served
from bridge.server.link import HELLO, exchange
from bridge.server.listeners import SOCKET
from bridge.server.local_access import connect_locally
from bridge.server.metrics import FILE, Scalar, Snapshot, read
from bridge.store import Contents, contents
from bridge.system import real_time

TIMEOUT = 5.0  # seconds
_MAX_TIMEOUT = 86400.0  # sockets refuse timeouts of centuries
# The fields of the status file; a daemon of another version may omit some.
_RECORD_TYPES: Mapping[str, type] = {
    "pid": int,
    "version": str,
    "protocol": int,
    "socket": str,
    "port": int,
    "listen": list,
    "worker": int,
    "started": str,
    "restarts": int,
    "on-demand": bool,
    "daemon-as-aws": str,
}
_NOT_A_DAEMON = "The program on its socket is not a daemon of hsmbridge."

HSM_METRICS = {
    "HsmUnhealthy": "Whether the HSM is unhealthy.",
    "HsmKeysSessionOccupied": "Number of session keys.",
    "HsmKeysTokenOccupied": "Number of token keys.",
    "HsmSessionCount": "Sessions that are open.",
    "HsmUsersAvailable": "Users that can still be created.",
    "HsmUsersMax": "Maximum number of users.",
    "HsmSslCtxsOccupied": "Connections over TLS that are open.",
    "InterfaceEth2OctetsInput": "Bytes of requests.",
    "InterfaceEth2OctetsOutput": "Bytes of answers.",
}
"""CloudWatch's metrics of an HSM with their descriptions, in the order in which they are shown."""


class State(Enum):
    """The states of a daemon."""

    RUNNING = "running"
    NOT_ANSWERING = "not answering"
    STOPPED = "stopped"


@dataclass(frozen=True)
class Status:
    """A daemon's status at one moment."""

    home: Path
    state: State
    problem: str | None = None  # why it does not answer or refuses, or which of its files cannot be read
    facts: Mapping[str, Any] = field(default_factory=dict)  # from its status file; empty if it is stopped
    info: Mapping[str, str] = field(default_factory=dict)  # its version, home and mode; empty without an answer
    seconds: float = 0.0  # from connecting to the answer
    counters: Snapshot | None = None  # None if it is stopped
    contents: Contents | None = None  # of the home; None if it cannot be read
    is_other_release: bool = False  # it refuses this command; ``problem`` has both releases and the remedy

    @property
    def hsm_metrics(self) -> dict[str, int]:
        """The HSM's metrics by CloudWatch's names (user guide, "hsm-metrics-cw"); without a daemon, the stored ones."""
        metrics = {}
        if self.state is not State.STOPPED:
            metrics["HsmUnhealthy"] = int(self.state is not State.RUNNING)

        if self.contents is not None:
            metrics["HsmKeysTokenOccupied"] = self.contents.keys
            metrics["HsmUsersAvailable"] = max(self.contents.max_users - self.contents.users, 0)
            metrics["HsmUsersMax"] = self.contents.max_users

        if self.counters is not None:
            scalars = self.counters.scalars
            metrics["HsmKeysSessionOccupied"] = scalars[Scalar.SESSION_KEYS]
            metrics["HsmSessionCount"] = scalars[Scalar.SESSIONS]
            # CloudWatch has the following ones for hsm1 only.
            metrics["HsmSslCtxsOccupied"] = scalars[Scalar.TLS_CONNECTIONS]
            metrics["InterfaceEth2OctetsInput"] = scalars[Scalar.BYTES_IN]
            metrics["InterfaceEth2OctetsOutput"] = scalars[Scalar.BYTES_OUT]

        return {name: metrics[name] for name in HSM_METRICS if name in metrics}

    @property
    def started(self) -> datetime | None:
        """The start time, if the daemon recorded it."""
        try:
            return datetime.fromisoformat(self.facts["started"])
        except KeyError, TypeError, ValueError:
            return None


class _NoAnswer(Exception):
    """The daemon is unreachable, refuses the request, or violates the protocol."""


class _OtherRelease(Exception):
    """The daemon serves no client of this release."""


def read_status(home: Path, timeout: float = TIMEOUT) -> Status:
    """Return the status of a home's daemon, which has ``timeout`` seconds to answer.

    Raises:
        OSError: if the home cannot be read.
    """
    # With socket activation, connecting would start the daemon.
    if not is_served(home):
        return Status(home, State.STOPPED, contents=_contents(home))

    facts, problem = _read_record(home / RECORD)
    info = {}
    state = State.RUNNING
    is_other_release = False

    began = real_time.monotonic()
    try:
        info = _request_info(str(facts.get("socket") or home / SOCKET), timeout)
    except _OtherRelease:
        is_other_release = True
        problem = mismatch_of_daemon(home, release_in_record(facts)).message
    except _NoAnswer as error:
        if not is_served(home):  # it has just ended
            return Status(home, State.STOPPED, contents=_contents(home))
        state = State.NOT_ANSWERING
        problem = str(error)
    seconds = real_time.monotonic() - began

    counters = None
    try:
        counters = read(home / FILE)
    except (OSError, HsmError) as error:
        if not problem:
            problem = f"Its numbers cannot be read: {error}"
    return Status(home, state, problem, facts, info, seconds, counters, _contents(home), is_other_release)


def _contents(home: Path) -> Contents | None:
    # The commands that use the home report such errors.
    with suppress(HsmError):
        return contents(home)
    return None


def _request_info(path: str, timeout: float) -> dict[str, str]:
    """Ask a daemon for its version, home and mode.

    Raises:
        _NoAnswer: with the reason as a sentence.
        _OtherRelease: if it refuses this release.
    """
    timeout = min(_MAX_TIMEOUT, timeout)  # in this order, NaN is ignored
    end = real_time.monotonic() + timeout

    info = None
    try:
        with connect_locally(Path(path), timeout) as connection:
            for request in ([1, HELLO, [PROTOCOL], {"client": "hsmbridge status"}], [2, "info"]):
                number, code, info = exchange(connection, encode_frame(msgpack.packb(request)), end)
                if code == OTHER_RELEASE and HELLO in request:
                    raise _OtherRelease
                if code or number != request[0]:
                    raise _NoAnswer(f"It refuses: {info}")
    except HsmError as error:
        raise _NoAnswer(error.message) from None
    except MalformedFrame:
        raise _NoAnswer(_NOT_A_DAEMON) from None
    except ConnectionResetError, ConnectionAbortedError, BrokenPipeError:
        raise _NoAnswer("It ended the connection instead of answering.") from None
    except TimeoutError:
        raise _NoAnswer(f"It did not answer on {path} within {timeout:g} s.") from None
    except OSError as error:
        raise _NoAnswer(f"It cannot be reached on {path}: {error.strerror or error}.") from None

    if not isinstance(info, dict):
        raise _NoAnswer(_NOT_A_DAEMON)
    return {str(name): str(value) for name, value in info.items()}


def _read_record(path: Path) -> tuple[Mapping[str, Any], str | None]:
    """Return the fields of a status file, and the problem if it cannot be used."""
    try:
        found = json.loads(path.read_bytes())
        facts = {name: found[name] for name in _RECORD_TYPES if name in found}
        if type(found) is not dict or any(type(value) is not _RECORD_TYPES[name] for name, value in facts.items()):
            raise ValueError
        return facts, None
    except FileNotFoundError:
        return {}, None
    except ValueError, TypeError:
        return {}, f"{path} is not what a daemon writes."
    except OSError as error:
        return {}, f"{path} cannot be read: {error.strerror}."
