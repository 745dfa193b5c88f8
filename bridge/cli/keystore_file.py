"""Adding certificates to a CloudHSM keystore file; its form is that of the provider's ``CertificateFile``."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from bridge.cli import file_io
from bridge.cli.import_formats import Passwords, Source, read
from bridge.cli.prompts import ask_secret
from bridge.cluster.interprocess_lock import InterProcessLock
from bridge.engine import HsmError, ReturnCode
from bridge.store.files import staged_replacement
from bridge.text import MAX_FILE_BYTES

if TYPE_CHECKING:
    from bridge.jvm.keystores import CertificateFile

_VARIABLE = "HSMBRIDGE_KEYSTORE_PASSWORD"
_SHORTEST_PASSWORD = 6
"""Characters, as keytool demands."""


@contextmanager
def adding(path: Path, source: Source, *, replace: bool) -> Iterator[Callable[[], None]]:
    """Prepare a keystore file that has a source's certificates too; give a function that puts it in place.

    During the block the new content is on disk, beside the file. The file need not exist. Without any certificate
    nothing is prepared, nor asked. ``replace`` says whether certificates replace those of the same alias.
    """
    if not source.certificates:
        yield lambda: None
        return
    target, before = Path(os.path.realpath(path)), _content(path)
    try:
        content = _added(path, before, source, replace)
    except ValueError as error:
        raise _unusable(path, str(error)) from None
    with ExitStack() as stack:
        with _writing(path):
            put = stack.enter_context(staged_replacement(target, content))

        def publish() -> None:
            with InterProcessLock(target.parent), _writing(path):
                if _content(path) != before:
                    why = f"Another program has changed {path} meanwhile: repeat the command. Nothing was changed."
                    raise HsmError(ReturnCode.FUNCTION_FAILED, why)
                put()

        yield publish


def _content(path: Path) -> bytes | None:
    return file_io.read(path, MAX_FILE_BYTES) if path.exists() else None


def _added(path: Path, content: bytes | None, source: Source, replace: bool) -> bytes:
    file = _ask_and_read(path, content)
    for alias, found in source.chains.items():
        chain, present = [certificate.der for certificate in found], file.chain(alias)
        # The same certificates, also with more issuers, are no conflict: the source was imported before.
        if chain[: len(present)] != present and not replace:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"The keystore file {path} has the alias {alias!r} already: choose another file with --keystore, or "
                "give --replace. Nothing was changed.",
            )
        file.put(alias, chain, of_key=alias not in source.trusted)
    return file.content()


def _ask_and_read(path: Path, content: bytes | None) -> CertificateFile:
    # Loaded only now, because it takes as long as the engine.
    from bridge.jvm.keystores import CertificateFile, WrongPassword

    if content is None:
        password = ask_secret(_VARIABLE, f"New password for {path}", new=True, check=partial(_require_usable, path))
        return CertificateFile(None, password)
    passwords, file = Passwords(path, _VARIABLE), None
    while file is None:
        try:
            file = CertificateFile(content, passwords.of_file())
        except WrongPassword:
            if not passwords.drop_additions():
                why = f"Wrong password for {path}, or the file is damaged.{passwords.origin} Nothing was changed."
                raise HsmError(ReturnCode.PIN_INCORRECT, why) from None
    if file.is_empty():
        # The JDK overlooks certificates that are not marked as trusted, as OpenSSL writes them.
        for alias, certificate in read(path, passwords, lambda *_: None).trusted.items():
            file.put(alias, [certificate.der], of_key=False)
    return file


def _require_usable(path: Path, password: str) -> None:
    """Refuse the new password of a file that keytool could not open with it."""
    if len(password) < _SHORTEST_PASSWORD:
        raise HsmError(
            ReturnCode.PIN_LEN_RANGE,
            f"The password of a keystore file has {_SHORTEST_PASSWORD} characters or more; "
            f"the one for {path} has {len(password)}. Nothing was changed.",
        )
    if not (password.isascii() and password.isprintable()):
        raise HsmError(
            ReturnCode.PIN_INVALID,
            "The password of a keystore file has ASCII characters only, because JDK 17 opens none with others; the one "
            f"for {path} has others. Nothing was changed.",
        )


@contextmanager
def _writing(path: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise _unusable(path, f"It cannot be written ({error.strerror}).") from None


def _unusable(path: Path, why: str) -> HsmError:
    return HsmError(
        ReturnCode.FUNCTION_FAILED,
        f"The keystore file {path} cannot be used. {why} Choose another with --keystore. Nothing was changed.",
    )
