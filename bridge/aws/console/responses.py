"""Parse the console's forms and render its responses, with headers that keep pages of other origins out."""

from __future__ import annotations

import re
import secrets
from collections.abc import Callable, Mapping
from datetime import UTC, datetime
from functools import cache
from typing import Any
from urllib.parse import parse_qs

from jinja2 import DictLoader, Environment
from markupsafe import Markup
from starlette.concurrency import run_in_threadpool
from starlette.requests import ClientDisconnect, Request
from starlette.responses import HTMLResponse, RedirectResponse, Response

from bridge import __version__
from bridge.aws.cloudhsm.backup_retention import RETENTION_DAYS
from bridge.aws.console.assets import TEMPLATES
from bridge.aws.console.one_time_links import PATH
from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import InvalidInput
from bridge.aws.http.app import read_body
from bridge.aws.http.server_files import container_prefix
from bridge.engine import HsmError, limits
from bridge.quoting import printable

_HEADERS = {
    "Cache-Control": "no-store",
    "Content-Security-Policy": "default-src 'none'; style-src 'self'; img-src 'self'; form-action 'self'; "
    "base-uri 'none'; frame-ancestors 'none'",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Referrer-Policy": "same-origin",
    "X-Content-Type-Options": "nosniff",
}

_PEM = "Choose a file in PEM, which is text and begins with -----BEGIN CERTIFICATE-----."
_INPUT_HINTS: Mapping[str, str] = {
    "tagList": "Tags have letters, digits, spaces and _.:/=+-@, at most 128 in the key and 256 in the value.",
    "subnetIds": "Choose a subnet.",
    "signedCert": _PEM,
    "trustAnchor": _PEM,
    "aliasName": "Aliases have letters, digits and /_-, at most 250.",
    "xksKeyId": "The ID of the key has letters, digits and -_., at most 128.",
    "pendingWindowInDays": "Choose 7 to 30 days.",
    "description": "A description has at most 8192 characters.",
}
"""Messages for invalid input, by the member names of the services' models."""

_DISPLAY_NAMES: Mapping[str, str] = {
    "SignedCert": "cluster certificate",
    "TrustAnchor": "issuing certificate",
    "PendingWindowInDays": "The number of days",
    "XksKeyId": "The ID",
}
"""The pages' words for member names in error messages."""

_STATE_STYLES = {
    "Active": "good",
    "Ready": "good",
    "Enabled": "good",
    "Connected": "good",
    "Connecting": "busy",
    "Disconnecting": "busy",
    "Failed": "bad",
    "Degraded": "bad",
    "Pending deletion": "bad",
    "Pending replica deletion": "bad",
    "Deleted": "bad",
    "Unavailable": "bad",
}

_MAX_FIELDS = 200

_CODE = re.compile(r"(?<![^\s(])`([^`]+)`(?![^\s.,:;)])")  # whole words only: a quoted name keeps its backticks
_BOUNDARY = re.compile(r'boundary="?([^";]{1,70})')
_NAME = re.compile(rb'content-disposition: *form-data; *name="([^"]*)"', re.IGNORECASE)

Fields = Mapping[str, list[str]]


def render(template: str, status: int = 200, **content: Any) -> Response:
    """Render a page. In a container, commands on it are prefixed with the way to run them there."""
    prefix = container_prefix()
    if content.get("refusal"):
        content["refusal"] = content["refusal"].replace("`hsmbridge ", f"`{prefix}hsmbridge ")
    content |= {"container": bool(prefix), "hsmbridge": f"{prefix}hsmbridge"}

    html = _templates().get_template(template).render(content)
    return HTMLResponse(html, status, _HEADERS)


def redirect(path: str) -> Response:
    """Redirect to another page of the console."""
    return RedirectResponse(f"{PATH}{path}", 303, _HEADERS)


def download(name: str, content: str) -> Response:
    """Return a file download."""
    headers = {**_HEADERS, "Content-Disposition": f'attachment; filename="{name}"'}
    return Response(content, headers=headers, media_type="application/octet-stream")


def with_form_fields(handler: Callable[[Request, Fields], Response]) -> Callable[[Request], Any]:
    """Wrap a handler: read the form first, then run it in a thread, since it may wait for the disk."""

    def handle(request: Request, body: bytes) -> Response:
        return handler(request, _parse_form(request.headers.get("content-type", ""), body))

    async def endpoint(request: Request) -> Response:
        try:
            body = await read_body(request)
            return await run_in_threadpool(handle, request, body)
        except AwsError as error:
            return render("unreadable.html", error.status, refusal=error.message)
        except ClientDisconnect:
            return Response()

    return endpoint


def for_display(error: AwsError | HsmError) -> AwsError:
    """Convert an error to the words that pages use."""
    if isinstance(error, HsmError):
        return AwsError("HsmError", error.message)

    message = error.message or f"AWS does not allow this ({error.code})."
    if isinstance(error, InvalidInput):
        names = {name for path in error.paths for name in path.split(".")}
        hints = dict.fromkeys(text for name, text in _INPUT_HINTS.items() if name in names)
        message = " ".join(hints) or "The address or the form has a value that AWS does not accept."

    for name, words in _DISPLAY_NAMES.items():
        message = message.replace(name, words)
    return AwsError(error.code, message, error.status)


def format_time(seconds: float, more: str = "") -> str:
    """Format a time; ``:%S`` adds the seconds."""
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%d %H:%M{more}} UTC"


def _parse_form(content_type: str, body: bytes) -> Fields:
    """Parse a form, with files as text.

    Raises:
        AwsError: ``ValidationException`` for a form that no browser would send.
    """
    try:
        if content_type.startswith("multipart/form-data"):
            return _parse_multipart(content_type, body)
        return parse_qs(body.decode(), keep_blank_values=True, max_num_fields=_MAX_FIELDS)
    except ValueError:
        raise AwsError("ValidationException", "The form cannot be read.") from None


def _parse_multipart(content_type: str, body: bytes) -> Fields:
    """Parse multipart data (RFC 7578). Nested parts, which anybody can send, keep the email parser busy for minutes."""
    boundary = _BOUNDARY.search(content_type)
    if boundary is None:
        raise ValueError(content_type)

    delimiter = b"\r\n--" + boundary[1].encode("latin-1")
    parts = (b"\r\n" + body).split(delimiter, _MAX_FIELDS + 1)
    if len(parts) > _MAX_FIELDS:
        raise ValueError(content_type)

    found: dict[str, list[str]] = {}
    for part in parts:
        head, _, content = part.partition(b"\r\n\r\n")
        if name := _NAME.search(head):
            values = found.setdefault(name[1].decode(errors="replace"), [])
            values.append(content.decode(errors="replace"))
    return found


@cache
def _templates() -> Environment:
    # Undefined variables count as false, because AWS's responses omit members.
    environment = Environment(
        loader=DictLoader(TEMPLATES),
        autoescape=True,
        finalize=_visible_text,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.filters |= {
        "moment": format_time,
        "words": _format_state,
        "look": _state_style,
        "with_code": _with_code,
    }
    environment.globals |= {"console": PATH, "version": __version__, "limits": limits, "retention": RETENTION_DAYS}
    environment.globals["new_form_id"] = secrets.token_urlsafe

    for name in ("parts.html", "cluster_parts.html"):
        macros = vars(environment.get_template(name).module)
        environment.globals |= {key: each for key, each in macros.items() if callable(each)}
    return environment


def _visible_text(value: object) -> object:
    """Make characters visible that could hide or reorder text. Fields that send their value back use ``| e``."""
    if isinstance(value, Markup):
        return value
    return printable(value)


def _with_code(text: str) -> Markup:
    """Escape a message, and show what it has between backticks as code."""
    parts = _CODE.split(printable(text))
    for index in range(1, len(parts), 2):
        parts[index] = Markup("<code>{}</code>").format(parts[index])
    return Markup().join(parts)


def _format_state(state: str) -> str:
    """Format a state such as ``CREATE_IN_PROGRESS`` or ``PendingDeletion`` as words."""
    return re.sub(r"_|(?<=[a-z])(?=[A-Z])", " ", state).capitalize()


def _state_style(words: str) -> str:
    if words.endswith(("in progress", "rollback")):
        return "busy"
    return _STATE_STYLES.get(words, "plain")
