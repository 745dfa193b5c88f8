"""Read the status of a home's daemon, from its files and by asking it."""

from __future__ import annotations

import json
import socket
import time
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from enum import Enum
from pathlib import Path
from typing import Any

import msgpack

from bridge.contract.protocol_frames import VERSION, MalformedFrame, encode_frame
from bridge.engine.errors import HsmError
from bridge.server.home_lock import RECORD, is_served
from bridge.server.link import HELLO, exchange
from bridge.server.listeners import SOCKET
from bridge.server.metrics import FILE, Scalar, Snapshot, read
from bridge.store import Contents, contents

TIMEOUT = 5.0  # seconds
_MAX_TIMEOUT = 86400.0  # sockets refuse timeouts of centuries
# The fields of the status file; a daemon of another version may omit some.
_RECORD_TYPES: Mapping[str, type] = {
    "pid": int,
    "version": str,
    "socket": str,
    "listen": list,
    "workers": list,
    "started": str,
    "restarts": int,
    "on-demand": bool,
    "daemon-as-aws": str,
}
_NOT_A_DAEMON = "The program on its socket is not a daemon of hsmbridge."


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
    problem: str | None = None  # why it does not answer, or which of its files cannot be read
    facts: Mapping[str, Any] = field(default_factory=dict)  # from its status file; empty if it is stopped
    info: Mapping[str, str] = field(default_factory=dict)  # its version, home and mode; empty without an answer
    seconds: float = 0.0  # from connecting to the answer
    counters: Snapshot | None = None  # None if it is stopped
    contents: Contents | None = None  # of the home; None if it cannot be read

    @property
    def hsm_metrics(self) -> dict[str, int]:
        """The HSM's metrics by CloudWatch's names (user guide, "hsm-metrics-cw"); without a daemon, the stored ones."""
        stored = self.contents
        scalars = {} if self.counters is None else self.counters.scalars
        metrics = {
            "HsmUnhealthy": None if self.state is State.STOPPED else int(self.state is not State.RUNNING),
            "HsmKeysSessionOccupied": scalars.get(Scalar.SESSION_KEYS),
            "HsmKeysTokenOccupied": stored and stored.keys,
            "HsmSessionCount": scalars.get(Scalar.SESSIONS),
            "HsmUsersAvailable": stored and max(stored.max_users - stored.users, 0),
            "HsmUsersMax": stored and stored.max_users,
            # CloudWatch has the following ones for hsm1 only.
            "HsmSslCtxsOccupied": scalars.get(Scalar.TLS_CONNECTIONS),
            "InterfaceEth2OctetsInput": scalars.get(Scalar.BYTES_IN),
            "InterfaceEth2OctetsOutput": scalars.get(Scalar.BYTES_OUT),
        }
        return {name: value for name, value in metrics.items() if value is not None}

    @property
    def started(self) -> datetime | None:
        """The start time, if the daemon recorded it."""
        try:
            return datetime.fromisoformat(self.facts["started"])
        except (KeyError, TypeError, ValueError):
            return None


class _NoAnswer(Exception):
    """The daemon is unreachable, refuses the request, or violates the protocol."""


def read_status(home: Path, timeout: float = TIMEOUT) -> Status:
    """Return the status of a home's daemon; raises OSError if the home cannot be read."""
    # With socket activation, connecting would start the daemon.
    if not is_served(home):
        return Status(home, State.STOPPED, contents=_contents(home))
    facts, problem = _read_record(home / RECORD)
    began = time.monotonic()
    try:
        state, info = State.RUNNING, _request_info(str(facts.get("socket") or home / SOCKET), timeout)
    except _NoAnswer as error:
        if not is_served(home):  # it has just ended
            return Status(home, State.STOPPED, contents=_contents(home))
        state, info, problem = State.NOT_ANSWERING, {}, str(error)
    seconds = time.monotonic() - began
    counters = None
    try:
        counters = read(home / FILE)
    except (OSError, HsmError) as error:
        problem = problem or f"Its numbers cannot be read: {error}"
    return Status(home, state, problem, facts, info, seconds, counters, _contents(home))


def _contents(home: Path) -> Contents | None:
    # The commands that use the home report such errors.
    with suppress(HsmError):
        return contents(home)
    return None


def _request_info(path: str, timeout: float) -> dict[str, str]:
    """Ask a daemon for its version, home and mode; raises :class:`_NoAnswer`."""
    timeout = min(_MAX_TIMEOUT, timeout)  # in this order, NaN is ignored
    end = time.monotonic() + timeout
    info = None
    try:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(timeout)
            connection.connect(path)
            for request in ([1, HELLO, [VERSION], {"client": "hsmbridge status"}], [2, "info"]):
                number, code, info = exchange(connection, encode_frame(msgpack.packb(request)), end)
                if code or number != request[0]:
                    raise _NoAnswer(f"It refuses: {info}")
    except MalformedFrame:
        raise _NoAnswer(_NOT_A_DAEMON) from None
    except (ConnectionResetError, BrokenPipeError):
        raise _NoAnswer("It ended the connection instead of answering.") from None
    except TimeoutError:
        raise _NoAnswer(f"It did not answer on {path} within {timeout:g} s.") from None
    except OSError as error:
        raise _NoAnswer(f"It cannot be reached on {path}: {error.strerror or error}.") from None
    if not isinstance(info, dict):
        raise _NoAnswer(_NOT_A_DAEMON)
    return {str(name): str(value) for name, value in info.items()}


def _read_record(path: Path) -> tuple[Mapping[str, Any], str | None]:
    try:
        found = json.loads(path.read_bytes())
        facts = {name: found[name] for name in _RECORD_TYPES if name in found}
        if type(found) is not dict or any(type(value) is not _RECORD_TYPES[name] for name, value in facts.items()):
            raise ValueError
        return facts, None
    except FileNotFoundError:
        return {}, None
    except (ValueError, TypeError):
        return {}, f"{path} is not what a daemon writes."
    except OSError as error:
        return {}, f"{path} cannot be read: {error.strerror}."
