"""The console as routes of the server: the login, and one answer for all pages."""

from __future__ import annotations

import hmac
import time
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from starlette.requests import Request
from starlette.responses import RedirectResponse, Response
from starlette.routing import Mount, Route
from starlette.staticfiles import StaticFiles

from bridge.aws.api import Api
from bridge.aws.cloudhsm import Homes
from bridge.aws.console import audit_log, backups, clusters, kms, metrics, users
from bridge.aws.console.one_time_links import PATH, redeem
from bridge.aws.console.page import Form, Page, Visit
from bridge.aws.console.responses import Fields, moved, reading, refusal, shown
from bridge.aws.console.sessions import Sessions
from bridge.aws.errors import AwsError
from bridge.aws.http_app import client_of
from bridge.aws.records import Records
from bridge.aws.service_models import regions
from bridge.engine import HsmError

_MOVED_SECONDS = 60.0
"""How far the clock of the resources is ahead where somebody has moved it."""


def _nothing(_: Visit) -> Mapping[str, Any]:
    raise AwsError("NotFound", "There is no such page.", 404)


_PAGES = (
    *(*clusters.PAGES, *users.PAGES, *audit_log.PAGES, *metrics.PAGES, *backups.PAGES, *kms.PAGES),
    Page("/{path:path}", "refused.html", _nothing),
)


class Console:
    """All pages."""

    def __init__(self, api: Api, records: Records, homes: Homes) -> None:
        self._api = api
        self._records = records
        self._homes = homes
        self.sessions = Sessions()

    def routes(self) -> list[Route | Mount]:
        """Return the routes, and one that leads from the address itself to the console."""
        answers: dict[str, Callable[[Request, Fields], Response]] = {
            "/login": self._log_in,
            "/logout": self._log_out,
            "/region": self._choose_region,
            **{page.path: partial(self._answer, page) for page in _PAGES},
        }
        files = Mount("/files", StaticFiles(directory=Path(__file__).with_name("files")))
        pages = [Route(path, reading(answer), methods=["GET", "POST"]) for path, answer in answers.items()]
        return [
            Route("/", lambda _: RedirectResponse(f"{PATH}/", 303), methods=["GET"]),
            Mount(PATH, routes=[files, *pages]),
        ]

    def _answer(self, page: Page, request: Request, typed: Fields) -> Response:
        """Answer a request for a page or a file, or do what a form on the page asks for."""
        visit = self._visit(request, typed)
        if visit is None:
            return moved("/login")
        refused: AwsError | None = None
        try:
            if request.method == "POST":
                done = _form(page, visit)(visit)
                visit.session.notice = done.notice
                return moved(done.path or request.url.path.removeprefix(PATH))
        except (AwsError, HsmError) as error:
            refused = refusal(error)
        return _shown(page, visit, refused)

    def _visit(self, request: Request, typed: Fields) -> Visit | None:
        """Return what a page works with; None if nobody is logged in, or the access key was taken back."""
        self._records.refresh()
        session = self.sessions.find(_cookie_value(request))
        if session is None:
            return None
        try:
            caller = self._api.identities.caller(session.access_key)
        except AwsError:
            self.sessions.end(_cookie_value(request))
            return None
        client, names, query = client_of(request), request.path_params, dict(request.query_params)
        return Visit(self._api, session, caller, client, self._homes, names, query, typed, session.region)

    def _log_in(self, request: Request, typed: Fields) -> Response:
        """Answer the login's page, its form, and a link."""
        code = request.query_params.get("code")
        if request.method == "POST":
            key = self._checked(*((typed.get(name) or [""])[0].strip() for name in ("key", "secret")))
            refusal = "There is no such access key, or its secret is another."
        elif request.method == "GET" and code:  # programs that only look where a link leads ask for the HEAD
            key = redeem(self._records, code)
            refusal = "This link was used, or is older than ten minutes. `hsmbridge aws console` prints a new one."
        else:
            key, refusal = None, ""
        if key is not None:
            self.sessions.end(_cookie_value(request))
            answer = moved("/")
            answer.set_cookie(
                _cookie_name(request), self.sessions.begin(key), path=PATH, httponly=True, samesite="strict"
            )
            return answer
        if request.method == "GET" and self._visit(request, typed):
            return moved("/")
        return shown("login.html", 403 if refusal else 200, refusal=refusal)

    def _checked(self, key: str, secret: str) -> str | None:
        """Return an access key if the secret is its own."""
        known = self._api.identities.secret(key)
        return key if known is not None and hmac.compare_digest(known.encode(), secret.encode()) else None

    def _log_out(self, request: Request, typed: Fields) -> Response:
        visit = self._visit(request, typed)
        if not visit or not _is_own(visit):
            return moved("/")
        self.sessions.end(_cookie_value(request))
        return moved("/login")

    def _choose_region(self, request: Request, typed: Fields) -> Response:
        visit = self._visit(request, typed)
        if visit and _is_own(visit) and visit.field("region") in regions():
            visit.session.log_out()  # the user's policies are asked about clusters of the chosen region
            visit.session.region = visit.field("region")
        return moved("/")


def greet(request: Request) -> Response:
    """Answer somebody whom a link elsewhere led here; browsers send the login's cookie only with a link from here."""
    url = request.url if request.url.path.startswith(f"{PATH}/") else request.url.replace(path=f"{PATH}/", query="")
    return shown("elsewhere.html", url=url)


def _cookie_name(request: Request) -> str:
    """Return the name of the cookie; browsers do not keep the servers of one host apart by their ports."""
    return f"hsmbridge-{request.url.port or 80}"


def _cookie_value(request: Request) -> str:
    """Return what a browser's cookie says; empty if it has none."""
    return request.cookies.get(_cookie_name(request), "")


def _is_own(visit: Visit) -> bool:
    """Tell whether a form is of a page that the console made for this session."""
    return hmac.compare_digest(visit.session.token.encode(), visit.field("token").encode())


def _form(page: Page, visit: Visit) -> Form:
    """Return what the form does that somebody sent."""
    if not _is_own(visit):
        raise AwsError("AccessDeniedException", "The page was older than your login: try once more.", 403)
    found = page.forms.get(visit.field("do"))
    if found is None:
        raise AwsError("ValidationException", "There is no such form on this page.")
    return found


def _shown(page: Page, visit: Visit, refused: AwsError | None) -> Response:
    """Return a page, above it what was refused, or only that if there is no page."""
    template, content = "refused.html", dict[str, Any]()
    try:
        found = page.show(visit)
        if isinstance(found, Response):
            return found
        section = next((path for path in ("/backups", "/kms") if page.path.startswith(path)), "/")
        template, content = page.template, {**found, "section": section}
    except (AwsError, HsmError) as error:
        refused = refused or refusal(error)
    notice, visit.session.notice = visit.session.notice, ""
    content |= {"visit": visit, "regions": regions(), "notice": notice, "refusal": refused and refused.message}
    content["moved"] = visit.api.clock() - time.time() > _MOVED_SECONDS
    return shown(template, refused.status if refused else 200, **content)
