"""The Java interface ``io.hsmbridge.hosted.Host``, implemented with the engine.

What is allowed is decided behind the session. No Python exception reaches Java; see :func:`translated`.
"""

from __future__ import annotations

import ctypes
import functools
import itertools
import os
import struct
import threading
from collections.abc import Callable, Mapping
from typing import Any, ParamSpec, TypeVar

import jpype
from jpype import JImplements

from bridge.cluster import Clusters
from bridge.contract.requests import RULES, RequestContext, execute, refusal, session_rules
from bridge.contract.wire import LENGTH_BYTES, decode_request
from bridge.engine import HsmError, ReturnCode
from bridge.engine.mechanisms import MECHANISMS, parameter_of
from bridge.engine.strictness import strictness_from_env

_Parameters = ParamSpec("_Parameters")
_Result = TypeVar("_Result")


def translated(method: Callable[_Parameters, _Result]) -> Callable[_Parameters, _Result]:
    """Mark a method as one of a Java interface, which raises only ``HsmException``.

    With any other exception, Java would get a Python traceback.
    """

    @functools.wraps(method)
    def call(*args: _Parameters.args, **_: _Parameters.kwargs) -> _Result:
        try:
            return method(*args)  # type: ignore[call-arg] # Java passes no keywords
        except Exception as error:
            code, message = refusal(method.__name__, error)
        raise jpype.JClass("io.hsmbridge.engine.HsmException")(int(code), message)

    overriding: Callable[_Parameters, _Result] = jpype.JOverride(call)
    return overriding


class Sessions(dict[int, RequestContext]):
    """The sessions by their numbers in Java."""

    def __missing__(self, number: int) -> RequestContext:
        raise HsmError(ReturnCode.SESSION_CLOSED, "This session is closed; open a new one.")


_REQUEST = struct.Struct("<QQQIiII")
_RESULT_LENGTH = struct.Struct("<I")
_HEADER = _REQUEST.size + _RESULT_LENGTH.size

_SIGN, _VERIFY, _ENCRYPT, _DECRYPT = range(4)
"""In the order of ``METHODS`` in ``io.hsmbridge.hosted.InProcess``."""

_IN_PLACE = frozenset(number for number, entry in MECHANISMS.items() if entry.in_place)


@JImplements("java.lang.Runnable", deferred=True)
class Channel:
    """Carries out the call in its memory, whose format the Javadoc of ``io.hsmbridge.hosted.InProcess`` has.

    One thread uses it at a time.
    """

    def __init__(self, sessions: Sessions, memory: Any) -> None:
        """Use a direct ``java.nio.ByteBuffer``."""
        self._sessions = sessions
        self._memory = memoryview(memory).cast("B")  # JPype's own format cannot be written

    @translated
    def run(self) -> None:
        """Carry out the call."""
        memory = self._memory
        number, key, mechanism, operation, options, length, signature = _REQUEST.unpack_from(memory)
        session = self._sessions[number].session
        end = _HEADER + length
        parameter = None
        if options >= 0:
            parameter = parameter_of(mechanism, bytes(memory[end : end + options]))
            end += options
        data = memory[_HEADER : _HEADER + length]
        given: Any = data if operation >= _ENCRYPT and mechanism in _IN_PLACE else data.tobytes()
        result: bytes | memoryview = b""
        if operation == _SIGN:
            result = session.sign(key, mechanism, given, parameter)
        elif operation == _VERIFY:
            session.verify(key, mechanism, given, bytes(memory[end : end + signature]), parameter)
        elif operation == _ENCRYPT:
            result = session.encrypt(key, mechanism, given, parameter)
        else:
            result = session.decrypt(key, mechanism, given, parameter)
        if result is not data:
            memory[_HEADER : _HEADER + len(result)] = result
        _RESULT_LENGTH.pack_into(memory, _REQUEST.size, len(result))


_MOST_THREADS = 512
"""The most Java threads whose state Python keeps. Each takes some 20 KiB, even after the thread has ended."""


@JImplements("io.hsmbridge.hosted.Host", deferred=True)
class JPypeHost:
    """Gives Java access to the engine. The Javadoc of the interface describes the methods."""

    def __init__(self, clusters: Clusters, rules: Mapping[str, bool]) -> None:
        """Serve these HSMs, with these ``RULES`` for all sessions; a program cannot lift them."""
        self._clusters = clusters
        self._rules = rules
        self._sessions = Sessions()
        self._numbers = itertools.count(1)
        self._kept = threading.local()
        self._keeps = itertools.count(1)

    @translated
    def open(self, cluster: Any, asked: Any) -> int:
        """Open a session and return its number."""
        found = self._clusters.find(None if cluster is None else str(cluster))
        own = {name: kind(asked[name]) for name, kind in RULES.items() if name in asked}
        # Java knows the variables as they were when the JVM started, perhaps for another test.
        own["as_aws"] = str(jpype.JClass("java.lang.System").getProperty("hsmbridge.as.aws") or strictness_from_env())
        rules = session_rules({**own, **self._rules}, repeats="repeats" not in asked or bool(asked["repeats"]))
        number = next(self._numbers)
        self._sessions[number] = RequestContext(found.open_session(rules), os.fspath(found.home))
        return number

    @translated
    def ask(self, session: Any, request: Any) -> bytes:
        """Answer a request as the daemon does."""
        served = self._sessions[int(session)]
        # A copy, because Java overwrites the frame.
        number, method, arguments = decode_request(bytes(memoryview(request)[LENGTH_BYTES : request.limit()]))
        answer, failed = execute(number, method, served, arguments)
        if method == "close" and not failed:
            del self._sessions[int(session)]
        return answer

    @translated
    def channel(self, memory: Any) -> Channel:
        """Return what carries out calls in shared memory."""
        return Channel(self._sessions, memory)

    @translated
    def keepThread(self) -> None:  # noqa: N802 - Java's name, as below
        """Keep Python's state of this thread, which JPype otherwise creates and drops with each call."""
        if not hasattr(self._kept, "yes") and next(self._keeps) <= _MOST_THREADS:
            # With a second reference, the state stays when JPype releases it.
            ctypes.pythonapi.PyGILState_Ensure()
            self._kept.yes = True
