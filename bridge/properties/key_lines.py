"""Parse the lines ``key.LABEL`` and ``certificate.LABEL``."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import NamedTuple

from bridge.ca.identity import Identity
from bridge.engine import Attribute, HsmError
from bridge.engine.keys.attribute_rules import RULES, Origin
from bridge.engine.keys.curves import CURVES, ED25519
from bridge.engine.keys.parameter_sets import PARAMETER_SETS
from bridge.engine.limits import (
    LEGACY_RSA_BITS,
    MAX_GENERIC_SECRET_BYTES,
    MAX_RSA_BITS,
    MAX_USER_NAME_LENGTH,
    MIN_RSA_BITS,
    RSA_BITS_STEP,
)
from bridge.engine.model.templates import check_label
from bridge.engine.model.users import require_name
from bridge.engine.notations import FIELDS
from bridge.properties.lines import Line, Mistake, bare, escaped, shown
from bridge.quoting import one_of
from bridge.spellings import member_of, nearest, plain
from bridge.text import FALSE_WORDS, TRUE_WORDS, hex_bytes


class _Type(NamedTuple):
    """A type of key.

    Attributes:
        other_names: those of Java and OpenSSL.
        field: the attribute of cloudhsm-cli that has the size.
        sizes: its value for each size that a line may have.
        usual: the size for examples.
        rule: the sizes, for a message.
    """

    other_names: Sequence[str]
    field: str
    sizes: Mapping[str, object]
    usual: str
    rule: str


_CURVES = [*(curve.name for curve in CURVES), ED25519]
_OTHER_CURVE_NAMES = {
    "prime256v1": "secp256r1",
    **{f"{prefix}{bits}": f"secp{bits}r1" for prefix in ("", "p", "nistp") for bits in (224, 256, 384, 521)},
}
_RSA_BITS = (*LEGACY_RSA_BITS, *range(MIN_RSA_BITS, MAX_RSA_BITS + 1, RSA_BITS_STEP))
_ML_DSA = {known.name.rpartition("-")[2]: known.name for known in PARAMETER_SETS}

_TYPES = {
    "rsa": _Type(
        (),
        "modulus-size-bits",
        {str(bits): bits for bits in _RSA_BITS},
        "2048",
        f"{MIN_RSA_BITS} to {MAX_RSA_BITS} bits, in steps of {RSA_BITS_STEP}",
    ),
    "ec": _Type(
        ("ecdsa",), "curve", {name: name for name in _CURVES} | _OTHER_CURVE_NAMES, "secp256r1", one_of(_CURVES)
    ),
    "ml-dsa": _Type((), "mldsa-algorithm", _ML_DSA, "65", one_of(_ML_DSA)),
    "aes": _Type((), "key-length-bytes", {"128": 16, "192": 24, "256": 32}, "256", "128, 192 or 256 bits"),
    "des3": _Type(("desede", "3des"), "key-length-bytes", dict.fromkeys(("", "168", "192"), 24), "192", "192 bits"),
    "generic-secret": _Type(
        ("hmac",),
        "key-length-bytes",
        {str(8 * length): length for length in range(1, MAX_GENERIC_SECRET_BYTES + 1)},
        "256",
        f"8 to {8 * MAX_GENERIC_SECRET_BYTES} bits, in whole bytes",
    ),
}

_FLAGS = [
    name
    for name, field in FIELDS.items()
    if RULES[field.attribute].kind is bool
    and (RULES[field.attribute].origin is Origin.CALLER or field.attribute is Attribute.TRUSTED)
]
"""The attributes that a line can set to true or false."""

_ALWAYS_TRUE = ("token", "private")

# The options, each with a value for examples.
_OF_CERTIFICATES = {"subject": '"CN=orders, O=Example"', "names": "orders.example.com,10.0.0.7", "id": "0x01"}
_OF_KEYS = {**dict.fromkeys(_FLAGS, "true"), "id": "0x01", "owner": "orders", "shared": "batch,audit"}
_OF_PAIRS = {**_OF_KEYS, **_OF_CERTIFICATES, "public-label": "orders-public"}

_OPTION = rf"(?:cka_)?(?:{'|'.join(_OF_PAIRS).replace('-', '[-_]?')})\s*="
_WORD = re.compile(
    rf"""(?P<comment>\#.*)
    | (?P<name>[^\s,=]++) \s*+ = \s*+
      (?P<value> "[^"]*" | '[^']*' | (?={_OPTION}) | (?: [^\s,] | ,\s*+(?!{_OPTION}|\#) )*+ )
    | [^\s,]+""",
    re.VERBOSE | re.DOTALL | re.IGNORECASE,
)
"""A word, or an option. A value goes on after a comma, unless another option follows."""

_STRAIGHT_QUOTES = str.maketrans("\u201c\u201d\u201e", '"""')


@dataclass(frozen=True, eq=False)
class CertificateLine:
    """The wish for a certificate of the test CA. ``key_id`` replaces the ID of the pair."""

    line: Line
    identity: Identity
    key_id: bytes | None = None


@dataclass(frozen=True, eq=False)
class KeyLine:
    """A declared key.

    Attributes:
        attributes: as ``cloudhsm-cli key list --verbose`` has them.
        owner: empty for the default user.
        identity: that of a pair's certificate.
        public_label: empty for the usual one.
    """

    line: Line
    attributes: Mapping[str, object]
    owner: str
    shared: Sequence[str]
    identity: Identity
    public_label: str


def key_line(label: str, kind: str) -> str:
    """Return the line for a key; ``kind`` is its type and size."""
    return f"key.{escaped(label)} = {kind}"


def user_name(text: str, example: str = "") -> str:
    """Return a user's name in lower case.

    Raises:
        Mistake: if it is none. The text is not shown, because a password may have slipped into it.
    """
    try:
        return require_name(text)
    except HsmError:
        raise Mistake(f"A user name has 1 to {MAX_USER_NAME_LENGTH} letters, digits or underscores.", example) from None


def parse_key(line: Line, label: str, value: str) -> KeyLine:
    """Parse the value of ``key.LABEL``.

    Raises:
        Mistake: with a line for the same label.
        HsmError: for a label that no HSM takes.
    """
    check_label(label)
    words, given = _split(value)
    name, size = _type_and_size(label, words)
    kind = _TYPES[name]
    is_secret = kind.field == "key-length-bytes"
    example = key_line(label, f"{name} {size}".strip())
    options = _options(given, _OF_KEYS if is_secret else _OF_PAIRS, example)

    attributes = {"label": label, "key-type": name, kind.field: kind.sizes[size]}
    attributes |= {flag: _flag(flag, options[flag], example) for flag in _FLAGS if flag in options}
    if "id" in options:
        attributes["id"] = f"0x{_key_id(options['id'], example).hex()}"

    owner = user_name(options["owner"], example) if "owner" in options else ""
    shared = tuple(user_name(user, example) for user in _items(options.get("shared", "")))
    public_label = options.get("public-label", "")
    check_label(public_label)
    return KeyLine(line, attributes, owner, shared, _identity(options, example), public_label)


def parse_certificate(line: Line, label: str, value: str) -> CertificateLine:
    """Parse the value of ``certificate.LABEL``, which may be empty.

    Raises:
        Mistake: with a line for the same label.
    """
    example = f"certificate.{escaped(label)} ="
    words, given = _split(value)
    given = [(word, "") for word in words if word.lower() not in TRUE_WORDS] + given
    options = _options(given, _OF_CERTIFICATES, example)

    key_id = _key_id(options["id"], example) if "id" in options else None
    return CertificateLine(line, _identity(options, example), key_id)


def _split(value: str) -> tuple[list[str], list[tuple[str, str]]]:
    """Return the words before the first option, and the options. A later word is an option without a value."""
    words = []
    options: list[tuple[str, str]] = []
    text = value.translate(_STRAIGHT_QUOTES)
    if text.startswith(("'", '"')):
        text = bare(text)

    for found in _WORD.finditer(text):
        if found["comment"]:
            break
        if found["name"]:
            options.append((found["name"], _without_quotes(found["value"])))
        elif options or member_of(_OF_PAIRS, found[0]):
            options.append((found[0], ""))
        else:
            words.append(found[0].strip("\"'"))
    return words, options


def _without_quotes(value: str) -> str:
    if len(value) > 1 and value[0] == value[-1] and value[0] in "\"'":
        return value[1:-1]
    return value.removesuffix(",")


def _type_and_size(label: str, words: Sequence[str]) -> tuple[str, str]:
    """Take ``rsa 2048`` as well as ``RSA-2048``, and a curve without its type."""
    text = re.sub("[:/]|bits?$", "", plain("".join(words)))
    if not text.isdecimal() and text in _TYPES["ec"].sizes:
        return "ec", text

    for name, kind in _TYPES.items():
        spelling = next((each for each in (*kind.other_names, plain(name)) if text.startswith(each)), "")
        size = text.removeprefix(spelling)
        if spelling and size in kind.sizes:
            return name, size
        if spelling:
            cause = f"After {name} comes {kind.rule}, and then options of the form NAME=VALUE."
            raise Mistake(cause, key_line(label, f"{name} {kind.usual}"))

    raise _without_type(label)


def _without_type(label: str) -> Mistake:
    """Return the mistake of a line that may not be meant as a key at all."""
    cause = f"A key begins with its type: {one_of(_TYPES)}."
    stem, _, last = label.rpartition(".")
    if last.lower() == "password":
        return Mistake(
            f"{cause} Passwords have the keys keystore-password and key-password.LABEL.", "keystore-password = changeit"
        )
    if stem and (option := member_of(_OF_PAIRS, last)):
        return Mistake(
            f"{cause} Its options stand in the same line.", key_line(stem, f"rsa 2048 {option}={_OF_PAIRS[option]}")
        )
    return Mistake(cause, key_line(label, "rsa 2048"))


def _options(given: Sequence[tuple[str, str]], known: Mapping[str, str], example: str) -> dict[str, str]:
    options: dict[str, str] = {}
    for written, value in given:
        name = member_of(known, re.sub("(?i)^cka_", "", written))
        if name is None:
            raise _unknown_option(written, known, example, follows_subject="subject" in options)
        if not value or name in options:
            raise Mistake(f"Give {name} once, and with a value.", f"{example} {name}={known[name]}")
        if "=" in value and name != "subject":
            cause = f"The value of {name} has a `=`. Check the name of the next option, and put a blank before it."
            raise Mistake(cause, f"{example} {name}={known[name]}")
        options[name] = value
    return options


def _unknown_option(written: str, known: Mapping[str, str], example: str, *, follows_subject: bool) -> Mistake:
    if member_of(_OF_PAIRS, written):
        return Mistake(f"This kind of line has no {shown(written)}: it takes {one_of(known)}.", example)

    cause = f"There is no option {shown(written)}."
    if follows_subject:
        return Mistake(f"{cause} A subject with blanks needs quotes.", f"{example} subject={known['subject']}")
    meant = nearest(written, known)
    return Mistake(f"{cause} The nearest is {meant}.", f"{example} {meant}={known[meant]}")


def _flag(name: str, value: str, example: str) -> bool:
    if value.lower() in TRUE_WORDS:
        return True
    if name in _ALWAYS_TRUE:
        raise Mistake(f"{name} is true for all keys that exist before a program starts.", example)
    if value.lower() not in FALSE_WORDS:
        raise Mistake(f"{name} is true or false.", f"{example} {name}=false")
    return False


def _key_id(value: str, example: str) -> bytes:
    with suppress(ValueError):
        return hex_bytes(value)
    raise Mistake("An ID has pairs of hexadecimal digits.", f"{example} id={_OF_KEYS['id']}")


def _identity(options: Mapping[str, str], example: str) -> Identity:
    from bridge.ca.key_certificates import parse_identity  # X.509 is slow to load

    try:
        return parse_identity(options.get("subject", ""), _items(options.get("names", "")))
    except HsmError as error:
        used = [f"{name}={_OF_CERTIFICATES[name]}" for name in ("subject", "names") if name in options]
        raise Mistake(error.message, " ".join([example, *used])) from None


def _items(value: str) -> list[str]:
    return value.replace(",", " ").split()
