"""A console user with an HTTP client in place of a browser."""

import re
from collections.abc import Iterator, Mapping
from html import unescape
from secrets import token_urlsafe
from typing import Any

from httpx2 import Response
from starlette.applications import Starlette
from starlette.testclient import TestClient

from bridge.aws.console.one_time_links import PATH
from bridge.aws.console.routes import Console
from support.aws.account import REGION, Account

URL = "http://127.0.0.1:4566"

_TOKEN = re.compile(r'name="token" value="([^"]+)"')
_TAG = re.compile(r"<[^>]*>")


class Visitor:
    """A client of an account's console."""

    def __init__(self, account: Account) -> None:
        self.console = Console(account.api, account.users)
        self.http = TestClient(Starlette(routes=self.console.routes()), base_url=URL)

    def log_in(self, key: str, secret: str | None) -> None:
        """Log in with an access key."""
        answer = self.http.post(f"{PATH}/login", data={"key": key, "secret": secret}, follow_redirects=False)
        assert answer.headers["location"] == f"{PATH}/"

    def get(self, path: str, region: str = REGION, **query: str) -> Response:
        """Return a page."""
        return self.http.get(f"{PATH}/{region}{path}", params=query or None)

    def post(self, path: str, fields: Mapping[str, Any], files: Any = None, region: str = REGION) -> Response:
        """Send exactly these fields to a page."""
        return self.http.post(f"{PATH}/{region}{path}", data=fields, files=files)

    def token(self, path: str) -> str:
        """Return the token of a page's forms."""
        found = _TOKEN.search(self.get(path).text)
        assert found
        return found[1]

    def new_form(self, path: str, do: str) -> dict[str, str]:
        """Return the hidden fields of a form that was never sent, even if the page does not offer it."""
        return {"token": self.token(path), "do": do, "form": token_urlsafe()}

    def read(self, path: str, region: str = REGION) -> str:
        """Return the text of a page, as people read it."""
        answer = self.get(path, region)
        assert answer.status_code == 200, text(answer)
        return text(answer)

    def pages(self, path: str) -> Iterator[str]:
        """Yield a page and all that follow it."""
        address = f"{PATH}/{REGION}{path}"
        while address:
            page = self.http.get(address)
            yield page.text
            following = re.search(r'href="([^"]+)" rel="next"', page.text)
            address = str(page.url.join(unescape(following[1]))) if following else ""

    def submit(self, path: str, do: str, files: Any = None, region: str = REGION, **fields: Any) -> Response:
        """Submit a form on a page, and return the resulting page."""
        content = self.new_form(path, do) | {name.replace("_", "-"): fields[name] for name in fields}
        return self.post(path, content, files, region)


def logged_in(account: Account, /, **options: Any) -> Visitor:
    """Return a new user, logged in to the console; by default an administrator."""
    browser = Visitor(account)
    key = account.identities.add_user("grace", **options)
    browser.log_in(key, account.identities.secret(key))
    return browser


def denied(account: Account, *actions: str, **elements: Any) -> Visitor:
    """Return a user who may do everything but these actions. ``elements`` are added to the denying statement."""
    allow = {"Effect": "Allow", "Action": "*", "Resource": "*"}
    deny = {"Effect": "Deny", "Action": list(actions), "Resource": "*", **elements}
    return logged_in(account, policy={"Version": "2012-10-17", "Statement": [allow, deny]})


def refusal_in(answer: Response) -> str:
    """Return a page's error message as commands print it, with code in backticks; empty if there is none."""
    message = answer.text.partition('role="alert">')[2].partition("</p>")[0]
    return unescape(re.sub("</?code>", "`", message))


def text(answer: Response) -> str:
    """Return a page's visible text."""
    body = answer.text.partition("<main")[2]
    return re.sub(r"\s+", " ", unescape(_TAG.sub(" ", body)))
