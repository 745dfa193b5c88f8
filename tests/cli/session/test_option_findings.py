"""Options and files that AWS's cloudhsm-cli does not take are recorded, and the strict mode refuses most of them."""

import base64
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_pem_public_key

from bridge.engine.findings.rules.table import FINDINGS, RULES_BY_INTERFACE
from bridge.engine.findings.strict_mode import Strictness
from bridge.store.home.stored_counts import clear_uses, read_uses
from support.cli.command import Cli, run
from support.cli.dialogue import dialogue
from support.cli.stock import shell
from support.server.daemon import running
from support.users import PASSWORDS

pytestmark = pytest.mark.programs

ALICE = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"alice:{PASSWORDS['alice'].decode()}"}
ADMIN = {"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": f"admin:{PASSWORDS['admin'].decode()}"}
STRICT = {"HSMBRIDGE_AS_AWS": "true"}

AES = "key generate-symmetric aes --label new --key-length-bytes 32"
EC = "key generate-asymmetric-pair ec --curve secp256r1 --public-label new-public --private-label new"
PSS = "crypto sign rsa-pkcs-pss --key-filter attr.label=rsa --data YQ== --salt-length 32 --hash-function sha256"
OAEP = "key wrap rsa-oaep --payload-filter attr.label=kek --wrapping-filter attr.label=rsa-public --hash-function sha1"
PREHASHED = "crypto sign ed25519ph --key-filter attr.label=ed --data YQ== --hash-function sha512"
UNWRAP = "key unwrap aes-no-pad --filter attr.label=kek --key-type-class aes --label new"
VERIFY = "crypto verify ed25519 --key-filter attr.label=ed-public --data YQ=="
IMPORT = "key import pem --label new --key-type-class rsa-public --path"

CASES = [
    ("quorum-of-zero", f"{EC} --manage-private-key-quorum-value 0 --use-private-key-quorum-value 0", EC),
    ("quorum-of-zero", f"{AES} --use-key-quorum-value 0", AES),
    ("quorum-of-zero", f"{UNWRAP} --data-path key.bin --manage-key-quorum-value 0", f"{UNWRAP} --data-path key.bin"),
    ("token-attribute", f"{AES} --attributes token=false", f"{AES} --session"),
    ("token-attribute", f"{EC} --public-attributes token=true", EC),
    ("unsettable-attribute", f"{AES} --attributes key-length-bytes=32", AES),
    (
        "unsettable-attribute",
        f"{AES} --attributes unwrap-template=sign=true",
        "key set-attribute --filter attr.label=kek --name unwrap-template --value sign=true",
    ),
    (
        "unsettable-attribute",
        "key set-attribute --filter attr.label=rsa --name sensitive --value true",
        f"{EC} --private-attributes sensitive=true",
    ),
    ("ec-edwards", "key list --filter attr.key-type=ec-edwards", "key list --filter attr.key-type=ec"),
    ("other-mgf", f"{PSS} --mgf mgf1-sha1", f"{PSS} --mgf mgf1-sha256"),
    ("other-mgf", f"{OAEP} --mgf mgf1-sha256", f"{OAEP} --mgf mgf1-sha1"),
    ("no-data-type", PREHASHED, f"{PREHASHED} --data-type raw"),
    ("other-notations", f"{UNWRAP} --data-path key.txt", f"{UNWRAP} --data-path key.bin"),
    ("other-notations", f"{VERIFY} --signature {{hex}}", f"{VERIFY} --signature {{base64}}"),
    ("key-not-in-pem", f"{IMPORT} public.der", f"{IMPORT} public.pem"),
    ("token-timeouts", "quorum token-sign list-timeouts", "quorum token-sign list-quorum-values"),
    (
        "ksp-files",
        "key generate-file --encoding ksp-key-reference --path . --all",
        "key generate-file --encoding cloudhsm-reference-pem --path ed.pem --filter attr.label=ed",
    ),
]
"""A row, a command that uses it, and the command after the remedy."""


def recorded(home: Path) -> set[str]:
    return {use.name for use in read_uses(home)} & {row.name for row in RULES_BY_INTERFACE["command line"]}


@pytest.fixture
def cli(home: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Cli:
    """The command with AWS's login, on two HSMs."""
    monkeypatch.chdir(tmp_path)
    cli = Cli(home, ALICE)
    cli.ok("cluster add-hsm")
    clear_uses(home)
    return cli


@pytest.fixture
def signature(cli: Cli) -> bytes:
    """Make the keys and files of CASES, and return the signature that VERIFY accepts."""
    cli.ok("key generate-symmetric aes --label kek --key-length-bytes 32 --attributes wrap=true unwrap=true")
    kinds = {"rsa": "rsa --modulus-size-bits 2048 --public-exponent 65537", "ed": "ec --curve ed25519"}
    for label, kind in kinds.items():
        uses = "--public-attributes verify=true wrap=true --private-attributes sign=true"
        cli.ok(f"key generate-asymmetric-pair {kind} --public-label {label}-public --private-label {label} {uses}")

    wrapped = cli.ok(
        "key wrap aes-no-pad --payload-filter attr.label=kek --wrapping-filter attr.label=kek --path key.bin"
    )
    Path("key.txt").write_text(wrapped["wrapped_key_data"])

    cli.ok("key generate-file --encoding pem --path public.pem --filter attr.label=rsa-public")
    public = load_pem_public_key(Path("public.pem").read_bytes())
    Path("public.der").write_bytes(public.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo))
    return base64.b64decode(cli.ok("crypto sign ed25519 --key-filter attr.label=ed --data YQ==")["signature"])


@pytest.mark.parametrize(("row", "line", "mended"), CASES, ids=[case[0] for case in CASES])
def test_an_option_is_recorded_and_its_remedy_works(cli, home, signature, row, line, mended):
    notations = {"hex": signature.hex(), "base64": base64.b64encode(signature).decode()}
    cli.ok(mended.format(**notations), **STRICT)
    assert recorded(home) == set()

    cli.ok(line.format(**notations))
    assert recorded(home) == {row}

    strict = cli.run(line.format(**notations), **STRICT)
    assert (f"({row}, " in strict.output) is Strictness.ON.refuses(row)
    expected_code = 1 if Strictness.ON.refuses(row) else 0
    assert strict.exit_code == expected_code


@pytest.fixture
def endpoint(pristine_home: Path) -> Iterator[str]:
    with running(pristine_home) as daemon:
        yield f"unix:{daemon.socket}"


def test_a_daemon_refuses_with_aws_text_before_a_key_is_made(cli, endpoint):
    message = cli.refused(f"{AES} --attributes token=true", HSMBRIDGE_ENDPOINT=endpoint, **STRICT)
    assert message.startswith(FINDINGS["token-attribute"].text)
    assert cli.ok("key list --verbose", HSMBRIDGE_ENDPOINT=endpoint)["total_key_count"] == 0


def test_a_session_key_is_selected_by_reference(home):
    with dialogue(home) as interactive:

        def ok(line: str) -> Any:
            interactive.send(line)
            envelope = interactive.answer()
            assert envelope["error_code"] == 0, envelope
            return envelope["data"]

        ok(f"login --username alice --role crypto-user --password {PASSWORDS['alice'].decode()}")
        key = ok(f"{AES} --session")["key"]["key-reference"]
        ok(f"key set-attribute --filter key-reference={key} --name label --value other")
        ok(f"key delete --filter key-reference={key}")

        assert ok("key list")["total_key_count"] == 0
        assert recorded(home) == set()


def test_a_persistent_key_is_selected_by_reference(cli):
    key = cli.ok(AES)["key"]["key-reference"]
    assert cli.ok(f"key delete --filter key-reference={key}", **STRICT)


def test_a_trust_anchor_must_be_in_pem(cli):
    shell("openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -subj /CN=ca -outform DER -out ca.der")
    register = "cluster mtls register-trust-anchor --path"
    assert "(anchor-in-der, documented)" in cli.refused(f"{register} ca.der", **ADMIN, **STRICT)

    shell("openssl x509 -inform DER -in ca.der -out ca.pem")
    assert cli.ok(f"{register} ca.pem", **ADMIN, **STRICT)


@pytest.mark.parametrize(
    ("key", "is_accepted"),
    [
        ("rsa:3072", True),
        ("ec -pkeyopt ec_paramgen_curve:P-521", True),
        ("rsa:2560", False),
        ("ec -pkeyopt ec_paramgen_curve:secp256k1", False),
        ("ed25519", False),
    ],
)
def test_a_trust_anchor_needs_a_key_that_aws_lists(cli, key, is_accepted):
    shell(f"openssl req -x509 -newkey {key} -nodes -keyout ca.key -subj /CN=ca -out ca.pem")
    register = "cluster mtls register-trust-anchor --path ca.pem"
    if is_accepted:
        assert cli.ok(register, **ADMIN, **STRICT)
    else:
        assert "(anchor-key-type, documented)" in cli.refused(register, **ADMIN, **STRICT)
        assert cli.ok(register, **ADMIN)


def test_an_intermediate_anchor_needs_its_root(cli):
    new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    shell(f"{new} -keyout root.key -subj /CN=root -out root.pem")
    shell(f"{new} -keyout ca.key -subj /CN=ca -CA root.pem -CAkey root.key -out ca.pem")
    register = "cluster mtls register-trust-anchor --path"
    assert "(anchor-without-root, documented)" in cli.refused(f"{register} ca.pem", **ADMIN, **STRICT)
    assert cli.ok(f"{register} ca.pem", **ADMIN)

    shell(f"{new} -keyout other.key -subj /CN=other -out other.pem")
    Path("mixed.pem").write_text(Path("ca.pem").read_text() + Path("other.pem").read_text())
    assert "(anchor-without-root, documented)" in cli.refused(f"{register} mixed.pem", **ADMIN, **STRICT)

    Path("chain.pem").write_text(Path("ca.pem").read_text() + Path("root.pem").read_text())
    assert cli.ok(f"{register} chain.pem", **ADMIN, **STRICT)


def test_the_enforcement_needs_a_login(cli, home):
    line = "cluster mtls get-enforcement"
    assert cli.ok(line, **STRICT)
    assert run(home, {}, *line.split()).exit_code == 0
    assert "(enforcement-without-login, documented)" in run(home, STRICT, *line.split()).output


def test_details_for_an_admin_are_recorded(cli, home):
    cli.ok("key list --verbose")
    cli.ok("key list", **ADMIN)
    assert recorded(home) == set()

    cli.ok("key list --verbose", **ADMIN)
    assert recorded(home) == {"details-for-admin"}


def test_a_decimal_token_skips_that_many_keys(cli):
    keys = [cli.ok(AES)["key"]["key-reference"] for _ in range(3)]
    page = cli.ok("key list --starting-token 2")["matched_keys"]
    assert [key["key-reference"] for key in page] == sorted(keys)[2:]
