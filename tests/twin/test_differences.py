"""A twin holds what real clusters hold, and says once what it cannot copy."""

import re

import pytest

from bridge.engine.model.profiles import HsmType, Mode
from bridge.twin.creation import create
from bridge.twin.plan import plan_of
from support.cli.command import answer, process
from twin.outputs import (
    AES,
    EC,
    ENVIRONMENT,
    FIPS_CLUSTER,
    QUICK,
    as_user,
    attributes_by_label,
    key,
    keys_of,
    page,
    plan_from,
    save_files,
    twin_from,
)

ED25519 = {"key-type": "ec", "curve": "ed25519"}
BOB = {"users": [{"username": "bob", "role": "crypto-user"}]}


def test_keys_may_have_the_same_label(tmp_path):
    home = twin_from(tmp_path, page(key("data", reference=1), key("data", reference=2)))

    assert [each["attributes"]["label"] for each in keys_of(home, "alice")] == ["data", "data"]
    assert as_user(home, "alice", "key delete --filter attr.label=data").exit_code == 1


@pytest.mark.parametrize(("bits", "exponent"), [(512, "0x010001"), (1024, "0x03"), (2040, "0x11"), (2048, "0x03")])
def test_an_rsa_key_may_be_one_that_can_only_be_imported(tmp_path, bits, exponent):
    kind = {"key-type": "rsa", "modulus-size-bits": bits, "public-exponent": exponent, "local": False}

    home = twin_from(tmp_path, page(key("old", kind)))

    attributes = attributes_by_label(home)["old"]
    assert attributes["modulus-size-bits"] == bits
    assert attributes["public-exponent"] == exponent
    options = "rsa-pkcs --hash-function sha256 --data aGVsbG8= --key-filter"
    signature = answer(as_user(home, "alice", f"crypto sign {options} attr.label=old"))["signature"]
    answer(as_user(home, "alice", f"crypto verify {options} attr.label=old:Public --signature {signature}"))


def test_a_secret_may_be_longer_than_the_hsm_generates(tmp_path):
    home = twin_from(tmp_path, page(key("mac", key_type="generic-secret", key_length_bytes=1024, local=False)))

    assert attributes_by_label(home)["mac"]["key-length-bytes"] == 1024


@pytest.mark.parametrize(
    "kind", ["rsa --modulus-size-bits 2048 --public-exponent 65537", "ec --curve secp384r1", "ec --curve ed25519"]
)
def test_a_public_key_without_its_private_half_keeps_its_value(tmp_path, kind):
    create(tmp_path / "original", plan_of(), **QUICK)
    command = f"key generate-asymmetric-pair {kind} --public-label partner --private-label theirs"
    public = answer(as_user(tmp_path / "original", "alice", command))["public_key"]

    home = twin_from(tmp_path, page(public))

    assert attributes_by_label(home)["partner"] == public["attributes"]


def test_an_inconsistent_flag_allows_less(tmp_path):
    flags = dict.fromkeys(("encrypt", "extractable", "wrap-with-trusted", "token"), "inconsistent")

    attributes = attributes_by_label(twin_from(tmp_path, page(key("data", AES | flags))))["data"]

    assert {name: attributes[name] for name in flags} == {
        "encrypt": False,
        "extractable": False,
        "wrap-with-trusted": True,
        "token": True,
    }


def with_info(**info):
    return page(key("a") | {"key-info": {name.replace("_", "-"): value for name, value in info.items()}})


@pytest.mark.parametrize(
    ("contents", "keys", "note"),
    [
        ([page(key("a", token=False))], 0, "session keys are left out: 'a'"),
        ([page(key("a", extractable=True, never_extractable=True))], 1, "never-extractable cannot be true: 'a'"),
        ([page(key("a", sign="inconsistent"))], 1, "sign is false where it is inconsistent between the HSMs: 'a'"),
        ([page(key("a", sign="yes"))], 1, "sign is false where it is 'yes', which hsmbridge does not know: 'a'"),
        ([page(key("a", id="inconsistent"))], 1, "id is left out where it is inconsistent"),
        ([page(key("a", wrap_template="inconsistent"))], 1, "wrap-template is left out where it is inconsistent"),
        ([page(key("a", wrap_template={"expires": 1}))], 1, "templates are without attributes that .*: 'expires'"),
        ([page(key("a", expires=1), key("b", expires=2))], 2, "does not know are left out: 'expires'"),
        ([page(key("a") | {"region": "x"})], 1, "does not know are left out: 'region'"),
        ([page(key("a"), checksum="x")], 1, "does not know are left out: 'checksum'"),
        ([with_info(created="x")], 1, "does not know are left out: 'created'"),
        ([with_info(cluster_coverage="inconsistent")], 1, "keys that only some HSMs have"),
        ([with_info(key_owners=[{"username": "x"}, {"username": "y"}])], 1, "several owners belong to the first"),
        ([with_info(key_quorum_values={"use-key-quorum-value": "inconsistent"})], 1, "keys need no approvals"),
        ([page(key("a", key_type="slh-dsa"), key("b"))], 1, "left out because their key-type is 'slh-dsa'"),
        ([page(key("a", EC, curve="p-7"))], 0, "left out because their curve is 'p-7'"),
        ([page(key("a", key_length_bytes="many"))], 0, "left out because their key-length-bytes is 'many'"),
        ([page(key("a", key_length_bytes=256))], 0, "left out because AES keys have 128, 192 or 256 bits"),
        ([page(key("a", key_type="generic-secret", key_length_bytes=10**12))], 0, "a generic secret has 1 to"),
        ([page(key("a", {"key-type": "rsa", "modulus-size-bits": 10**6}))], 0, "an RSA key has 512 to 4096 bits"),
        ([page(key("a", AES | {"class": "public-key"}))], 0, "has their class"),
        ([page(key("a" * 128))], 0, "at most 127 characters"),
        ([FIPS_CLUSTER, page(key("a", ED25519))], 0, "hsm2m.medium in FIPS mode has no such Ed25519 keys"),
        ([page(key("a", reference=1)), page(key("b", reference=1))], 1, "changed between two lists"),
        ([page(key("a", reference=1)), page(key("b", EC, reference=1))], 3, "may be of several clusters"),
        ([BOB, page(key("a", owner="eve"))], 1, "although the list of users lacks them: 'eve'"),
        ([{"users": [{"username": "bob", "role": "inconsistent"}]}], 0, "are crypto users: 'bob'"),
        ([{"users": [{"username": "bob", "role": "auditor"}]}], 0, "does not know the role 'auditor': 'bob'"),
        ([{"users": [{"username": "bob", "role": "admin"}]}], 0, "the first admin exists"),
        (
            [{"users": [{"username": "bob", "role": "crypto-user", "locked": "inconsistent"}]}],
            0,
            "users are not locked: 'bob'",
        ),
        (
            [{"users": [{"username": "bob", "role": "crypto-user", "cluster-coverage": "inconsistent"}]}],
            0,
            "only some HSMs have are on all",
        ),
        (
            [{"users": [{"username": "bob", "role": "crypto-user", "password-age": 3}]}],
            0,
            "does not know are left out: 'password-age'",
        ),
        ([{"Clusters": [FIPS_CLUSTER | {"FieldOfNextYear": 1}]}], 0, "are left out: 'FieldOfNextYear'"),
    ],
)
def test_a_difference_is_said_once(tmp_path, contents, keys, note):
    plan = plan_from(tmp_path, *contents)

    assert len(plan.keys) == keys
    assert len(plan.notes) == 1
    assert re.search(note, plan.notes[0])


def test_a_note_names_five_and_counts_the_rest(tmp_path):
    plan = plan_from(tmp_path, page(*(key(str(number), token=False) for number in range(1200))))

    assert plan.notes == ("In the twin, session keys are left out: '0', '1', '2', '3', '4' and 1,195 more.",)


def test_init_prints_the_differences_to_standard_error(tmp_path):
    signs = [{"strategy": "token-sign", "status": "enabled"}]
    users = [
        {"username": "admin", "role": "unactivated-admin", "locked": "false"},
        {"username": "app_user", "role": "internal(APPLIANCE_USER)"},
        {"username": "Dan", "role": "crypto-user", "locked": "true", "mfa": signs, "quorum": signs},
    ]
    files = save_files(tmp_path, {"users": users}, page(key("data")))

    made = process(tmp_path / "home", ENVIRONMENT, "init", "--twin", files[0], "--twin", files[1])

    assert made.stderr.splitlines() == [
        "In the twin, the admin is activated: 'admin'.",
        "In the twin, users are not locked: 'Dan'.",
        "In the twin, users log in without MFA: 'Dan'.",
        "In the twin, users have yet to register their keys for quorum: 'Dan'.",
    ]
    assert len(keys_of(tmp_path / "home", "dan")) == 1


@pytest.mark.parametrize(
    ("cluster", "keys", "option", "mode", "note"),
    [
        ({"HsmType": "hsm2m.medium"}, [], None, Mode.FIPS, "the mode is FIPS, the stricter one. .*older AWS CLIs"),
        ({"HsmType": "hsm2m.medium", "Mode": "inconsistent"}, [], None, Mode.FIPS, "does not know.*stricter one"),
        ({"HsmType": "hsm2m.medium"}, [key("ed", ED25519)], None, Mode.NON_FIPS, "FIPS has no key like 'ed"),
        ({"HsmType": "hsm2m.medium"}, [], "NON_FIPS", Mode.NON_FIPS, "^$"),
        ({"HsmType": "hsm1.medium"}, [], None, Mode.FIPS, "^$"),
        ({"HsmType": "hsm2m.medium", "ClusterMode": "NON_FIPS"}, [], None, Mode.NON_FIPS, "^$"),
    ],
)
def test_the_laxer_mode_is_never_chosen_quietly(tmp_path, cluster, keys, option, mode, note):
    plan = plan_from(tmp_path, {"Clusters": [cluster]}, page(*keys), mode=option)

    assert plan.mode is mode
    assert plan.production.mode is mode
    assert re.search(note, " ".join(plan.notes))


def test_an_unknown_type_is_replaced_by_the_newest(tmp_path):
    plan = plan_from(tmp_path, FIPS_CLUSTER | {"HsmType": "hsm3.large"})

    assert plan.hsm_type is HsmType.HSM2M_MEDIUM
    assert "does not know this one: 'hsm3.large'" in plan.notes[0]


def test_the_password_of_a_cluster_that_is_not_activated_is_not_printed(tmp_path):
    plan = plan_from(tmp_path, FIPS_CLUSTER | {"PreCoPassword": "very-secret"})

    assert plan.notes == ()
