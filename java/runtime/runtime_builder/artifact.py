"""Build the jar of a runtime from the sources: ``python -m runtime_builder.artifact CLASSIFIER JAR``.

java/runtime/build.gradle runs this. It needs a JDK, and the packages of java/runtime/locks/builder.txt.
"""

from __future__ import annotations

import argparse
import shlex
import shutil
import sys
import tempfile
from pathlib import Path

from runtime_builder.archive import write_jar
from runtime_builder.build import build
from runtime_builder.contents import ROOT, BuildError, run
from runtime_builder.platforms import BY_CLASSIFIER, Platform

_SOURCE_FILES = ("CHANGELOG.md", "LICENSE", "README.md", "pyproject.toml", "java/build_jar.py", "java/pypi_page.py")
_SOURCE_FOLDERS = (
    "bridge",
    "docs",
    "examples/remedies",
    "examples/tomcat",
    "java/src/main",
    "java/src/probe",
    "java/src/speed",
)


def build_artifact(target: Platform, jar: Path, cache: Path | None = None) -> None:
    """Build a wheel, a runtime from it, and the runtime's jar. ``cache`` is as for ``build``.

    Raises:
        BuildError: if a step or a check fails.
    """
    with tempfile.TemporaryDirectory(prefix="hsmbridge-artifact-") as temporary:
        work = Path(temporary)
        wheel = build_wheel(target, work)
        build(wheel, work / "runtime", cache)
        write_jar(work / "runtime", target.classifier, jar)


def build_wheel(target: Platform, work: Path) -> Path:
    """Build a wheel from a copy of the sources in ``work``, so that the checkout keeps its own C libraries.

    Raises:
        BuildError: if that fails.
    """
    source = work / "source"
    for name in _SOURCE_FOLDERS:
        shutil.copytree(ROOT / name, source / name, ignore=shutil.ignore_patterns("*.so", "__pycache__", ".*"))
    for name in _SOURCE_FILES:
        shutil.copyfile(ROOT / name, source / name)

    variables = [f"_PYTHON_HOST_PLATFORM={target.wheel}"]
    if target.zig is not None:
        compiler = shlex.join([sys.executable, "-m", "ziglang", "cc", "-target", target.zig, "-s"])
        variables.append(f"CC={compiler}")
    run("env", *variables, sys.executable, "-m", "hatchling", "build", "--target", "wheel", folder=source)

    (wheel,) = source.glob("dist/*.whl")
    if not wheel.name.endswith(f"-{target.wheel}.whl"):
        raise BuildError(
            f"The C libraries did not compile: try {shlex.join(['env', *variables])} bridge/pkcs11/build.py."
        )
    return wheel


def main() -> None:
    """Build; exit with 1 and a message on failure."""
    parser = argparse.ArgumentParser(description="Builds the jar that has a Python and hsmbridge for one platform.")
    parser.add_argument("classifier", choices=BY_CLASSIFIER, help="the platform")
    parser.add_argument("jar", type=Path, help="the file to write")
    parser.add_argument("--cache", type=Path, help="a folder that keeps the downloads for the next build")
    chosen = parser.parse_args()

    try:
        build_artifact(BY_CLASSIFIER[chosen.classifier], chosen.jar, chosen.cache)
    except BuildError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
