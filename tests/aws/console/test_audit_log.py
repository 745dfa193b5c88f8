"""The rows of the console's audit log say who did what to which key or user."""

import re

import pytest

from aws.console.visitor import Visitor, denied, text
from bridge.engine import HsmError, Role
from support.aws.customer import Customer, add_alice, session_in
from support.engine.samples import NO_PAD, new_aes
from support.users import PASSWORDS

_ROW = re.compile(r"</time>(.*?)<td data-label=\"HSM\">", re.DOTALL)
_FOLDED_TEXT_OR_TAG = re.compile(r"<pre.*?</pre>|<[^>]*>")


@pytest.fixture
def cluster(customer: Customer) -> str:
    """An active cluster with the crypto users alice and bob."""
    identifier = customer.active_cluster()
    add_alice(customer.home(identifier))
    with session_in(customer.home(identifier), "admin") as admin:
        admin.create_user(Role.CRYPTO_USER, "bob", PASSWORDS["bob"])
    return identifier


def rows(visitor: Visitor, cluster: str, search: str = "") -> list[str]:
    """Return what each row shows between its time and its HSM, newest first."""
    answer = visitor.get(f"/clusters/{cluster}/log", search=search)
    assert answer.status_code == 200
    return [" ".join(_FOLDED_TEXT_OR_TAG.sub(" ", row).split()) for row in _ROW.findall(answer.text)]


def test_rows_of_keys_name_the_user_and_the_keys(customer, visitor, cluster):
    with session_in(customer.home(cluster), "alice") as alice:
        stored = new_aes(alice, TOKEN=True)
        wrapping = new_aes(alice, WRAP=True)
        alice.share(stored, "bob")
        alice.wrap(wrapping, NO_PAD, stored)
        with session_in(customer.home(cluster), "bob") as bob, pytest.raises(HsmError):
            bob.destroy(stored)
        alice.destroy(wrapping)
        alice.destroy(stored)

    assert rows(visitor, cluster, "key") == [
        f"Delete key alice key {stored:#018x} SUCCESS",
        f"Delete session key alice key {wrapping:#018x} SUCCESS",
        f"Delete key bob key {stored:#018x} Refused CKR_ACTION_PROHIBITED",
        f"Wrap key alice key {stored:#018x} using key {wrapping:#018x} SUCCESS",
        f"Share or unshare key alice key {stored:#018x} user bob SUCCESS",
        f"Generate key alice key {wrapping:#018x} SUCCESS",
        f"Generate key alice key {stored:#018x} SUCCESS",
    ]


def test_rows_of_users_name_the_admin_and_the_user(customer, visitor, cluster):
    with session_in(customer.home(cluster), "admin") as admin:
        admin.delete_user(Role.CRYPTO_USER, "bob")

    assert rows(visitor, cluster, "bob") == ["Delete user admin user bob SUCCESS", "Create user admin user bob SUCCESS"]


def test_search_finds_what_a_row_shows_and_what_cloudwatch_has(customer, visitor, cluster):
    with session_in(customer.home(cluster), "alice") as alice:
        handle = new_aes(alice, TOKEN=True)
        alice.destroy(handle)

    for search in ("Delete alice", f"{handle:#018x} dElEtE", "CN_TOMBSTONE_OBJECT"):
        assert rows(visitor, cluster, search) == [f"Delete key alice key {handle:#018x} SUCCESS"]


def test_search_finds_exactly_the_rows_that_show_the_words(customer, visitor, cluster):
    with session_in(customer.home(cluster), "alice") as alice:
        alice.destroy(new_aes(alice, TOKEN=True))
        with pytest.raises(HsmError):
            alice.destroy(1)

    def whole_rows(search: str) -> list[str]:
        page = visitor.get(f"/clusters/{cluster}/log", search=search).text
        return [_FOLDED_TEXT_OR_TAG.sub(" ", row) for row in re.findall(r"<time>.*?</tr>", page, re.DOTALL)]

    every_row = whole_rows("")
    day, second, *_ = every_row[0].split()
    shown = ["delete", "Refused", "refused KEY", second[:5], day[4:], "utc", "hsm-", "user", "CKR_", "Log in"]
    for search in shown:
        expected = [row for row in every_row if all(word in row.lower() for word in search.lower().split())]
        assert expected, search
        assert whole_rows(search) == expected


def test_no_character_of_a_search_has_a_special_meaning(visitor, cluster):
    for search in ('"', "{", "[a", "?alice", "-alice", "%.*%", "\\", "*", "ü\x00", "x" * 2000, "Sequence"):
        assert rows(visitor, cluster, search) == [], search


def test_events_of_a_deleted_log_group_are_hidden(customer, visitor, cluster):
    customer.client("logs").delete_log_group(logGroupName=f"/aws/cloudhsm/{cluster}")

    assert rows(visitor, cluster) == []


def test_log_needs_the_permission_to_search_it(customer, cluster):
    answer = denied(customer, "logs:FilterLogEvents").get(f"/clusters/{cluster}/log")

    assert "not authorized to perform: logs:FilterLogEvents" in text(answer)
    assert "alice" not in answer.text
