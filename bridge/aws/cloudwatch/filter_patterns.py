"""The patterns with which FilterLogEvents searches messages."""

import re
from collections.abc import Callable

from bridge.aws.core.errors import AwsError

_TERM = re.compile(r'\s*(?P<kind>[?-]?)(?:"(?P<quoted>(?:[^"\\]|\\.)*)"|(?P<plain>[^\s"]+))')
_NEEDS_QUOTES = re.compile(r"[*:@\[`\\]+")  # AWS was seen to refuse these outside quotation marks


def compile_filter(pattern: str) -> Callable[[str], bool]:
    """Compile a filter pattern of terms (CloudWatch Logs user guide, "FilterAndPatternSyntax").

    A message matches if it has all plain terms, no ``-term``, and one of the ``?terms`` if there are any.

    Raises:
        AwsError: ``InvalidParameterException`` for a malformed pattern, a regular expression, or a pattern for JSON
            or columns.
    """
    whole = pattern.strip()
    if whole.startswith(("{", "[", "%")) or _TERM.sub("", whole):
        raise AwsError("InvalidParameterException", "Invalid filter pattern: hsmbridge supports only terms.")

    required: list[str] = []
    excluded: list[str] = []
    optional: list[str] = []
    terms = {"": required, "-": excluded, "?": optional}
    for found in _TERM.finditer(whole):
        term = found["plain"]
        if term is None:
            term = re.sub(r"\\(.)", r"\1", found["quoted"])
        elif wrong := _NEEDS_QUOTES.search(term):
            raise AwsError(
                "InvalidParameterException",
                f"Invalid character(s) in term '{wrong[0]}'. Put the term in quotation marks.",
            )
        terms[found["kind"]].append(term)

    def matches(message: str) -> bool:
        return (
            all(term in message for term in required)
            and not any(term in message for term in excluded)
            and (not optional or any(term in message for term in optional))
        )

    return matches
