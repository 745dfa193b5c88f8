"""The image's Maven repository has the jars of its own version, and no others."""

import hashlib
import os
import shutil
import socket
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
import uvicorn
from starlette.applications import Starlette
from starlette.testclient import TestClient

from bridge import __version__
from bridge.aws import jar_downloads
from bridge.jvm import jar_path
from support.examples.projects import COPY_DEPENDENCIES, REPOSITORY, gradle, maven
from support.needs import needs

POM = """\
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.hsmbridge</groupId>
  <artifactId>{artifact}</artifactId>
  <version>{version}</version>
  {more}
</project>
"""
DEPENDENCY = """\
  <dependencies>
    <dependency><groupId>io.hsmbridge</groupId><artifactId>{artifact}</artifactId><version>{version}</version></dependency>
  </dependencies>
"""


def path_of(artifact: str, version: str, ending: str) -> str:
    return f"io/hsmbridge/{artifact}/{version}/{artifact}-{version}{ending}"


def deploy(folder: Path, artifact: str, dependencies: str = "") -> None:
    """Write an artifact of the current version, with the provider's jar as its content."""
    pom = POM.format(artifact=artifact, version=__version__, more=dependencies)
    files = {".pom": pom.encode(), ".jar": jar_path().read_bytes()}
    for ending, content in files.items():
        file = folder / path_of(artifact, __version__, ending)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
        Path(f"{file}.sha1").write_text(hashlib.sha1(content, usedforsecurity=False).hexdigest())


@pytest.fixture
def app(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Starlette:
    """The server's routes, with an artifact ``outer`` that depends on ``inner``."""
    folder = tmp_path / "maven"
    deploy(folder, "inner")
    deploy(folder, "outer", DEPENDENCY.format(artifact="inner", version=__version__))
    monkeypatch.setattr(jar_downloads, "MAVEN", folder)
    return Starlette(routes=jar_downloads.routes())


@pytest.fixture
def url(app: Starlette) -> Iterator[str]:
    """The repository's address on loopback."""
    server = uvicorn.Server(uvicorn.Config(app, ws="none", lifespan="off", log_config=None))
    with socket.create_server(("127.0.0.1", 0)) as listener:
        thread = threading.Thread(target=server.run, args=([listener],))
        thread.start()
        yield f"http://127.0.0.1:{listener.getsockname()[1]}/maven"
        server.should_exit = True
        thread.join()


@pytest.mark.parametrize("ending", [".pom", ".jar"])
def test_another_version_is_not_found(app, ending):
    with TestClient(app, base_url="http://localhost/maven") as client:
        assert client.get(path_of("inner", __version__, ending)).status_code == 200
        assert client.get(path_of("inner", "0.7.0", ending)).status_code == 404


@needs("mvn")
def test_maven_gets_the_jars(url, tmp_path):
    for artifact in ("inner", "outer"):  # of the last run
        shutil.rmtree(REPOSITORY / "io/hsmbridge" / artifact, ignore_errors=True)
    repositories = f"<repositories><repository><id>hsmbridge</id><url>{url}</url></repository></repositories>"
    dependencies = DEPENDENCY.format(artifact="outer", version=__version__)
    (tmp_path / "pom.xml").write_text(POM.format(artifact="build", version="1", more=repositories + dependencies))

    maven(tmp_path, os.environ, "--strict-checksums", COPY_DEPENDENCIES, "-DoutputDirectory=jars")

    assert sorted(os.listdir(tmp_path / "jars")) == [f"inner-{__version__}.jar", f"outer-{__version__}.jar"]


@needs("gradle")
def test_gradle_gets_the_jars(url, tmp_path):
    (tmp_path / "settings.gradle").touch()
    (tmp_path / "build.gradle").write_text(
        f"repositories {{ maven {{ url = '{url}' }} }}\n"
        "configurations { jars }\n"
        f"dependencies {{ jars 'io.hsmbridge:outer:{__version__}' }}\n"
        "task copyJars(type: Copy) { from configurations.jars; into 'jars' }\n"
    )

    gradle(tmp_path, os.environ, "--refresh-dependencies", "copyJars")

    assert sorted(os.listdir(tmp_path / "jars")) == [f"inner-{__version__}.jar", f"outer-{__version__}.jar"]
