"""Parse the lines of ``env.sh`` as people save them, without running a shell."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto

BOM = "\ufeff"
REFUSED = "REFUSED_"
"""Takes the place of ``export`` before a password that the HSM has refused."""

_WORD = r"""(?:'[^']*'|"(?:[^"\\]|\\.)*+"|\\[^\r\n]|[^\s'"\\;])*+"""
_LINE_END = r"\r*\n|\r|\Z"

_STATEMENT = re.compile(
    r"(?P<indent>[ \t]*)"
    r"(?P<unless_set>\[ -n \S+ \] \|\| )?"  # as Shell.export_default writes it
    rf"(?P<assignment>(?P<keyword>export[ \t]+|{REFUSED})(?P<name>\w+)=(?P<word>{_WORD}))"
    r"(?:[ \t]*;)?[ \t]*(?:#[^\r\n]*)?"
    rf"(?P<end>{_LINE_END})"
    rf"|(?P<other>[^\r\n]*)(?:{_LINE_END})",
    re.DOTALL,
)
"""One assignment, whose quoted value may span lines, or else any other line."""

_LITERAL = re.compile(r"""(?:'[^']*'|"(?:[^"\\$`]|\\[^$`])*+"|\\.|[^'"\\$`])*+""")
"""A word without variables and commands."""

_ANY_ASSIGNMENT = re.compile(r"(?:^|[\s;:])(\w+)[ \t]*=")
_PLAIN_EXPORT = re.compile(r"(?:\[ -n \S+ \] \|\| )?export (\w+)=")


class Form(Enum):
    """How a line sets its variable."""

    EXPORT = auto()  # `export NAME=…`, from the first column
    INDENTED = auto()  # the same with more spaces; it may stand under a condition
    OTHER = auto()  # such as `NAME=…` without export, or after another command


@dataclass(frozen=True)
class Line:
    """A line that sets a variable.

    Attributes:
        number: counted from 1.
        value: None if only a shell can tell it.
        span: where ``export NAME=value`` stands in the text; None if the line cannot be rewritten.
        is_default: it leaves a variable alone that has a value.
        is_refused: it is disabled with :data:`REFUSED`.
        has_crlf: it ends as lines do on Windows.
    """

    number: int
    name: str
    form: Form
    value: str | None = field(default=None, repr=False)
    span: tuple[int, int] | None = None
    is_default: bool = False
    is_refused: bool = False
    has_crlf: bool = False


def parse_lines(text: str) -> list[Line]:
    """Return the lines that set a variable, in their order. The text may begin with a byte-order mark."""
    lines = []
    number = 1
    start = len(BOM) if text.startswith(BOM) else 0
    for statement in _STATEMENT.finditer(text, start):
        if statement["assignment"]:
            lines.append(_assignment(number, statement))
        else:
            lines += _other_assignments(number, statement["other"])
        number += len(re.findall(r"\r*\n|\r", statement[0]))
    return lines


def _assignment(number: int, statement: re.Match[str]) -> Line:
    is_indented = statement["indent"] or statement["keyword"] not in ("export ", REFUSED)
    has_crlf = statement["end"].endswith("\r\n")

    value = None
    if _LITERAL.fullmatch(statement["word"]):
        value = "".join(shlex.split(statement["word"]))
        if has_crlf:
            value = value.replace("\r\n", "\n")  # the editor has also changed the line breaks between quotes

    return Line(
        number,
        statement["name"],
        Form.INDENTED if is_indented else Form.EXPORT,
        value,
        statement.span("assignment"),
        is_default=bool(statement["unless_set"]),
        is_refused=statement["keyword"] == REFUSED,
        has_crlf=has_crlf,
    )


def _other_assignments(number: int, text: str) -> Iterator[Line]:
    """Yield a line without a value for each variable that a text seems to set."""
    export = _PLAIN_EXPORT.match(text)
    code = re.split(r"(?:^|\s)#", text, maxsplit=1)[0]
    for name in dict.fromkeys(_ANY_ASSIGNMENT.findall(code)):
        is_exported = export is not None and export[1] == name
        yield Line(number, name, Form.EXPORT if is_exported else Form.OTHER)


def lines_that_count(lines: Sequence[Line], name: str, *, refused: bool = False) -> list[Line]:
    """Return the lines that decide a variable: the plain exports, or else an indented one if no other line sets it.

    With ``refused``, choose among the disabled lines instead.
    """
    own = [line for line in lines if line.name == name and line.is_refused == refused]
    if len(own) == 1 and own[0].form is Form.INDENTED:
        return own
    return [line for line in own if line.form is Form.EXPORT]


def variables_in(lines: Sequence[Line], *, defaults: bool) -> dict[str, str]:
    """Return the variables that the lines export, or with ``defaults`` those that they set only if they are empty.

    The last line wins. A variable is left out if a shell must compute any of the lines that count.
    """
    variables = {}
    for name in dict.fromkeys(line.name for line in lines):
        counting = lines_that_count(lines, name)
        values = [line.value for line in counting if line.is_default == defaults and line.value is not None]
        if values and all(line.value is not None for line in counting):
            variables[name] = values[-1]
    return variables


def obstacle_to(lines: Sequence[Line], name: str) -> tuple[Line, str] | None:
    """Return the line that keeps a variable from having a value, and a text with the cause and the remedy.

    Returns None if the variable has a value, or no line at all. The text never has a value.
    """
    own = [line for line in lines if line.name == name]
    variables = variables_in(own, defaults=True) | variables_in(own, defaults=False)
    if not own or variables.get(name):
        return None

    rewrite = f"Write it as `export {name}='…'`, alone on its line."
    counting = lines_that_count(own, name)
    active = [line for line in own if not line.is_refused]
    if not active:
        return own[-1], f"the HSM has refused that password. Write `export {name}='…'` there, with the right one."

    for line in counting:
        if line.span is None:
            return line, f"it has more than one value or command, or an open quote. {rewrite}"
        if line.value is None:
            return line, f"only a shell can compute its value. {rewrite}"
    if counting:
        return counting[-1], f"its value is empty. {rewrite}"

    for line in active:
        if line.form is Form.INDENTED:
            other = next(each for each in active if each is not line)
            why = f"it is indented or has extra spaces, and line {other.number} sets it too."
            return line, f"{why} Begin the right line with `export {name}=`."
    return active[-1], f"it is not a plain export. {rewrite}"
