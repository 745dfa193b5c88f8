"""Notice an option that may be meant otherwise than it is read."""

from __future__ import annotations

import re
from collections.abc import Container, Iterator
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from bridge.properties.lines import Ambiguity, Line
from bridge.properties.option_values import ALWAYS_TRUE, FLAGS, OF_PAIRS, without_quotes
from bridge.properties.options import Given, Options, as_written, parse_options
from bridge.spellings import member_of, similar

_DATES = ("not-before", "not-after")
_OF_USERS_AND_LABELS = ("owner", "shared", "issuer")

_NAMES = "|".join(sorted(OF_PAIRS.keys() - ALWAYS_TRUE, key=len, reverse=True)).replace("-", r"[-_\ ]?")
_OPTION_IN_SUBJECT = re.compile(
    rf"""(?ix) "[^"]*+"
    | (?P<gap>[\s,;]*+) (?<=[\s,;]) -* (?P<written> (?:cka_)? (?P<name> {_NAMES} | not[-_\u2013][a-z]++ ) )
      (?: \s*+[:=]\s*+ | \s++ | \Z | -?(?=\d{{4}}-) ) (?= (?P<value>[^\s,]*+) )"""
)
_NUMBER = re.compile(r"#\d[^,]{0,64}?(?=,|\s++[\w-]++=|\s*+\Z)")
_DAY_AND_MORE = re.compile(r"(\d{4}-\d\d-\d\d|\d{8}|\d{4}-?W\d\d-?\d)([^Tt _])(.+)")


class _Reading(NamedTuple):
    """Another reading of an option. ``meant`` is the value that has no other."""

    cause: str
    meant: str


def ambiguities_of(line: Line, start: str, options: Options, known: Container[str]) -> Iterator[Ambiguity]:
    """Yield what the options of a line may mean otherwise.

    Args:
        start: the mended line without its options.
        known: the users and labels of the file, in lower case.
    """
    readings = {}
    for name, given in options.given.items():
        if reading := next(_readings(name, given, options, known), None):
            readings[name] = reading

    meant = {name: as_written(name, reading.meant) for name, reading in readings.items()}
    for reading in readings.values():
        yield Ambiguity(line, reading.cause, replace(options, mended=options.mended | meant).after(start))


def _readings(name: str, given: Given, options: Options, known: Container[str]) -> Iterator[_Reading]:
    written = given.written
    if name in _DATES:
        yield from _in_date(name, without_quotes(written))
    if name == "subject":
        yield from _in_subject(written, options, known)

    if name in ("subject", "public-label"):
        if re.fullmatch("\u2018.*\u2019", written):
            yield _Reading(f"Curly quotes would be a part of {name}. Write straight ones.", f'"{written[1:-1]}"')
        if (number := _NUMBER.match(given.comment)) and not written.endswith(("'", '"')):
            start, equals, value = written.rpartition("=")
            cause = f"A blank and `#` begin a comment, but this one looks like a part of {name}. Put that in quotes."
            yield _Reading(cause, f'{start}{equals}"{value} {number[0]}"{given.comment[number.end() :]}')


def _in_subject(written: str, options: Options, known: Container[str]) -> Iterator[_Reading]:
    from bridge.ca.subjects import with_hidden_attributes  # X.509 is slow to load

    is_quoted = written.startswith(("'", '"'))
    if not is_quoted and (meant := _OPTION_IN_SUBJECT.sub(partial(_with_equals, known), written)) != written:
        yield _Reading(
            "The subject has what looks like a further option. If it is none, put the subject in quotes.", meant
        )

    if apart := with_hidden_attributes(without_quotes(written), options.values["subject"]):
        cause = 'A value of the subject looks like several attributes. If it is one, quote only it: CN="a + OU=b".'
        yield _Reading(cause, apart)


def _with_equals(known: Container[str], found: re.Match[str]) -> str:
    """Return an option of a subject with its ``=``, and any other words as they are."""
    name = found["name"] and (member_of(OF_PAIRS, found["name"]) or similar(found["name"], _DATES))
    if not name:
        return found[0]

    option = f" {name}=" if found["gap"] else f"{name}="
    if _is_option(name, found["written"], found["value"], known):
        return option
    # Alone, most flags are words of names, as in CN=code sign.
    if name in FLAGS and (name.endswith("able") or _is_no_word(found["written"])) and found["written"].islower():
        return f"{option}true " if found["value"] else f"{option}true"
    return found[0]


def _is_option(name: str, written: str, value: str, known: Container[str]) -> bool:
    """Tell ``purpose ca`` from the end of ``CN=General Purpose CA``."""
    if name not in FLAGS and _is_no_word(written):
        return True
    if parse_options([Given(name, value)], OF_PAIRS).mistakes:
        return False

    if name in _OF_USERS_AND_LABELS:  # any word is a valid value, and the label may be a twin's or an imported one
        return written.islower() or (value.lower() in known and not (written.istitle() and value[0].isupper()))
    if name == "names":
        return "." in value or ":" in value
    if name == "id":
        return written.islower() or value.startswith("0x")
    if name in FLAGS:
        return written.islower() or value.lower() in ("true", "false")
    return not (written.istitle() and value[0].isupper())


def _is_no_word(written: str) -> bool:
    """Return whether a name is spelled as no word of a subject is: ``not-after``, ``notAfter`` or ``CKA_ID``."""
    return re.search("[-_\u2013]|[a-z][A-Z]|(?i:^not(after|before)$)", written) is not None


def _in_date(name: str, value: str) -> Iterator[_Reading]:
    """Python takes any character between the day and the time, also the sign of a time zone."""
    if found := _DAY_AND_MORE.fullmatch(value):
        day, sign, rest = found.groups()
        cause = f"After the day of {name} comes a `T` and a time, and only then a time zone."
        if sign not in "+-":
            yield _Reading(cause, f"{day}T{rest}")
        else:
            time = "23:59:59" if name == "not-after" else "00:00"
            yield _Reading(f"{cause} For that time in UTC, write `{name}={day}T{rest}`.", f"{day}T{time}{sign}{rest}")
