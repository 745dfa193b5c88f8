"""Where this installation of hsmbridge has its jars, what it lacks, and how to get that."""

from __future__ import annotations

import sys
from importlib.util import find_spec
from pathlib import Path
from sysconfig import get_path

from bridge.engine import HsmError, ReturnCode
from bridge.manual import link
from bridge.runtime import runtime_folder
from bridge.system import IS_UNIX
from bridge.system.path_checks import exists, is_file
from bridge.system.shells import SHELL

_JAR = Path(__file__).with_name("jvm") / "hsmbridge.jar"


def jar_path() -> Path:
    """Return the path of the provider's jar.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if it was not built.
    """
    return _built(_JAR, "The provider's jar")


def probe_path() -> Path:
    """Return the path of the probe's jar.

    Raises:
        HsmError: ``FUNCTION_FAILED`` if it was not built.
    """
    return _built(_JAR.with_name("hsmbridge-probe.jar"), "The probe")


def _built(jar: Path, title: str) -> Path:
    if not is_file(jar):
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"{title} is missing at {jar}: in a clone of hsmbridge, run `make`, "
            "or `pip install .` if you installed it that way. Both need a JDK.",
        )
    return jar


def command_to_add(extra: str) -> str:
    """Return the command that installs an extra's packages by name: hsmbridge's source may be gone or newer.

    Raises:
        HsmError: ``FUNCTION_FAILED`` in a runtime, to which no command adds packages.
    """
    if runtime_folder() is not None:
        raise HsmError(
            ReturnCode.FUNCTION_FAILED,
            f"This needs the extra '{extra}', which the hsmbridge of the container and of the client tree lacks. "
            f"On a machine with Python and a JDK, run `pip install '.[{extra}]'` in a clone of hsmbridge.",
        )

    python = sys.executable
    if exists(Path(sys.prefix, "pipx_metadata.json")):
        command = ["pipx", "inject", Path(sys.prefix).name]
    elif find_spec("pip"):
        command = [python, "-m", "pip", "install"]
    else:  # uv makes environments without pip
        command = ["uv", "pip", "install", "--python", python]
    if sys.prefix == sys.base_prefix and exists(Path(get_path("stdlib"), "EXTERNALLY-MANAGED")):
        # Installing hsmbridge into the system's Python already needed this option.
        command.append("--break-system-packages")

    from importlib.metadata import requires  # it loads slowly, and most commands import this module

    wanted = [[f"extra == '{extra}'"]]
    if IS_UNIX:
        wanted.append([f"(sys_platform != 'win32') and extra == '{extra}'"])

    requirements = [line.split("; ") for line in requires("hsmbridge") or ()]
    packages = [package for package, *markers in requirements if markers in wanted]
    return SHELL.command([*command, *packages])


def require_unix() -> None:
    """Refuse what needs the C libraries or the client tree, on a system that has neither.

    Raises:
        HsmError: ``FUNCTION_NOT_SUPPORTED`` on Windows.
    """
    if not IS_UNIX:
        raise HsmError(
            ReturnCode.FUNCTION_NOT_SUPPORTED,
            "PKCS#11, OpenSSL and the client tree do not run on Windows: use hsmbridge's container "
            f"(see {link('docs/clients/container.md')}).",
        )


def has_extra_aws() -> bool:
    """Return whether the packages for AWS's API are installed."""
    return all(map(find_spec, ("botocore", "jinja2", "starlette", "uvicorn")))
