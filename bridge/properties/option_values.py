"""The tables of the options that the lines ``key.LABEL`` and ``certificate.LABEL`` take."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, date, datetime, time, timedelta
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from bridge.ca.certificate_options import PURPOSES, CertificateOptions, time_of
from bridge.der import encode_identifier
from bridge.engine import Attribute, HsmError
from bridge.engine.keys.attribute_rules import RULES, Origin
from bridge.engine.limits import MAX_USER_NAME_LENGTH
from bridge.engine.model.templates import check_label
from bridge.engine.model.users import require_name
from bridge.engine.notations import FIELDS
from bridge.properties.lines import Mistake
from bridge.quoting import one_of
from bridge.spellings import member_of
from bridge.system import real_time
from bridge.text import FALSE_WORDS, TRUE_WORDS, hex_bytes

if TYPE_CHECKING:
    from cryptography import x509

ALWAYS_TRUE = ("token", "private")
_FIRST_YEAR = 1970

_TYPED_SUBJECT = re.compile(r"""'[^']*'|"[^"]*"|(?!")(?:,\s*+|\S)*+""")
"""The forms that version 0.7.0 took. They keep its meaning; any other is read as keytool prints it."""


class Option(NamedTuple):
    """An option.

    Attributes:
        parse: returns its value, or raises :class:`Mistake` or :class:`HsmError`.
        example: it replaces a wrong value that is like none of the ``words``.
        sees_quotes: whether ``parse`` gets the value with the quotes around it.
    """

    parse: Callable[[str], object]
    example: str
    words: Sequence[str] = ()
    sees_quotes: bool = False


def without_quotes(written: str) -> str:
    """Return the value of an option."""
    if len(written) > 1 and written[0] == written[-1] and written[0] in "\"'":
        return written[1:-1]
    return written.removesuffix(",")


def user_name(text: str) -> str:
    """Return a user's name in lower case.

    Raises:
        Mistake: if it is none. The text is not shown, because a password may have slipped into it.
    """
    try:
        return require_name(text)
    except HsmError:
        raise Mistake(f"A user name has 1 to {MAX_USER_NAME_LENGTH} letters, digits or underscores.") from None


def label(text: str) -> str:
    """Return a text that an HSM takes as a label.

    Raises:
        HsmError: for any other.
    """
    check_label(text)
    return text


def _items(value: str) -> list[str]:
    return value.replace(",", " ").split()


def _users(value: str) -> Sequence[str]:
    return tuple(map(user_name, _items(value)))


def _flag(name: str, value: str) -> bool:
    if value.lower() in TRUE_WORDS:
        return True
    if name in ALWAYS_TRUE:
        raise Mistake(f"{name} is true for all keys that exist before a program starts.")
    if value.lower() not in FALSE_WORDS:
        raise Mistake(f"{name} is true or false.")
    return False


def _key_id(value: str) -> bytes:
    with suppress(ValueError):
        return hex_bytes(value)
    raise Mistake("An ID has pairs of hexadecimal digits.")


def _subject(written: str) -> x509.Name:
    from bridge.ca.subjects import parse_subject  # X.509 is slow to load

    return parse_subject(without_quotes(written), is_pasted=not _TYPED_SUBJECT.fullmatch(written))


def _names(value: str) -> Sequence[x509.GeneralName]:
    from bridge.ca.alternative_names import any_name  # X.509 is slow to load

    return tuple(map(any_name, _items(value)))


def _purposes(value: str) -> Sequence[str]:
    purposes = tuple(dict.fromkeys(map(_purpose, _items(value))))
    if PURPOSES["timeStamping"] in purposes and len(purposes) > 1:
        raise Mistake("A timestamp authority has no other purpose (RFC 3161, section 2.3).")
    return purposes


def _purpose(text: str) -> str:
    if name := member_of(PURPOSES, text):
        return PURPOSES[name]
    if re.fullmatch(r"(0|[1-9][0-9]{0,8})(\.(0|[1-9][0-9]{0,8})){1,19}", text):
        with suppress(ValueError):
            encode_identifier(text)
            return text
    raise Mistake(f"A purpose is {one_of([*PURPOSES, 'an OID'])}.")


def _moment(time_of_day: time, value: str) -> datetime | timedelta:
    with suppress(ValueError, OverflowError):
        moment = _parse_moment(value, time_of_day)
        if time_of(moment, real_time.now()).year >= _FIRST_YEAR:
            return moment
    raise Mistake(f"A date is written as 2030-12-31 or 2030-12-31T12:00Z, from {_FIRST_YEAR} on, or as +30d or -1d.")


def _parse_moment(value: str, time_of_day: time) -> datetime | timedelta:
    if days := re.fullmatch(r"([+-][0-9]+)d", value):
        return timedelta(days=int(days[1]))

    try:
        moment = datetime.combine(date.fromisoformat(value), time_of_day)
    except ValueError:
        moment = datetime.fromisoformat(value)
    return moment.replace(tzinfo=moment.tzinfo or UTC, microsecond=0).astimezone(UTC)


def _flag_option(name: str) -> Option:
    words = ("true",) if name in ALWAYS_TRUE else ("false", "true")
    return Option(partial(_flag, name), words[0], words)


FLAGS = {
    name: _flag_option(name)
    for name, field in FIELDS.items()
    if RULES[field.attribute].kind is bool
    and (RULES[field.attribute].origin is Origin.CALLER or field.attribute is Attribute.TRUSTED)
}
"""The attributes that a line can set to true or false."""

_ID = {"id": Option(_key_id, "0x01")}

OF_SECRETS = {**FLAGS, **_ID, "owner": Option(user_name, "orders"), "shared": Option(_users, "batch,audit")}
OF_CERTIFICATES = {
    "subject": Option(_subject, '"CN=orders, O=Example"', sees_quotes=True),
    "names": Option(_names, "orders.example.com,10.0.0.7"),
    "purpose": Option(_purposes, "serverAuth,clientAuth", tuple(PURPOSES)),
    "issuer": Option(label, "root"),
    "not-before": Option(partial(_moment, time.min), "2020-01-01"),
    "not-after": Option(partial(_moment, time.max), "2040-12-31"),
    **_ID,
}
OF_PAIRS = {**OF_SECRETS, **OF_CERTIFICATES, "public-label": Option(label, "orders-public")}


def certificate_options(values: Mapping[str, Any]) -> CertificateOptions:
    """Return those of a line's parsed options that are about its certificate."""
    return CertificateOptions(
        subject=values.get("subject"),
        names=values.get("names", ()),
        purposes=values.get("purpose", ()),
        issuer=values.get("issuer", ""),
        not_before=values.get("not-before"),
        not_after=values.get("not-after"),
    )
