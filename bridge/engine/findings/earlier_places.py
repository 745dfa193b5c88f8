"""Read a place that version 0.8.0 or an earlier one has stored as a sentence."""

from __future__ import annotations

import re

from bridge.engine.findings.places import ANY_FUNCTION, Frame, Place
from bridge.engine.findings.rules.ways import KNOWN_PROGRAMS

_OF_PKCS11 = re.compile(r"(?:(?P<function>C_\w+(?: or C_\w+)?)|a PKCS#11 call)(?: in (?P<program>.+))?")
_OF_JAVA = re.compile(r"[^\s:(]+\.[^.:(]+\([^()]*\)(?:$| via |, | from )|the JDK, with a key from ")
_FRAME = re.compile(r"(?:(?P<type>[^\s(]+)\.)?(?P<method>[^(]*)(?:\((?P<file>[^():]+)(?::(?P<line>-?\d{1,9}))?\))?")


def place_in(sentence: str) -> Place:
    """Return the place that a sentence names. What is no other kind of place is the name of a test."""
    if _OF_JAVA.match(sentence):
        return _of_java(sentence)

    caller, _, test = sentence.partition(" from ")
    if call := _OF_PKCS11.fullmatch(caller):
        program = "java" if call["program"] == "a Java program" else call["program"] or ""
        return Place(program=program, function=call["function"] or ANY_FUNCTION, test=test)

    program, _, command = caller.partition(" ")
    if program in KNOWN_PROGRAMS:
        return Place(program=program, command=command, test=test)
    return Place(test=sentence)


def _of_java(sentence: str) -> Place:
    call, _, origin = sentence.partition(", with a key from ")
    in_library, _, of_team = call.removesuffix(", in a library").partition(", called from ")
    if in_library == sentence:
        in_library, of_team = "", sentence

    library, _, entry = in_library.removeprefix("the JDK").partition(" via ")
    own, _, outer = re.sub(r"\) from ", ")\n", of_team, count=1).partition("\n")
    return Place(_frame(own), _frame(library), _frame(entry), _frame(outer), _of_java(origin) if origin else None)


def _frame(text: str) -> Frame | None:
    """Return a frame. Those releases have cut long sentences, so it may be incomplete."""
    if not text:
        return None
    found = _FRAME.fullmatch(text)
    if found is None:
        return Frame("", text)
    return Frame(found["type"] or "", found["method"], found["file"] or "", int(found["line"] or 0))
