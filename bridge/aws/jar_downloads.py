"""Serve the jars without a login, so that Java programs need nothing else from hsmbridge."""

from __future__ import annotations

from pathlib import Path

from starlette.requests import Request
from starlette.responses import FileResponse, PlainTextResponse, Response
from starlette.routing import Mount, Route
from starlette.staticfiles import StaticFiles
from starlette.types import ASGIApp

from bridge.installation import jar_path
from bridge.system.path_checks import is_dir

MAVEN = Path("/usr/share/hsmbridge/maven")  # the Containerfile puts the repository there


def routes() -> list[Route | Mount]:
    """Return the routes of the provider's jar and the Maven repository."""
    repository: ASGIApp
    if is_dir(MAVEN):
        repository = StaticFiles(directory=MAVEN)
    else:
        repository = PlainTextResponse("Only the container has a Maven repository. `make packages` makes one.\n", 404)
    return [Route("/hsmbridge.jar", _jar), Mount("/maven", repository)]


def _jar(_: Request) -> Response:
    return FileResponse(jar_path(), media_type="application/java-archive")
