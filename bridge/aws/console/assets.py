"""The console's templates, style and icon. They are read when the server starts, so that an upgrade cannot mix them."""

from __future__ import annotations

from pathlib import Path

from starlette.requests import Request
from starlette.responses import PlainTextResponse, Response

_FOLDER = Path(__file__).parent
_MEDIA_TYPES = {".css": "text/css", ".svg": "image/svg+xml"}

TEMPLATES = {path.name: path.read_text("utf-8") for path in _FOLDER.glob("pages/*.html")}
_FILES = {path.name: path.read_bytes() for suffix in _MEDIA_TYPES for path in _FOLDER.glob(f"files/*{suffix}")}


async def send_file(request: Request) -> Response:
    """Answer with the file of the path parameter ``name``."""
    name = request.path_params["name"]
    if name not in _FILES:
        return PlainTextResponse("Not Found", 404)
    return Response(_FILES[name], media_type=_MEDIA_TYPES[Path(name).suffix])
