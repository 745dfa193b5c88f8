"""Install hsmbridge with the extra ``aws``, and without JPype."""

from __future__ import annotations

import platform
import re
import shutil
import sys
import zipfile
from importlib.metadata import Distribution, PathDistribution, distributions
from pathlib import Path

from packaging.requirements import Requirement

from bridge.runtime.contents import OLDEST_GLIBC, PYTHON, SITE_PACKAGES, BuildError, Package, regular_files, run

_JPYPE = "JPype1"
_LICENCE_FILE = re.compile(r"licen[cs]e|copying|notice|authors", re.IGNORECASE)


def install_wheels(runtime: Path, wheel: Path) -> list[Package]:
    """Install a wheel of hsmbridge and what it needs into a runtime that has its Python."""
    site_packages = runtime / SITE_PACKAGES
    shutil.rmtree(site_packages)

    pip = (sys.executable, "-m", "pip", "--python", str(runtime / PYTHON), "install", "--quiet", "--no-cache-dir")
    options = ("--no-compile", "--only-binary=:all:", "--target", str(site_packages), *_platform_options())
    run(*pip, *options, *requirements_of(wheel))
    run(*pip, *options, "--no-deps", wheel)
    shutil.copyfile(Path(__file__).with_name("jpype.py.in"), site_packages / "jpype.py")

    return [_package(each) for each in distributions(path=[str(site_packages)])]


def requirements_of(wheel: Path) -> list[str]:
    """Return what the runtime needs beside a wheel of hsmbridge; raises BuildError for any other file."""
    try:
        folders = [
            each for each in zipfile.Path(wheel).iterdir() if re.fullmatch(r"hsmbridge-.*\.dist-info", each.name)
        ]
    except (OSError, zipfile.BadZipFile) as error:
        raise BuildError(f"{wheel} is no wheel: {error}") from None
    if not folders:
        raise BuildError(f"{wheel} is no wheel of hsmbridge.")

    wanted = []
    for line in PathDistribution(folders[0]).requires or ():
        requirement = Requirement(line)
        applies = requirement.marker is None or requirement.marker.evaluate({"extra": "aws"})
        if applies and requirement.name.lower() != _JPYPE.lower():
            requirement.marker = None
            wanted.append(str(requirement))
    return wanted


def _platform_options() -> list[str]:
    """Return pip's options for wheels that run on the oldest glibc. pip would take those for this machine's."""
    major, minor = OLDEST_GLIBC
    kinds = [f"manylinux_{major}_{each}" for each in range(minor, 16, -1)] + ["manylinux2014"]
    return [f"--platform={kind}_{platform.machine()}" for kind in kinds]


def _package(distribution: Distribution) -> Package:
    metadata = distribution.metadata
    files = tuple(Path(str(file.locate())) for file in distribution.files or ())
    (information,) = {file.parent for file in files if file.name == "METADATA" and file.parent.suffix == ".dist-info"}

    # The bills of materials name the licences of what is compiled into a wheel.
    texts = [
        file
        for file in regular_files(information)
        if _LICENCE_FILE.search(str(file.relative_to(information))) or file.parent.name == "sboms"
    ]
    names = metadata.get_all("License-Expression") or metadata.get_all("License") or ["see its files"]
    return Package(
        name=metadata["Name"],
        version=distribution.version,
        origin="wheel",
        licence=names[0].splitlines()[0],
        licence_files=tuple(texts),
        files=files,
    )
