"""Add certificates to a CloudHSM keystore file, in the format of the provider's ``KeyStoreFile``."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from bridge.cli.session.file_passwords import AskedPasswords
from bridge.cli.session.login_file import kept_login
from bridge.cli.session.prompts import ask_secret
from bridge.cli.terminal import files
from bridge.engine import HsmError, ReturnCode
from bridge.importing.entries import Source
from bridge.importing.passwords import Passwords
from bridge.importing.reading import read
from bridge.quoting import printable
from bridge.store.disk.layout import KEYSTORE_PASSWORD, LOGIN
from bridge.system.path_checks import exists
from bridge.system.streams import is_terminal
from bridge.text import MAX_FILE_BYTES, strip_bom_and_newline

if TYPE_CHECKING:
    from bridge.jvm.keystores import KeyStoreFile

_MIN_PASSWORD_LENGTH = 6  # as keytool requires


@contextmanager
def stage_certificates(
    path: Path, source: Source, *, replace: bool, home: Path | None = None
) -> Iterator[Callable[[], None]]:
    """Write the updated keystore file under a temporary name, and yield a function that puts it in place.

    The file need not exist. Without certificates, nothing is written and no password is needed.

    Args:
        replace: new certificates replace those of the same alias.
        home: the one whose kept login may have the password.

    Raises:
        HsmError: ``ARGUMENTS_BAD`` if the file cannot be read, or has an alias already; ``PIN_INCORRECT`` for a wrong
            password; ``PIN_LEN_RANGE`` or ``PIN_INVALID`` for an unfit new one; ``FUNCTION_FAILED`` if the file is
            unusable, or another program changes it meanwhile.
    """
    if not source.certificates:
        yield lambda: None
        return

    from bridge.jvm.shared_file import changed_meanwhile, shared_file  # JPype is slow to load

    before = _content(path)
    try:
        content = _merge(path, _load(path, before, home), source, replace)
    except ValueError as error:
        raise _keystore_error(path, str(error)) from None

    with ExitStack() as stack:
        with _report_write_errors(path):
            file = stack.enter_context(shared_file(path))
            put = stack.enter_context(file.staged(content, private=True))

        def publish() -> None:
            with file.lock, _report_write_errors(path):
                if _content(path) != before:
                    raise HsmError(ReturnCode.FUNCTION_FAILED, changed_meanwhile(path))
                put()
            if before is None:
                _name_new_password(path, home)

        yield publish


def _content(path: Path) -> bytes | None:
    if not exists(path):
        return None
    return files.read(path, MAX_FILE_BYTES)


def _merge(path: Path, file: KeyStoreFile, source: Source, replace: bool) -> bytes:
    for alias, found in source.chains.items():
        chain = [certificate.der for certificate in found]
        present = file.chain(alias)
        # The same chain, or a longer one, is not a conflict: the source was imported before.
        if chain[: len(present)] != present and not replace:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"The keystore file {path} has the alias {alias!r} already: "
                "choose another file with --keystore, or give --replace. Nothing was changed.",
            )
        file.put(alias, chain, of_key=alias not in source.trusted)

    return file.content()


def _load(path: Path, content: bytes | None, home: Path | None) -> KeyStoreFile:
    from bridge.jvm.keystores import KeyStoreFile, lacks_password  # JPype is slow to load

    if content is not None and lacks_password(content):
        return _with_untrusted(path, KeyStoreFile(content, None), Passwords(""))
    if home and (file := _load_with_kept_password(path, content, home)):
        return file
    if content is not None:
        return _open(path, content, AskedPasswords(path, KEYSTORE_PASSWORD))

    check = partial(_check_new_password, path)
    return KeyStoreFile(None, ask_secret(KEYSTORE_PASSWORD, f"New password for {path}", new=True, check=check))


def _load_with_kept_password(path: Path, content: bytes | None, home: Path) -> KeyStoreFile | None:
    """Return None if the variable has another password, even an empty one, or if the file has."""
    from bridge.jvm.keystores import KeyStoreFile

    kept = kept_login(home).get(KEYSTORE_PASSWORD)
    if not kept or os.environ.get(KEYSTORE_PASSWORD, kept) != kept:
        return None

    if content is None:
        password = strip_bom_and_newline(kept)
        _check_new_password(path, password)
        return KeyStoreFile(None, password)

    try:
        return _open(path, content, Passwords(kept))
    except HsmError as error:
        if error.code is not ReturnCode.PIN_INCORRECT:
            raise
        login = printable(home / LOGIN)
        click.echo(f"hsmbridge: {printable(path)} has another password than the one in {login}.", err=True)
        # Ask for the file's own password, also in a terminal that has loaded the kept login.
        if is_terminal(sys.stdin):
            os.environ.pop(KEYSTORE_PASSWORD, None)
        return None


def _name_new_password(path: Path, home: Path | None) -> None:
    """Say where a new file has its password from, unless the user has typed it."""
    kept = kept_login(home).get(KEYSTORE_PASSWORD)
    if given := os.environ.get(KEYSTORE_PASSWORD, kept):
        origin = home / LOGIN if home and given == kept else KEYSTORE_PASSWORD
        click.echo(f"hsmbridge: The password for {printable(path)} is the one in {printable(origin)}.", err=True)


def _open(path: Path, content: bytes, passwords: Passwords) -> KeyStoreFile:
    from bridge.jvm.keystores import KeyStoreFile, WrongPassword

    file = None
    while file is None:
        try:
            file = KeyStoreFile(content, passwords.file_password())
        except WrongPassword:
            if not passwords.strip_file_password():
                why = f"Wrong password for {path}, or the file is damaged.{passwords.origin} Nothing was changed."
                raise HsmError(ReturnCode.PIN_INCORRECT, why) from None
    return _with_untrusted(path, file, passwords)


def _with_untrusted(path: Path, file: KeyStoreFile, passwords: Passwords) -> KeyStoreFile:
    if file.is_empty():
        # The JDK ignores certificates that are not marked as trusted, as OpenSSL writes them.
        for alias, certificate in read(path, passwords, lambda *_: None).trusted.items():
            file.put(alias, [certificate.der], of_key=False)
    return file


def _check_new_password(path: Path, password: str) -> None:
    if len(password) < _MIN_PASSWORD_LENGTH:
        raise HsmError(
            ReturnCode.PIN_LEN_RANGE,
            f"The password of {path} needs {_MIN_PASSWORD_LENGTH} characters or more; it has {len(password)}. "
            "Nothing was changed.",
        )
    if not (password.isascii() and password.isprintable()):
        raise HsmError(
            ReturnCode.PIN_INVALID,
            f"The password of {path} must have ASCII characters only, or JDK 17 cannot open the file. "
            "Nothing was changed.",
        )


@contextmanager
def _report_write_errors(path: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise _keystore_error(path, f"It cannot be written ({error.strerror}).") from None


def _keystore_error(path: Path, why: str) -> HsmError:
    message = f"The keystore file {path} cannot be used. {why} Choose another with --keystore. Nothing was changed."
    return HsmError(ReturnCode.FUNCTION_FAILED, message)
