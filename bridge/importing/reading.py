"""Read a file of keys and certificates with the module for its format."""

from __future__ import annotations

import importlib.util
import re
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from bridge.der import SEQUENCE, length_of
from bridge.engine import HsmError, ReturnCode
from bridge.importing import diagnosis, dotnet, jks, pem, pkcs12
from bridge.importing.entries import Progress, Source, Unreadable
from bridge.importing.passwords import Passwords, WrongPassword
from bridge.importing.recognition import JAVA_MAGIC
from bridge.pem import blocks
from bridge.text import MAX_FILE_BYTES, ascii_text, base64_bytes, file_bytes, hex_bytes

_DER = bytes([SEQUENCE])  # the start of every DER file
_PKCS12 = ("PKCS12", "PFX")  # PEM labels under which GnuTLS and others write PKCS#12
_ONLY_FOR_KEYS = (
    " If only the passwords of its keys are known, give an empty one for the file, as with keytool, "
    "and theirs in HSMBRIDGE_KEY_PASSWORD."
)
_HEXADECIMAL = re.compile(r"(0[xX])?[0-9a-fA-F\s:]+")


class LockedKey(HsmError):
    """The password opens the file, but not its key with the ``alias``."""

    alias = ""


def read(path: Path, passwords: Passwords, progress: Progress) -> Source:
    """Read and decrypt a file of keys and certificates.

    A key without an alias gets the file's name without extension.

    Raises:
        LockedKey: ``PIN_INCORRECT`` if no password opens one of its keys.
        HsmError: ``PIN_INCORRECT`` for a wrong password of the file; ``DATA_INVALID`` if the file is damaged, has an
            unknown format, or cannot be imported.
    """
    try:
        data = file_bytes(path, MAX_FILE_BYTES)
    except OSError as error:
        raise unreadable(path, error.strerror or "it cannot be opened") from None
    if not data:
        raise unreadable(path, "it is empty")

    try:
        try:
            return _read(data, path.stem, passwords, progress)
        except WrongPassword:
            if not passwords.strip_file_password():
                raise
            return _read(data, path.stem, passwords, progress)
    except Unreadable as error:
        raise unreadable(path, str(error)) from None
    except WrongPassword as error:
        if error.alias:
            locked = LockedKey(
                ReturnCode.PIN_INCORRECT,
                f"The password for {path} does not open its key {error.alias!r}: "
                f"put the passwords of such keys into HSMBRIDGE_KEY_PASSWORD, one per line.{passwords.other_way} "
                "Nothing was changed.",
            )
            locked.alias = error.alias
            raise locked from None
        raise HsmError(
            ReturnCode.PIN_INCORRECT,
            f"Wrong password for {path}, or the file is damaged.{passwords.origin}{error.remedy} Nothing was changed.",
        ) from None


def unreadable(path: Path, why: str) -> HsmError:
    """Return the error for a file that cannot be imported; ``why`` is a clause."""
    return HsmError(ReturnCode.DATA_INVALID, f"{path} cannot be imported: {why}. Nothing was changed.")


def _read(data: bytes, default_name: str, passwords: Passwords, progress: Progress) -> Source:
    if data[:4] in JAVA_MAGIC:
        return _read_jks(data, passwords, progress)

    text = ascii_text(data)
    if _HEXADECIMAL.fullmatch(text):
        with suppress(ValueError):
            return _read(hex_bytes(text), default_name, passwords, progress)

    if data[:1] == _DER:
        data = _first_value(data)
        if pkcs12.is_pfx(data):
            return pkcs12.read(data, default_name, passwords, progress)
        return pem.read_der(data, default_name, passwords)

    if found := list(blocks(data)):
        if found[0].kind in _PKCS12:
            return _read(pem.content(found[0]), default_name, passwords, progress)
        return pem.read_pem(found, default_name, passwords)
    if "-----BEGIN " in text:
        raise Unreadable("its PEM has a BEGIN line without the END line: the file was cut off")

    with suppress(ValueError):
        if "<RSAKeyValue" in text:
            return pem.read_der(dotnet.from_xml(text), default_name, passwords)
        inner = base64_bytes(text)
        if inner[:4] in JAVA_MAGIC or inner[:1] == _DER or b"-----BEGIN " in inner:
            return _read(inner, default_name, passwords, progress)
    raise Unreadable(diagnosis.explain_file(data))


def _read_jks(data: bytes, passwords: Passwords, progress: Progress) -> Source:
    """Read JKS or JCEKS. An empty password skips the check of the file, as it does for keytool."""
    opened = data
    if not passwords.file_password():
        opened = jks.with_empty_password(data)

    try:
        if importlib.util.find_spec("jks"):
            from bridge.importing import pyjks

            source = pyjks.read(opened, passwords, progress)
        else:
            source = jks.read(opened, passwords, progress)
    except WrongPassword as error:
        if error.alias and opened == data:
            raise
        raise WrongPassword(remedy=_ONLY_FOR_KEYS) from None
    return replace(source, is_unchecked=opened != data)


def _first_value(data: bytes) -> bytes:
    """Return the first DER value of a file, ignoring trailing bytes as the JDK and OpenSSL do."""
    length = length_of(data)
    if length != len(data) and diagnosis.is_mangled(data):
        raise Unreadable(diagnosis.MANGLED)
    if length is not None and length > len(data):
        raise Unreadable(f"it was cut off: of {length} bytes, {len(data)} are there")
    return data[:length]
