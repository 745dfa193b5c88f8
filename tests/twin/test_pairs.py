"""The halves of a pair get one value, also if jq has taken the long values out of their list."""

import pytest

from twin.outputs import EC, PUBLIC_EC, attributes_by_label, key, page, plan_from, twin_from

PRIVATE_EC = EC | {"class": "private-key"}
WHY = "because the lists lack their 'modulus', 'ec-point' and 'check-value'"


@pytest.mark.parametrize(
    ("private", "public", "more"),
    [
        ("signer", "signer:Public", {}),
        ("tls-priv", "tls-pub", {}),
        ("ec_private_key", "ec_public_key", {}),
        ("signer", "verifier", {"id": "0x01"}),
    ],
)
def test_halves_without_values_are_joined_with_a_note(tmp_path, private, public, more):
    keys = page(key("other", PRIVATE_EC), key(public, PUBLIC_EC, **more), key(private, PRIVATE_EC, **more))

    made = attributes_by_label(twin_from(tmp_path, keys))

    assert made[public]["ec-point"] == made[private]["ec-point"]
    assert made[public]["ec-point"] != made["other"]["ec-point"]
    assert plan_from(tmp_path, keys).notes == (
        f"In the twin, keys form pairs by their IDs or labels, {WHY}: {private!r}.",
    )


def test_check_value_joins_halves_if_one_point_is_inconsistent(tmp_path):
    private = key("a", PRIVATE_EC, ec_point="inconsistent", check_value="0x010203")
    public = key("b", PUBLIC_EC, ec_point="0x0401", check_value="0x010203")

    plan = plan_from(tmp_path, page(private, public))

    assert plan.keys[0].pair == plan.keys[1].pair
    assert plan.notes == ()


def test_two_pairs_with_one_label_stay_two(tmp_path):
    pair = [key("signer", PUBLIC_EC), key("signer", PRIVATE_EC)]

    pairs = [each.pair for each in plan_from(tmp_path, page(*pair, *pair)).keys]

    assert pairs[0] == pairs[1]
    assert pairs[2] == pairs[3]
    assert pairs[0] != pairs[2]


@pytest.mark.parametrize(
    ("of_private", "of_public"),
    [
        ({"check_value": "0x010203"}, {"check_value": "0x040506"}),
        ({"check_value": "0x010203", "ec_point": "0x0401"}, {"check_value": "0x010203", "ec_point": "0x0402"}),
        ({}, {"curve": "secp384r1"}),
    ],
)
def test_label_does_not_join_halves_that_differ(tmp_path, of_private, of_public):
    plan = plan_from(tmp_path, page(key("a", PRIVATE_EC, **of_private), key("a", PUBLIC_EC, **of_public)))

    assert plan.keys[0].pair != plan.keys[1].pair
    assert plan.notes == ()


def test_halves_that_nothing_joins_are_named(tmp_path):
    plan = plan_from(tmp_path, page(key("signer", PRIVATE_EC), key("verifier", PUBLIC_EC)))

    assert plan.keys[0].pair != plan.keys[1].pair
    assert plan.notes == (f"In the twin, keys form no pair, {WHY}: 'signer', 'verifier'.",)


@pytest.mark.parametrize(("other", "more"), [("old", {"id": "0x01"}), ("private-api", {})])
def test_equal_label_counts_more_than_an_equal_id_or_a_similar_label(tmp_path, other, more):
    halves = [(other, PRIVATE_EC), ("public-api", PRIVATE_EC), ("public-api", PUBLIC_EC)]

    alone, private, public = plan_from(tmp_path, page(*(key(*half, **more) for half in halves))).keys

    assert public.pair == private.pair
    assert public.pair != alone.pair
