"""Variables and configuration files of C programs, as people set and save them."""

from __future__ import annotations

import os
import shutil
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from cli import command

from bridge.engine import Attribute, HsmError, MechanismType, ReturnCode
from bridge.locate.config_file import enabled_servers
from pkcs11.conftest import PIN, Module
from pkcs11.cryptoki import Program

Compile = Callable[[str], Path]


@pytest.mark.parametrize("variables", [["HSMBRIDGE_HOME={}\r\n"], ["HSMBRIDGE_HOME=~/{0.name}", "HOME={0.parent}"]])
def test_a_home_may_have_a_line_break_or_a_tilde(module: Module, compiled: Compile, variables: list[str]) -> None:
    home = [variable.format(module.daemon.home) for variable in variables]
    assert module.run("env", *home, *module.arguments(compiled("digests"))) == ""


@pytest.mark.parametrize(("said", "code"), [("Standard\r", 0), ("yes", 1)])
def test_a_behavior_is_known_or_refused(module: Module, compiled: Compile, said: str, code: int) -> None:
    variables = (f"HSMBRIDGE_PKCS11={said}", "HSMBRIDGE_PKCS11_LOG=stderr\n")
    output = module.run("env", *variables, *module.arguments(compiled("digests")), code=code)
    assert ("HSMBRIDGE_PKCS11 is `standard` or not set, not 'yes'." in output) == bool(code)


def test_the_standard_takes_a_callback(module: Module, compiled: Compile) -> None:
    output = module.run("env", "HSMBRIDGE_PKCS11=Standard", *module.arguments(compiled("sessions")), code=1)
    assert "&first, NULL, &first) said 0x0, not 0x7" in output


def test_the_log_says_what_the_standard_allows(module: Module, compiled: Compile) -> None:
    logged = module.run("env", "HSMBRIDGE_PKCS11_LOG=stderr", *module.arguments(compiled("sessions"))).splitlines()
    allowed = {line.split()[3] for line in logged if line.endswith(" HSMBRIDGE_PKCS11=standard allows it.")}
    assert allowed == {"openSession:", "generateKey:"}
    assert any(" destroyObject: 0x000000b5 " in line for line in logged)  # which PKCS#11 refuses too


def test_a_program_with_the_rights_of_others_heeds_no_variable(
    module: Module, compiled: Compile, tmp_path: Path
) -> None:
    """They name a program to run, and a file to write."""
    program = Path(shutil.copy(compiled("digests"), tmp_path))
    others = [1] if os.geteuid() == 0 else [group for group in os.getgroups() if group != os.getegid()]
    if not others:
        pytest.skip("this user belongs to one group only")
    os.chown(program, -1, others[0])
    program.chmod(0o2755)
    assert "C_Initialize(&locking) said 0x5" in module.run(*module.arguments(program), code=1)


def test_the_log_says_what_to_do(module: Module, compiled: Compile, tmp_path: Path) -> None:
    variables = (f"HSMBRIDGE_HOME={tmp_path}", "HSMBRIDGE_PKCS11_LOG=~/log", f"HOME={tmp_path}")
    program = module.arguments(compiled("digests"))
    module.run("env", *variables, *program, code=1)
    log = tmp_path / "log"
    assert log.read_text().endswith(f" Run `hsmbridge init`: there is no HSM in {tmp_path} yet.\n")
    (tmp_path / "cloudhsm-pkcs11.cfg").write_text("{")
    module.run("env", *variables, *program, code=1)
    assert "cloudhsm-pkcs11.cfg cannot be read: it is not JSON" in log.read_text()


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_configuration_may_be_saved_by_windows(module: Module, encoding: str) -> None:
    file = module.daemon.home / "saved.cfg"
    text = '{"Clusters": [{"cluster": {"options": {"Enable_Certificate_Storage": true}}}]}'
    file.write_bytes(text.encode(encoding))
    environment = {"CLOUDHSM_CONFIG_FILENAME": f"{file}\r\n"}
    shown = command.process(module.daemon.home, environment, "pkcs11", "--slots")
    assert shown.stdout == f"{module.daemon.socket}\t\tcertificates\tno-address\n", shown.stderr


def test_the_availability_check_wants_keys_on_two_hsms(
    module: Module, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    file = tmp_path / "checked.cfg"
    command.answer(
        command.run(module.daemon.home, {}, "configure", "--config", file, "--enable-key-availability-check")
    )
    for name, value in {**module.environment, "CLOUDHSM_CONFIG_FILENAME": str(file)}.items():
        monkeypatch.setenv(name, value)
    # The copy of the module that the program loads is not near the command.
    monkeypatch.setenv("HSMBRIDGE_COMMAND", str(Path(sys.executable).with_name("hsmbridge")))
    program = Program(module.path, tmp_path)
    program.login(PIN)
    with pytest.raises(HsmError) as refusal:
        program.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 16, Attribute.TOKEN: True})
    program.close()
    assert refusal.value.code is ReturnCode.FUNCTION_FAILED


def test_servers_that_are_all_switched_off_are_refused() -> None:
    with pytest.raises(ValueError, match='all have "enable": false'):
        enabled_servers({"servers": [{"hostname": "h", "enable": False}]})
