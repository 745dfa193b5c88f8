"""Twins from the output of cloudhsm-cli and the AWS CLI, and from handwritten files."""

import json
import os
import signal
from collections import defaultdict
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from cli.command import answer, process, run

from bridge.cluster import Cluster
from bridge.engine import Attribute, HsmError, Role
from bridge.engine.hsm_types_and_modes import HsmType, Mode
from bridge.twin.plan import create, fill, plan_of

PASSWORD = "a-password"
ENVIRONMENT = {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password", "HSM_PASSWORD": PASSWORD}
QUICK = {"admin_password": b"admin-password", "user": "alice", "password": PASSWORD.encode(), "random_passwords": True}
AES = {"key-type": "aes", "key-length-bytes": 32}
EC = {"key-type": "ec", "curve": "secp256r1"}


def as_user(home: Path, user: str, command: str) -> Any:
    return run(home, {**ENVIRONMENT, "HSM_USER": user}, *command.split())


def keys_of(home: Path, user: str) -> list[Any]:
    return list(answer(as_user(home, user, "key list --verbose --max-items 100"))["matched_keys"])


def key(label: str, kind: Any = AES, owner: str = "", reference: int = 0, **more: Any) -> dict[str, Any]:
    entry: dict[str, Any] = {
        "attributes": {"label": label, **kind, **{n.replace("_", "-"): v for n, v in more.items()}}
    }
    entry |= {"key-info": {"key-owners": [{"username": owner}]}} if owner else {}
    return entry | ({"key-reference": f"0x{reference:016x}"} if reference else {})


def page(*keys: Any, **more: Any) -> dict[str, Any]:
    return {"error_code": 0, "data": {"matched_keys": list(keys), **more}}


def save_files(folder: Path, *contents: Any) -> list[Path]:
    files = [folder / f"{number}.json" for number in range(len(contents))]
    for file, content in zip(files, contents, strict=True):
        file.write_text(content if isinstance(content, str) else json.dumps(content, indent=2))
    return files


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
    original, twin, folder = tmp_path / "original", tmp_path / "twin", tmp_path / "lists"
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
    assert (made.exit_code, made.stderr) == (0, "")
    assert "Created 2 HSMs" in made.stdout
    assert "the crypto user 'bob'" in made.stdout
    assert "twin with 13 new keys" in made.stdout
    for user in ("alice", "bob"):
        before, after = keys_of(original, user), keys_of(twin, user)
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
    assert (plan.user, plan.notes) == (None, ())
    create(tmp_path / "home", plan, **QUICK)
    found = keys_of(tmp_path / "home", "alice")
    named = {each["attributes"]["label"]: each["attributes"] for each in found}
    assert all(named["data"][name] for name in ("token", "encrypt", "decrypt", "local", "extractable"))
    assert (named["signer"]["sign"], named["signer"]["derive"], named["signer:Public"]["verify"]) == (True,) * 3
    assert (named["old"]["local"], named["old"]["always-sensitive"]) == (False, False)
    assert without_values(found)[1] == [["ed", "ed"], ["signer", "signer:Public"]]


def test_file_sets_type_mode_and_size_and_options_override_it(tmp_path):
    hsms = [{"State": "ACTIVE"}, {"State": "DEGRADED"}, {}, {"State": "DELETE_IN_PROGRESS"}]
    cluster = {"HsmType": "hsm2m.medium", "Mode": "FIPS", "Hsms": hsms, "Certificates": {}}
    files = save_files(tmp_path, {"Clusters": [{"State": "DELETED"}, cluster]})
    plan, other = plan_of(files), plan_of(files, hsm_type="hsm1.medium", hsms=1)
    assert (plan.hsm_type, plan.mode, plan.hsms) == (HsmType.HSM2M_MEDIUM, Mode.FIPS, 3)
    assert (other.hsm_type, other.mode, other.hsms) == (HsmType.HSM1_MEDIUM, Mode.FIPS, 1)
    made = answer(run(tmp_path / "home", {}, "cluster", "create", "--unactivated", "--twin", files[0]))
    assert (made["mode"], len(made["hsms"])) == ("fips", 3)


def test_unavoidable_differences_are_reported(tmp_path):
    signs = [{"strategy": "token-sign", "status": "enabled"}]
    users = [
        {"username": "admin", "role": "unactivated-admin", "locked": "false"},
        {"username": "app_user", "role": "internal(APPLIANCE_USER)"},
        {"username": "Dan", "role": "crypto-user", "locked": "true", "mfa": signs, "quorum": signs},
    ]
    keys = page(key("brief", token=False), key("odd", extractable=True, never_extractable=True))
    files = save_files(tmp_path, {"users": users}, keys)
    made = process(tmp_path / "home", ENVIRONMENT, "init", "--twin", files[0], "--twin", files[1])
    assert made.returncode == 0
    assert made.stderr.splitlines() == [
        "In the twin, session keys are left out: 'brief'.",
        "In the twin, never-extractable cannot be true: 'odd'.",
        "In the twin, the admin is activated: 'admin'.",
        "In the twin, users are not locked: 'Dan'.",
        "In the twin, users log in without MFA: 'Dan'.",
        "In the twin, users have yet to register their keys for quorum: 'Dan'.",
    ]
    assert len(keys_of(tmp_path / "home", "dan")) == 1


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le"])
def test_files_may_have_prompts_and_any_common_encoding(tmp_path, encoding):
    keys = json.dumps(page(key('schlüssel "{', owner="bob")), indent=2, ensure_ascii=False)
    text = (
        f'PS C:\\> cloudhsm-cli user list\n{{"users": [{{"username": "bob"}}]}}\n\naws-cloudhsm > key list\n{keys}\n$ '
    )
    (tmp_path / "saved.txt").write_text(text, encoding, newline="\r\n")
    (tmp_path / ".DS_Store").write_bytes(b"\xff\0")
    plan = plan_of([tmp_path])
    assert (plan.user, [each.key.label for each in plan.keys]) == ("bob", ['schlüssel "{'])


def test_default_user_is_not_kmsuser(tmp_path):
    keys = page(key("", owner="kmsuser"), key("", owner="kmsuser"), key("a", owner="app"))
    assert plan_of(save_files(tmp_path, keys)).user == "app"


WHOLE = json.dumps(page(key("a"), key("b")), indent=2)
BOB = {"users": [{"username": "bob", "role": "crypto-user"}]}
ALL_OF_BOB = page(key("a", owner="bob", reference=1), key("b", owner="bob", reference=2), total_key_count=2)
QUORUM = {"key-info": {"key-quorum-values": {"manage-key-quorum-value": 2, "use-key-quorum-value": 2}}}


@pytest.mark.parametrize(
    ("contents", "text_at_place", "message"),
    [
        ([WHOLE[: WHOLE.index('"b"') + 2]], '"b', "The file is cut"),
        ([WHOLE[WHOLE.index('"b"') :]], '"b"', "No JSON output begins here"),
        ([WHOLE.replace('"b",', '"b"')], '"key-type"', "This is not JSON"),
        (["CLUSTERS\tDEFAULT\n"], "CLUSTERS", "No JSON output begins here"),
        ([WHOLE + "\nError: timeout"], "Error", "No JSON output begins here"),
        ([{"error_code": 0, "data": {"hsms": []}}], "{", "has no 'users', 'matched_keys' or 'Clusters'"),
        ([{"error_code": 1, "data": "Incorrect credentials"}], '"data"', "failed.*Incorrect credentials"),
        ([page(key("a", {}, reference=1))], "{", "key list --verbose"),
        ([page(key("a"), total_key_count=2, next_token="1")], '"next_token"', "A page of this list is missing"),
        ([page(key("a"), next_token="1")], '"next_token"', "A page of this list is missing"),
        ([page(key("b"), total_key_count=2)], '"total_key_count"', "the files have 1 of its keys"),
        ([ALL_OF_BOB, page(key("a", owner="eve"), total_key_count=2, next_token="1")], '"next_token"', "is missing"),
        ([page(key("a")), page(key("a", EC))], '"label"', "with the label 'a', at .*0.json, line 7, column 11"),
        ([ALL_OF_BOB, page(key("c", reference=1))], "{", "Another key has this reference, at .*0.json, line 5"),
        (['{"matched_keys": [{"attributes": {"label": "a", "label": "b"}}]}'], '"label"', "is here twice"),
        ([BOB, page(key("a", owner="eve"))], "{", "has no crypto user 'eve'"),
        ([page(key("a", owner="e-ve"))], "{", "A user name has"),
        ([{"users": [{"username": "bob", "role": "boss"}]}], "{", "no 'boss': choose admin or crypto-user"),
        ([{"users": [{"username": "bob", "Password": "very-secret"}]}], '"Password"', "Passwords do not belong"),
        ([{"users": ["bob"]}], '"users"', "takes a list of objects"),
        ([page(key("a", sing=True))], '"sing"', "There is no 'sing' here"),
        ([page({"label": "a"})], '"label"', "there are key-reference, key-info, attributes"),
        ([page(key("a", sign="yes"))], '"sign"', "does not take 'yes': one of true, false"),
        ([page(key("a", EC, curve="p-7"))], '"curve"', "secp256r1"),
        ([page(key("a", key_length_bytes=256))], "{", "128, 192 or 256 bits"),
        ([page(key("a", key_type="generic-secret", key_length_bytes=10**12))], "{", "1 to 800 bytes"),
        ([page(key("a", {"key-type": "rsa"}))], "{", "needs its size.*modulus-size-bits"),
        ([page(key("a", AES | {"class": "public-key"}))], "{", "has this class"),
        ([page(key("a" * 128))], "{", "at most 127 characters"),
        ([page(key("a") | QUORUM)], "{", "would need 2 approvals"),
        ([{"Clusters": [{"Mode": "FIPS"}]}, page(key("a", EC, curve="ed25519"))], "{", "FIPS mode.*no Ed25519"),
        ([{"Clusters": [{"HsmType": "hsm1.medium", "Mode": "NON_FIPS"}]}], "{", "does not exist in the mode"),
        ([{"Clusters": [{}, {}]}], "{", "2 clusters.*--filters clusterIds="),
        ([{"Clusters": [{"mode": "FIPS"}]}], '"mode"', "There is no 'mode' here; there are Mode"),
        ([{"matched_keys": [], "Mode": "FIPS"}], '"Mode"', "There is no 'Mode' here"),
        ([{"Clusters": []}], "{", "0 clusters"),
    ],
)
def test_a_mistake_is_refused_with_its_place(tmp_path, contents, text_at_place, message):
    files = save_files(tmp_path, *contents)
    with pytest.raises(HsmError, match=message) as refused:
        plan_of(files)
    file, line, column = refused.value.message.partition(": ")[0].split(", ")
    assert file == str(files[-1])
    text = files[-1].read_text().split("\n")[int(line.split()[1]) - 1]
    assert text[int(column.split()[1]) - 1 :].startswith(text_at_place)
    assert "very-secret" not in refused.value.message


def test_error_names_the_first_key_beyond_the_limit(tmp_path):
    lines = ",\n".join(json.dumps(key(str(number), EC)) for number in range(1700))
    with pytest.raises(HsmError, match=r"line 1667, column 1: An hsm2m.medium holds 3,333 halves .* have 3,400"):
        plan_of(save_files(tmp_path, f'{{"matched_keys": [{lines}]}}'))


@pytest.mark.parametrize(
    ("name", "message"), [("absent", "No such file"), ("folder", "it is empty"), ("0.json", "it is empty")]
)
def test_init_refuses_a_file_before_it_asks_for_passwords(tmp_path, name, message):
    (tmp_path / "folder").mkdir()
    save_files(tmp_path, "\n")
    refused = run(tmp_path / "home", {}, "init", "--twin", tmp_path / name)
    assert refused.exit_code == 1
    assert f"{tmp_path / name} cannot be read: {message}" in refused.stderr
    assert not (tmp_path / "home").exists()


def test_unactivated_twin_cannot_have_users(tmp_path):
    refused = run(tmp_path / "home", {}, "init", "--unactivated", "--twin", *save_files(tmp_path, BOB))
    assert (refused.exit_code, "no users and keys" in refused.stderr) == (2, True)


def press_ctrl_c(_what: str, done: int, _total: int) -> None:
    if done == 2:
        signal.default_int_handler(signal.SIGINT, None)


@pytest.mark.parametrize(
    ("contents", "progress", "error"),
    [
        (page(key("a"), key("b"), key("c")), press_ctrl_c, KeyboardInterrupt),
        (page(key("a"), key("a", owner="alice")), None, HsmError),
        ({"users": [{"username": f"user{number}"} for number in range(248)]}, None, HsmError),
    ],
)
def test_unfinished_twin_leaves_no_files(tmp_path, contents, progress, error):
    plan = plan_of(save_files(tmp_path, contents), hsm_type="hsm1.medium", hsms=2)
    with pytest.raises(error):
        create(tmp_path / "home", plan, progress=progress, **QUICK)
    assert os.listdir(tmp_path) == ["0.json"]


def test_existing_cluster_is_filled_on_all_its_hsms(tmp_path):
    create(tmp_path / "home", plan_of(hsms=2), **QUICK)
    plan = plan_of(save_files(tmp_path, page(key("a", owner="bob"), key("b"))))
    with closing(Cluster(tmp_path / "home")) as cluster:
        fill(cluster, plan, b"admin-password", b"another-password")
        with pytest.raises(HsmError, match="The label 'a' is in use"):
            fill(cluster, plan, b"admin-password", b"another-password")
        cluster.open_session().login(Role.CRYPTO_USER, "bob", b"another-password")
        found = [
            {(each.attributes[Attribute.LABEL], each.owner) for each in hsm.all()} for hsm in cluster.refreshed_hsms()
        ]
        assert found == [{("a", "bob"), ("b", "alice")}] * 2
