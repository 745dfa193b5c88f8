"""Say in one line where a call has come from."""

from __future__ import annotations

from bridge.engine.findings.places import ANY_FUNCTION, Frame, Place
from bridge.engine.findings.rules.ways import is_launcher


def describe_place(place: Place) -> str:
    """Return the line; empty for an empty place.

    It begins with the nearest frame. If that is a library's, ``via`` names the method that the team has called, and
    ``called from`` the team's own line. A last ``from`` is the test, or a static initializer.
    """
    if place.function:
        function = "a PKCS#11 call" if place.function == ANY_FUNCTION else place.function
        caller = f"{function} in {_program(place)}" if place.program else function
    elif place.program:
        caller = f"{place.program} {place.command}".rstrip()
    else:
        caller = _frames(place)
    return _with_test(caller, place)


def describe_caller(place: Place) -> str:
    """Name the process that has called PKCS#11, and its test."""
    return _with_test(_program(place), place)


def _program(place: Place) -> str:
    """The name ``java`` would read like a place in the team's code."""
    return "a Java program" if is_launcher(place.program) else place.program


def _with_test(caller: str, place: Place) -> str:
    return " from ".join(filter(None, (caller, place.test)))


def _frames(place: Place) -> str:
    library = _whole(place.library) if place.library else ""
    if place.entry:
        library += f" via {_whole(place.entry)}"

    if place.key_origin:
        return f"{library or 'the JDK'}, with a key from {_frames(place.key_origin)}"
    if place.own is None:
        return library and f"{library}, in a library"

    text = f"{library}, called from {_short(place.own)}" if library else _whole(place.own)
    return f"{text} from {_short(place.outer)}" if place.outer else text


def _whole(frame: Frame) -> str:
    return f"{frame.type}.{_short(frame)}" if frame.type else _short(frame)


def _short(frame: Frame) -> str:
    if not frame.file:
        return frame.method
    return f"{frame.method}({frame.file}:{frame.line})" if frame.line else f"{frame.method}({frame.file})"
