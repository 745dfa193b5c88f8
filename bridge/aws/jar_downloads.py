"""The jars, for everybody who reaches the server: Java programs need nothing else of hsmbridge."""

from __future__ import annotations

import sys
from pathlib import Path

from starlette.requests import Request
from starlette.responses import FileResponse, PlainTextResponse, Response
from starlette.routing import Mount, Route
from starlette.staticfiles import StaticFiles

MAVEN = Path(sys.prefix, "share/hsmbridge/maven")
"""Where the Containerfile puts the Maven repository."""


def routes() -> list[Route | Mount]:
    """Return the routes of the provider's jar, and of the Maven repository."""
    missing = PlainTextResponse("Only the container has a Maven repository. `make packages` makes one.\n", 404)
    return [Route("/hsmbridge.jar", _jar), Mount("/maven", StaticFiles(directory=MAVEN) if MAVEN.is_dir() else missing)]


def _jar(_: Request) -> Response:
    from bridge.jvm import jar_path  # loads JPype, which the server needs for nothing else

    return FileResponse(jar_path(), media_type="application/java-archive")
