"""Commands and options that AWS's tools lack are recorded, and strict mode refuses some."""

import shutil
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric.ec import SECP256R1, generate_private_key
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from bridge.engine.findings.rules.table import RULES_BY_INTERFACE
from bridge.engine.findings.strict_mode import Strictness
from bridge.store.disk.layout import set_strictness
from bridge.store.home.stored_counts import FOLDER, clear_uses, read_uses
from support.cli.command import ADMIN, ALICE, answer, refusal, run
from support.server.daemon import running
from support.users import PASSWORDS

PIN = {"CLOUDHSM_ROLE": "crypto-user", "CLOUDHSM_PIN": f"alice:{PASSWORDS['alice'].decode()}"}
STRICT = {"HSMBRIDGE_AS_AWS": "true"}
LAX = {"HSMBRIDGE_AS_AWS": ""}
"""Makes the runner undo what the options set."""
NEW_HOME = {**ALICE, **ADMIN}
CLI_FINDINGS = {"odd-passwords", *(row.name for row in RULES_BY_INTERFACE["command line"])}
OWN_LOGIN = ("own-options", "a login without CLOUDHSM_PIN")
KEY = ("--filter", "attr.label=signer")


def recorded_uses(home: Path) -> set[tuple[str, str]]:
    return {use[:2] for use in read_uses(home) if use.name in CLI_FINDINGS}


@pytest.fixture
def home(home: Path) -> Path:
    """An HSM with a key and no recorded uses."""
    pair = ("--curve", "secp256r1", "--public-label", "public", "--private-label", "signer")
    answer(run(home, PIN, "key", "generate-asymmetric-pair", "ec", *pair, "--private-attributes", "sign=true"))
    assert recorded_uses(home) == set()
    clear_uses(home)
    return home


@pytest.mark.parametrize(
    ("variables", "line", "expected"),
    [
        (ALICE, "keys", {("own-commands", "keys")}),
        ({}, "audit show", {("own-commands", "audit show")}),
        ({}, "audit verify", {("own-commands", "audit verify")}),
        ({}, "cluster list", {("own-commands", "cluster list")}),
        (ALICE, "key list", {OWN_LOGIN}),
        (PIN, "key list --home {home}", {("own-options", "--home")}),
        (PIN, "--home {home} user list", {("own-options", "--home")}),
        (PIN, "key list", set()),
        ({}, "cluster hsm-info", set()),
        ({}, "keys --help", set()),
        (ADMIN, "configure --home {home} --enable-audit-crypto", set()),
        ({}, "cluster stop-hsm --home {home} 127.0.1.1", set()),
        ({**PIN, "CLOUDHSM_PIN": PIN["CLOUDHSM_PIN"] + "\r\n"}, "key list", {("odd-passwords", "")}),
    ],
)
def test_own_commands_and_options_are_recorded(home, variables, line, expected):
    result = run(home, variables, *line.format(home=home).split())
    assert result.exit_code == 0, result.output
    assert recorded_uses(home) == expected


def test_status_is_not_recorded(home):
    result = run(home, {}, "status")
    assert result.exit_code == 3, result.output  # no daemon runs
    assert recorded_uses(home) == set()


def test_strict_mode_allows_own_commands(home, tmp_path):
    set_strictness(home, Strictness.ON)
    answer(run(home, {}, "cluster", "add-hsm"))
    request = run(home, ALICE, "certificate", "request", "--label", "signer")
    assert request.exit_code == 0, request.output
    file = tmp_path / "new.pem"
    file.write_bytes(generate_private_key(SECP256R1()).private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    assert run(home, ALICE, "import", file, "--keystore", tmp_path / "keys.p12").exit_code == 0
    run(home, ADMIN, "key", "set-attribute", "--as-admin", *KEY, "--name", "trusted", "--value", "true")
    assert recorded_uses(home) == {
        ("own-commands", "cluster add-hsm"),
        ("own-commands", "certificate request"),
        ("import-private-keys", "import"),
        ("own-options", "--as-admin"),
        OWN_LOGIN,
    }


def test_strict_mode_allows_importing_a_masked_object(home, tmp_path):
    set_strictness(home, Strictness.ON)
    answer(run(home, {}, "cluster", "add-hsm"))
    path = ("--path", tmp_path / "masked")
    answer(run(home, PIN, "key", "generate-file", "--encoding", "masked-object", *KEY, *path))
    answer(run(home, PIN, "key", "delete", *KEY))
    answer(run(home, PIN, "key", "import", "masked-object", *path))
    assert ("own-options", "key import masked-object") in recorded_uses(home)


def test_interactive_mode_continues_after_a_strict_refusal(home):
    result = run(home, STRICT, "interactive", stdin=b"cluster mtls get-enforcement\ncluster hsm-info\n")
    assert "(enforcement-without-login, documented)" in result.output
    assert '"hsms"' in result.stdout


def test_misspelt_strict_mode_value_is_refused(home, tmp_path):
    assert "not 'ture'" in refusal(run(home, {"HSMBRIDGE_AS_AWS": "ture"}, "cluster", "clone", tmp_path / "clone"))


@pytest.mark.parametrize("tool", ["key_mgmt_util", "cloudhsm_mgmt_util"])
def test_strict_mode_allows_sdk3_tools_only_on_hsm1(home, tmp_path, tool):
    assert run(home, {}, tool).exit_code == 0
    refused = run(home, LAX, tool, "--as-aws")
    assert refused.exit_code == 1
    assert "Client SDK 3 does not support hsm2m.medium" in refused.stderr
    assert recorded_uses(home) == {("sdk3-tools", tool)}

    old = tmp_path / "old"
    assert run(old, NEW_HOME, "init", "--hsm-type", "hsm1.medium").exit_code == 0
    assert run(old, STRICT, tool).exit_code == 0
    assert recorded_uses(old) == {("sdk3", tool)}


def test_a_daemon_records_and_refuses(pristine_home, tmp_path):
    with running(pristine_home) as daemon:
        where = ("--endpoint", f"unix:{daemon.socket}")
        answer(run(tmp_path, ALICE, "key", "list", *where))
        line = "key generate-symmetric aes --label k --key-length-bytes 32 --attributes token=true --as-aws"
        assert "Like AWS" in refusal(run(tmp_path, PIN | LAX, *line.split(), *where))
        expected = {("own-options", "--endpoint"), OWN_LOGIN, ("token-attribute", "")}
        assert recorded_uses(daemon.home) == expected


def test_commands_work_where_nothing_can_be_recorded(home):
    shutil.rmtree(home / FOLDER)
    (home / FOLDER).touch()
    assert run(home, {}, "audit", "verify").exit_code == run(home, ALICE, "keys").exit_code == 0


def test_a_folder_without_an_hsm_stays_empty(tmp_path):
    empty = tmp_path / "empty"
    empty.mkdir()
    assert run(empty, {}, "audit", "show").exit_code == 1
    assert run(empty, {}, "cluster", "list").exit_code == 1
    assert not any(empty.iterdir())
