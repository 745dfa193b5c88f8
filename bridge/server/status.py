"""The state of a home's daemon: by the files that it keeps, and by asking it."""

from __future__ import annotations

import json
import os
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

from bridge.contract.wire import VERSION, MalformedFrame, encode_frame
from bridge.engine.errors import HsmError
from bridge.server.home_lock import RECORD, is_served
from bridge.server.link import HELLO, exchange
from bridge.server.listeners import SOCKET
from bridge.server.metrics import FILE, Scalar, Snapshot, read
from bridge.store import Contents, contents

TIMEOUT = 5.0
"""Seconds that a daemon has to answer."""
_LONGEST = 86400.0
"""Sockets refuse timeouts of centuries."""

_KINDS: Mapping[str, type] = {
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
"""What a daemon writes of itself; of a daemon of another version some may be missing."""

_STRANGE = "What answers on its socket is no daemon of hsmbridge."


class State(Enum):
    """The states of a daemon."""

    RUNNING = "running"
    NOT_ANSWERING = "not answering"
    STOPPED = "stopped"


@dataclass(frozen=True)
class Status:
    """A daemon at one moment.

    Attributes:
        problem: why it does not answer, or what of its files cannot be read; None if all is well.
        facts: what it wrote of itself; empty if it is stopped.
        info: what it answered: its version, home and mode; empty if it did not.
        seconds: how long that took, from connecting on.
        counters: what it has counted; None if it is stopped.
        contents: what lies in the home; None if that cannot be told.
    """

    home: Path
    state: State
    problem: str | None = None
    facts: Mapping[str, Any] = field(default_factory=dict)
    info: Mapping[str, str] = field(default_factory=dict)
    seconds: float = 0.0
    counters: Snapshot | None = None
    contents: Contents | None = None

    @property
    def hsm_metrics(self) -> dict[str, int]:
        """What is known of the HSM, under the names that CloudWatch has for it (user guide, "hsm-metrics-cw").

        Of a home without a daemon, that is what lies in it.
        """
        held, counted = self.contents, {} if self.counters is None else self.counters.scalars
        metrics = {
            "HsmUnhealthy": None if self.state is State.STOPPED else int(self.state is not State.RUNNING),
            "HsmKeysSessionOccupied": counted.get(Scalar.SESSION_KEYS),
            "HsmKeysTokenOccupied": held and held.keys,
            "HsmSessionCount": counted.get(Scalar.SESSIONS),
            "HsmUsersAvailable": held and max(held.max_users - held.users, 0),
            "HsmUsersMax": held and held.max_users,
            # CloudWatch has the following ones for hsm1 only.
            "HsmSslCtxsOccupied": counted.get(Scalar.TLS_CONNECTIONS),
            "InterfaceEth2OctetsInput": counted.get(Scalar.BYTES_IN),
            "InterfaceEth2OctetsOutput": counted.get(Scalar.BYTES_OUT),
        }
        return {name: value for name, value in metrics.items() if value is not None}

    @property
    def started(self) -> datetime | None:
        """When it was started, or None if it did not say."""
        try:
            return datetime.fromisoformat(self.facts["started"])
        except (KeyError, TypeError, ValueError):
            return None


class NoAnswer(Exception):
    """The daemon cannot be reached, refuses, or does not keep to the protocol; its text says which."""


def read_status(home: Path, timeout: float = TIMEOUT) -> Status:
    """Return the status of a home's daemon; raises OSError if the home cannot be read."""
    # With socket activation, connecting would start the daemon.
    if not is_served(home):
        return Status(home, State.STOPPED, contents=_contents(home))
    facts, problem = _facts(home / RECORD)
    began = time.monotonic()
    try:
        info = ask_info(Path(str(facts.get("socket") or home / SOCKET)), timeout)
        state = State.RUNNING
    except NoAnswer as error:
        if not is_served(home):  # it has just ended
            return Status(home, State.STOPPED, contents=_contents(home))
        info, problem = {}, str(error)
        state = State.NOT_ANSWERING
    seconds = time.monotonic() - began
    counters = None
    try:
        counters = read(home / FILE)
    except (OSError, HsmError) as error:
        problem = problem or f"Its numbers cannot be read: {error}"
    return Status(home, state, problem, facts, info, seconds, counters, _contents(home))


def _contents(home: Path) -> Contents | None:
    # The commands that use the home say what is wrong with it.
    with suppress(HsmError):
        return contents(home)
    return None


def ask_info(path: Path, timeout: float) -> dict[str, str]:
    """Ask a daemon for its version, home and mode; raises :class:`NoAnswer`."""
    timeout = min(_LONGEST, timeout)  # in this order, what is no number does not count
    end, info = time.monotonic() + timeout, None
    try:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(timeout)
            connection.connect(os.fspath(path))
            for request in ([1, HELLO, [VERSION], {"client": "hsmbridge status"}], [2, "info"]):
                number, code, info = exchange(connection, encode_frame(msgpack.packb(request)), end)
                if code or number != request[0]:
                    raise NoAnswer(f"It refuses: {info}")
    except MalformedFrame:
        raise NoAnswer(_STRANGE) from None
    except (ConnectionResetError, BrokenPipeError):
        raise NoAnswer("It ended the connection instead of answering.") from None
    except TimeoutError:
        raise NoAnswer(f"It did not answer on {path} within {timeout:g} s.") from None
    except OSError as error:
        raise NoAnswer(f"It cannot be reached on {path}: {error.strerror or error}.") from None
    if not isinstance(info, dict):
        raise NoAnswer(_STRANGE)
    return {str(name): str(value) for name, value in info.items()}


def _facts(path: Path) -> tuple[Mapping[str, Any], str | None]:
    try:
        found = json.loads(path.read_bytes())
        facts = {name: found[name] for name in _KINDS if name in found}
        if type(found) is not dict or any(type(value) is not _KINDS[name] for name, value in facts.items()):
            raise ValueError
        return facts, None
    except FileNotFoundError:
        return {}, None
    except (ValueError, TypeError):
        return {}, f"{path} is not what a daemon writes."
    except OSError as error:
        return {}, f"{path} cannot be read: {error.strerror}."
