"""Outputs from which jq has taken fields are completed with a note. Beside the whole output they add nothing."""

import json

import pytest

from bridge.engine import Role
from bridge.engine.model.users import Actor
from bridge.twin.plan import plan_of
from twin.outputs import FIPS_CLUSTER, PUBLIC_EC, key, page, plan_from

USERS = [
    {"username": "admin", "role": "admin"},
    {"username": "app_user", "role": "internal(APPLIANCE_USER)"},
    {"username": "carol", "role": "admin"},
]
WHOLE_KEY = key("data", owner="bob", reference=1, extractable=False, check_value="0x010203")


def only(entry: dict, *names: str) -> dict:
    return {name: entry[name] for name in names}


@pytest.mark.parametrize("order", [1, -1])
@pytest.mark.parametrize(
    ("whole", "part"),
    [
        (FIPS_CLUSTER, only(FIPS_CLUSTER, "ClusterId", "HsmType", "Mode")),
        (FIPS_CLUSTER, only(FIPS_CLUSTER, "HsmType")),
        (page(WHOLE_KEY), page(key("data", reference=1))),
        (page(WHOLE_KEY), page(only(WHOLE_KEY, "attributes"))),
        (USERS, [only(user, "username") for user in USERS]),
    ],
)
def test_part_beside_the_whole_adds_nothing(tmp_path, whole, part, order):
    clean = plan_from(tmp_path, whole)

    both = plan_from(tmp_path, *[whole, part][::order])

    assert both.production == clean.production
    assert both.users == clean.users
    assert [each.key for each in both.keys] == [each.key for each in clean.keys]
    assert both.notes == clean.notes


def test_key_without_a_reference_in_the_lists_of_two_users_is_one(tmp_path):
    public = key("public", PUBLIC_EC, "bob", check_value="0x0a0b0c")

    plan = plan_from(tmp_path, page(public, key("a", owner="bob")), page(public, key("b", owner="eve")))

    assert [each.key.label for each in plan.keys] == ["public", "a", "b"]
    assert plan.notes == ()


def test_equal_keys_of_one_list_stay_apart(tmp_path):
    twice = page(key("same"), key("same"))

    plan = plan_from(tmp_path, twice, json.dumps(twice))

    assert len(plan.keys) == 2
    assert plan.notes == (
        "In the twin, equal keys of several lists are one key, because they have no 'key-reference': 'same'.",
    )


def test_users_without_a_role_are_named(tmp_path):
    plan = plan_from(tmp_path, [only(user, "username") for user in USERS])

    assert plan.users == (Actor(Role.ADMIN, "admin"), Actor(Role.CRYPTO_USER, "carol"))
    assert plan.notes == ("In the twin, users are crypto users if their entry has no 'role': 'carol'.",)


def test_inconsistent_shares_are_left_out(tmp_path):
    entry = key("data", owner="bob")
    entry["key-info"]["shared-users"] = "inconsistent"

    plan = plan_from(tmp_path, page(entry))

    assert plan.keys[0].key.owner == "bob"
    assert "keys whose 'shared-users' are inconsistent between the HSMs have none of them: 'data'" in plan.notes[0]


def test_label_that_a_terminal_has_wrapped_is_joined(tmp_path):
    text = json.dumps(page(key("wrapped here"), key("two\nlines")), indent=2).replace("wrapped h", "wrapped \r\nh")

    plan = plan_from(tmp_path, text)

    assert [each.key.label for each in plan.keys] == ["wrapped here", "two\nlines"]


@pytest.mark.parametrize("name", ["README-twin.txt", "NOTES.txt", "how.org"])
def test_notes_in_the_folder_are_not_read(tmp_path, name):
    (tmp_path / "cluster.json").write_text(json.dumps(FIPS_CLUSTER))
    (tmp_path / name).write_text("Mode: NON_FIPS\nusers: alice\n")
    (tmp_path / "todo.txt").write_text("Error messages go to the operators.\n")

    plan = plan_of([tmp_path])

    assert plan.notes == (f"In the twin, files and folders that are no outputs are left out: {name!r}, 'todo.txt'.",)


def test_owner_who_differs_between_two_lists_is_noted(tmp_path):
    lists = [page(key("data", owner=owner, reference=1)) for owner in ("bob", "eve")]

    plan = plan_from(tmp_path, *lists)

    assert [each.key.owner for each in plan.keys] == ["eve"]
    assert plan.notes == (
        "In the twin, keys that have changed between two lists are as in the last one: '0x0000000000000001'.",
    )


@pytest.mark.parametrize("order", [1, -1])
def test_parts_of_one_cluster_complete_each_other(tmp_path, order):
    clean = plan_from(tmp_path, FIPS_CLUSTER)
    parts = [only(FIPS_CLUSTER, "ClusterId", "HsmType"), only(FIPS_CLUSTER, "Mode", "Hsms")]

    plan = plan_from(tmp_path, *parts[::order])

    assert plan.production == clean.production
    assert plan.notes == ()


def test_keys_in_the_entry_of_a_user_are_that_user_s_unless_they_name_an_owner(tmp_path):
    of_bob = {"username": "bob", "keys": [key("a")["attributes"]]}
    of_eve = {"username": "eve", "keys": [key("b"), key("shared", owner="bob")]}

    plan = plan_from(tmp_path, [of_bob, of_eve])

    assert {each.key.label: each.key.owner for each in plan.keys} == {"a": "bob", "b": "eve", "shared": "bob"}


def test_key_in_the_entries_of_two_users_is_one(tmp_path):
    public = key("public", PUBLIC_EC, check_value="0x0a0b0c")
    users = [{"username": name, "role": "crypto-user", "keys": [public]} for name in ("bob", "eve")]

    plan = plan_from(tmp_path, users)

    assert [each.key.owner for each in plan.keys] == ["bob"]
    assert "belong to the first user under whom they stand: 'bob'" in plan.notes[0]
