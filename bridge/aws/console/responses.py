"""Forms that a browser sends, and answers to it, with the headers that keep pages of other origins out."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Mapping
from datetime import UTC, datetime
from functools import cache
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs

from jinja2 import Environment, FileSystemLoader
from markupsafe import Markup
from starlette.concurrency import run_in_threadpool
from starlette.requests import ClientDisconnect, Request
from starlette.responses import HTMLResponse, RedirectResponse, Response

from bridge import __version__
from bridge.aws.console.one_time_links import PATH
from bridge.aws.errors import AwsError
from bridge.aws.http_app import body_of
from bridge.aws.service_models import InvalidInput
from bridge.engine import HsmError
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
_TAKEN: Mapping[str, str] = {
    "tagList": "Tags have letters, digits, spaces and _.:/=+-@, at most 128 in the key and 256 in the value.",
    "subnetIds": "Choose a subnet.",
    "signedCert": _PEM,
    "trustAnchor": _PEM,
    "aliasName": "Aliases have letters, digits and /_-, at most 250.",
    "xksKeyId": "The ID of the key has letters, digits and -_., at most 128.",
    "pendingWindowInDays": "Choose 7 to 30 days.",
    "description": "A description has at most 8192 characters.",
}
"""What forms take, by the names of the services' models."""

_NAMES: Mapping[str, str] = {
    "SignedCert": "cluster certificate",
    "TrustAnchor": "issuing certificate",
    "PendingWindowInDays": "The number of days",
    "XksKeyId": "The ID",
}
"""What the pages call what messages name."""

_LOOKS = {
    **dict.fromkeys(("Active", "Ready", "Enabled"), "good"),
    **dict.fromkeys(("Degraded", "Pending deletion", "Deleted", "Unavailable"), "bad"),
}

_MOST_FIELDS = 200

_BOUNDARY = re.compile(r'boundary="?([^";]{1,70})')
_NAME = re.compile(rb'content-disposition: *form-data; *name="([^"]*)"', re.IGNORECASE)

Fields = Mapping[str, list[str]]
"""The values of each field, in their order."""


def shown(template: str, status: int = 200, **content: Any) -> Response:
    """Return a page, with commands as its reader types them."""
    outside = _way_into_container()
    if content.get("refusal"):
        content["refusal"] = content["refusal"].replace("`hsmbridge ", f"`{outside}hsmbridge ")
    content |= {"container": bool(outside), "hsmbridge": f"{outside}hsmbridge"}
    return HTMLResponse(_templates().get_template(template).render(content), status, _HEADERS)


def _way_into_container() -> str:
    """Return the words before a command that is to run in this container; empty if this is none."""
    if not os.environ.get("HSMBRIDGE_CONTAINER"):
        return ""
    return "kubectl exec deploy/hsm -- " if "KUBERNETES_SERVICE_HOST" in os.environ else "docker exec hsm "


def moved(path: str) -> Response:
    """Return what leads to another page of the console."""
    return RedirectResponse(f"{PATH}{path}", 303, _HEADERS)


def saved(name: str, content: str) -> Response:
    """Return a file that the browser saves."""
    headers = {**_HEADERS, "Content-Disposition": f'attachment; filename="{name}"'}
    return Response(content, headers=headers, media_type="application/octet-stream")


def reading(answer: Callable[[Request, Fields], Response]) -> Callable[[Request], Any]:
    """Return what takes a request's body, and then answers in a thread, which may take long and wait for the disk."""

    def answered(request: Request, body: bytes) -> Response:
        return answer(request, _fields_of(request.headers.get("content-type", ""), body))

    async def read(request: Request) -> Response:
        try:
            return await run_in_threadpool(answered, request, await body_of(request))
        except AwsError as error:
            return shown("unreadable.html", error.status, refusal=error.message)
        except ClientDisconnect:
            return Response()

    return read


def refusal(error: AwsError | HsmError) -> AwsError:
    """Return what a page says of a refusal."""
    if isinstance(error, HsmError):
        return AwsError("HsmError", error.message)
    message = error.message or f"AWS does not allow this ({error.code})."
    if isinstance(error, InvalidInput):
        names = {name for path in error.paths for name in path.split(".")}
        taken = dict.fromkeys(text for name, text in _TAKEN.items() if name in names)
        message = " ".join(taken) or "The address or the form has a value that AWS does not take."
    for name, words in _NAMES.items():
        message = message.replace(name, words)
    return AwsError(error.code, message, error.status)


def _fields_of(kind: str, body: bytes) -> Fields:
    """Return the fields of a form, and the texts of its files; the kind is the content type.

    Raises ``ValidationException`` for a form that no browser sends.
    """
    try:
        if kind.startswith("multipart/form-data"):
            return _parts(kind, body)
        return parse_qs(body.decode(), keep_blank_values=True, max_num_fields=_MOST_FIELDS)
    except ValueError:
        raise AwsError("ValidationException", "The form cannot be read.") from None


def _parts(kind: str, body: bytes) -> Fields:
    """Read a form with files (RFC 7578).

    Not with the parser for mail: parts in parts keep that busy for minutes, and anybody may send a form.
    """
    boundary = _BOUNDARY.search(kind)
    if boundary is None:
        raise ValueError(kind)
    parts = (b"\r\n" + body).split(b"\r\n--" + boundary[1].encode("latin-1"), _MOST_FIELDS + 1)
    if len(parts) > _MOST_FIELDS:
        raise ValueError(kind)
    found: dict[str, list[str]] = {}
    for part in parts:
        head, _, content = part.partition(b"\r\n\r\n")
        if name := _NAME.search(head):
            found.setdefault(name[1].decode(errors="replace"), []).append(content.decode(errors="replace"))
    return found


@cache
def _templates() -> Environment:
    """Return the templates by their files in the folder ``pages``."""
    # What is not defined counts as false, because AWS's answers leave members out.
    made = Environment(
        loader=FileSystemLoader(Path(__file__).with_name("pages")),
        autoescape=True,
        finalize=_text,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    made.filters |= {"moment": _moment, "words": _words, "look": _look}
    made.globals |= {"console": PATH, "version": __version__}
    for name in ("parts.html", "cluster_parts.html"):
        made.globals |= {key: each for key, each in vars(made.get_template(name).module).items() if callable(each)}
    return made


def _text(value: object) -> object:
    """Return what a page shows; characters that could hide or reorder others become visible.

    A field that sends its value back takes that through the filter ``e``, which leaves it as it is.
    """
    return value if isinstance(value, Markup) else printable(value)


def _moment(seconds: float, more: str = "") -> str:
    """Return a time as people read it; ``:%S`` adds the second."""
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%d %H:%M{more}} UTC"


def _words(state: str) -> str:
    """Return a state, such as ``CREATE_IN_PROGRESS`` or ``PendingDeletion``, as people read it."""
    return re.sub(r"_|(?<=[a-z])(?=[A-Z])", " ", state).capitalize()


def _look(words: str) -> str:
    """Return how a state is coloured."""
    return "busy" if words.endswith(("in progress", "rollback")) else _LOOKS.get(words, "plain")
