"""Compile the folders of java/src into the package's jars: the provider, its benchmark, and the probe.

This is hatch's build hook; developers run ``python java/build_jar.py``. The jars are reproducible, and have a
fingerprint of their sources, so that they are rebuilt only after a change.
"""

from __future__ import annotations

import argparse
import contextlib
import hashlib
import importlib.util
import os
import re
import subprocess
import sys
import sysconfig
import tempfile
import zipfile
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from hatchling.builders.hooks.plugin.interface import BuildHookInterface

ROOT = Path(__file__).resolve().parent.parent


class Part(NamedTuple):
    """A jar and its source folder below the root, with the names for its manifest."""

    jar: Path
    folder: Path
    title: str
    module: str | None = None
    main_class: str | None = None


PROVIDER = Part(Path("bridge/jvm/hsmbridge.jar"), Path("java/src/main"), "hsmbridge", "com.amazonaws.cloudhsm.jce")
SPEED = Part(Path("bridge/speed/speed.jar"), Path("java/src/speed"), "hsmbridge speed")
"""Measures the provider, against which it is compiled."""

PROBE = Part(
    Path("bridge/jvm/hsmbridge-probe.jar"),
    Path("java/src/probe"),
    "hsmbridge probe",
    main_class="hsmbridge.probe.Probe",
)
"""Runs the conformance checks with AWS's jar. It carries the provider's classes, to compare AWS's with them."""

RULES = Path("bridge/locate/rules.properties")
"""The provider shares this table with Python."""

WITH_BRIDGE = "com/amazonaws/cloudhsm/jce/provider/KeyStoreWithAttributes.class"

_FORWARDING_METHOD = re.compile(
    rb"""
    \x00\x01                  # its flags: public
    (?= .{16}                 # name, descriptor, and the head of its code (JVMS 4.6 and 4.7.3)
        \x00\x00\x00\x06      # six bytes of code:
        \x2a\x2b\xb6..\xb0 )  # return this.method(argument)
    """,
    re.VERBOSE | re.DOTALL,
)
_PUBLIC_SYNTHETIC_BRIDGE = b"\x10\x41"

TARGET_RELEASE = 17

# Gradle stamps its reproducible archives with this date too, the first that no time zone turns into 1979.
ENTRY_DATE = (1980, 2, 1, 0, 0, 0)


class BuildError(Exception):
    """The jar cannot be built; the message has the reason and the remedy."""


def find_javac(root: Path = ROOT) -> Path:
    """Return the ``javac`` of the JDK that the installed package would find.

    Raises:
        BuildError: if there is no JDK that is new enough.
    """
    jdk = jdk_module(root)
    try:
        return Path(jdk.program(jdk.find_jdk(), "javac"))
    except jdk.NoJdk as missing:
        raise BuildError(f"hsmbridge compiles Java. {missing}") from None


def jdk_module(root: Path = ROOT) -> Any:
    """Return the module ``bridge.jvm.jdk``, without the package around it."""
    return _load(root / "bridge/jvm/jdk.py")


def _load(file: Path) -> Any:
    """Load a module by its path, because the package's dependencies are not installed while it is built."""
    spec = importlib.util.spec_from_file_location(f"hsmbridge_{file.stem}", file)
    if spec is None or spec.loader is None or not file.exists():
        raise BuildError(f"{file} is missing: this is not a source tree of hsmbridge")

    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def build(root: Path = ROOT, part: Part = PROVIDER) -> Path:
    """Build a jar unless it is up to date, and return its path; the other parts need the provider's jar.

    Raises:
        BuildError: if there is no JDK, or the sources do not compile.
    """
    jar = root / part.jar
    fingerprint = _fingerprint(root, part)
    if _fingerprint_of(jar) == fingerprint:
        return jar

    with tempfile.TemporaryDirectory(prefix="hsmbridge-jar-") as classes:
        compile_sources(root, Path(classes), part)
        entries = {"META-INF/MANIFEST.MF": manifest(root, part)}
        for folder in (Path(classes), root / part.folder / "resources"):
            entries.update((path.relative_to(folder).as_posix(), path.read_bytes()) for path in _files(folder))
    if WITH_BRIDGE in entries:
        entries[WITH_BRIDGE] = _mark_as_bridge(entries[WITH_BRIDGE])
    if part is PROVIDER:
        entries[f"io/hsmbridge/locate/{RULES.name}"] = (root / RULES).read_bytes()
    if part is PROBE:
        with zipfile.ZipFile(root / PROVIDER.jar) as provider:
            names = [name for name in provider.namelist() if name.startswith(("com/", "io/"))]
            entries.update((f"hsmbridge/provider/{name}", provider.read(name)) for name in names)

    _write_jar(jar, entries, fingerprint)
    return jar


def build_all(root: Path = ROOT) -> None:
    """Build all jars."""
    for part in (PROVIDER, SPEED, PROBE):
        build(root, part)


def compile_sources(root: Path, classes: Path, part: Part) -> None:
    """Compile a part into ``classes``, without warnings: Gradle lints.

    Raises:
        BuildError: if there are no sources or no JDK, or javac fails.
    """
    folder = root / part.folder / "java"
    sources = [path.relative_to(root) for path in _files(folder) if path.suffix == ".java"]
    if not sources:
        raise BuildError(f"no Java sources under {folder}")

    arguments = ["-g", "-proc:none", "-nowarn", "-Xlint:none", "-encoding", "UTF-8", "--release", str(TARGET_RELEASE)]
    # By default a JVM generates code for each `+` of strings when it first runs, which slows a start (JEP 280).
    arguments.append("-XDstringConcat=inline")
    if part is SPEED:
        arguments += ["-classpath", str(root / PROVIDER.jar)]

    with tempfile.TemporaryDirectory(prefix="hsmbridge-sources-") as scratch:
        # In a file, because a command line of Windows has at most 32,767 characters.
        listing = Path(scratch, "sources")
        listing.write_text("".join(f'"{source.as_posix()}"\n' for source in sources), encoding="utf-8")

        # The compiler ends before optimising itself pays off; this halves its time.
        command = [str(find_javac(root)), "-J-XX:TieredStopAtLevel=1", *arguments, "-d", str(classes), f"@{listing}"]
        run = subprocess.run(command, cwd=root, capture_output=True, text=True, errors="replace", check=False)
    if run.returncode != 0:
        raise BuildError(f"javac failed:\n{run.stdout}{run.stderr}".rstrip())


def _mark_as_bridge(class_file: bytes) -> bytes:
    """Flag a class's forwarding method as a synthetic bridge, as synthetic_bridge.gradle does. Java cannot say that."""
    return _FORWARDING_METHOD.sub(_PUBLIC_SYNTHETIC_BRIDGE, class_file)


def manifest(root: Path, part: Part = PROVIDER) -> bytes:
    """Return the manifest of a jar."""
    attributes = {
        "Manifest-Version": "1.0",
        "Implementation-Title": part.title,
        "Implementation-Version": _version(root),
    }
    if part.module:
        attributes["Automatic-Module-Name"] = part.module
    if part.main_class:
        attributes["Main-Class"] = part.main_class

    lines = [f"{name}: {value}\r\n" for name, value in attributes.items()]
    return ("".join(lines) + "\r\n").encode("ascii")


def _version(root: Path) -> str:
    text = (root / "bridge/__init__.py").read_text(encoding="utf-8")
    found = re.search(r'^__version__ = "([^"]+)"$', text, re.MULTILINE)
    if found is None:
        raise BuildError('bridge/__init__.py has no line __version__ = "…"')
    return found.group(1)


def _files(folder: Path) -> list[Path]:
    return sorted(path for path in folder.rglob("*") if path.is_file())


def _fingerprint(root: Path, part: Part) -> bytes:
    # With what the part is compiled against, and this file, which decides how.
    files = {
        path.relative_to(root).as_posix(): path for each in (PROVIDER, part) for path in _files(root / each.folder)
    }
    files |= {"build_jar.py": Path(__file__), "version": root / "bridge/__init__.py", "rules": root / RULES}

    digest = hashlib.sha256()
    for name, path in files.items():
        content = path.read_bytes()
        digest.update(f"{name} {len(content)}\n".encode())
        digest.update(content)
    return f"sources sha256 {digest.hexdigest()}".encode("ascii")


def _fingerprint_of(jar: Path) -> bytes | None:
    try:
        with zipfile.ZipFile(jar) as archive:
            return archive.comment
    except OSError, zipfile.BadZipFile:
        return None


def _write_jar(jar: Path, entries: dict[str, bytes], fingerprint: bytes) -> None:
    # The manifest comes first, where java.util.jar.JarInputStream expects it.
    names = sorted(entries, key=lambda name: (name != "META-INF/MANIFEST.MF", name))
    jar.parent.mkdir(parents=True, exist_ok=True)
    handle, temporary = tempfile.mkstemp(dir=jar.parent, prefix=f".{jar.name}.")

    try:
        with os.fdopen(handle, "wb") as file, zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as archive:
            archive.comment = fingerprint
            for name in names:
                entry = zipfile.ZipInfo(name, ENTRY_DATE)
                entry.compress_type = zipfile.ZIP_DEFLATED
                entry.create_system = 3  # Unix, whatever this machine is
                entry.external_attr = 0o644 << 16
                archive.writestr(entry, entries[name])
        os.chmod(temporary, 0o644)
        os.replace(temporary, jar)
    except BaseException:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(temporary)
        raise


def build_module(root: Path = ROOT) -> bool:
    """Compile the module that C programs load, if there is a C compiler; return whether there is a module."""
    if _is_for_windows():
        return False

    module = _load(root / "bridge/pkcs11/build.py")
    if module.compiler() is not None:
        try:
            module.build()
        except module.BuildError as error:
            print(error, file=sys.stderr)
    return bool(module.MODULE.exists())


def _platform() -> str:
    """Return this platform as wheels name it."""
    return re.sub(r"[-.]", "_", sysconfig.get_platform())


def _is_for_windows() -> bool:
    """Return whether the wheel is for Windows, which has no module; ``_PYTHON_HOST_PLATFORM`` can say so elsewhere."""
    return _platform().startswith("win")


def get_build_hook() -> type[BuildHookInterface[Any]]:
    """Return the hook's class, for hatchling; defined here because hatchling can be imported only while it builds."""
    from hatchling.builders.hooks.plugin.interface import BuildHookInterface

    class JarHook(BuildHookInterface[Any]):
        """Builds the jars before a wheel or an editable install."""

        def initialize(self, version: str, build_data: dict[str, Any]) -> None:
            """Build the jars or abort, and compile the PKCS#11 module if possible."""
            try:
                build_all(Path(self.root))
            except BuildError as error:
                self.app.abort(str(error))
            is_for_one_platform = build_module(Path(self.root)) or _is_for_windows()
            if is_for_one_platform and version != "editable":
                build_data["pure_python"] = False
                build_data["tag"] = f"py3-none-{_platform()}"

            build_data["force_include_editable"] = {"java/editable.pth": "hsmbridge.pth"}

    return JarHook


def main() -> None:
    """Build the jars and the module; exit with 1 and a message on failure."""
    parser = argparse.ArgumentParser(description="Compiles the Java sources into the package's jars.")
    parser.add_argument("--find-javac", action="store_true", help="print the path of the compiler it would use")
    chosen = parser.parse_args()

    try:
        if chosen.find_javac:
            print(find_javac())
        else:
            build_all()
            build_module()
    except BuildError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
