"""Parse the lines ``key.LABEL`` and ``certificate.LABEL``."""

from __future__ import annotations

import re
from collections.abc import Container, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from bridge.ca.certificate_options import CertificateOptions
from bridge.engine.keys.curves import CURVES, ED25519
from bridge.engine.keys.parameter_sets import PARAMETER_SETS
from bridge.engine.limits import (
    LEGACY_RSA_BITS,
    MAX_GENERIC_SECRET_BYTES,
    MAX_RSA_BITS,
    MIN_GENERIC_SECRET_BYTES_FIPS,
    MIN_RSA_BITS,
    RSA_BITS_STEP,
)
from bridge.engine.model.templates import check_label
from bridge.properties.lines import Ambiguity, Line, Mistake, WrongStart, escaped
from bridge.properties.option_ambiguities import ambiguities_of
from bridge.properties.option_values import FLAGS, OF_CERTIFICATES, OF_PAIRS, OF_SECRETS, Option, certificate_options
from bridge.properties.options import Given, Options, parse_options, split
from bridge.quoting import one_of
from bridge.spellings import member_of, plain
from bridge.text import TRUE_WORDS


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

    @property
    def options(self) -> Mapping[str, Option]:
        """Those that a line of this type takes."""
        return OF_SECRETS if self.field == "key-length-bytes" else OF_PAIRS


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


@dataclass(frozen=True, eq=False)
class CertificateLine:
    """The wish for a new certificate. ``key_id`` replaces the ID of the pair."""

    line: Line
    certificate: CertificateOptions
    key_id: bytes | None
    options: Options


@dataclass(frozen=True, eq=False)
class KeyLine:
    """A declared key.

    Attributes:
        attributes: as ``cloudhsm-cli key list --verbose`` has them.
        owner: empty for the default user.
        certificate: that of a pair.
        public_label: empty for the usual one.
        options: for examples that keep them.
        start: the line without its options, with a size that has only one meaning.
    """

    line: Line
    attributes: Mapping[str, object]
    owner: str
    shared: Sequence[str]
    certificate: CertificateOptions
    public_label: str
    options: Options
    start: str
    size_ambiguities: Sequence[Ambiguity]

    def ambiguities(self, known: Container[str]) -> list[Ambiguity]:
        """Return what its value may mean otherwise; see :func:`ambiguities_of`."""
        return [*self.size_ambiguities, *ambiguities_of(self.line, self.start, self.options, known)]


def key_line(label: str, kind: str) -> str:
    """Return the line for a key; ``kind`` is its type and size."""
    return f"key.{escaped(label)} = {kind}".rstrip()


def certificate_line(label: str) -> str:
    """Return the line for a new certificate, without options."""
    return f"certificate.{escaped(label)} ="


def parse_key(line: Line, label: str, value: str) -> KeyLine:
    """Parse the value of ``key.LABEL``.

    Raises:
        Mistake: with an example that keeps the label and the valid options.
        HsmError: for a label that no HSM takes.
    """
    check_label(label)
    words, given = split(value)
    name, size = _type_and_size(words)
    if not name:
        raise _without_type(label, value, given)

    kind = _TYPES[name]
    options = parse_options(given, kind.options)
    if size not in kind.sizes:
        cause = f"After {name} comes {kind.rule}, and then options of the form NAME=VALUE."
        raise Mistake(cause, options.after(key_line(label, f"{name} {_meant_size(kind, size)}")))
    if options.mistakes:
        raise Mistake(options.mistakes[0], options.after(key_line(label, f"{name} {size}")))

    start = key_line(label, f"{name} {size}")
    of_size = []
    if _is_short(kind, size) and plain("".join(words)).endswith(("bit", "bits")):
        start += " bits"
    elif _is_short(kind, size):
        start = key_line(label, f"{name} {8 * int(size)}")
        cause = "Sizes are in bits, but cloudhsm-cli counts bytes. "
        cause += f"For so short a key, which FIPS mode refuses, write `{name} {size} bits`."
        of_size.append(Ambiguity(line, cause, options.after(start)))

    values = options.values
    attributes = {"label": label, "key-type": name, kind.field: kind.sizes[size]}
    attributes |= {flag: values[flag] for flag in FLAGS if flag in values}
    if "id" in values:
        attributes["id"] = f"0x{values['id'].hex()}"

    return KeyLine(
        line,
        attributes,
        owner=values.get("owner", ""),
        shared=values.get("shared", ()),
        certificate=certificate_options(values),
        public_label=values.get("public-label", ""),
        options=options,
        start=start,
        size_ambiguities=of_size,
    )


def parse_certificate(line: Line, label: str, value: str) -> CertificateLine:
    """Parse the value of ``certificate.LABEL``, which may be empty.

    Raises:
        Mistake: with an example that keeps the label and the valid options.
    """
    words, given = split(value)
    given = [Given(word) for word in words if word.lower() not in TRUE_WORDS] + given
    options = parse_options(given, OF_CERTIFICATES)
    if options.mistakes:
        kind = Mistake if member_of(OF_CERTIFICATES, given[0].name) else WrongStart
        raise kind(options.mistakes[0], options.after(certificate_line(label)))
    return CertificateLine(line, certificate_options(options.values), options.values.get("id"), options)


def declares_pair(value: str) -> bool:
    """Return whether the value of ``key.LABEL`` begins with the type of a pair, without parsing its options."""
    name, _ = _type_and_size(value.split(maxsplit=1)[:1])
    return bool(name) and _TYPES[name].options is OF_PAIRS


def _is_short(kind: _Type, size: str) -> bool:
    """Return whether a secret has so few bits that its size may be meant as bytes."""
    length = kind.sizes[size]
    return kind.options is OF_SECRETS and isinstance(length, int) and length < MIN_GENERIC_SECRET_BYTES_FIPS


def _type_and_size(words: Sequence[str]) -> tuple[str, str]:
    """Take ``rsa 2048`` as well as ``RSA-2048``, and a curve without its type. An unknown type is empty."""
    text = re.sub("[:/]|bits?$", "", plain("".join(words)))
    if not text.isdecimal() and text in _TYPES["ec"].sizes:
        return "ec", text

    for name, kind in _TYPES.items():
        for spelling in (*kind.other_names, plain(name)):
            if text.startswith(spelling):
                return name, text.removeprefix(spelling)
    return "", ""


def _meant_size(kind: _Type, size: str) -> str:
    """Return the size for an example: the given one in bits, if it may be a number of bytes."""
    in_bits = (bits for bits, length in kind.sizes.items() if size in (str(length), f"{length}bytes"))
    return next(in_bits, kind.usual)


def _without_type(label: str, value: str, given: Sequence[Given]) -> Mistake:
    """Return the mistake of a line that may not be meant as a key at all."""
    cause = f"A key begins with its type: {one_of(_TYPES)}."
    stem, _, last = label.rpartition(".")
    if last.lower() == "password":
        cause += " Passwords have the keys keystore-password and key-password.LABEL."
        return WrongStart(cause, "keystore-password = changeit")

    if stem and member_of(OF_PAIRS, last):
        cause += " Its options stand in the same line."
        label = stem
        _, given = split(f"{last}={value}")
    return WrongStart(cause, parse_options(given, OF_PAIRS).after(key_line(label, "rsa 2048")))
