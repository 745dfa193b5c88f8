"""Split the value of a line into words and options of the form NAME=VALUE, and parse the options."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from bridge.engine import HsmError
from bridge.properties.lines import Mistake, bare, may_be_secret, shown
from bridge.properties.option_values import OF_PAIRS, Option, without_quotes
from bridge.quoting import one_of
from bridge.spellings import member_of, plain, similar

_OPTION = rf"(?:cka_)?(?:{'|'.join(OF_PAIRS).replace('-', '[-_]?')})\s*="
_AFTER_VALUE = rf"(?= [\s,]*+ (?:{_OPTION}|\Z) | \s++\# )"
_LIST_GOES_ON = rf",\s*+(?!{_OPTION}|\#)"

_NEXT_WORD = rf"\s++ (?! [\#,] | \Z | [^\s,=]++\s*+= | (?-i:{'|'.join(OF_PAIRS)}) (?: : | \s++(?:true|false)\b ) )"
"""A blank continues a subject, but not before an option, even one whose ``=`` is missing."""

_SUBJECT = rf"""
    "[^"]*+" {_AFTER_VALUE}
    | "[^"]*=" .*? " {_AFTER_VALUE}
    | (?!["']|{_OPTION}) (?: (?<==)"[^"]*+" | [^\s,] | {_LIST_GOES_ON} | \ \+\ | {_NEXT_WORD} )++
"""
"""keytool's form has quotes of its own, and blanks. It may be pasted into quotes, or without any."""

_WORD = re.compile(
    rf"""(?P<comment>\#.*)
    | (?P<name> (?P<is_subject>subject) | [^\s,=]++) \s*+ = \s*+
      (?P<value>
        (?(is_subject) (?:{_SUBJECT}) | (?!) )
        | "[^"]*" | '[^']*' | (?={_OPTION}) | (?: [^\s,] | {_LIST_GOES_ON} )*+
      )
    | [^\s,]+""",
    re.VERBOSE | re.DOTALL | re.IGNORECASE,
)
"""A word, or an option. A value goes on after a comma, unless another option follows."""

_PLAIN_NAMES = set(map(plain, OF_PAIRS))
_STRAIGHT_QUOTES = str.maketrans("\u201c\u201d\u201e", '"""')


class Given(NamedTuple):
    """An option as a line has it, and the comment after the last one.

    ``written`` is its value with any quotes, and empty for a mere word.
    """

    name: str
    written: str = ""
    comment: str = ""

    @property
    def plain_name(self) -> str:
        """The name without the prefix of PKCS#11."""
        return re.sub("(?i)^cka_", "", self.name)


@dataclass
class Options:
    """The options of a line.

    Attributes:
        given: the known ones as the line has them, by their names.
        values: the parsed ones.
        mended: each as ``NAME=VALUE``, for an example. A wrong one is corrected or left out.
        mistakes: the cause for each wrong one.
    """

    given: dict[str, Given] = field(default_factory=dict)
    values: dict[str, Any] = field(default_factory=dict)
    mended: dict[str, str] = field(default_factory=dict)
    mistakes: list[str] = field(default_factory=list)

    def after(self, start: str, known: Container[str] = OF_PAIRS) -> str:
        """Return a line with those of the mended options that it takes, but without what may be a password."""
        kept = [f"{name}=…" if may_be_secret(text) else text for name, text in self.mended.items() if name in known]
        return " ".join([start, *kept])


def split(value: str) -> tuple[list[str], list[Given]]:
    """Return the words before the first option, and the options. A later word is an option without a value."""
    words = []
    options: list[Given] = []
    text = value.translate(_STRAIGHT_QUOTES)
    if text.startswith(("'", '"')):
        text = bare(text)

    for found in _WORD.finditer(text):
        if found["comment"]:
            options[-1:] = [last._replace(comment=found["comment"]) for last in options[-1:]]
        elif found["name"]:
            options.append(Given(found["name"], found["value"]))
        elif options or plain(found[0].partition(":")[0]) in _PLAIN_NAMES:
            options.append(Given(found[0]))
        else:
            words.append(found[0].strip("\"'"))
    return words, options


def parse_options(given: Sequence[Given], known: Mapping[str, Option]) -> Options:
    """Parse all options, also after a wrong one, so that an example can keep the others."""
    options = Options()
    for each in _joined(given[: 2 * len(known) + 1], known, options):  # with more, one of these is wrong already
        name = member_of(known, each.plain_name)
        if name is None:
            name = similar(each.plain_name, known)
            options.mistakes.append(_unknown(each, name, known))

        if name is None:
            continue
        if name in options.mended:
            options.mistakes.append(f"Give {name} only once.")
        else:
            options.given[name] = each
            _add(options, name, each.written, known[name])
    return options


def _joined(given: Sequence[Given], known: Mapping[str, Option], options: Options) -> Iterator[Given]:
    """Yield the options. One whose ``=`` is missing is a mistake, but an example keeps its value."""
    words = deque(given)
    while words:
        each = words.popleft()
        name, _, value = each.name.partition(":")
        if not each.written and (meant := member_of(known, name)):
            if not value and words and not (words[0].written or member_of(known, words[0].name)):
                value = words.popleft().name
            if value:
                options.mistakes.append(f"Give {meant} with a value, after `=`.")
                each = Given(name, value)
        yield each


def _unknown(given: Given, meant: str | None, known: Mapping[str, Option]) -> str:
    cause = f"This kind of line has no {shown(given.name)}."
    if meant:
        return f"{cause} The nearest is {meant}."
    if not given.written:
        return f"{cause} An option has the form NAME=VALUE, and a value with blanks needs quotes."
    return f"{cause} It takes {one_of(known)}."


def _add(options: Options, name: str, written: str, option: Option) -> None:
    value = without_quotes(written)
    try:
        _require_one_value(name, value)
        options.values[name] = option.parse(written if option.sees_quotes else value)
    except (Mistake, HsmError) as error:
        options.mistakes.append(error.message)
        written = similar(value, option.words) or option.example
    options.mended[name] = as_written(name, written)


def as_written(name: str, value: str) -> str:
    """Return an option as a line must have it."""
    return f"{name}={value}".replace("\\", "\\\\")


def _require_one_value(name: str, value: str) -> None:
    if not value:
        raise Mistake(f"Give {name} with a value.")
    outside_uris = re.sub(r"://[^\s,]*", "", value) if name == "names" else value
    if "=" in outside_uris and name != "subject":
        raise Mistake(f"The value of {name} has a `=`. Check the name of the next option, and put a blank before it.")
