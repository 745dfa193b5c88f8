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
from typing import Any, NamedTuple

from bridge.aws.iam.model import ConditionValue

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
    if pattern == "*":
        return True

    glob = _glob(pattern, variables)
    return glob is not None and fnmatchcase(value, glob)


def _matches_arn(value: str, pattern: str, variables: Variables) -> bool:
    """Match the six parts of an ARN one by one. That a pattern with fewer parts never matches is inferred."""
    if pattern == "*":
        glob = "arn:*:*:*:*:*"
    else:
        glob = _glob(pattern, variables) or ""

    parts = value.split(":", 5)
    patterns = glob.split(":", 5)
    return len(parts) == len(patterns) == 6 and all(map(fnmatchcase, parts, patterns, strict=True))


def _glob(pattern: str, variables: Variables) -> str | None:
    """Convert a pattern for :mod:`fnmatch`; None if one of its variables has no value."""
    separators = _WILDCARD if variables is None else _TOKENS

    pieces = []
    for piece in separators.split(pattern):
        if piece in ("*", "?"):
            pieces.append(piece)
            continue

        text = _resolve(piece, variables)
        if text is None:
            return None
        pieces.append(escape(text))
    return "".join(pieces)


@lru_cache(maxsize=1024)
def complete_arn(arn: str) -> str:
    """Pad a resource pattern to an ARN's six parts with stars."""
    if arn == "*":
        return arn

    colons = _VARIABLE_START.sub("", arn).count(":")  # those in variables separate no parts
    return arn + ":*" * (5 - colons)


def variable_keys(text: str) -> Iterator[str]:
    """Yield the condition keys that the variables in a text name. An unclosed variable is yielded whole."""
    for token in _VARIABLE_START.findall(text):
        variable = _VARIABLE.fullmatch(token)
        if variable is None:
            yield token
        elif variable[1] not in _ESCAPED:
            yield variable[1]


def _resolve(text: str, variables: Variables) -> str | None:
    """Return a variable's value (None if it has none), or any other text unchanged."""
    if variables is None:
        return text
    variable = _VARIABLE.fullmatch(text)
    if variable is None:
        return text

    name, default = variable.groups()
    if name in _ESCAPED:
        return name

    found = value_of(name, variables)
    if isinstance(found, str):
        return found
    return default


Test = Callable[[str, str, Variables], bool]
"""Compares the request's value with one of the policy's."""


def _comparison(convert: Callable[[str], Any], compare: Callable[[Any, Any], bool]) -> Test:
    return lambda actual, wanted, variables: compare(convert(actual), convert(_substitute(wanted, variables)))


def _substitute(text: str, variables: Variables) -> str:
    """Replace all variables in a text.

    Raises:
        ValueError: if one has no value.
    """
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
    if text.lower() not in ("false", "true"):
        raise ValueError(text)
    return text.lower() == "true"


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


class Operator(NamedTuple):
    """The parts of an operator such as ``ForAnyValue:StringNotLikeIfExists``."""

    scope: str  # ForAllValues, ForAnyValue, or empty
    test: str  # such as StringLike
    negated: bool
    if_exists: bool


def parse_operator(name: str) -> Operator | None:
    """Split an operator into its parts; None if it is unknown."""
    scope, _, rest = name.rpartition(":")
    if scope not in ("", "ForAllValues", "ForAnyValue"):
        return None

    test = rest.removesuffix("IfExists")
    negated = _NEGATED.fullmatch(test) is not None
    if negated:
        test = test.replace("Not", "")

    if test != "Null" and test not in _TESTS:
        return None
    return Operator(scope, test, negated, if_exists=rest.endswith("IfExists"))


def is_valid_value(name: str, value: str) -> bool:
    """Return whether an operator can parse a value. With an invalid value, a Deny would deny nothing."""
    try:
        for kind, parse in _PARSERS.items():
            has_variable = kind in _WITH_VARIABLES and "${" in value
            if kind in name and not has_variable:
                parse(value)
    except ValueError:
        return False
    return True


def condition_holds(
    name: str, wanted: Sequence[ConditionValue], actual: str | Sequence[str] | None, variables: Variables
) -> bool:
    """Return whether a request's values (None if it lacks the key) satisfy an operator and the policy's values."""
    parsed = parse_operator(name)
    if parsed is None:
        return False

    texts = [_as_text(value) for value in wanted]
    if parsed.test == "Null":
        is_missing = actual is None
        return any((text.lower() == "true") == is_missing for text in texts)

    needs_all = parsed.scope == "ForAllValues" or (parsed.negated and not parsed.scope)
    if actual is None:
        return parsed.if_exists or needs_all

    def satisfies(value: str) -> bool:
        matches = any(_passes(parsed.test, value, text, variables) for text in texts)
        return matches != parsed.negated

    values = [actual] if isinstance(actual, str) else actual
    if needs_all:
        return all(map(satisfies, values))
    return any(map(satisfies, values))


def _as_text(value: ConditionValue) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    return str(value)


def _passes(test: str, actual: str, wanted: str, variables: Variables) -> bool:
    try:
        return _TESTS[test](actual, wanted, variables)
    except ValueError:  # a variable without a value matches nothing
        return False
