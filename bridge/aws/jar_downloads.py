"""Serve the jars without a login, so that Java programs need nothing else from hsmbridge."""

from __future__ import annotations

import hashlib
import re
from pathlib import Path

from starlette.requests import Request
from starlette.responses import FileResponse, PlainTextResponse, Response
from starlette.routing import Mount, Route
from starlette.staticfiles import StaticFiles
from starlette.types import ASGIApp, Scope

from bridge import __version__

MAVEN = Path("/usr/share/hsmbridge/maven")  # the Containerfile puts the repository there

EARLIER_VERSIONS = ("0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0")
"""The versions that builds may have from the repositories of earlier images."""

_FILE = re.compile(r"io/hsmbridge/(?P<artifact>[^/]+)/(?P<version>[^/]+)/(?P=artifact)-(?P=version)(?P<ending>[^/]+)")
"""Matches the path of an artifact's file, whose ending is ``.pom`` or ``-sources.jar.sha1``, for example."""


def routes() -> list[Route | Mount]:
    """Return the routes of the provider's jar and the Maven repository."""
    repository: ASGIApp
    if MAVEN.is_dir():
        repository = _Repository(directory=MAVEN)
    else:
        repository = PlainTextResponse("Only the container has a Maven repository. `make packages` makes one.\n", 404)
    return [Route("/hsmbridge.jar", _jar), Mount("/maven", repository)]


def _jar(_: Request) -> Response:
    from bridge.jvm import jar_path  # imports JPype, which the server does not otherwise need

    return FileResponse(jar_path(), media_type="application/java-archive")


class _Repository(StaticFiles):
    """A Maven repository that has the current version, and answers for the earlier ones too.

    So a build that names an earlier version goes on working with a newer image. It gets the current files, and a POM
    with the version that it asked for. A relocation would be plainer, but Gradle then leaves out the jar.
    Gradle's own metadata names the current version, so the earlier ones have none, and Gradle reads the POM.
    """

    async def get_response(self, path: str, scope: Scope) -> Response:
        file = _FILE.fullmatch(path)
        if file is None or file["version"] not in EARLIER_VERSIONS:
            return await super().get_response(path, scope)

        artifact = file["artifact"]
        stem = f"io/hsmbridge/{artifact}/{__version__}/{artifact}-{__version__}"
        current = await super().get_response(stem + file["ending"], scope)  # refuses unknown files and methods

        match file["ending"].split("."):
            case ["", "pom"]:
                return Response(_pom(stem, file["version"]), media_type="application/xml")
            case ["", "pom", ("md5" | "sha1" | "sha256" | "sha512") as algorithm]:
                checksum = hashlib.new(algorithm, _pom(stem, file["version"]), usedforsecurity=False)
                return PlainTextResponse(checksum.hexdigest())
            case ["", "module", *_]:
                return PlainTextResponse("Not Found", 404)
            case _:
                return current


def _pom(stem: str, version: str) -> bytes:
    """Return a current POM with another version. Ours have no parent, so the first version in them is their own."""
    current = (MAVEN / f"{stem}.pom").read_text(encoding="utf-8")
    return current.replace(f"<version>{__version__}<", f"<version>{version}<", 1).encode()
