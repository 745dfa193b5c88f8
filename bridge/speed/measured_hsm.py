"""HSMs that are measured: ours, with passwords of its own and a daemon, and a token of SoftHSM2."""

from __future__ import annotations

import os
import secrets
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from pathlib import Path
from typing import NamedTuple

from bridge.engine import Attribute, HsmError, KeyType, MechanismType, ReturnCode, Role
from bridge.jvm import find_jdk
from bridge.server.home_lock import stop
from bridge.store import create_home, open_home

_OURS = ("HSMBRIDGE_", "HSM_", "CLOUDHSM_")
P256 = bytes.fromhex("06082a8648ce3d030107")
"""The curve, as ``EC_PARAMS`` names it."""

_IDLE_SECONDS = "300"
"""Of a daemon whose measurement was killed; no turn of the others takes so long."""

COMMAND = (sys.executable, "-m", "bridge.cli")
"""This very program."""


class MeasuredHsm(NamedTuple):
    """An HSM with a crypto user."""

    home: Path
    environment: Mapping[str, str]

    @property
    def credentials(self) -> tuple[str, bytes]:
        """The crypto user's name and password."""
        return self.environment["HSM_USER"], self.environment["HSM_PASSWORD"].encode()


@contextmanager
def measured_hsm(keys: int = 0) -> Iterator[MeasuredHsm]:
    """Make an HSM, and remove it at the end.

    It begins with so many AES keys, labelled ``key-0``, ``key-1`` …; if there are any, also with a P-256 key pair
    labelled ``signer``.
    """
    with tempfile.TemporaryDirectory(prefix="hsmbridge-speed-") as folder:
        home = Path(folder) / "hsm"
        user, password = "speed", secrets.token_hex(12)
        create_home(home, admin_password=secrets.token_hex(12).encode(), user=user, password=password.encode())
        if keys:
            _fill(home, user, password.encode(), keys)
        others = {name: value for name, value in os.environ.items() if not name.startswith(_OURS)}
        ours = {"HSMBRIDGE_HOME": str(home), "HSM_USER": user, "HSM_PASSWORD": password}
        yield MeasuredHsm(home, {**others, "JAVA_HOME": str(find_jdk()), **ours})


def _fill(home: Path, user: str, password: bytes, keys: int) -> None:
    with closing(open_home(home)) as hsm:
        session = hsm.open_session()
        session.login(Role.CRYPTO_USER, user, password)
        session.import_keys(
            {
                Attribute.KEY_TYPE: KeyType.AES,
                Attribute.VALUE: secrets.token_bytes(32),
                Attribute.LABEL: f"key-{number}",
                Attribute.TOKEN: True,
            }
            for number in range(keys)
        )
        session.generate_key_pair(
            MechanismType.EC_KEY_PAIR_GEN,
            {Attribute.EC_PARAMS: P256, Attribute.LABEL: "signer", Attribute.TOKEN: True},
            {Attribute.LABEL: "signer", Attribute.TOKEN: True},
        )


@contextmanager
def daemon(place: MeasuredHsm) -> Iterator[None]:
    """Serve an HSM to plain JVMs."""
    try:
        ran([*COMMAND, "serve", "--idle-exit", _IDLE_SECONDS], place.environment)
        yield
    finally:
        stop(place.home)


def ran(command: Sequence[str], environment: Mapping[str, str]) -> str:
    """Run a program, and return what it printed."""
    run = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    if run.returncode:
        said = (run.stderr or run.stdout).strip()
        raise HsmError(ReturnCode.FUNCTION_FAILED, f"`{os.path.basename(command[0])} …` failed: {said}")
    return run.stdout


_PIN = "speed"
"""No secret: the token holds nothing but the keys of a measurement, in a folder that others cannot open."""

_FOLDERS = ("/usr/lib", "/usr/local/lib", "/usr/lib64", "/opt/homebrew/lib")
_PATTERNS = ("softhsm/libsofthsm2.so", "*/softhsm/libsofthsm2.so", "pkcs11/libsofthsm2.so", "libsofthsm2.so")


@contextmanager
def softhsm2_token() -> Iterator[tuple[Path, Mapping[str, str]]]:
    """Make an empty token of SoftHSM2 for the JDK's PKCS#11 provider, and remove it at the end.

    Gives SunPKCS11's configuration, and variables with the token's PIN for programs that use it.
    """
    library = _library()
    with tempfile.TemporaryDirectory(prefix="hsmbridge-softhsm2-") as name:
        folder = Path(name)
        (folder / "tokens").mkdir(mode=0o700)
        configuration = folder / "softhsm2.conf"
        configuration.write_text(f"directories.tokendir = {folder / 'tokens'}\nlog.level = ERROR\n", encoding="utf-8")
        environment = {"SOFTHSM2_CONF": str(configuration), "SOFTHSM2_PIN": _PIN}
        _initialize(environment)
        provider = folder / "sunpkcs11.cfg"
        provider.write_text(f"name = SoftHSM2\nlibrary = {library}\nslotListIndex = 0\n", encoding="utf-8")
        yield provider, environment


def _initialize(environment: Mapping[str, str]) -> None:
    run = subprocess.run(
        ["softhsm2-util", "--init-token", "--free", "--label", "speed", "--so-pin", _PIN, "--pin", _PIN],
        env={**os.environ, **environment},
        capture_output=True,
        text=True,
        check=False,
    )
    if run.returncode:
        raise HsmError(ReturnCode.FUNCTION_FAILED, f"SoftHSM2 makes no token: {run.stderr.strip()}")


def _library() -> Path:
    places = (path for folder in _FOLDERS for pattern in _PATTERNS for path in sorted(Path(folder).glob(pattern)))
    if shutil.which("softhsm2-util") and (found := next(places, None)):
        return found
    raise HsmError(
        ReturnCode.FUNCTION_FAILED,
        "There is no SoftHSM2 to compare with: install it (the package is softhsm2 in Debian and Ubuntu, softhsm "
        "elsewhere).",
    )
