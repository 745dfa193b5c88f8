"""Files with more than a twin takes are refused before the expensive work."""

import json

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from bridge.engine import HsmError
from bridge.engine.model.profiles import PROFILES
from bridge.testing.hsm import TemporaryHsm
from bridge.twin import files, limit, plan
from support.cli.command import run
from twin.outputs import ENVIRONMENT, key, page, plan_from, save_files


def too_many(field: str) -> str:
    return json.dumps([{field: str(number)} for number in range(20_001)])


def nameless(length: int) -> dict:
    return {"attributes": {"key-type": "aes", "key-length-bytes": length}}


@pytest.fixture
def limit_of_three(monkeypatch):
    monkeypatch.setattr(limit, "MAX_ENTRIES", 3)


@pytest.mark.parametrize("hsm_type", PROFILES)
def test_limit_is_above_what_a_cluster_holds(hsm_type):
    assert max(PROFILES[hsm_type].keys, PROFILES[hsm_type].users) < limit.MAX_ENTRIES


@pytest.mark.parametrize(
    ("field", "kind"),
    [
        ("key-reference", "keys"),
        ("label", "keys"),
        ("id", "keys"),
        ("check-value", "keys"),
        ("modulus", "keys"),
        ("ec-point", "keys"),
        ("username", "users"),
        ("HsmId", "HSMs"),
        ("Arn", "KMS keys"),
        ("AliasName", "aliases"),
    ],
)
@pytest.mark.parametrize("colon", [":", "\x1b[0m:\x1b[32m"])
def test_too_many_entries_are_refused_without_parsing(tmp_path, monkeypatch, field, kind, colon):
    monkeypatch.delattr(files, "read_transcript")

    with pytest.raises(HsmError, match=rf"at most 20,000 {kind}, and with .*0\.json it would have more: keep only"):
        plan_from(tmp_path, too_many(field).replace(":", colon))


@pytest.mark.parametrize("command", [["init"], ["aws", "--ready"]])
def test_command_refuses_and_creates_nothing(tmp_path, command):
    (file,) = save_files(tmp_path, too_many("label"))

    refused = run(tmp_path / "home", ENVIRONMENT, *command, "--twin", file)

    assert "A twin takes at most 20,000 keys" in refused.stderr
    assert not (tmp_path / "home").exists()


def test_temporary_hsm_refuses(tmp_path):
    with pytest.raises(HsmError, match="A twin takes at most 20,000 keys"):
        TemporaryHsm(twin=save_files(tmp_path, too_many("label")))


@pytest.mark.usefixtures("limit_of_three")
def test_files_count_together(tmp_path):
    with pytest.raises(HsmError, match=r"at most 3 keys, and with .*1\.json"):
        plan_from(tmp_path, page(key("a"), key("b")), page(key("c"), key("d")))


@pytest.mark.usefixtures("limit_of_three")
@pytest.mark.parametrize("references", [(1, 2, 3), (0, 0, 0)])
def test_key_in_several_lists_counts_once(tmp_path, references):
    keys = [key(label, reference=reference) for label, reference in zip("abc", references, strict=True)]

    assert len(plan_from(tmp_path, page(*keys), page(*reversed(keys))).keys) == 3


@pytest.mark.parametrize("reference", [{}, {"key-reference": None}, {"key-reference": ""}], ids=str)
def test_a_list_of_keys_without_names_is_refused_without_parsing(tmp_path, monkeypatch, reference):
    monkeypatch.delattr(files, "read_transcript")

    with pytest.raises(HsmError, match="at most 20,000 keys"):
        plan_from(tmp_path, json.dumps({"matched_keys": [reference | nameless(32)] * 20_001}))


@pytest.mark.usefixtures("limit_of_three")
def test_keys_without_names_count_once_in_several_lists_of_a_file(tmp_path):
    lists = [{"matched_keys": [nameless(32)] * 3}] * 2

    assert len(plan_from(tmp_path, json.dumps(lists)).keys) == 3


@pytest.mark.usefixtures("limit_of_three")
def test_a_key_that_one_list_repeats_counts_once(tmp_path):
    entries = [nameless(32) | {"key-reference": f"0x{number % 3}"} for number in range(9)]

    assert len(plan_from(tmp_path, json.dumps({"matched_keys": entries})).keys) == 3


@pytest.mark.usefixtures("limit_of_three")
def test_keys_without_names_in_several_lists_are_refused_before_they_are_planned(tmp_path, monkeypatch):
    monkeypatch.delattr(plan, "planned_keys")
    lists = [{"matched_keys": [nameless(length)] * 2} for length in (16, 32)]

    with pytest.raises(HsmError, match="at most 3 keys"):
        plan_from(tmp_path, json.dumps(lists))


@pytest.mark.usefixtures("limit_of_three")
def test_key_files_count(tmp_path):
    for name in "abcde":
        pem = ec.generate_private_key(ec.SECP256R1()).private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
        (tmp_path / f"{name}.key").write_bytes(pem)

    with pytest.raises(HsmError, match=r"at most 3 keys, and with .*d\.key"):
        plan.plan_of([tmp_path])
