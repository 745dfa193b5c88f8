"""Twins from the output of cloudhsm-cli and the AWS CLI, and from handwritten files."""

import json
import logging
import os
import signal
from collections import defaultdict
from contextlib import closing
from typing import Any

import pytest

from bridge.cluster import Cluster
from bridge.engine import HsmError, Role
from bridge.engine.model.profiles import HsmType, Mode
from bridge.twin import creation
from bridge.twin.creation import create
from bridge.twin.plan import plan_of
from support.cli.command import answer, process, run
from support.cli.pseudo_terminal import converse
from twin.outputs import (
    EC,
    ENVIRONMENT,
    FIPS_CLUSTER,
    PASSWORD,
    QUICK,
    as_user,
    key,
    keys_of,
    page,
    plan_from,
    save_files,
)


def without_values(keys: list[Any]) -> tuple[list[str], list[list[str]]]:
    """Return the keys without their values, and the groups of labels that share one value."""
    together = defaultdict(list)
    for each in keys:
        del each["key-reference"]
        attributes = each["attributes"]
        value = [attributes.pop(name, None) for name in ("check-value", "modulus", "ec-point")]
        if attributes["class"] != "secret-key":
            together[str(value)].append(attributes["label"])
        if (attributes["key-type"], attributes["class"]) == ("rsa", "private-key"):
            del attributes["key-length-bytes"]  # of PKCS#8, which depends on the primes
    return sorted(json.dumps(each, sort_keys=True) for each in keys), sorted(map(sorted, together.values()))


def test_a_twin_lists_as_its_original_but_for_the_values(tmp_path):
    original = tmp_path / "original"
    twin = tmp_path / "twin"
    folder = tmp_path / "lists"
    create(original, plan_of(), **QUICK)
    pair = "key generate-asymmetric-pair"
    for user, command in [
        ("alice", f"user create --username bob --role crypto-user --password {PASSWORD}"),
        ("alice", "user create --username carol --role admin --password admin-password"),
        ("alice", "key generate-symmetric aes --label same --key-length-bytes 16 --attributes id=0x0102 sign=false"),
        ("bob", "key generate-symmetric aes --label same --key-length-bytes 24 --attributes extractable=false"),
        (
            "bob",
            "key generate-symmetric aes --label kek --key-length-bytes 32 --attributes wrap=true unwrap=true "
            "unwrap-template=extractable=false,sign=true wrap-template=key-type=aes",
        ),
        ("bob", "key set-attribute --as-admin --filter attr.label=kek --name trusted --value true"),
        ("bob", "key generate-symmetric generic-secret --label mac --key-length-bytes 40 --share-crypto-users alice"),
        ("bob", "key set-attribute --filter attr.label=mac --name extractable --value false"),
        (
            "bob",
            f"{pair} rsa --public-label rsa --private-label rsa --modulus-size-bits 2048 --public-exponent 65537 "
            "--share-crypto-users alice --manage-private-key-quorum-value 2 --use-private-key-quorum-value 2",
        ),
        ("bob", f"{pair} ec --public-label one --private-label two --curve secp384r1 --private-attributes sign=true"),
        ("bob", f"{pair} ec --public-label gone --private-label lone --curve secp384r1"),
        ("bob", f"key generate-file --encoding pem --path {tmp_path}/public.pem --filter attr.label=gone"),
        ("bob", "key delete --filter attr.label=gone"),
        ("alice", f"key import pem --path {tmp_path}/public.pem --label imported --key-type-class ec-public"),
        ("alice", f"{pair} ec --public-label ed-public --private-label ed --curve ed25519"),
        ("alice", f"{pair} ml-dsa --public-label ml-lone --private-label ml --mldsa-algorithm ML-DSA-44"),
        ("alice", "key delete --filter attr.label=ml"),
    ]:
        answer(as_user(original, user, command))
    folder.mkdir()
    (folder / "users").write_text(as_user(original, "alice", "user list").stdout)
    (folder / "alice.json").write_text(as_user(original, "alice", "key list --verbose --max-items 99").stdout)
    first = as_user(original, "bob", "key list --verbose --max-items 6")
    last = as_user(original, "bob", f"key list --verbose --starting-token {answer(first)['next_token']}")
    (folder / "bob.json").write_text(last.stdout + first.stdout)

    made = run(twin, ENVIRONMENT, "init", "--twin", folder, "--hsms", "2")
    assert made.exit_code == 0
    assert made.stderr == ""
    assert "Created 2 HSMs" in made.stdout
    assert "the crypto user 'bob'" in made.stdout
    assert "twin with 13 new keys" in made.stdout
    for user in ("alice", "bob"):
        before = keys_of(original, user)
        after = keys_of(twin, user)
        checks = [{each["attributes"]["check-value"] for each in keys} for keys in (before, after)]
        assert checks[0] & checks[1] == {"0x"}
        assert without_values(after) == without_values(before)
    users = [answer(as_user(home, "bob", "user list"))["users"] for home in (original, twin)]
    assert sorted(users[0], key=str) == sorted(users[1], key=str)
    sign = "ecdsa --hash-function sha256 --data aGVsbG8= --key-filter"
    signature = answer(as_user(twin, "bob", f"crypto sign {sign} attr.label=two"))["signature"]
    answer(as_user(twin, "bob", "key set-attribute --filter attr.label=one --name verify --value true"))
    answer(as_user(twin, "alice", f"crypto verify {sign} attr.label=one --signature {signature}"))
    with closing(Cluster(twin)) as cluster:
        cluster.open_session().login(Role.ADMIN, "carol", b"admin-password")


def test_missing_attributes_get_defaults(tmp_path):
    keys = [
        key("data", key_length_bytes=32.0, sign="true"),
        key("signer", EC, derive=True),
        key("old", {"key-type": "des3"}, local=False),
    ]
    keys += [key("ed", {"key-type": "ec", "curve": "ed25519", "class": name}) for name in ("public-key", "private-key")]
    plan = plan_of(save_files(tmp_path, {"matched_keys": keys}))
    assert plan.user is None
    assert len(plan.notes) == 1
    assert "keys form pairs by their IDs or labels" in plan.notes[0]
    create(tmp_path / "home", plan, **QUICK)
    found = keys_of(tmp_path / "home", "alice")
    named = {each["attributes"]["label"]: each["attributes"] for each in found}
    for name in ("token", "encrypt", "decrypt", "local", "extractable"):
        assert named["data"][name] is True, name
    assert named["signer"]["sign"] is True
    assert named["signer"]["derive"] is True
    assert named["signer:Public"]["verify"] is True
    assert named["old"]["local"] is False
    assert named["old"]["always-sensitive"] is False
    assert without_values(found)[1] == [["ed", "ed"], ["signer", "signer:Public"]]


def test_file_sets_type_mode_and_size_and_options_override_it(tmp_path):
    hsms = [{"State": "ACTIVE"}, {"State": "DEGRADED"}, {}, {"State": "DELETE_IN_PROGRESS"}]
    cluster = {"HsmType": "hsm2m.medium", "Mode": "FIPS", "Hsms": hsms, "Certificates": {}}
    files = save_files(tmp_path, {"Clusters": [{"State": "DELETED"}, cluster]})
    plan = plan_of(files)
    other = plan_of(files, hsm_type="hsm1.medium", hsms=1)
    assert plan.hsm_type == HsmType.HSM2M_MEDIUM
    assert plan.mode == Mode.FIPS
    assert plan.hsms == 3
    assert other.hsm_type == HsmType.HSM1_MEDIUM
    assert other.mode == Mode.FIPS
    assert other.hsms == 1
    made = answer(run(tmp_path / "home", {}, "cluster", "create", "--unactivated", "--twin", files[0]))
    assert made["mode"] == "fips"
    assert len(made["hsms"]) == 3


def test_default_user_is_not_kmsuser(tmp_path):
    keys = page(key("", owner="kmsuser"), key("", owner="kmsuser"), key("a", owner="app"))
    assert plan_of(save_files(tmp_path, keys)).user == "app"


def test_unactivated_twin_cannot_have_users(tmp_path):
    refused = run(
        tmp_path / "home",
        {},
        "init",
        "--unactivated",
        "--twin",
        *save_files(tmp_path, {"users": [{"username": "bob"}]}),
    )
    assert refused.exit_code == 2
    assert "no users and keys" in refused.stderr


def press_ctrl_c(_what: str, done: int, _total: int) -> None:
    if done == 2:
        signal.default_int_handler(signal.SIGINT, None)


@pytest.mark.parametrize(
    ("contents", "progress", "error"),
    [
        (page(key("a"), key("b"), key("c")), press_ctrl_c, KeyboardInterrupt),
        ({"users": [{"username": f"user{number}"} for number in range(248)]}, None, HsmError),
    ],
)
def test_unfinished_twin_leaves_no_files(tmp_path, contents, progress, error):
    plan = plan_of(save_files(tmp_path, contents), hsm_type="hsm1.medium", hsms=2)
    with pytest.raises(error):
        create(tmp_path / "home", plan, progress=progress, **QUICK)
    assert os.listdir(tmp_path) == ["0.json"]


def test_init_prints_what_it_has_understood(tmp_path):
    users = {"users": [{"username": "carol", "role": "admin"}, {"username": "admin", "role": "admin"}]}
    users["users"] += [{"username": name, "role": "crypto-user"} for name in ("app", "batch")]
    keys = page(key("a", owner="batch"), key("b", EC, owner="batch"), key("c"))
    save_files(tmp_path, {"Clusters": [FIPS_CLUSTER]}, users, keys)

    made = run(tmp_path / "home", ENVIRONMENT, "init", "--twin", tmp_path)

    assert made.stdout.splitlines()[1:7] == [
        "It is a twin with 4 new keys. All users of a role have the same password.",
        "  Cluster: hsm2m.medium, FIPS, 2 HSMs.",
        "  Admins: admin, carol.",
        "  Crypto users: app (0 keys), batch (4 keys).",
        "  The files name no owner for 1 key, so that is batch.",
        "  The files leave out attributes of 4 keys, so those have the defaults of AWS's JCE provider.",
    ]


@pytest.mark.parametrize(
    ("content", "options", "sentence"),
    [
        (page(key("a", owner="app")), [], "These are options or defaults, because the files describe no cluster."),
        (FIPS_CLUSTER, ["--hsms", "1"], "by which the report judges: hsm2m.medium, FIPS, 2 HSMs."),
        (FIPS_CLUSTER | {"Hsms": []}, [], "The files list no HSMs"),
    ],
)
def test_init_says_what_is_not_from_the_files(tmp_path, content, options, sentence):
    (file,) = save_files(tmp_path, content)

    made = run(tmp_path / "home", ENVIRONMENT | {"HSM_USER": "app"}, "init", "--twin", file, *options)

    assert sentence in made.stdout


@pytest.mark.parametrize("command", ["init --unactivated", "cluster create --unactivated"])
def test_a_twin_that_is_not_activated_says_what_it_has_assumed(tmp_path, command):
    (file,) = save_files(tmp_path, {"Clusters": [{"HsmType": "hsm2m.medium"}]})

    made = process(tmp_path / "home", {}, *command.split(), "--twin", file)

    assert "the mode is FIPS, the stricter one" in made.stderr


def test_a_terminal_shows_the_progress(tmp_path):
    (file,) = save_files(tmp_path, page(*(key(str(number), owner="app") for number in range(3))))

    exit_code, shown = converse(tmp_path / "home", ENVIRONMENT, ["init", "--no-keep-login", "--twin", str(file)], [])

    assert exit_code == 0
    assert "Making keys: 2 of 3" in shown


def test_long_work_without_a_terminal_is_logged(tmp_path, monkeypatch, caplog):
    monkeypatch.setattr(creation, "_PROGRESS_SECONDS", 0)

    with caplog.at_level(logging.WARNING):
        create(tmp_path / "home", plan_from(tmp_path, page(key("a"), key("b"))), **QUICK)

    assert caplog.messages == ["hsmbridge twin: Making keys: 1 of 2.", "hsmbridge twin: Making keys: 2 of 2."]


def test_the_next_step_lists_a_twin_s_keys_instead_of_making_one(tmp_path):
    (file,) = save_files(tmp_path, page(key("signer", owner="app")))

    made = run(tmp_path / "home", ENVIRONMENT, "init", "--twin", file)

    assert made.stdout.endswith("  hsmbridge keys\n")
    assert "-genkeypair" not in made.stdout
