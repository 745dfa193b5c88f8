"""The sessions of a daemon's clients: opened with ``hello``, and joined by further connections of the same client."""

from __future__ import annotations

import hashlib
import logging
import re
import secrets
import threading
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any

from bridge.cluster import Cluster, Clusters
from bridge.contract.failed_calls import record_failed_call
from bridge.contract.protocol_frames import MAX_FRAME
from bridge.contract.release import OTHER_RELEASE, PROTOCOL, refusal_of_client
from bridge.contract.remedies import for_component
from bridge.contract.request_dispatch import RULES, Interface, RequestContext, session_rules
from bridge.engine import HsmError, ReturnCode
from bridge.engine.findings.rules.refusals import restated
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.limits import MAX_CLIENTS, MAX_DATA_BYTES
from bridge.engine.operations.doors import require_connection
from bridge.engine.state.membership import HANDLES_PER_HSM
from bridge.engine.state.session import SessionState
from bridge.locate.operating_system import has_aws_client
from bridge.locate.rules import rule_list
from bridge.server.metrics import Counters, SessionTotals
from bridge.server.peer_identity import door_of

OWNER_SESSIONS = 200  # extra ones for the home's owner, so that network clients cannot take them all
_CLIENT_NAME = re.compile(r"[ -~]{0,64}")

_log = logging.getLogger(__name__)


@dataclass(eq=False)
class Entry:
    """A client's session with a cluster."""

    name: bytes  # the hash of the token with which connections join
    identity: bytes  # only this peer may join
    cluster: Cluster
    state: SessionState
    served: RequestContext
    connections: int = 1

    def require_connection(self) -> None:
        """Refuse the client if the HSMs no longer let it connect.

        Raises:
            HsmError: ``DEVICE_REMOVED``.
        """
        _require_connection(self.identity, self.cluster, self.served.reword)


@dataclass(eq=False)
class Sessions:
    """All sessions of a daemon; thread-safe."""

    clusters: Clusters
    interfaces: Mapping[str, Interface]  # besides the default one
    require_room: Callable[[int], None]  # refuses a client's extra connection, given the number of free sessions
    counters: Counters
    as_aws: Strictness = Strictness.OFF  # for all clients

    def __post_init__(self) -> None:
        self._entries: dict[bytes, Entry] = {}
        self._lock = threading.RLock()

    def hello(self, identity: bytes, arguments: tuple[object, ...]) -> tuple[Entry, RequestContext, dict[str, object]]:
        """Open or join a session; return it, the connection's view of it, and the answer to ``hello``.

        Raises:
            HsmError: ``ARGUMENTS_BAD`` for invalid arguments; ``FUNCTION_FAILED`` for a client of another release;
                ``SESSION_HANDLE_INVALID`` if the session to join has ended; ``SESSION_COUNT`` if there is no room;
                ``DEVICE_REMOVED`` without the certificate that mutual TLS asks for; and as :meth:`Clusters.find`.
        """
        options = _parse_hello(arguments)
        try:
            return self._admit(identity, options)
        except HsmError as error:
            if error.code is OTHER_RELEASE:  # the client would blame the release
                raise restated(error, code=ReturnCode.DEVICE_ERROR) from None
            raise

    def _admit(self, identity: bytes, options: Mapping[str, object]) -> tuple[Entry, RequestContext, dict[str, object]]:
        interface = self._interface(options.get("interface"))

        answer: dict[str, object] = {"max_frame": MAX_FRAME, "max_data": MAX_DATA_BYTES}
        if options.get("session") is not None:
            token = _require_type("session", options["session"], bytes)
            entry = self._join(identity, hashlib.sha256(token).digest())
        else:
            token = secrets.token_bytes(32)
            entry = self._open(identity, hashlib.sha256(token).digest(), options, interface)

        try:
            served = _served_for(interface, entry.served, options, identity)
            return entry, served, answer | {"session": token}
        except BaseException:
            self.leave(entry)
            raise

    def _open(self, identity: bytes, name: bytes, options: Mapping[str, object], interface: Interface | None) -> Entry:
        identifier = None
        if options.get("cluster") is not None:
            identifier = _require_type("cluster", options["cluster"], str)

        rules: dict[str, Any] = {
            key: _require_type(key, options[key], kind) for key, kind in RULES.items() if key in options
        }
        if interface is not None:
            rules |= {"repeats": True, **interface.rules(options)}
        reword = _rewording(rules.get("component"), interface)

        door = door_of(identity)
        if not door.reveals_home:
            # Such a peer can reach only this home's cluster, whose address it called.
            identifier = None
        cluster = self.clusters.find(identifier)
        _require_connection(identity, cluster, reword)
        state = SessionState(cluster.presence)
        session = cluster.open_session(session_rules(rules, door=door, as_aws=self.as_aws), state)

        if len(self._entries) >= MAX_CLIENTS and door.is_owner:
            session.record_finding("clients")
        if "system" in rules and not has_aws_client(rules["system"]):
            session.record_finding("other-system", rules["system"])

        served = RequestContext(session, str(cluster.home), _client_name(options), reword=reword)
        if options.get("failures") == "client":
            served = served._replace(tells_findings=True)
        elif options.get("failures") == "daemon":
            served = served._replace(record=record_failed_call)

        entry = Entry(name, identity, cluster, state, served)
        self._add(entry, is_owner=door.is_owner)
        return entry

    def _add(self, entry: Entry, *, is_owner: bool) -> None:
        limit = MAX_CLIENTS
        if is_owner:
            limit += OWNER_SESSIONS

        with self._lock:
            if len(self._entries) >= limit:
                raise HsmError(
                    ReturnCode.SESSION_COUNT,
                    f"The daemon has {len(self._entries)} clients, which is its limit; close others.",
                )
            self._entries[entry.name] = entry
            self.counters.put(sessions=len(self._entries))

    def _join(self, identity: bytes, name: bytes) -> Entry:
        # Looking up a hash leaks nothing about the token through timing.
        entry = self._entries.get(name)
        if entry is None or entry.identity != identity:
            raise _no_session()
        self.clusters.require_present(entry.cluster)
        entry.require_connection()

        with self._lock:
            if self._entries.get(name) is not entry:
                raise _no_session()
            if entry.connections > 1:
                self.require_room(MAX_CLIENTS + OWNER_SESSIONS - len(self._entries))
            entry.connections += 1
        return entry

    def _interface(self, name: object) -> Interface | None:
        if name is None:
            return None
        if not isinstance(name, str) or name not in self.interfaces:
            raise HsmError(ReturnCode.ARGUMENTS_BAD, f"The daemon has no interface {str(name)[:32]!r}.")
        return self.interfaces[name]

    def leave(self, entry: Entry) -> None:
        """Remove a connection from its session, which ends with the last one."""
        with self._lock:
            entry.connections -= 1
            if entry.connections:
                return
            was_open = self.end(entry)

        if was_open:
            try:
                entry.served.session.record_end()
            except HsmError as error:
                _log.error("the end of a session cannot be recorded", extra={"reason": error.message})
            entry.state.close()

    def end(self, entry: Entry) -> bool:
        """Forget a session; return whether it was still open."""
        with self._lock:
            was_open = self._entries.pop(entry.name, None) is not None
            self.counters.put(sessions=len(self._entries))
        return was_open

    def totals(self) -> dict[str, SessionTotals]:
        """Count the sessions and session keys of each cluster, by its home."""
        with self._lock:
            entries = list(self._entries.values())

        sessions = Counter(str(entry.cluster.home) for entry in entries)
        keys: dict[str, Counter[str]] = {home: Counter() for home in sessions}
        for entry in entries:
            keys[str(entry.cluster.home)].update(str(key.handle // HANDLES_PER_HSM) for key in entry.state.all())
        return {home: SessionTotals(count, keys[home]) for home, count in sessions.items()}


def _require_connection(identity: bytes, cluster: Cluster, reword: Callable[[str], str]) -> None:
    try:
        require_connection(door_of(identity), cluster.refreshed_hsms())
    except HsmError as error:
        raise HsmError(error.code, reword(error.message)) from None


def _client_name(options: Mapping[str, object]) -> str:
    """Return the name that a client gives itself, if it is safe to log."""
    client = options.get("client", "")
    if isinstance(client, str) and _CLIENT_NAME.fullmatch(client):
        return client
    return "?"


def _rewording(component: str | None, interface: Interface | None) -> Callable[[str], str]:
    """Return the function that makes refusals name a client's own commands; refuse an unknown component."""
    if component is None:
        if interface is None:
            return str
        return interface.reword

    if component not in rule_list("tree.components"):
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"There is no component {component[:32]!r}.")
    return partial(for_component, component)


def _served_for(
    interface: Interface | None, served: RequestContext, options: Mapping[str, object], identity: bytes
) -> RequestContext:
    """Return a connection's view of its session: through its interface, and without the home for remote peers."""
    if interface is not None:
        session = served.session
        served = served._replace(
            session=interface.begin(served, options),
            methods=interface.methods,
            record=lambda _calls, method, error: interface.record(session, method, error),
        )
    if door_of(identity).reveals_home:
        return served
    return served._replace(home="")


def _no_session() -> HsmError:
    return HsmError(ReturnCode.SESSION_HANDLE_INVALID, "There is no such session: it has ended, or is another peer's.")


def _parse_hello(arguments: tuple[object, ...]) -> dict[str, object]:
    match arguments:
        case (tuple(versions), dict(options)):
            if versions != (PROTOCOL,):
                raise refusal_of_client()
            return options
    raise HsmError(
        ReturnCode.ARGUMENTS_BAD,
        "hello takes an array with the protocol's number, and a map of options.",
    )


def _require_type(name: str, value: object, kind: type) -> Any:
    if type(value) is not kind:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, f"hello's option {name} has the wrong type.")
    return value
