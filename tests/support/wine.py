"""A Windows machine under Wine, with Python, a JDK, Maven and hsmbridge's packages, and without a network.

All that only Wine needs is in this file. Wine does not enforce Windows' access rights. Gradle is not among the
programs, because its JVMs crash in Wine 8's RtlAllocateHeap.
"""

import os
import shutil
import subprocess
import sys
import zipfile
from dataclasses import dataclass
from pathlib import Path

from bridge.jvm import find_jdk
from runtime_builder.contents import PYTHON_VERSION
from runtime_builder.platforms import BY_CLASSIFIER
from runtime_builder.wheels import requirements_of
from support.docs.first_test import write_project
from support.examples.projects import REPOSITORY, output_of, run_maven
from support.jvm.runtime import BUILD_FOLDER
from support.mounting import mount_namespace
from support.paths import ROOT

NEEDS = ("wine", "x86_64-w64-mingw32-gcc", "mvn", "ip", "mount")
WINDOWS = BY_CLASSIFIER["windows-x86_64"]

STAND_IN = "bcryptprimitives.dll"
"""Windows has this library, and Wine 8 lacks it. cryptography takes its random bytes from there."""

_STAND_IN_SOURCE = """
#include <windows.h>
BOOLEAN NTAPI SystemFunction036(PVOID, ULONG);
__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE data, SIZE_T size) { return SystemFunction036(data, size); }
"""

# The first two would ask for downloads, and the programs would open windows. Python's `platform` crashes in wbemprox.
_DISABLED = "mscoree,mshtml,wbemprox,winemenubuilder.exe,winedbg.exe"

# The shell is the first process of its namespaces, so all others end with it.
_WITH_ONLY_LOOPBACK = """
[ $$ = 1 ] && [ "$(ip -oneline link | cut -d: -f2)" = " lo" ] || { echo "This is no new namespace." >&2; exit 125; }
ip link set lo up
"$@"
"""

# The first program that needs a desktop starts one, which holds that program's pipes open.
_PYTEST = "import ctypes, sys, pytest; ctypes.windll.user32.GetDesktopWindow(); sys.exit(pytest.main())"

_JDK = "17"  # JDK 21 crashes in NetworkInterface under Wine 8
_MAVEN = "3.9.11"

# Wine's cmd.exe does not find the launcher with the loop of Maven's own mvn.cmd. This starts the same class.
_MAVEN_SCRIPT = (
    r'@"%JAVA_HOME%\bin\java.exe" -classpath "%~dp0..\boot\*" "-Dclassworlds.conf=%~dp0m2.conf" "-Dmaven.home=%~dp0.." '
    "-Dmaven.multiModuleProjectDirectory=. org.codehaus.plexus.classworlds.launcher.Launcher "
    "--offline -Daether.offline.protocols=file %*"
)

_BUILDER = BUILD_FOLDER / "tools/bin/python"
_BUILD_WHEEL_AND_FETCH = """
import sys
from pathlib import Path
sys.path.append("java/runtime")
from runtime_builder.artifact import build_wheel
from runtime_builder.conda_forge import install_newest
from runtime_builder.platforms import BY_CLASSIFIER
windows = BY_CLASSIFIER["windows-x86_64"]
build_wheel(windows, Path(sys.argv[1]))
install_newest(Path(sys.argv[2]), sys.argv[4:], Path(sys.argv[3]), windows)
"""


@dataclass(frozen=True)
class Wine:
    """The machine in a folder, which has Wine's prefix and all programs."""

    folder: Path

    @property
    def delivery(self) -> Path:
        """The folder of tests/platforms/delivery.py."""
        return self.folder / "delivery"

    @property
    def programs(self) -> Path:
        """The folder with Windows' Python and JDK."""
        return self.folder / "programs"

    @property
    def maven(self) -> Path:
        """The folder with Maven's scripts."""
        return self.folder / f"apache-maven-{_MAVEN}/bin"

    @property
    def prefix(self) -> Path:
        return self.folder / "prefix"

    @property
    def wheel(self) -> Path:
        (wheel,) = self.folder.glob("source/dist/*.whl")
        return wheel

    def run(self, *command: str | Path) -> str:
        """Run a program of Linux, such as ``wine``, in new namespaces; it must succeed. Return its output.

        Run only one at a time: a second would use the first one's wineserver, which ends with its namespaces.
        """
        namespaces = (*mount_namespace(), "--net", "--pid", "--mount-proc", "--fork", "--kill-child")
        # Each call on a file waits for wineserver. Waking it on another virtual processor makes Python start slowly.
        one_processor = ("taskset", "--cpu-list", str(max(os.sched_getaffinity(0))))
        return _run(
            *one_processor, *namespaces, "sh", "-ec", _WITH_ONLY_LOOPBACK, "sh", *command, env=self._variables()
        )

    def python(self, *arguments: str) -> str:
        """Run Windows' Python, which has hsmbridge's wheel."""
        return self.run("wine", self.programs / "python.exe", "-P", *arguments)

    def java(self, *arguments: str) -> str:
        return self.run("wine", self.programs / "Library/lib/jvm/bin/java.exe", *arguments)

    def pytest(self, *arguments: str) -> str:
        """Run tests of tests/platforms."""
        return self.python("-c", _PYTEST, *arguments)

    def _variables(self) -> dict[str, str]:
        return {
            "PATH": os.environ["PATH"],
            "HOME": str(self.folder),
            "LANG": "C.UTF-8",
            "WINEPREFIX": str(self.prefix),
            "WINEDEBUG": "-all",
            "WINEDLLOVERRIDES": f"{_DISABLED}=",
            "WINEPATH": ";".join(map(windows_path, (self.programs, self.programs / "Library/bin", self.maven))),
            "PYTHONPYCACHEPREFIX": windows_path(self.folder / "bytecode"),
            "JAVA_HOME": windows_path(self.programs / "Library/lib/jvm"),
            "PYTEST_ADDOPTS": "-c tests/platforms/alone.ini",  # as in GitHub's workflow
            "DELIVERY": windows_path(self.delivery),
        }


def windows_path(path: Path) -> str:
    return "Z:" + str(path).replace("/", "\\")


def set_up(folder: Path) -> Wine:
    """Build and download all that the machine needs, and install it in a folder."""
    wine = Wine(folder)
    build(wine)
    fetch_maven(wine)
    fill_cache(wine)
    make_prefix(wine)
    install_wheel(wine)
    return wine


def build(wine: Wine) -> None:
    """Build the Maven repository and the wheel, and fetch Windows' Python and JDK."""
    publish = ("publish", f"-Pplatforms={WINDOWS.classifier}", f"-Prepository={wine.delivery / 'maven'}")
    _run(sys.executable, "java/gradle.py", "--no-daemon", "--quiet", *publish)

    packages = (f"python {PYTHON_VERSION}.*", "python-gil", "pip", f"openjdk {_JDK}.*")
    _run(_BUILDER, "-c", _BUILD_WHEEL_AND_FETCH, wine.folder, wine.programs, BUILD_FOLDER / "downloads", *packages)


def fetch_maven(wine: Wine) -> None:
    """Fetch Apache's own Maven. Debian's consists of links to the system's jars."""
    get = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:get"
    artifact = f"-Dartifact=org.apache.maven:apache-maven:{_MAVEN}:zip:bin"
    output_of(run_maven(wine.folder, os.environ, get, artifact, "-Dtransitive=false"))

    (archive,) = REPOSITORY.glob(f"org/apache/maven/apache-maven/{_MAVEN}/*.zip")
    with zipfile.ZipFile(archive) as content:
        content.extractall(wine.folder)
    (wine.maven / "mvn.cmd").write_text(f"{_MAVEN_SCRIPT}\n", newline="\r\n")


def fill_cache(wine: Wine) -> None:
    """Run the first test on Linux, so that Maven has all its downloads. Then let it forget hsmbridge's artifacts."""
    cache = wine.delivery / "caches/maven"
    project = wine.folder / "on Linux"
    write_project(project, "pom.xml", wine.delivery / "maven")

    command = Path(sys.executable).with_name("hsmbridge")
    variables = {**os.environ, "JAVA_HOME": str(find_jdk()), "HSMBRIDGE_COMMAND": str(command), "LC_ALL": "C.UTF-8"}
    maven = ("sh", wine.maven / "mvn", "--batch-mode", f"-Dmaven.repo.local={cache}")
    log = _run(*maven, "test", cwd=project, env=variables, exit_code=1)
    assert "ecdsa-p1363" in log, log

    shutil.rmtree(cache / "io/hsmbridge")


def make_prefix(wine: Wine) -> None:
    """Create the prefix, as one of Windows 10. Wine's server saves the registry when it ends."""
    wine.run("sh", "-ec", "wineboot --init && wine winecfg -v win10 && wineserver --wait")

    library = wine.prefix / "drive_c/windows/system32" / STAND_IN
    _run("x86_64-w64-mingw32-gcc", "-shared", "-o", library, "-x", "c", "-", "-ladvapi32", typed=_STAND_IN_SOURCE)


def install_wheel(wine: Wine) -> None:
    """Let Windows' pip install the wheel and pytest. Linux' pip downloads, and follows only its own conditions."""
    wheels = wine.folder / "wheels"
    wanted = [*requirements_of(wine.wheel, WINDOWS), "JPype1", "pytest", "colorama", "typing_extensions"]
    target = (f"--platform={WINDOWS.wheel}", f"--python-version={PYTHON_VERSION}", "--only-binary=:all:")
    _run(_BUILDER, "-m", "pip", "download", *target, "--constraint=constraints.txt", f"--dest={wheels}", *wanted)

    offline = ("--no-index", "--no-compile", f"--find-links={windows_path(wheels)}")
    wine.python("-m", "pip", "install", *offline, f"{windows_path(wine.wheel)}[aws]", "pytest")


def _run(*command: str | Path, cwd: Path = ROOT, exit_code: int = 0, typed: str = "", **options) -> str:
    ran = subprocess.run(command, cwd=cwd, input=typed, capture_output=True, errors="replace", check=False, **options)
    return output_of(ran, exit_code)
