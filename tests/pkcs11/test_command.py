"""``hsmbridge pkcs11``, and a module that starts its own daemon or finds no HSM."""

from pathlib import Path

from bridge.pkcs11 import build
from bridge.server import control
from support.cli import command
from support.server.daemon import short_home


def test_the_command_prints_the_paths_of_module_and_headers(module, home):
    assert command.run(home, {}, "pkcs11").output == f"{module.path}\n"
    headers = Path(command.run(home, {}, "pkcs11", "--include").output.strip())
    assert (headers / "cloudhsm_pkcs11_vendor_defs.h").is_file()


def test_a_missing_module_or_compiler_is_explained(home, tmp_path, monkeypatch):
    monkeypatch.setattr(build, "MODULE", tmp_path / "missing.so")
    result = command.run(home, {}, "pkcs11")
    assert result.exit_code == 1
    assert "hsmbridge pkcs11 --build" in result.output
    monkeypatch.setenv("CC", "/nonexistent/cc")
    assert "no compiler for C23" in command.run(home, {}, "pkcs11", "--build").output


def test_the_command_warns_if_openssl_has_no_provider(module, home, tmp_path, monkeypatch):
    monkeypatch.setenv("OPENSSL_MODULES", str(tmp_path))
    shown = command.run(home, {}, "pkcs11", "--openssl", "provider")
    assert f"no pkcs11-provider in {tmp_path}" in shown.stderr
    assert "`hsmbridge pkcs11 --openssl engine`" in shown.stderr
    assert str(module.path) in shown.stdout
    assert command.run(home, {}, "pkcs11", "--openssl", "engine").stderr == ""
    (tmp_path / "pkcs11.so").touch()
    assert command.run(home, {}, "pkcs11", "--openssl", "provider").stderr == ""


def test_a_program_starts_the_daemon_only_if_allowed(run_c, pristine_home):
    with short_home(pristine_home) as home:
        assert run_c("digests", f"HSMBRIDGE_HOME={home}", "HSMBRIDGE_AUTOSTART=true") == ""
        assert control.stop(home)
        assert "said 0x5" in run_c("digests", f"HSMBRIDGE_HOME={home}", code=1)
