"""The Java interface ``io.hsmbridge.hosted.Host``, implemented with the engine of this process."""

from __future__ import annotations

import ctypes
import functools
import itertools
import os
import struct
import threading
from collections.abc import Callable, Mapping
from typing import Any

import jpype
from jpype import JImplements

from bridge.cluster import Cluster, Clusters
from bridge.contract.protocol_frames import LENGTH_BYTES, decode_request
from bridge.contract.request_dispatch import RULES, RequestContext, execute, refusal, session_rules
from bridge.engine import HsmError, ReturnCode, Session, SessionRules
from bridge.engine.findings.callers import CALLER
from bridge.engine.findings.places import NOWHERE
from bridge.engine.findings.programs import Request
from bridge.engine.findings.strict_mode import strictness_from_env
from bridge.engine.mechanisms import MECHANISMS, parameter_of
from bridge.jvm.default_login import DefaultLogin
from bridge.locate.runs import run_variables


def java_method[**P, T](method: Callable[P, T]) -> Callable[P, T]:
    """Implement a method of a Java interface; errors become ``HsmException``, so that Java gets no Python traceback."""

    @functools.wraps(method)
    def call(*args: P.args, **_: P.kwargs) -> T:
        try:
            return method(*args)  # type: ignore[call-arg] # Java passes no keywords
        except Exception as error:
            code, message = refusal(method.__name__, error)
        raise jpype.JClass("io.hsmbridge.engine.HsmException")(int(code), message)

    overriding: Callable[P, T] = jpype.JOverride(call)
    return overriding


class Sessions(dict[int, RequestContext]):
    """The sessions by their numbers in Java."""

    def __missing__(self, number: int) -> RequestContext:
        raise HsmError(ReturnCode.SESSION_CLOSED, "This session is closed; open a new one.")


_REQUEST = struct.Struct("<IIQQIiII")
_RESULT_LENGTH = struct.Struct("<I")
_HEADER = _REQUEST.size + _RESULT_LENGTH.size

_SIGN, _VERIFY, _ENCRYPT, _DECRYPT, _NOTE_IV = range(5)
"""In the order of ``METHODS`` in ``io.hsmbridge.hosted.InProcess``."""

_IN_PLACE = frozenset(number for number, entry in MECHANISMS.items() if entry.in_place)


@JImplements("java.lang.Runnable", deferred=True)
class Channel:
    """Runs the call in a shared ``ByteBuffer``, for one thread at a time; ``InProcess.java`` describes the format."""

    def __init__(self, sessions: Sessions, memory: Any) -> None:
        self._sessions = sessions
        self._memory = memoryview(memory).cast("B")  # JPype's own format cannot be written

    @java_method
    def run(self) -> None:
        """Run the call."""
        self._run()

    def _run(self) -> None:
        memory = self._memory
        number, CALLER.thread, key, mechanism, operation, options, length, signature = _REQUEST.unpack_from(memory)
        session = self._sessions[number].session

        end = _HEADER + length
        parameter = None
        if options >= 0:  # the parameter's length; -1 stands for none
            parameter = parameter_of(mechanism, bytes(memory[end : end + options]))
            end += options

        data = memory[_HEADER : _HEADER + length]
        payload: Any = data
        if operation < _ENCRYPT or mechanism not in _IN_PLACE:
            payload = data.tobytes()

        result: bytes | memoryview = b""
        if operation == _SIGN:
            result = session.sign(key, mechanism, payload, parameter)
        elif operation == _VERIFY:
            session.verify(key, mechanism, payload, bytes(memory[end : end + signature]), parameter)
        elif operation == _ENCRYPT:
            result = session.encrypt(key, mechanism, payload, parameter)
        elif operation == _NOTE_IV:
            session.note_request(Request.IV, 0, 0, NOWHERE)
        else:
            result = session.decrypt(key, mechanism, payload, parameter)

        if result is not data:
            memory[_HEADER : _HEADER + len(result)] = result
        _RESULT_LENGTH.pack_into(memory, _REQUEST.size, len(result))


_MAX_THREADS = 512
"""Python keeps its state for this many Java threads. Each takes about 20 KiB, even after the thread has ended."""


@JImplements("io.hsmbridge.hosted.Host", deferred=True)
class JPypeHost:
    """Gives Java access to the engine. The Javadoc of the interface describes the methods."""

    def __init__(self, clusters: Clusters, rules: Mapping[str, bool], login: DefaultLogin | None = None) -> None:
        """Serve these HSMs, with rules for all sessions that no program can lift."""
        self._clusters = clusters
        self._rules = rules
        self._login = login
        self._sessions = Sessions()
        self._numbers = itertools.count(1)
        self._thread = threading.local()
        self._thread_count = itertools.count(1)

    @java_method
    def open(self, cluster: Any, requested: Any) -> int:
        """Open a session and return its number."""
        number = next(self._numbers)
        self._sessions[number] = self._new_context(number, None if cluster is None else str(cluster), requested)
        return number

    def _new_context(self, number: int, identifier: str | None, requested: Any) -> RequestContext:
        found = self._clusters.find(identifier)
        options = {name: kind(requested[name]) for name, kind in RULES.items() if name in requested}

        # Java sees the variables as they were when the JVM started, perhaps for another test.
        by_property = jpype.JClass("java.lang.System").getProperty("hsmbridge.as.aws")
        options["as_aws"] = str(by_property or strictness_from_env())
        options["run_variables"] = run_variables()
        repeats = "repeats" not in requested or bool(requested["repeats"])
        rules = session_rules({**options, **self._rules}, repeats=repeats)

        return RequestContext(self._open_session(number, found, rules), os.fspath(found.home))

    def _open_session(self, number: int, cluster: Cluster, rules: SessionRules) -> Session:
        return cluster.open_session(rules)

    @java_method
    def ask(self, session: Any, request: Any) -> bytes:
        """Answer a request as the daemon does."""
        # A copy, because Java overwrites the frame.
        body = bytes(memoryview(request)[LENGTH_BYTES : request.limit()])
        number, method, arguments = decode_request(body)
        answer, _ = self._answer(int(session), number, method, arguments)
        return answer

    def _answer(self, session: int, number: int, method: str, arguments: tuple[object, ...]) -> tuple[bytes, bool]:
        context = self._sessions[session]
        if self._login:
            self._login.before(method, context)

        answer, failed = execute(number, method, context, arguments)
        if method == "close" and not failed:
            del self._sessions[session]
        return answer, failed

    @java_method
    def channel(self, memory: Any) -> Channel:
        """Return a channel for calls in shared memory."""
        return Channel(self._sessions, memory)

    @java_method
    def keepThread(self) -> None:  # noqa: N802 - Java's name
        """Keep Python's state of this thread, which JPype otherwise creates and drops with each call."""
        if not hasattr(self._thread, "is_kept") and next(self._thread_count) <= _MAX_THREADS:
            # With a second reference, the state stays when JPype releases it.
            ctypes.pythonapi.PyGILState_Ensure()
            self._thread.is_kept = True
