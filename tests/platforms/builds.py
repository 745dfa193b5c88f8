"""Run a build tool with only a JDK and hsmbridge's Maven repository, and read its report."""

import os
import shutil
from pathlib import Path
from xml.etree import ElementTree

from platforms import delivery
from platforms.programs import jdk_tool


def build_command(build_file: str) -> list[str]:
    caches = delivery.FOLDER / "caches"
    if build_file == "pom.xml":
        name, options = "mvn", ["--batch-mode", f"-Dmaven.repo.local={caches / 'maven'}"]
    else:
        name, options = "gradle", ["--no-daemon", "--console=plain", "--gradle-user-home", str(caches / "gradle")]

    program = shutil.which(name)
    assert program is not None, f"Put {name} on the PATH."
    return [program, *options, "test"]


def without_python() -> dict[str, str]:
    """Return the variables of a machine whose PATH has only the system's own programs."""
    path = os.defpath
    if "SYSTEMROOT" in os.environ:
        path = str(Path(os.environ["SYSTEMROOT"], "System32"))
    assert shutil.which("hsmbridge", path=path) is None

    return {**os.environ, "PATH": path, "JAVA_HOME": str(Path(jdk_tool("javac")).resolve().parents[1])}


def reported_cases(project: Path) -> list[ElementTree.Element]:
    (report,) = project.rglob("TEST-*.xml")
    return list(ElementTree.parse(report).iter("testcase"))  # noqa: S314


def has_passed(case: ElementTree.Element) -> bool:
    return not {child.tag for child in case} & {"failure", "error", "skipped"}
