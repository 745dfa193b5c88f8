"""Build a runtime for this kind of processor: ``python -m bridge.runtime.build WHEEL FOLDER``.

It needs binutils, and the packages of requirements.txt beside this file.
"""

from __future__ import annotations

import argparse
import hashlib
import json
import platform
import shutil
import sys
import tempfile
from pathlib import Path

from bridge.runtime import MARKER
from bridge.runtime.contents import OLDEST_GLIBC, PYTHON, STANDARD_LIBRARY, BuildError, Package, regular_files, run
from bridge.runtime.interpreter import install_interpreter
from bridge.runtime.libraries import check_binaries, keep_needed_libraries, strip
from bridge.runtime.licences import carried, write_licences
from bridge.runtime.trimming import trim
from bridge.runtime.wheels import install_wheels, requirements_of


def build(wheel: Path, folder: Path) -> None:
    """Make a runtime in a new folder, from a wheel of hsmbridge whose C libraries are built for an old glibc.

    Raises:
        BuildError: if a step or a check fails; the folder is then not created.
    """
    if folder.exists():
        raise BuildError(f"{folder} exists: name a new folder.")
    requirements_of(wheel)  # refuse a wrong file before anything is downloaded

    with tempfile.TemporaryDirectory(prefix="hsmbridge-runtime-") as temporary:
        work = Path(temporary).resolve()
        runtime = work / "runtime"
        installed = install_interpreter(runtime, work / "cache")
        installed += install_wheels(runtime, wheel)

        trim(runtime)
        keep_needed_libraries(runtime)
        strip(runtime)
        check_binaries(runtime)

        packages = carried(installed)
        write_licences(runtime, packages)
        shutil.copyfile(Path(__file__).with_name("hsmbridge.sh"), runtime / "bin/hsmbridge")
        _compile(runtime)
        refuse_paths(runtime, work, wheel.resolve())
        write_marker(runtime, packages)
        _open_to_all(runtime)

        run(runtime / "bin/hsmbridge", "--version")
        folder.parent.mkdir(parents=True, exist_ok=True)
        shutil.move(runtime, folder)


def refuse_paths(runtime: Path, *paths: Path) -> None:
    """Raise BuildError if a file names one of these paths. On another machine, any user might create them."""
    for file in regular_files(runtime):
        content = file.read_bytes()
        for path in paths:
            if bytes(path) in content:
                raise BuildError(f"{file.relative_to(runtime)} names {path}, which exists only on this machine.")


def write_marker(runtime: Path, packages: list[Package]) -> None:
    """Write the file that identifies this build, with a digest of the names and contents of all other files."""
    digest = hashlib.sha256()
    for file in regular_files(runtime):
        if file != runtime / MARKER:
            digest.update(bytes(file.relative_to(runtime)) + b"\0" + hashlib.sha256(file.read_bytes()).digest())

    versions = {package.name: package.version for package in packages}
    marker = {
        "version": versions["hsmbridge"],
        "machine": platform.machine(),
        "glibc": ".".join(map(str, OLDEST_GLIBC)),
        "sha256": digest.hexdigest(),
        "packages": versions,
    }
    (runtime / MARKER).write_text(json.dumps(marker, indent=2) + "\n", encoding="utf-8")


def _compile(runtime: Path) -> None:
    """Write bytecode that Python never compares with its source: copies lose the times, and may be read-only."""
    options = ("-q", "-f", "-j0", "--invalidation-mode=unchecked-hash", "-s", runtime)
    run(runtime / PYTHON, "-IB", "-m", "compileall", *options, runtime / STANDARD_LIBRARY)


def _open_to_all(runtime: Path) -> None:
    """Let every user read and run it, and only the owner change it, whatever the umask is."""
    for path in (runtime, *runtime.rglob("*")):
        is_run = path.is_dir() or path.parent == runtime / "bin" or ".so" in path.suffixes
        path.chmod(0o755 if is_run else 0o644)


def main() -> None:
    """Build; exit with 1 and a message on failure."""
    parser = argparse.ArgumentParser(description="Builds one folder with a Python and hsmbridge.")
    parser.add_argument("wheel", type=Path, help="a manylinux wheel of hsmbridge for this kind of processor")
    parser.add_argument("folder", type=Path, help="the runtime; it must not exist")
    chosen = parser.parse_args()
    try:
        build(chosen.wheel, chosen.folder)
    except BuildError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
