"""``hsmbridge demo``."""

import os
import re
import stat

import pytest

from bridge.cli.commands.demo import Walkthrough
from bridge.engine import HsmError
from support.cli.command import run
from support.examples.findings import objections

pytestmark = pytest.mark.programs


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    return tmp_path_factory.mktemp("demo") / "kept"


@pytest.fixture(scope="module")
def output(folder):
    """What the whole demo prints in a terminal that is logged in to another HSM."""
    result = run(folder.with_name("unused"), {"HSMBRIDGE_ENDPOINT": "127.0.0.1:9"}, "demo", "--keep", folder)
    assert result.exit_code == 0, result.output
    return result.stdout


def test_the_export_is_refused_after_the_jar_is_verified(output):
    after_the_jar = output.partition("\njar verified.\n")[2]

    assert "\nThe key's bytes: null\n" in after_the_jar
    assert re.search(r"The attribute EXTRACTABLE of key 'vault' \S+ is false", after_the_jar)


def test_the_report_has_one_finding_with_its_line_and_remedy(folder, output):
    lines = (folder / "Vault.java").read_text().splitlines()
    (number,) = (number for number, line in enumerate(lines, 1) if "gcm.doFinal" in line)
    report = output.partition("$ hsmbridge report ")[2]

    assert list(objections(folder / "hsm", of_the_test="key-not-extractable")) == ["gcm-iv-not-read"]
    assert f"at Vault.main(Vault.java:{number})" in report
    assert "Store what `getIV()` returns after each `doFinal` or `wrap`." in report


def test_keep_saves_the_files_and_the_login(folder, output):
    assert f"Everything is in {folder}. " in output
    assert (folder / "hsm/hsm.db").exists()
    assert not folder.with_name("unused").exists()

    environment = (folder / "env.sh").read_text(encoding="utf-8")
    assert stat.S_IMODE((folder / "env.sh").stat().st_mode) == 0o600
    secrets = [line.partition("=")[2] for line in environment.splitlines() if "PASSWORD" in line]
    assert len(secrets) == 4
    assert not [secret for secret in secrets if secret in output]
    again = run(folder / "hsm", {}, "demo", "--keep", folder)
    assert again.exit_code == 1
    assert "is not empty" in again.stderr


def test_failing_step_is_named_and_nothing_is_left(tmp_path, monkeypatch):
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    monkeypatch.setattr("bridge.cli.commands.demo._PREPARE", "keytool -list -keystore nothing.p12")
    result = run(tmp_path / "home", {}, "demo")

    assert result.exit_code == 1
    assert "$ keytool -list -keystore nothing.p12" in result.stdout
    assert "Keystore file does not exist" in result.stdout
    expected = "hsmbridge: `keytool -list -keystore nothing.p12` failed with exit code 1.\n"
    assert result.stderr == expected
    assert list(tmp_path.iterdir()) == []


def test_the_first_failing_part_of_a_pipeline_is_named(tmp_path):
    walk = Walkthrough(tmp_path, {})
    with pytest.raises(HsmError, match="`keytool -printcert -file nothing` failed with exit code 1"):
        walk.run("keytool -printcert -file nothing | keytool -help")


def test_command_must_print_the_expected_line(tmp_path, capsys):
    walk = Walkthrough(tmp_path, {"NAME": "a value"})
    walk.set_secrets("SECRET")
    with pytest.raises(HsmError, match=r"did not print 'jar verified\.'"):
        walk.run("# Why\n\njar --version", expected_line="jar verified.")

    shown = capsys.readouterr().out.splitlines()
    assert shown[:5] == [
        f"$ cd {tmp_path}",
        '$ export HSMBRIDGE_HOME="$PWD/hsm"',
        "$ export NAME='a value'",
        '$ export SECRET="$(openssl rand -hex 12)"',
        "# Why",
    ]
    assert shown[6] == "$ jar --version"
    assert "NAME" not in os.environ
