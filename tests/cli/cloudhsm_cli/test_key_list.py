"""``key list`` with its filters and pages, and ``hsmbridge keys``."""

import json

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from bridge.engine import Attribute, MechanismType, Session
from support.cli.command import BOB, Cli
from support.engine.samples import new_aes, new_pair, software_rsa


def labels(cli: Cli, options: str) -> list[str]:
    return [key["attributes"]["label"] for key in cli.ok(f"key list {options}")["matched_keys"]]


@pytest.fixture
def twelve(session: Session) -> list[int]:
    """Keys ``k0`` to ``k11``; the even ones encrypt."""
    return [new_aes(session, TOKEN=True, LABEL=f"k{number}", ENCRYPT=number % 2 == 0) for number in range(12)]


def test_page_has_ten_keys_by_default(cli, twelve):
    page = cli.ok("key list")
    assert page["matched_keys"][0] == {"key-reference": f"0x{twelve[0]:016x}", "attributes": {"label": "k0"}}
    assert page["total_key_count"] == 12
    assert page["returned_key_count"] == 10
    assert labels(cli, f"--starting-token {page['next_token']}") == ["k10", "k11"]
    assert "next_token" not in cli.ok("key list --max-items 12")
    assert "next_token" in cli.ok("key list --max-items 11")


def test_next_page_starts_after_a_deleted_key(cli, session, twelve):
    token = cli.ok("key list --max-items 5")["next_token"]
    session.destroy(twelve[4])
    assert labels(cli, f"--max-items 5 --starting-token {token}") == ["k5", "k6", "k7", "k8", "k9"]


def test_invalid_page_options_are_refused(cli):
    assert "not the next_token" in cli.refused("key list --starting-token ten")
    cli.usage_error("key list --max-items 0")


def test_all_terms_of_a_filter_must_match(cli, twelve):
    for terms, found in {
        "attr.label=k3 --filter attr.key-length-bytes=32": ["k3"],
        "attr.encrypt=true attr.label=k3": [],
        "attr.encrypt=true attr.class=secret-key": ["k0", "k2", "k4", "k6", "k8", "k10"],
        f"key-reference=0x{twelve[7]:x}": ["k7"],
        f"key-reference=0x{twelve[7]:x} attr.label=k8": [],
    }.items():
        assert labels(cli, f"--filter {terms}") == found


def test_filter_finds_every_type_of_key(cli, session):
    session.generate_key(MechanismType.DES3_KEY_GEN, {Attribute.TOKEN: True, Attribute.LABEL: "old"})
    cli.ok("key generate-symmetric generic-secret --label mac --key-length-bytes 20")
    pairs = {"ed": "ec --curve ed25519", "ec": "ec --curve secp256r1", "pq": "ml-dsa --mldsa-algorithm ml-dsa-65"}
    for label, kind in pairs.items():
        cli.ok(f"key generate-asymmetric-pair {kind} --public-label {label} --private-label {label}")
    for found, terms in {
        "mac": "key-type=generic-secret",
        "old": "key-type=des3",
        "ed ed": "key-type=ec-edwards curve=ed25519",
        "ec ec": "curve=prime256v1 curve=secp256r1",
        "pq pq": "key-type=ml-dsa mldsa-algorithm=ml-dsa-65",
        "": "mldsa-algorithm=ml-dsa-44 trusted=true",
    }.items():
        for term in terms.split():
            assert labels(cli, f"--filter attr.{term}") == found.split(), term


def test_keys_prints_a_table(cli, session, admin):
    pkcs8 = software_rsa().private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())
    token = {Attribute.TOKEN: True, Attribute.EXTRACTABLE: False}
    handles = [
        session.import_key({**token, Attribute.LABEL: "signer", Attribute.PRIVATE_KEY_INFO: pkcs8}),
        *new_pair(session, TOKEN=True, LABEL="müller"),
        session.generate_key(MechanismType.DES3_KEY_GEN, {**token, Attribute.LABEL: "old"}),
        new_aes(session, TOKEN=True, LABEL="aes"),
    ]
    admin.set_attributes(handles[-1], {Attribute.TRUSTED: True})
    rsa, public, ec, des3, aes = (f"0x{handle:016x}" for handle in handles)
    uses = "sign, verify, encrypt, decrypt, wrap, unwrap"
    assert cli.run("keys").stdout.splitlines() == [
        "KEY                 LABEL   CLASS        TYPE  SIZE       ATTRIBUTES",
        f"{rsa}  signer  private-key  rsa   2048       token, sign, decrypt, unwrap",
        f"{public}  müller  public-key   ec    secp256r1  token, verify, encrypt, wrap",
        f"{ec}  müller  private-key  ec    secp256r1  token, extractable, sign, decrypt, unwrap",
        f"{des3}  old     secret-key   des3  192        token, {uses}",
        f"{aes}  aes     secret-key   aes   256        token, extractable, {uses}, trusted",
    ]


def test_keys_as_json_is_the_verbose_list_without_pages(cli, twelve):
    assert cli.ok("keys --json") == cli.ok("key list --verbose --max-items 99")
    assert cli.ok("key list", CLOUDHSM_ROLE="admin")["total_key_count"] == 12
    assert cli.run("keys", **BOB).stdout == f"Crypto user 'bob' sees no keys in {cli.home}.\n"


def test_keys_escapes_control_characters(cli, session):
    new_aes(session, TOKEN=True, LABEL="a\x1b[2Jb\n")
    assert "  a\\u001b[2Jb\\n  " in cli.run("keys").stdout
    assert labels(cli, "") == ["a\x1b[2Jb\n"]


def test_keys_reports_a_refusal_as_text_or_json(cli):
    text, envelope = (cli.run(line, HSM_PASSWORD="not-the-password") for line in ("keys", "keys --json"))

    assert text.exit_code == 1
    assert text.stdout == ""
    assert text.stderr.startswith("hsmbridge: Wrong password, or no crypto-user 'alice'")
    assert envelope.exit_code == 1
    assert envelope.stderr == ""
    assert json.loads(envelope.stdout) == {"error_code": 1, "data": text.stderr.strip().removeprefix("hsmbridge: ")}
    assert "not-the-password" not in text.output
