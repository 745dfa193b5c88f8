"""Notice an option that may be meant otherwise than it is read."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from bridge.properties.lines import Ambiguity
from bridge.properties.option_values import ALWAYS_TRUE, FLAGS, OF_PAIRS, without_quotes
from bridge.properties.options import Given, Options, as_written
from bridge.spellings import member_of
from bridge.text import FALSE_WORDS, TRUE_WORDS

_NAMES = "|".join(sorted(OF_PAIRS.keys() - ALWAYS_TRUE, key=len, reverse=True)).replace("-", r"[-_\ ]?")
_OPTION_IN_SUBJECT = re.compile(
    rf"""(?ix) "[^"]*+"
    | (?<![=\s,]) [\s,]++ -* (?P<written> (?:cka_)? (?P<name>{_NAMES}) ) (?: \s*+:\s*+ | \s++ | \Z )
      (?= (?P<next>[^\s,]*+) )"""
)
_LIKE_A_VALUE = re.compile(r"[a-z]|0x|\d{4}-|[+-]\d")
_NUMBER_IN_SUBJECT = re.compile(r"#\d[^,]*?(?=,|\s+[\w-]+=|\s*\Z)")
_DAY_AND_MORE = re.compile(r"(\d{4}-\d\d-\d\d|\d{8})([^Tt _])(.+)")


class _Reading(NamedTuple):
    """Another reading of an option. ``meant`` is the value that has no other."""

    cause: str
    meant: str


def ambiguities_of(given: Sequence[Given], options: Options, start: str) -> Iterator[Ambiguity]:
    """Yield what the valid options of a line may mean otherwise. ``start`` is the mended line without them."""
    readings = {}
    for each in given:
        name = member_of(options.values, each.plain_name)
        if name and (reading := next(_readings(name, each, options), None)):
            readings[name] = reading

    meant = {name: as_written(name, reading.meant) for name, reading in readings.items()}
    for reading in readings.values():
        yield Ambiguity(reading.cause, replace(options, mended=options.mended | meant).after(start))


def _readings(name: str, given: Given, options: Options) -> Iterator[_Reading]:
    if name == "subject":
        yield from _in_subject(given, options)
    elif name in ("not-before", "not-after"):
        yield from _in_date(name, without_quotes(given.written))
    elif re.fullmatch("\u2018.*\u2019", given.written):
        yield _Reading(f"Curly quotes would be a part of {name}. Write straight ones.", f'"{given.written[1:-1]}"')


def _in_subject(given: Given, options: Options) -> Iterator[_Reading]:
    from bridge.ca.subjects import with_hidden_attributes  # X.509 is slow to load

    written = given.written
    if not written.startswith(("'", '"')):
        if (meant := _OPTION_IN_SUBJECT.sub(_with_equals, written)) != written:
            cause = "The subject has what looks like an option without its `=`. If it is none, put quotes around it."
            yield _Reading(cause, meant)

        if (number := _NUMBER_IN_SUBJECT.match(given.comment)) and not written.endswith('"'):
            start, _, value = written.rpartition("=")
            cause = "A blank and `#` begin a comment, but this one looks like a part of the subject. Write quotes."
            yield _Reading(cause, f'{start}="{value} {number[0]}"{given.comment[number.end() :]}')

    if apart := with_hidden_attributes(without_quotes(written), options.values["subject"]):
        cause = 'A value of the subject looks like several attributes. If it is one, quote only it: CN="a + OU=b".'
        yield _Reading(cause, apart)


def _with_equals(found: re.Match[str]) -> str:
    """Return an option with its ``=``; words that only resemble one, as in ``CN=Code Sign CA``, stay as they are."""
    name = found["name"] and member_of(OF_PAIRS, found["name"])
    if not name:
        return found[0]

    written, following = found["written"], found["next"]
    is_no_word = ("-" in name or "_" in written) and " " not in written
    is_as_in_manual = is_no_word or written[0].islower()
    if name not in FLAGS:
        is_option = is_no_word or _LIKE_A_VALUE.match(following) or (is_as_in_manual and following)
    elif is_as_in_manual and not following:
        return f" {name}=true"
    else:
        is_option = following.lower() in (TRUE_WORDS + FALSE_WORDS if is_as_in_manual else ("true", "false", "no"))
    return f" {name}=" if is_option else found[0]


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
