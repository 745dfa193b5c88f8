"""``hsmbridge configure``, and the mode that ``hsmbridge init`` chooses."""

from pathlib import Path

import pytest

from bridge.engine.model.settings import Settings
from support.cli.command import ADMIN, ALICE, answer, refusal, run

SWITCHES = {
    "clear-key-extraction-in-software": "clear_extraction",
    "implicit-import": "implicit_import",
    "audit-crypto": "audit_crypto",
    "ecdh-without-kdf": "ecdh_without_kdf",
    "ecdsa-with-weak-hash-function": "weak_hash",
}
DEFAULTS = {"mode": "non-fips", "hsm-type": "hsm2m.medium"} | {name: name == "implicit-import" for name in SWITCHES}
NEW = {**ADMIN, "HSM_USER": "carol", "HSM_PASSWORD": "carol's-secret"}


def defaults(home: Path) -> dict[str, object]:
    return DEFAULTS | {"config-file": str(home / "cloudhsm-jce.cfg"), "config": None}


@pytest.mark.parametrize("name", SWITCHES)
def test_switch_changes_the_setting_which_is_shown_without_a_password(home, hsm, name):
    for value in (True, False, True):
        shown = answer(run(home, ADMIN, "configure", f"--{'enable' if value else 'disable'}-{name}"))
        assert shown == answer(run(home, {}, "configure")) == defaults(home) | {name: value}
        assert getattr(hsm.settings, SWITCHES[name]) is value


def test_switches_can_be_combined(home, hsm):
    answer(run(home, ADMIN, "configure", "--enable-clear-key-extraction-in-software", "--disable-implicit-import"))
    assert hsm.settings == Settings(clear_extraction=True, implicit_import=False)


@pytest.mark.parametrize("option", ["--enable-clear-key-extraction-in-software", "--enable-implicit-import"])
def test_switch_requires_the_admins_password(home, option):
    wrong = run(home, {"HSMBRIDGE_ADMIN_PASSWORD": "not-the-password"}, "configure", option, "-a", "one")
    assert "Wrong password" in refusal(wrong)
    assert "not-the-password" not in wrong.output
    missing = run(home, ALICE, "configure", option)
    assert missing.exit_code == 2
    assert "HSMBRIDGE_ADMIN_PASSWORD is not set" in missing.stderr
    assert answer(run(home, {}, "configure")) == defaults(home)  # and no file was written


def test_unwritable_file_leaves_the_hsm_unchanged(home):
    options = ("--enable-clear-key-extraction-in-software", "--log-file", "\udcff")
    assert run(home, ADMIN, "configure", *options).exit_code == 1
    assert answer(run(home, {}, "configure")) == defaults(home)


def test_missing_hsm_is_reported(tmp_path):
    assert "create one with `hsmbridge init --home " in refusal(run(tmp_path / "nothing", ADMIN, "configure"))


def test_mode_cannot_be_changed(home):
    assert run(home, ADMIN, "configure", "--mode=fips").exit_code == 2


@pytest.mark.parametrize(
    ("options", "mode", "hsm_type"),
    [
        ("", "non-fips", "hsm2m.medium"),
        ("--mode non-fips --hsm-type hsm2m.medium", "non-fips", "hsm2m.medium"),
        ("--mode fips", "fips", "hsm2m.medium"),
        ("--hsm-type hsm1.medium", "fips", "hsm1.medium"),
    ],
)
def test_init_sets_mode_and_type(tmp_path, options, mode, hsm_type):
    home = tmp_path / "home"
    result = run(home, NEW, "init", *options.split())
    assert ("in FIPS mode" in result.stdout) == (mode == "fips"), result.output
    assert answer(run(home, {}, "configure")) == defaults(home) | {"mode": mode, "hsm-type": hsm_type}


@pytest.mark.parametrize(
    ("options", "code", "message"),
    [
        ("--hsm-type hsm1.medium --mode non-fips", 1, "the type hsm1.medium does not exist in the mode non-fips"),
        ("--hsm-type hsm1.large", 2, "--hsm-type"),
        ("--mode FIPS-140", 2, "--mode"),
    ],
)
def test_init_refuses_other_modes_and_types(tmp_path, options, code, message):
    result = run(tmp_path / "home", NEW, "init", *options.split())
    assert result.exit_code == code
    assert list(tmp_path.iterdir()) == []
    assert message in result.stderr


def test_setting_allows_a_weak_hash_in_fips_mode(tmp_path):
    home = tmp_path / "fips"
    login = {**ADMIN, **ALICE}
    assert run(home, login, "init", "--mode", "fips").exit_code == 0
    pair = "--curve secp384r1 --public-label pub --private-label priv --private-attributes sign=true"
    answer(run(home, ALICE, "key", "generate-asymmetric-pair", "ec", *pair.split()))
    sign = ("crypto", "sign", "ecdsa", "--key-filter", "attr.label=priv", "--hash-function", "sha256", "--data", "YQ==")
    assert "weaker than the key" in refusal(run(home, ALICE, *sign))
    answer(run(home, ADMIN, "configure", "--enable-ecdsa-with-weak-hash-function"))
    assert answer(run(home, ALICE, *sign))["signature"]
    assert "ecdsa-weak-hash" in run(home, ALICE, "report").output
