"""Where a program has done something. Only the report makes sentences of it."""

from __future__ import annotations

import json
from collections.abc import Mapping
from functools import lru_cache
from typing import NamedTuple

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode

ANY_FUNCTION = "PKCS#11"
"""The function of a call that the module does not name."""

MAX_PLACE_BYTES = 768
"""A client's place has at most so many as :func:`place_as_text`."""

_SHORT_TEXT = 100


class Frame(NamedTuple):
    """A method of Java, and a line in it. ``type`` is the whole name of its class; what is not known is empty."""

    type: str
    method: str
    file: str = ""
    line: int = 0

    @property
    def outer_class(self) -> str:
        """The top-level class."""
        return self.type.partition("$")[0]

    @property
    def file_stem(self) -> str:
        """The name of the file, without its extension."""
        return self.file.partition(".")[0]


class Place(NamedTuple):
    """The frames of a call from Java, or else the program that has made it. An empty place is false.

    Attributes:
        own: the team's nearest line. A library's own thread has none.
        library: the nearest line, if a library has made the call.
        entry: the method through which that library was called, if it is another.
        outer: the test or the static initializer that has called ``own``, if it is in another file.
        key_origin: on a library's own thread, where the team has got the key.
        program: a tool, such as ``keytool``, or the process that has called PKCS#11.
        command: the tool's, such as ``key wrap``.
        function: that of PKCS#11.
        test: the name of the test, for a place without frames.
    """

    own: Frame | None = None
    library: Frame | None = None
    entry: Frame | None = None
    outer: Frame | None = None
    key_origin: Place | None = None
    program: str = ""
    command: str = ""
    function: str = ""
    test: str = ""

    def __bool__(self) -> bool:
        return any(self)

    @property
    def frames(self) -> list[Frame]:
        """All frames, the nearest first; then those of the key's origin."""
        frames = [frame for frame in (self.library, self.entry, self.own, self.outer) if frame]
        return frames + self.key_origin.frames if self.key_origin else frames


NOWHERE = Place()


def class_of_test(test: str) -> str:
    """Return the top-level class in a name ``PACKAGE.CLASS`` or ``PACKAGE.CLASS.METHOD``; empty if there is none."""
    parts = test.partition(" ")[0].split(".")
    for number, part in enumerate(parts):
        if part[:1].isupper():
            return ".".join([*parts[:number], part.partition("$")[0]])
    return ""


def place_as_fields(place: Place) -> dict[str, object]:
    """Return the fields that are not empty, for JSON and MessagePack. A frame is an array."""
    fields: dict[str, object] = {name: value for name, value in zip(Place._fields, place, strict=True) if value}
    if place.key_origin:
        fields["key_origin"] = place_as_fields(place.key_origin)
    return fields


def place_from_fields(fields: object, *, is_origin: bool = False) -> Place:
    """Undo :func:`place_as_fields`.

    Raises:
        TypeError: if they have another form.
    """
    if not isinstance(fields, Mapping):
        raise TypeError

    values: dict[str, object] = {}
    for name, value in fields.items():
        match name, value:
            case "own" | "library" | "entry" | "outer", [str(), str(), str(), int()]:
                values[name] = Frame(*value)
            case "program" | "command" | "function" | "test", str():
                values[name] = value
            case "key_origin", _ if not is_origin:
                values[name] = place_from_fields(value, is_origin=True) or None
            case _:
                raise TypeError
    return Place(**values)  # type: ignore[arg-type] # each was checked above


@lru_cache(maxsize=1024)
def place_as_text(place: Place) -> str:
    """Return the fields as one line of JSON."""
    return json.dumps(place_as_fields(place), ensure_ascii=False, separators=(",", ":"))


def place_of_client(fields: object) -> Place:
    """Return as much of a client's place as is recorded.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the fields are not those of a place.
    """
    try:
        place = place_from_fields(fields)
    except TypeError:
        raise HsmError(ReturnCode.ARGUMENTS_BAD, "A place has a wrong field.", finding=NO_FINDING) from None

    if _fits(place):
        return place
    return next(filter(_fits, (_essence(place), _essence(place, _SHORT_TEXT))), NOWHERE)


def _fits(place: Place) -> bool:
    return len(place_as_text(place).encode(errors="replace")) <= MAX_PLACE_BYTES


def _essence(place: Place, most: int | None = None) -> Place:
    """Return only the lines that a team needs, with at most so many characters of each name."""

    def short(frame: Frame | None) -> Frame | None:
        return frame and Frame(frame.type[:most], frame.method[:most], frame.file[:most], frame.line)

    return Place(
        own=short(place.own),
        library=short(place.library),
        key_origin=place.key_origin and Place(own=short(place.key_origin.own)),
        program=place.program[:most],
        command=place.command[:most],
        function=place.function[:most],
    )
