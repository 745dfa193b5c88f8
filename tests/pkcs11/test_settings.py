"""Variables and configuration files of C programs, as people set and save them."""

import os
import re
import shutil
from pathlib import Path

import pytest

from bridge.engine import Attribute, MechanismType, ReturnCode
from bridge.locate.config_file import ConfigFile
from support.cli import command
from support.engine.samples import refused
from support.needs import needs, other_group

pytestmark = pytest.mark.programs


@pytest.mark.parametrize("variables", [["HSMBRIDGE_HOME={}\r\n"], ["HSMBRIDGE_HOME=~/{0.name}", "HOME={0.parent}"]])
def test_a_home_may_have_a_line_break_or_a_tilde(module, run_c, variables):
    home = [variable.format(module.daemon.home) for variable in variables]
    assert run_c("digests", *home) == ""


@pytest.mark.parametrize(("word", "code"), [("Standard\r", 0), ("yes", 1)])
def test_an_unknown_behavior_is_refused(run_c, word, code):
    variables = (f"HSMBRIDGE_PKCS11={word}", "HSMBRIDGE_PKCS11_LOG=stderr\n")
    output = run_c("digests", *variables, code=code)
    assert ("HSMBRIDGE_PKCS11 is `standard` or not set, not 'yes'." in output) == bool(code)


def test_the_log_names_refusals_that_standard_would_allow(run_c):
    logged = run_c("sessions", "HSMBRIDGE_PKCS11_LOG=stderr").splitlines()
    allowed = {line.split()[3] for line in logged if line.endswith(" HSMBRIDGE_PKCS11=standard allows it.")}
    assert allowed == {"C_OpenSession:", "C_GenerateKey:"}
    assert any(" C_DestroyObject: 0x000000b5 " in line for line in logged)  # which PKCS#11 refuses too


@needs("setgid")
def test_a_setgid_program_ignores_all_variables(module, compiled, tmp_path):
    """They name a program to run, and a file to write."""
    program = Path(shutil.copy(compiled("digests"), tmp_path))
    os.chown(program, -1, other_group())
    program.chmod(0o2755)
    assert "C_Initialize(&locking) said 0x5" in module.run(*module.arguments(program), code=1)


def test_the_log_explains_a_missing_hsm_and_a_broken_file(run_c, tmp_path):
    variables = (f"HSMBRIDGE_HOME={tmp_path}", "HSMBRIDGE_PKCS11_LOG=~/log", f"HOME={tmp_path}")
    run_c("digests", *variables, code=1)
    log = tmp_path / "log"
    assert log.read_text().endswith(f" Run `hsmbridge init`: there is no HSM in {tmp_path} yet.\n")
    run_c("digests", *variables, "HSMBRIDGE_ENDPOINT=localhost:2223", code=1)
    assert "For a container, use the module of its client" in log.read_text()
    (tmp_path / "cloudhsm-pkcs11.cfg").write_text("{")
    run_c("digests", *variables, code=1)
    assert "cloudhsm-pkcs11.cfg cannot be read: it is not JSON" in log.read_text()


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_configuration_may_be_saved_by_windows(module, encoding):
    file = module.daemon.home / "saved.cfg"
    text = '{"Clusters": [{"cluster": {"options": {"Enable_Certificate_Storage": true}}}]}'
    file.write_bytes(text.encode(encoding))
    environment = {"CLOUDHSM_CONFIG_FILENAME": f"{file}\r\n"}
    shown = command.process(module.daemon.home, environment, "pkcs11", "--slots")
    assert shown.stdout == f"{module.daemon.socket}\t\tcertificates\tno-address\n", shown.stderr


def test_the_availability_check_needs_two_hsms(module, start, tmp_path):
    file = tmp_path / "checked.cfg"
    option = "--enable-key-availability-check"
    command.answer(command.run(module.daemon.home, {}, "configure", "--config", file, option))
    program = start(CLOUDHSM_CONFIG_FILENAME=str(file))
    with refused(ReturnCode.FUNCTION_FAILED):
        program.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 16, Attribute.TOKEN: True})


def test_the_remedy_for_one_hsm_changes_the_file_of_c_programs(module, start, tmp_path):
    variables = {"CLOUDHSM_CONFIG_FILENAME": str(tmp_path / "own.cfg"), "HSMBRIDGE_AS_AWS": "true"}
    command.answer(command.run(module.daemon.home, variables, "configure", "--pkcs11", "--log-file", tmp_path / "log"))
    template = {Attribute.VALUE_LEN: 16, Attribute.TOKEN: True}
    program = start(**variables)
    with refused(ReturnCode.FUNCTION_FAILED):
        program.generate_key(MechanismType.AES_KEY_GEN, template)
    program.code("C_Finalize", 0)

    (log,) = tmp_path.glob("log.*")
    (remedy,) = re.findall(r"C_GenerateKey: 0x00000006 .* `hsmbridge (configure [^`]*)`", log.read_text())
    command.answer(command.run(module.daemon.home, variables, *remedy.split()))
    program = start(**variables)
    key = program.generate_key(MechanismType.AES_KEY_GEN, template)
    assert program.code("C_DestroyObject", program.session, key) == 0


def test_a_file_that_was_never_configured_starts_no_relay(tmp_path):
    file = tmp_path / "cloudhsm-pkcs11.cfg"
    file.write_text('{"clusters": [{"cluster": {"servers": [{"hostname": "%%HSM_IP_ADDRESS%%"}]}}]}')

    ran = command.run(tmp_path, {}, "pkcs11", "--slots")

    assert f"Config key hostname has invalid value %%HSM_IP_ADDRESS%%: {file} names no HSM." in ran.output
    assert [*tmp_path.iterdir()] == [file]


def test_servers_that_are_all_switched_off_are_refused(tmp_path):
    with refused(ReturnCode.FUNCTION_FAILED, 'all have "enable": false'):
        ConfigFile(tmp_path / "cloudhsm-pkcs11.cfg").servers({"servers": [{"hostname": "h", "enable": False}]})


@pytest.mark.parametrize("true", [b"\x01", b"\xff"])
def test_a_standard_read_only_session_makes_only_session_keys(start, true):
    program = start(HSMBRIDGE_PKCS11="standard")
    program.open_session(flags=4)  # CKF_SERIAL_SESSION alone

    assert program.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 16, Attribute.TOKEN: False})
    with refused(ReturnCode.SESSION_READ_ONLY):
        program.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 16, Attribute.TOKEN: true})
