"""Conditions of policies: operators, patterns and variables.

IAM user guide, "reference_policies_elements_condition_operators" and "reference_policies_variables".
"""

from __future__ import annotations

import operator
import re
from base64 import b64decode
from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from fnmatch import fnmatchcase
from functools import lru_cache
from glob import escape
from ipaddress import ip_address, ip_network
from typing import Any

Context = Mapping[str, str | Sequence[str]]
"""The condition keys that a request has, such as ``aws:RequestTag/team``, with their values."""

Variables = Context | None
"""What variables stand for; None in policies of the old version, which have none."""

_VARIABLE = re.compile(r"\$\{([^}]*?)(?:, *'([^'}]*)')?\}")
_WILD = re.compile(r"([*?])")
_TOKENS = re.compile(r"(\$\{[^}]*\}|[*?])")
_BEGUN = re.compile(r"\$\{[^}]*\}?")  # also one that does not end, so that a search takes linear time
_SIGNS = ("*", "?", "$")
"""What variables write that would mean something else without them."""


def value_of(key: str, context: Context) -> str | Sequence[str] | None:
    """Return the value of a condition key, whose case does not count; None if the request does not have it."""
    found = context.get(key)
    if found is None:
        found = next((value for name, value in context.items() if name.lower() == key.lower()), None)
    return found


def like(value: str, pattern: str, variables: Variables) -> bool:
    """Tell whether a text is as a pattern with ``*``, ``?`` and variables such as ``${aws:username}``."""
    return pattern == "*" or ((glob := _glob(pattern, variables)) is not None and fnmatchcase(value, glob))


def _like_arn(value: str, pattern: str, variables: Variables) -> bool:
    """Tell whether each of the six parts of an ARN is as that of a pattern; only the last one can have colons.

    It is inferred that a pattern with fewer parts is like nothing.
    """
    glob = "arn:*:*:*:*:*" if pattern == "*" else _glob(pattern, variables) or ""
    parts, patterns = value.split(":", 5), glob.split(":", 5)
    return len(parts) == len(patterns) == 6 and all(map(fnmatchcase, parts, patterns))


def _glob(pattern: str, variables: Variables) -> str | None:
    """Return a pattern as :mod:`fnmatch` takes it; None if the request has no value for one of its variables."""
    pieces = []
    for piece in (_WILD if variables is None else _TOKENS).split(pattern):
        text = _filled(piece, variables)
        if text is None:
            return None
        pieces.append(piece if piece in ("*", "?") else escape(text))
    return "".join(pieces)


@lru_cache(maxsize=1024)
def completed(arn: str) -> str:
    """Return the pattern of a resource with a star for each of an ARN's six parts that it lacks."""
    return arn if arn == "*" else arn + ":*" * (5 - _BEGUN.sub("", arn).count(":"))


def keys_in(text: str) -> Iterator[str]:
    """Return the condition keys that the variables of a text name; one that does not end is returned as it is."""
    for token in _BEGUN.findall(text):
        variable = _VARIABLE.fullmatch(token)
        if variable is None or variable[1] not in _SIGNS:
            yield variable[1] if variable else token


def _filled(text: str, variables: Variables) -> str | None:
    """Return a text, or the value of the variable that it is; None if the request has none."""
    variable = None if variables is None else _VARIABLE.fullmatch(text)
    if variables is None or variable is None:
        return text
    name, default = variable.groups()
    found = name if name in _SIGNS else value_of(name, variables)
    return found if isinstance(found, str) else default


Test = Callable[[str, str, Variables], bool]
"""Takes the request's value, one that a policy names, and what variables in that stand for."""


def _on(convert: Callable[[str], Any], compare: Callable[[Any, Any], bool]) -> Test:
    return lambda given, wanted, variables: compare(convert(given), convert(_with_values(wanted, variables)))


def _with_values(text: str, variables: Variables) -> str:
    """Return a text with the values of its variables; raises ValueError if the request has not all of them."""
    parts = [_filled(token, variables) for token in _TOKENS.split(text)]
    if None in parts:
        raise ValueError(text)
    return "".join(filter(None, parts))


def _time(text: str) -> datetime:
    if re.fullmatch(r"[0-9]{9,11}(?:\.[0-9]+)?", text):
        return datetime.fromtimestamp(float(text), UTC)
    moment = datetime.fromisoformat(text.replace("Z", "+00:00"))
    return moment if moment.tzinfo else moment.replace(tzinfo=UTC)


def _truth(text: str) -> bool:
    return ("false", "true").index(text.lower()) == 1


def _arn(text: str) -> str:
    if not text.startswith(("arn:", "*")):
        raise ValueError(text)
    return text


_READERS: Mapping[str, Callable[[str], object]] = {
    "Arn": _arn,
    "Binary": lambda text: b64decode(text, validate=True),
    "Bool": _truth,
    "Date": _time,
    "IpAddress": lambda text: ip_network(text, strict=False),
    "Null": _truth,
    "Numeric": float,
}
"""What reads the values of operators with these names; others take any text."""

_WITH_VARIABLES = ("Arn", "Bool")
"""Those of them whose values can have variables, with AWS too."""

_COMPARISONS: Mapping[str, Callable[[Any, Any], bool]] = {
    "Equals": operator.eq,
    "LessThan": operator.lt,
    "LessThanEquals": operator.le,
    "GreaterThan": operator.gt,
    "GreaterThanEquals": operator.ge,
}

_TESTS: Mapping[str, Test] = {
    "StringEquals": _on(str, operator.eq),
    "StringEqualsIgnoreCase": _on(str.lower, operator.eq),
    "StringLike": like,
    "ArnEquals": _like_arn,
    "ArnLike": _like_arn,
    "BinaryEquals": lambda given, wanted, _: given.encode() == b64decode(wanted),
    "Bool": _on(_truth, operator.eq),
    "IpAddress": lambda given, wanted, _: ip_address(given) in ip_network(wanted, strict=False),
    **{f"Numeric{name}": _on(float, compare) for name, compare in _COMPARISONS.items()},
    **{f"Date{name}": _on(_time, compare) for name, compare in _COMPARISONS.items()},
}

_NEGATED = re.compile("(?:String|Arn|Numeric|Date)Not(?:Equals|EqualsIgnoreCase|Like)|NotIpAddress")


def operator_of(name: str) -> tuple[str, str, bool] | None:
    """Return the set operator, the operator itself, and whether a missing key is as good as a right one.

    There is none of a wrong name.
    """
    scope, _, rest = name.rpartition(":")
    plain = rest.removesuffix("IfExists")
    known = plain == "Null" or (plain.replace("Not", "") if _NEGATED.fullmatch(plain) else plain) in _TESTS
    return (scope, plain, plain != rest) if known and scope in ("", "ForAllValues", "ForAnyValue") else None


def is_readable(name: str, value: str) -> bool:
    """Tell whether an operator can read a value: with another one a Deny would deny nothing."""
    try:
        for kind, read in _READERS.items():
            if kind in name and not (kind in _WITH_VARIABLES and "${" in value):
                read(value)
    except ValueError:
        return False
    return True


def holds(name: str, wanted: Sequence[Any], given: str | Sequence[str] | None, variables: Variables) -> bool:
    """Tell whether a policy's ``wanted`` values fit those that a request has; None if it lacks the key."""
    found = operator_of(name)
    if found is None:
        return False
    scope, plain, if_exists = found
    texts = [str(each).lower() if isinstance(each, bool) else str(each) for each in wanted]
    if plain == "Null":
        return any((text.lower() == "true") is (given is None) for text in texts)
    negated, test = "Not" in plain, _TESTS[plain.replace("Not", "")]
    if given is None:
        return if_exists or scope == "ForAllValues" or (negated and not scope)
    values = [given] if isinstance(given, str) else list(given)

    def matches(value: str, text: str) -> bool:
        try:
            return test(value, text, variables)
        except ValueError:  # a variable without a value is like nothing
            return False

    def fits(value: str) -> bool:
        return any(matches(value, text) for text in texts) is not negated

    return all(map(fits, values)) if scope == "ForAllValues" or (negated and not scope) else any(map(fits, values))
