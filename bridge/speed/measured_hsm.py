"""The temporary HSMs that are measured: hsmbridge with an optional daemon, and a SoftHSM2 token."""

from __future__ import annotations

import itertools
import os
import secrets
import shutil
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from pathlib import Path
from typing import NamedTuple

from bridge.engine import Attribute, HsmError, KeyType, ReturnCode, Role, Session
from bridge.engine.keys.attributes import Attributes
from bridge.jvm import find_jdk
from bridge.server.control import stop
from bridge.store import create_home, open_home
from bridge.system.files import make_private_folder
from bridge.system.temporary_files import scratch_folder

HSMBRIDGE = (sys.executable, "-P", "-m", "bridge.cli")  # -P ignores a checkout in the current folder.
_VARIABLE_PREFIXES = ("HSMBRIDGE_", "HSM_", "CLOUDHSM_")
_IDLE_SECONDS = "300"  # Ends the daemon if the benchmark is killed. No round takes this long.


class NotInstalled(HsmError):
    """A program that a measurement needs is missing. ``commands`` install it."""

    def __init__(self, program: str, commands: str) -> None:
        super().__init__(ReturnCode.FUNCTION_FAILED, f"{program} is missing: install it with {commands}.")


class MeasuredHsm(NamedTuple):
    """An HSM with a crypto user, and the variables that log a program in."""

    home: Path
    environment: Mapping[str, str]

    @property
    def credentials(self) -> tuple[str, bytes]:
        """The crypto user's name and password."""
        return self.environment["HSM_USER"], self.environment["HSM_PASSWORD"].encode()


@contextmanager
def measured_hsm(keys: int = 0) -> Iterator[MeasuredHsm]:
    """Create a temporary HSM. With ``keys``, it has those of :func:`add_keys`."""
    with scratch_folder("hsmbridge-speed-") as folder:
        home = folder / "hsm"
        user = "speed"
        password = secrets.token_hex(12)
        create_home(home, admin_password=secrets.token_hex(12).encode(), user=user, password=password.encode())

        others = {name: value for name, value in os.environ.items() if not name.startswith(_VARIABLE_PREFIXES)}
        ours = {"HSMBRIDGE_HOME": str(home), "HSM_USER": user, "HSM_PASSWORD": password}
        hsm = MeasuredHsm(home, {**others, "JAVA_HOME": str(find_jdk()), **ours})

        if keys:
            with logged_in(hsm) as session:
                add_keys(session, keys)
        yield hsm


@contextmanager
def logged_in(hsm: MeasuredHsm) -> Iterator[Session]:
    """Open the HSM in this process and log its crypto user in."""
    with closing(open_home(hsm.home)) as opened:
        session = opened.open_session()
        session.login(Role.CRYPTO_USER, *hsm.credentials)
        yield session


def add_keys(session: Session, count: int) -> None:
    """Import the persistent AES keys ``key-0``, ``key-1`` and so on."""
    aes: Attributes = {Attribute.KEY_TYPE: KeyType.AES, Attribute.TOKEN: True}
    session.import_keys(
        {**aes, Attribute.VALUE: secrets.token_bytes(32), Attribute.LABEL: f"key-{number}"} for number in range(count)
    )


@contextmanager
def daemon(hsm: MeasuredHsm) -> Iterator[None]:
    """Serve an HSM to plain JVMs."""
    try:
        run_program([*HSMBRIDGE, "serve", "--idle-exit", _IDLE_SECONDS], hsm.environment)
        yield
    finally:
        stop(hsm.home)


def run_program(command: Sequence[str], environment: Mapping[str, str]) -> str:
    """Run a program and return its output.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if its exit code is not 0.
    """
    run = subprocess.run(command, env=environment, input="", capture_output=True, text=True, check=False)
    if run.returncode:
        reason = (run.stderr or run.stdout).strip()
        raise HsmError(ReturnCode.FUNCTION_FAILED, f"`{os.path.basename(command[0])} …` failed: {reason}")
    return run.stdout


_PIN = "speed"  # Not a secret: the token holds only benchmark keys, in a private folder.
_FOLDERS = ("/usr/lib", "/usr/local/lib", "/usr/lib64", "/opt/homebrew/lib")
_PATTERNS = ("softhsm/libsofthsm2.so", "*/softhsm/libsofthsm2.so", "pkcs11/libsofthsm2.so", "libsofthsm2.so")


@contextmanager
def softhsm2_token() -> Iterator[tuple[Path, Mapping[str, str]]]:
    """Create a temporary SoftHSM2 token. Yield SunPKCS11's configuration file and the variables for the token.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if SoftHSM2 is not installed, or cannot create the token.
    """
    library = find_softhsm2()
    with scratch_folder("hsmbridge-softhsm2-") as folder:
        make_private_folder(folder / "tokens")
        configuration = folder / "softhsm2.conf"
        configuration.write_text(f"directories.tokendir = {folder / 'tokens'}\nlog.level = ERROR\n", encoding="utf-8")

        environment = {"SOFTHSM2_CONF": str(configuration), "SOFTHSM2_PIN": _PIN}
        initialize = ["softhsm2-util", "--init-token", "--free", "--label", "speed", "--so-pin", _PIN, "--pin", _PIN]
        run_program(initialize, {**os.environ, **environment})

        provider = folder / "sunpkcs11.cfg"
        provider.write_text(f"name = SoftHSM2\nlibrary = {library}\nslotListIndex = 0\n", encoding="utf-8")
        yield provider, environment


def find_softhsm2() -> Path:
    """Return SoftHSM2's library, or raise :class:`NotInstalled`."""
    if shutil.which("softhsm2-util"):
        for folder, pattern in itertools.product(_FOLDERS, _PATTERNS):
            if found := sorted(Path(folder).glob(pattern)):
                return found[0]

    raise NotInstalled("SoftHSM2", "`sudo apt-get install softhsm2` or `brew install softhsm`")
