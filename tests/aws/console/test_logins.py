"""Logins to the console, and its defenses against other origins."""

import time

import pytest

from aws.console.visitor import URL, Visitor, text
from bridge.aws.console import one_time_links
from bridge.aws.console.one_time_links import new_link
from bridge.aws.console.sessions import Login, LoginKey, Sessions
from bridge.aws.http.app import MAX_BODY_BYTES
from bridge.aws.iam.credentials_file import FIRST_USER
from bridge.cluster import Cluster
from bridge.engine import HsmError, Role
from support.aws.account import REGION
from support.aws.customer import Customer, session_in
from support.users import log_in


@pytest.fixture
def visitor(customer: Customer) -> Visitor:
    """A browser that is not logged in; there is an administrator."""
    customer.identities.add_user(FIRST_USER)
    return Visitor(customer)


def test_link_opens_the_console_once(customer, visitor):
    link = new_link(customer.users, URL)
    assert visitor.http.head(link).status_code == 200  # a link preview does not use the link up
    assert "Clusters" in text(visitor.http.get(link))
    assert "Clusters" in text(visitor.http.get(link))  # the browser is logged in
    again = Visitor(customer).http.get(link)
    assert again.status_code == 403
    assert "This link was used" in text(again)


def test_expired_link_is_refused(customer, visitor, monkeypatch):
    link = new_link(customer.users, URL)
    now = time.time()
    monkeypatch.setattr(one_time_links.time, "time", lambda: now + 601)
    assert visitor.http.get(link).status_code == 403


def test_pages_redirect_to_the_login(customer, visitor):
    for path in ("/", "/console", "/console/eu-west-3/create", "/console/no/such/page"):
        assert "Secret access key" in text(visitor.http.get(path))
    cluster = customer.new_cluster()
    assert "Secret access key" in text(visitor.post(f"/clusters/{cluster}", {"do": "delete"}))
    assert customer.described(cluster)["State"] == "UNINITIALIZED"


@pytest.mark.parametrize("secret", ["", "wrong", "ü"])
def test_wrong_secret_is_refused(customer, visitor, secret):
    key = customer.identities.add_user("grace")
    answer = visitor.http.post("/console/login", data={"key": key, "secret": secret})
    assert answer.status_code == 403
    assert "secret is wrong" in text(answer)


def test_login_ends_with_logout_and_with_its_access_key(customer, visitor):
    key = customer.identities.add_user("grace")
    visitor.log_in(key, customer.identities.secret(key))
    cookie = "; ".join(f"{name}={value}" for name, value in visitor.http.cookies.items())
    visitor.http.post("/console/logout", data={"token": visitor.token("/")})
    visitor.http.cookies.clear()
    assert "Secret access key" in text(visitor.http.get("/console/", headers={"Cookie": cookie}))
    for _ in range(2):
        visitor.log_in(key, customer.identities.secret(key))
    logins = visitor.console.sessions._sessions
    assert len(logins) == 1
    customer.identities.revoke_key(key)
    assert "Secret access key" in visitor.read("/")
    assert not logins


def test_form_without_the_sessions_token_does_nothing(customer, visitor):
    visitor.http.get(new_link(customer.users, URL))
    cluster = customer.new_cluster()
    for token in ("", "x", "ü"):
        answer = visitor.post(f"/clusters/{cluster}", {"do": "delete", "token": token})
        assert answer.status_code == 403
        visitor.http.post("/console/logout", data={"token": token})
    assert customer.described(cluster)["State"] == "UNINITIALIZED"
    assert "Clusters" in visitor.read("/")


def test_cookie_and_headers_keep_other_origins_out(customer, visitor):
    answer = visitor.http.get(new_link(customer.users, URL), follow_redirects=False)
    cookie = answer.headers["set-cookie"]
    assert cookie.startswith("hsmbridge-4566=")
    assert {"HttpOnly", "SameSite=strict", "Path=/console"} < set(cookie.split("; "))
    headers = visitor.get("/").headers
    assert headers["content-security-policy"].startswith("default-src 'none'; ")
    assert "unsafe" not in headers["content-security-policy"]
    assert headers["cache-control"] == "no-store"
    assert headers["x-content-type-options"] == "nosniff"


def test_idle_login_expires_and_a_cluster_login_sooner(home):
    now = [0.0]
    sessions = Sessions(lambda: now[0])
    cookie = sessions.begin("AKIA")
    found = sessions.find(cookie)
    opened = Cluster(home)
    assert found is not None
    found.logins[LoginKey(REGION, "cluster-aaaaaaaaaaa")] = Login(opened, log_in(opened, "alice"))
    with session_in(home, "admin") as admin:
        with pytest.raises(HsmError, match="logged in"):
            admin.change_password(Role.CRYPTO_USER, "alice", b"new-password")
        now[0] = 15 * 60 + 1
        sessions.run_due_tasks()
        admin.change_password(Role.CRYPTO_USER, "alice", b"new-password")
    now[0] = 12 * 3600
    assert sessions.find(cookie) is found
    now[0] *= 2.1
    assert sessions.find(cookie) is None


def test_oversized_upload_is_refused_with_a_page(visitor):
    answer = visitor.post("/create", {}, files={"signed": "x" * MAX_BODY_BYTES})
    assert answer.status_code == 413
    assert "at most" in text(answer)


@pytest.mark.parametrize("body", [b"\xff=1", b"&".join([b"a=1"] * 300)])
def test_malformed_form_is_refused(visitor, body):
    headers = {"content-type": "application/x-www-form-urlencoded"}
    answer = visitor.http.post("/console/login", content=body, headers=headers)
    assert answer.status_code == 400
    assert "cannot be read" in text(answer)
