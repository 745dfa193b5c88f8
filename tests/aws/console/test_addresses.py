"""The region is part of each address of the console, and a login leads back to the requested page."""

import re
from html import unescape

import pytest

from aws.console.visitor import Visitor, text
from aws.kms.calls import new_key, state
from support.aws.account import REGION

OTHER = "eu-west-3"


def test_form_acts_in_the_region_of_its_page(customer, visitor):
    client = customer.client("kms")
    key = new_key(client, MultiRegion=True)
    client.replicate_key(KeyId=key, ReplicaRegion=OTHER)
    visitor.http.get("/console/region", params={"region": OTHER})

    answer = visitor.submit(f"/kms/{key}", "disable")

    assert answer.url.path == f"/console/{REGION}/kms/{key}"
    assert state(client, key) == "Disabled"
    assert state(customer.client("kms", OTHER), key) == "Enabled"


def test_every_link_stays_in_the_region(customer, visitor):
    customer.active_cluster()
    new_key(customer.client("kms"))

    seen = set()
    waiting = {f"/console/{REGION}/"}
    while waiting:
        address = waiting.pop()
        seen.add(address)
        answer = visitor.http.get(address)
        assert answer.status_code == 200, address
        waiting |= set(re.findall(r'<a [^>]*href="(/[^"#]*)', answer.text)) - seen

    assert len(seen) > 12
    assert [address for address in seen if not address.startswith(f"/console/{REGION}/")] == []


@pytest.mark.parametrize(
    ("region", "section", "path"),
    [(OTHER, "/kms", f"/{OTHER}/kms"), (OTHER, "/../login", f"/{OTHER}/"), ("/example.com", "/kms", "/")],
)
def test_menu_of_regions_leads_to_the_same_list(visitor, region, section, path):
    answer = visitor.http.get("/console/region", params={"region": region, "section": section}, follow_redirects=False)

    assert answer.headers["location"] == f"/console{path}"


def test_address_without_a_region_is_no_page(customer, visitor):
    answer = visitor.submit("/kms/create", "create", region="nowhere", kind="ENCRYPT_DECRYPT SYMMETRIC_DEFAULT")

    assert answer.status_code == 404
    assert "There is no such page" in text(answer)
    assert "CreateKey" not in [operation for operation, *_ in customer.trail]


def test_notice_waits_for_its_own_page(customer, visitor):
    page = f"/kms/{new_key(customer.client('kms'))}"
    fields = {"token": visitor.token(page), "do": "disable"}
    visitor.http.post(f"/console/{REGION}{page}", data=fields, follow_redirects=False)

    assert "No program can use the key" not in visitor.read("/")
    assert "No program can use the key" in visitor.read(page)
    assert "No program can use the key" not in visitor.read(page)


def test_login_leads_back_to_the_requested_page_even_after_a_wrong_secret(customer):
    key = customer.identities.add_user("grace")
    visitor = Visitor(customer)
    wanted = f"/console/{OTHER}/backups?cluster=cluster-aaaaaaaaaaa&a=%26"

    answer = visitor.http.get(wanted)
    for secret in ("wrong", customer.identities.secret(key)):
        (action,) = re.findall(r'action="([^"]+)"', answer.text)
        answer = visitor.http.post(unescape(action), data={"key": key, "secret": secret})

    assert answer.url.raw_path.decode() == wanted


@pytest.mark.parametrize("route", ["login", "logout"])
@pytest.mark.parametrize(
    "address",
    [
        "https://example.com/",
        "//example.com/",
        "@example.com",
        "/login?code=x",
        f"/{OTHER}/../..//example.com",
        f"/{OTHER}/%2e%2E/login",
        f"/{OTHER}/\\example.com",
    ],
)
def test_way_back_leads_only_to_pages(visitor, route, address):
    answer = visitor.http.get(f"/console/{route}", params={"next": address}, follow_redirects=False)

    assert answer.headers["location"] == "/console/"
