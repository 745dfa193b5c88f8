"""Condition operators, wildcards and variables of policies.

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
"""A request's condition keys, such as ``aws:RequestTag/team``, with their values."""

Variables = Context | None
"""The values of policy variables; None for the old policy version, which has no variables."""

_VARIABLE = re.compile(r"\$\{([^}]*?)(?:, *'([^'}]*)')?\}")
_WILDCARD = re.compile(r"([*?])")
_TOKENS = re.compile(r"(\$\{[^}]*\}|[*?])")
_VARIABLE_START = re.compile(r"\$\{[^}]*\}?")  # also matches an unclosed variable, so the search is linear
_ESCAPED = ("*", "?", "$")  # written as ${*} to lose their special meaning


def value_of(key: str, context: Context) -> str | Sequence[str] | None:
    """Return the value of a condition key, ignoring the key's case; None if the request lacks it."""
    found = context.get(key)
    if found is None:
        found = next((value for name, value in context.items() if name.lower() == key.lower()), None)
    return found


def matches_pattern(value: str, pattern: str, variables: Variables) -> bool:
    """Return whether a value matches a pattern with ``*``, ``?`` and variables such as ``${aws:username}``."""
    return pattern == "*" or ((glob := _glob(pattern, variables)) is not None and fnmatchcase(value, glob))


def _matches_arn(value: str, pattern: str, variables: Variables) -> bool:
    """Match the six parts of an ARN one by one. That a pattern with fewer parts never matches is inferred."""
    glob = "arn:*:*:*:*:*" if pattern == "*" else _glob(pattern, variables) or ""
    parts = value.split(":", 5)
    patterns = glob.split(":", 5)
    return len(parts) == len(patterns) == 6 and all(map(fnmatchcase, parts, patterns))


def _glob(pattern: str, variables: Variables) -> str | None:
    """Convert a pattern for :mod:`fnmatch`; None if one of its variables has no value."""
    pieces = []
    for piece in (_WILDCARD if variables is None else _TOKENS).split(pattern):
        text = _resolve(piece, variables)
        if text is None:
            return None
        pieces.append(piece if piece in ("*", "?") else escape(text))
    return "".join(pieces)


@lru_cache(maxsize=1024)
def complete_arn(arn: str) -> str:
    """Pad a resource pattern to an ARN's six parts with stars."""
    if arn == "*":
        return arn
    return arn + ":*" * (5 - _VARIABLE_START.sub("", arn).count(":"))


def variable_keys(text: str) -> Iterator[str]:
    """Yield the condition keys that the variables in a text name. An unclosed variable is yielded whole."""
    for token in _VARIABLE_START.findall(text):
        variable = _VARIABLE.fullmatch(token)
        if variable is None or variable[1] not in _ESCAPED:
            yield variable[1] if variable else token


def _resolve(text: str, variables: Variables) -> str | None:
    """Return a variable's value (None if it has none), or any other text unchanged."""
    variable = None if variables is None else _VARIABLE.fullmatch(text)
    if variables is None or variable is None:
        return text
    name, default = variable.groups()
    found = name if name in _ESCAPED else value_of(name, variables)
    if isinstance(found, str):
        return found
    return default


Test = Callable[[str, str, Variables], bool]
"""Compares the request's value with one of the policy's."""


def _comparison(convert: Callable[[str], Any], compare: Callable[[Any, Any], bool]) -> Test:
    return lambda actual, wanted, variables: compare(convert(actual), convert(_substitute(wanted, variables)))


def _substitute(text: str, variables: Variables) -> str:
    """Replace all variables in a text; raise ValueError if one has no value."""
    parts = [_resolve(token, variables) for token in _TOKENS.split(text)]
    if None in parts:
        raise ValueError(text)
    return "".join(filter(None, parts))


def _parse_time(text: str) -> datetime:
    if re.fullmatch(r"[0-9]{9,11}(?:\.[0-9]+)?", text):
        return datetime.fromtimestamp(float(text), UTC)
    moment = datetime.fromisoformat(text.replace("Z", "+00:00"))
    if moment.tzinfo:
        return moment
    return moment.replace(tzinfo=UTC)


def _parse_bool(text: str) -> bool:
    return ("false", "true").index(text.lower()) == 1


def _parse_arn(text: str) -> str:
    if not text.startswith(("arn:", "*")):
        raise ValueError(text)
    return text


_PARSERS: Mapping[str, Callable[[str], object]] = {
    "Arn": _parse_arn,
    "Binary": lambda text: b64decode(text, validate=True),
    "Bool": _parse_bool,
    "Date": _parse_time,
    "IpAddress": lambda text: ip_network(text, strict=False),
    "Null": _parse_bool,
    "Numeric": float,
}
"""Parsers for the values of operators whose names contain these words. Other operators accept any text."""

_WITH_VARIABLES = ("Arn", "Bool")  # of these, the ones whose values can have variables, as with AWS

_COMPARISONS: Mapping[str, Callable[[Any, Any], bool]] = {
    "Equals": operator.eq,
    "LessThan": operator.lt,
    "LessThanEquals": operator.le,
    "GreaterThan": operator.gt,
    "GreaterThanEquals": operator.ge,
}

_TESTS: Mapping[str, Test] = {
    "StringEquals": _comparison(str, operator.eq),
    "StringEqualsIgnoreCase": _comparison(str.lower, operator.eq),
    "StringLike": matches_pattern,
    "ArnEquals": _matches_arn,
    "ArnLike": _matches_arn,
    "BinaryEquals": lambda actual, wanted, _: actual.encode() == b64decode(wanted),
    "Bool": _comparison(_parse_bool, operator.eq),
    "IpAddress": lambda actual, wanted, _: ip_address(actual) in ip_network(wanted, strict=False),
    **{f"Numeric{name}": _comparison(float, compare) for name, compare in _COMPARISONS.items()},
    **{f"Date{name}": _comparison(_parse_time, compare) for name, compare in _COMPARISONS.items()},
}

_NEGATED = re.compile("(?:String|Arn|Numeric|Date)Not(?:Equals|EqualsIgnoreCase|Like)|NotIpAddress")


def parse_operator(name: str) -> tuple[str, str, bool] | None:
    """Split an operator into set operator, base operator and whether it has ``IfExists``; None if unknown."""
    scope, _, rest = name.rpartition(":")
    base = rest.removesuffix("IfExists")
    known = base == "Null" or (base.replace("Not", "") if _NEGATED.fullmatch(base) else base) in _TESTS
    if known and scope in ("", "ForAllValues", "ForAnyValue"):
        return (scope, base, base != rest)
    return None


def is_valid_value(name: str, value: str) -> bool:
    """Return whether an operator can parse a value. With an invalid value, a Deny would deny nothing."""
    try:
        for kind, parse in _PARSERS.items():
            if kind in name and not (kind in _WITH_VARIABLES and "${" in value):
                parse(value)
    except ValueError:
        return False
    return True


def condition_holds(name: str, wanted: Sequence[Any], actual: str | Sequence[str] | None, variables: Variables) -> bool:
    """Return whether a request's values (None if it lacks the key) satisfy an operator and the policy's values."""
    found = parse_operator(name)
    if found is None:
        return False
    scope, base, if_exists = found
    texts = [str(each).lower() if isinstance(each, bool) else str(each) for each in wanted]
    if base == "Null":
        return any((text.lower() == "true") is (actual is None) for text in texts)
    negated = "Not" in base
    test = _TESTS[base.replace("Not", "")]
    if actual is None:
        return if_exists or scope == "ForAllValues" or (negated and not scope)
    values = [actual] if isinstance(actual, str) else list(actual)

    def matches(value: str, text: str) -> bool:
        try:
            return test(value, text, variables)
        except ValueError:  # a variable without a value matches nothing
            return False

    def satisfies(value: str) -> bool:
        return any(matches(value, text) for text in texts) is not negated

    if scope == "ForAllValues" or (negated and not scope):
        return all(map(satisfies, values))
    return any(map(satisfies, values))
