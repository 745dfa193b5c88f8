"""The class path of Java programs that use an image's jars with Testcontainers."""

import os
from pathlib import Path

from bridge.aws.jar_downloads import MAVEN
from bridge.jvm import find_jdk
from soak.containers import podman
from support.examples.projects import libraries

PROGRAMS = Path(__file__).with_name("testcontainers")


def class_path(image: str, folder: Path) -> str:
    """Copy the jars of an image's Maven repository into a folder; return them with Testcontainers and JUnit."""
    jars = folder / "jars"
    jars.mkdir()
    copy = f"cp {MAVEN}/io/hsmbridge/*/*/*[0-9].jar /out"
    podman("run", "--rm", "--network=none", "--user=0", f"--volume={jars}:/out", "--entrypoint=sh", image, "-c", copy)

    others = libraries(PROGRAMS, os.environ | {"JAVA_HOME": str(find_jdk())})
    return os.pathsep.join(map(str, [*jars.iterdir(), *others]))
