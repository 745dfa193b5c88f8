"""The certificates of a CloudHSM keystore file.

Such a file is PKCS#12 as the JDK writes it, with trusted certificate entries only. The name of a certificate is its
alias in UTF-8 as lower-case hexadecimal digits; those further up the chain have ``.1``, ``.2`` and so on behind it.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

from bridge.cli import files
from bridge.cli.prompts import ask_secret
from bridge.cli.sources import Passwords, Source, pkcs12, read
from bridge.cli.sources.certificates import Certificate
from bridge.engine import HsmError, ReturnCode
from bridge.store.files import replacing
from bridge.text import LARGEST_DATA

_VARIABLE = "HSMBRIDGE_KEYSTORE_PASSWORD"
_SHORTEST_PASSWORD = 6
"""Characters, as keytool demands."""

_Named = Mapping[str, Certificate]


@contextmanager
def adding(path: Path, source: Source, *, replace: bool | None = None) -> Iterator[Callable[[], None]]:
    """Prepare a keystore file that has a source's certificates too; give a function that puts it in place.

    During the block the new content is on disk, beside the file. The file need not exist. Without any certificate
    nothing is prepared, nor asked. ``replace`` says whether certificates replace those of the same alias; it is None if
    the command has no option for that.
    """
    if not source.certificates:
        yield lambda: None
        return
    # Loaded only now, because it takes as long as the engine.
    from bridge.jvm import keystores

    password, present = _ask_and_read(path)
    if replace:
        present = _without(present, source)
    certificates = _added(path, present, source, "delete that entry from it" if replace is None else "give --replace")
    try:
        content = keystores.written({name: certificate.der for name, certificate in certificates.items()}, password)
    except ValueError as error:
        raise _unusable(path, f"Java cannot read all of its certificates ({error})") from None
    with ExitStack() as stack:
        with _writing(path):
            put = stack.enter_context(replacing(Path(os.path.realpath(path)), content))

        def publish() -> None:
            with _writing(path):
                put()

        yield publish


def _ask_and_read(path: Path) -> tuple[str, _Named]:
    if not path.exists():
        password = ask_secret(_VARIABLE, f"New password for {path}", new=True, check=partial(_require_usable, path))
        return password, {}

    if not pkcs12.is_pfx(files.read(path, LARGEST_DATA)):
        raise _unusable(path, "it is no PKCS#12 file")
    passwords = Passwords(path, _VARIABLE)
    content = read(path, passwords, lambda *_: None)
    if content.keys:
        raise _unusable(path, "it holds keys itself, so it is no CloudHSM keystore file")
    return passwords.of_file(), content.trusted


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


def _without(present: _Named, source: Source) -> _Named:
    replaced = set(map(_name, source.chains))
    return {name: cert for name, cert in present.items() if name.partition(".")[0] not in replaced}


def _added(path: Path, present: _Named, source: Source, otherwise: str) -> dict[str, Certificate]:
    in_use: dict[str, dict[str, Certificate]] = {}
    for name, cert in present.items():
        in_use.setdefault(name.partition(".")[0], {})[name] = cert
    result = dict(present)
    for alias, chain in source.chains.items():
        named = {_name(alias, number): cert for number, cert in enumerate(chain)}
        # The same certificates are no conflict: the source was imported before, or another one trusts them too.
        if in_use.get(_name(alias), named) != named:
            raise HsmError(
                ReturnCode.ARGUMENTS_BAD,
                f"The keystore file {path} has the alias {alias!r} already: choose another file with --keystore, or "
                f"{otherwise}. Nothing was changed.",
            )
        result |= named
    return result


def _name(alias: str, number: int = 0) -> str:
    return alias.encode().hex() + (f".{number}" if number else "")


@contextmanager
def _writing(path: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise _unusable(path, f"it cannot be written ({error.strerror})") from None


def _unusable(path: Path, why: str) -> HsmError:
    return HsmError(
        ReturnCode.FUNCTION_FAILED,
        f"The keystore file {path} cannot be used: {why}. Choose another with --keystore. Nothing was changed.",
    )
