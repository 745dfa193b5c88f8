"""The console's routes: login, logout, region choice, and one handler for all pages."""

from __future__ import annotations

import hmac
import secrets
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from starlette.requests import Request
from starlette.responses import RedirectResponse, Response
from starlette.routing import Mount, Route

from bridge.aws.api import Api
from bridge.aws.cloudhsm import CloudHsm
from bridge.aws.cloudwatch.service import CloudWatch
from bridge.aws.console import audit_log, backups, clusters, kms, metrics, report, users
from bridge.aws.console.addresses import login_address, page_or_start, requested_address
from bridge.aws.console.assets import send_file
from bridge.aws.console.cluster_names import cluster_origins
from bridge.aws.console.one_time_links import PATH, redeem
from bridge.aws.console.other_regions import LIST_PATHS, other_regions
from bridge.aws.console.page import Form, Page, Visit
from bridge.aws.console.responses import Fields, for_display, redirect, render, with_form_fields
from bridge.aws.console.sessions import Sessions
from bridge.aws.console.submissions import Destination, Outcome
from bridge.aws.core.errors import AwsError
from bridge.aws.core.models import is_region, regions
from bridge.aws.core.records import Records
from bridge.aws.http.app import client_of
from bridge.aws.iam.credentials_file import first_place
from bridge.engine import HsmError
from bridge.engine.findings.observations import NO_COUNTS

_MOVED_CLOCK_SECONDS = 60.0  # a clock that is further ahead than this was moved
_SECTIONS = ("/backups", "/kms", "/report")  # the menu's entries, besides the clusters at "/"


def _not_found(_: Visit) -> Mapping[str, Any]:
    raise AwsError("NotFound", "There is no such page.", 404)


_NO_PAGE = Page("/{path:path}", "refused.html", _not_found)
_PAGES = (
    *clusters.PAGES,
    *users.PAGES,
    *report.PAGES,
    *audit_log.PAGES,
    *metrics.PAGES,
    *backups.PAGES,
    *kms.PAGES,
    _NO_PAGE,
)


class Console:
    """All pages."""

    def __init__(self, api: Api, records: Records) -> None:
        self._api = api
        self._records = records
        self.sessions = Sessions()

        cloudhsm = api.services["cloudhsmv2"]
        assert isinstance(cloudhsm, CloudHsm)  # noqa: S101 - for mypy
        self._homes = cloudhsm.homes
        self._homes.before_drop.append(self.sessions.log_out_of)

        cloudwatch = api.services["cloudwatch"]
        assert isinstance(cloudwatch, CloudWatch)  # noqa: S101 - for mypy
        cloudwatch.session_sources.append(self.sessions.connected_clusters)

    def routes(self) -> list[Route | Mount]:
        """Return the console's routes, and a redirect to it from the root."""
        handlers: Mapping[str, Callable[[Request, Fields], Response]] = {
            "/": self._start,
            "/login": self._log_in,
            "/logout": self._log_out,
            "/region": _choose_region,
            **{f"/{{region}}{page.path}": partial(self._handle_page, page) for page in _PAGES},
        }

        files = Route("/files/{name}", send_file)
        pages = [Route(path, with_form_fields(handler), methods=["GET", "POST"]) for path, handler in handlers.items()]
        return [
            *(Route(path, lambda _: RedirectResponse(f"{PATH}/", 303), methods=["GET"]) for path in ("/", PATH)),
            Mount(PATH, routes=[files, *pages]),
        ]

    def _start(self, request: Request, fields: Fields) -> Response:
        """Lead to the clusters of the region that clients use unless they name one."""
        visit = self._visit(request, fields)
        return redirect(f"/{visit.region}/" if visit else "/login")

    def _handle_page(self, page: Page, request: Request, fields: Fields) -> Response:
        """Show a page or send a file; for a POST, run the page's form first."""
        address = requested_address(request)
        visit = self._visit(request, fields)
        if visit is None:
            return redirect(login_address(address))
        if not is_region(request.path_params["region"]):
            return _render_page(_NO_PAGE, visit, None)
        if request.method != "POST":
            return _render_page(page, visit, None, visit.session.notices.pop(address, ""))

        outcome = visit.session.submissions.run_once(address, fields, partial(_run_form, page, visit, address))
        if isinstance(outcome, AwsError):
            return _render_page(page, visit, outcome)

        visit.session.notices[outcome.address] = outcome.notice
        response = redirect(outcome.address)
        # On the way back, Chromium shows a page from its memory, with the used form, unless a cookie has changed.
        _set_cookie(response, f"{_cookie_name(request)}-change", secrets.token_hex(8))
        return response

    def _visit(self, request: Request, fields: Fields) -> Visit | None:
        """Return the request's context; None without a login, or if its access key was revoked."""
        self._records.refresh()
        session = self.sessions.find(_cookie_value(request))
        if session is None:
            return None

        try:
            caller = self._api.identities.caller(session.access_key)
        except AwsError:
            self.sessions.end(_cookie_value(request))
            return None

        path_params = dict(request.path_params)
        region = path_params.pop("region", "")
        return Visit(
            api=_outside_the_report(self._api),
            session=session,
            caller=caller,
            client=client_of(request),
            homes=self._homes,
            path_params=path_params,
            query=dict(request.query_params),
            form=fields,
            region=region if is_region(region) else self._first_region(),
        )

    def _first_region(self) -> str:
        return first_place(self._records).region

    def _log_in(self, request: Request, fields: Fields) -> Response:
        code = request.query_params.get("code")
        way_back = page_or_start(request.query_params.get("next", ""))
        if request.method == "POST":
            key = self._verified_key(fields)
            message = "The access key or its secret is wrong."
        elif request.method == "GET" and code:  # link previews send HEAD, and must not use up the link
            key = redeem(self._records, code)
            message = "This link was used, or is older than ten minutes. `hsmbridge aws console` prints a new one."
        else:
            key = None
            message = ""

        if key is not None:
            self.sessions.end(_cookie_value(request))
            response = redirect(way_back)
            _set_cookie(response, _cookie_name(request), self.sessions.begin(key))
            return response

        if request.method == "GET" and self._visit(request, fields):
            return redirect(way_back)

        status = 403 if message else 200
        typed_key = fields.get("key", [""])[0]
        return render("login.html", status, refusal=message, address=login_address(way_back), key=typed_key)

    def _verified_key(self, fields: Fields) -> str | None:
        """Return the access key of the login form; None if it or its secret is wrong."""
        key = fields.get("key", [""])[0].strip()
        secret = fields.get("secret", [""])[0].strip()

        expected = self._api.identities.secret(key)
        if expected is not None and hmac.compare_digest(expected.encode(), secret.encode()):
            return key
        return None

    def _log_out(self, request: Request, fields: Fields) -> Response:
        visit = self._visit(request, fields)
        if visit and _has_valid_token(visit):
            self.sessions.end(_cookie_value(request))

        # Without a login, that page asks for one.
        return redirect(page_or_start(request.query_params.get("next", "")))


def _outside_the_report(api: Api) -> Api:
    """Return the API for a person, who is no program.

    It counts nothing, and remembers neither rates nor awaited changes beyond one request. So a person neither causes a
    program's finding nor hides one.
    """
    return replace(api, findings=replace(api.findings, observations=NO_COUNTS))


def _choose_region(request: Request, _: Fields) -> Response:
    """Lead from the menu of regions to a list in the chosen one. A form without scripts cannot build a path."""
    region = request.query_params.get("region", "")
    section = request.query_params.get("section", "")
    return redirect(page_or_start(f"/{region}{section if section in _SECTIONS else '/'}"))


def cross_site_page(request: Request) -> Response:
    """Return the page for a link from another site. Browsers send the login cookie only with links from here."""
    url = request.url
    if not url.path.startswith(f"{PATH}/"):
        url = url.replace(path=f"{PATH}/", query="")
    return render("elsewhere.html", url=url)


def _cookie_name(request: Request) -> str:
    """Return the cookie's name. It has the port, because browsers share cookies among a host's ports."""
    return f"hsmbridge-{request.url.port or 80}"


def _set_cookie(response: Response, name: str, value: str) -> None:
    response.set_cookie(name, value, path=PATH, httponly=True, samesite="strict")


def _cookie_value(request: Request) -> str:
    return request.cookies.get(_cookie_name(request), "")


def _has_valid_token(visit: Visit) -> bool:
    """Return whether a form has this session's CSRF token."""
    return hmac.compare_digest(visit.session.token.encode(), visit.field("token").encode())


def _run_form(page: Page, visit: Visit, address: str) -> Outcome:
    try:
        done = _submitted_form(page, visit)(visit)
    except (AwsError, HsmError) as error:
        return for_display(error)

    if done.path:
        return Destination(f"/{visit.region}{done.path}", done.notice)
    return Destination(address, done.notice)


def _submitted_form(page: Page, visit: Visit) -> Form:
    if not _has_valid_token(visit):
        raise AwsError("AccessDeniedException", "The page is older than your login. Try again.", 403)

    found = page.forms.get(visit.field("do"))
    if found is None:
        raise AwsError("ValidationException", "There is no such form on this page.")
    return found


def _render_page(page: Page, visit: Visit, failure: AwsError | None, notice: str = "") -> Response:
    """Render a page with the error above it, or only the error if the page itself fails."""
    template = "refused.html"
    content: dict[str, Any] = {"strictness": visit.strictness()}
    try:
        if page.path in LIST_PATHS:
            # First, because a user who is denied this region needs the others most.
            content["other_regions"] = other_regions(visit)

        found = page.show(visit)
        if isinstance(found, Response):
            return found
        strictness = visit.strictness(visit.path_params.get("cluster"))
        content |= {**found, "section": _section_of(page), "strictness": strictness}
        content["origins"] = cluster_origins(visit.homes)
        template = page.template
        if error_of_part := found.get("failure"):
            failure = failure or for_display(error_of_part)
    except (AwsError, HsmError) as error:
        failure = failure or for_display(error)

    content |= {"visit": visit, "regions": sorted({*regions(), visit.region}), "notice": notice, "refusal": None}
    content["moved"] = visit.api.clock() - time.time() > _MOVED_CLOCK_SECONDS
    if failure is None:
        return render(template, **content)

    content["refusal"] = failure.message
    return render(template, failure.status, **content)


def _section_of(page: Page) -> str:
    """Return the path of the menu entry that a page belongs to."""
    return next((path for path in _SECTIONS if page.path.startswith(path)), "/")
