"""The commands that need only a home, and the JDK's tools with the HSM in their process."""

import json
import os
import subprocess
import sys
import sysconfig
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from bridge.cli.terminal.verbs import VERBS
from bridge.manual import link
from platforms.programs import PATIENCE, command, hsmbridge, jdk_tool, run

LOGIN = {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password", "HSM_USER": "alice", "HSM_PASSWORD": "Jörg's password"}
STORE = ("-keystore", "schlüssel.p12", "-storetype", "CloudHSM", "-storepass", "store-password")

SHOW = """
import java.io.File;
import java.security.Security;

public class Show {
  public static void main(String[] args) {
    System.out.println(Security.getProvider("CloudHSM").getName());
    System.out.println(new File(System.getProperty("folder")).isDirectory());
    System.out.println(String.join(" ", args));
    System.exit(7);
  }
}
"""

START = """
import signal
from bridge.jvm import start

signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell has its background jobs ignore it
print(start().getName())
try:
    signal.raise_signal(signal.SIGINT)
except KeyboardInterrupt:
    print("interrupted")
"""

HELP_OF_ALL = """
import click
from bridge.cli import cli

def show(command, words):
    assert command.main(["--help"], " ".join(words), standalone_mode=False) == 0
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            show(command.get_command(context, name), [*words, name])

show(cli, ["hsmbridge"])
"""


@pytest.fixture
def login(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in LOGIN.items():
        monkeypatch.setenv(name, value)


@pytest.fixture
def home(folder: Path, login: None) -> Path:
    hsmbridge("init", "--keep-login")
    return folder / "home"


def data_of(*arguments: str):
    return json.loads(hsmbridge(*arguments).stdout)["data"]


def test_the_jdk_verifies_a_jar_that_the_hsm_has_signed(folder, home):
    jar = folder / "grüße.jar"
    with zipfile.ZipFile(jar, "w") as archive:
        archive.writestr("hello.txt", "hello")

    key = ("-alias", "signer", "-keyalg", "RSA", "-keysize", "2048", "-dname", "CN=signer")
    hsmbridge("keytool", "-genkeypair", *key, *STORE, "-keypass", "store-password")
    hsmbridge("jarsigner", *STORE, jar, "signer")

    assert "jar verified." in run(jdk_tool("jarsigner"), "-J-Duser.language=en", "-verify", jar).stdout
    assert "signer  private-key" in hsmbridge("keys").stdout


def test_parallel_keytools_keep_each_others_keys_in_one_file(home):
    def generate(alias: str) -> None:
        hsmbridge("keytool", "-genkeypair", "-alias", alias, "-keyalg", "RSA", "-dname", f"CN={alias}", *STORE)

    aliases = ["first", "second", "third"]
    with ThreadPoolExecutor() as pool:
        list(pool.map(generate, aliases))

    listed = hsmbridge("keytool", "-list", "-v", *STORE).stdout
    assert [alias for alias in aliases if f"CN={alias}" not in listed] == []
    assert {path.name for path in Path().iterdir()} == {"home", "local", "tmp", "user", "schlüssel.p12"}


def test_java_gets_its_class_path_options_and_arguments_as_they_are(folder, home):
    Path("Show.java").write_text(SHOW)
    run(jdk_tool("javac"), "Show.java")
    Path("lib").mkdir()
    with zipfile.ZipFile("lib/show.jar", "w") as archive:
        archive.write("Show.class")

    class_path = os.pathsep.join(["nothing", "lib/*"])
    ended = hsmbridge("java", "-cp", class_path, f"-Dfolder={folder}", "Show", "*", "%PATH%", "~", exit_code=7)
    by_absolute_path = hsmbridge("java", "-cp", folder / "lib" / "*", "-Dfolder=.", "Show", exit_code=7)

    assert ended.stdout.splitlines() == ["CloudHSM", "true", "* %PATH% ~"]
    assert by_absolute_path.stdout.startswith("CloudHSM")


def test_the_jdks_own_program_answers_with_its_exit_code():
    assert "--no-such-option" in hsmbridge("java", "--no-such-option", "-version", exit_code=1).stderr


def test_a_python_program_starts_the_jvm_and_still_gets_ctrl_c(home):
    ended = run(sys.executable, "-P", "-c", START)

    assert ended.stdout.splitlines() == ["CloudHSM", "interrupted"]


def test_the_demo_works_and_leaves_nothing(folder):
    output = hsmbridge("demo").stdout

    assert "The demo has worked" in output
    assert f"Created 2 HSMs in {folder}" in output
    assert list((folder / "tmp").glob("hsmbridge-*")) == []


def test_a_key_survives_a_backup_and_a_script_takes_native_paths(folder, home):
    pem = folder / "public.pem"
    script = (
        "login --username alice --role crypto-user\n"
        "key generate-asymmetric-pair ec --curve secp256r1 \\\n"
        "    --public-label public --private-label private\n"
        f"key generate-file --encoding pem --filter attr.label=public --path '{pem}'\n"
        f"key generate-file --encoding pem --filter attr.label=public --path {Path('tmp', 'public.pem')}\n"
    )
    hsmbridge("interactive", typed=script, encoding="utf-8")
    hsmbridge("cluster", "backup", "--key-file", "key", "backup")
    hsmbridge("--home", "restored", "cluster", "restore", "--key-file", "key", "backup")

    assert pem.read_bytes() == Path("tmp", "public.pem").read_bytes()
    assert data_of("--home", "restored", "key", "list")["total_key_count"] == 2


def test_a_label_that_the_code_page_lacks_is_escaped(home, monkeypatch):
    hsmbridge("key", "generate-symmetric", "aes", "--label", "ключ", "--key-length-bytes", "32")

    monkeypatch.setenv("PYTHONIOENCODING", "cp1252:surrogateescape")  # as in a pipe of Windows

    assert r"\u043a\u043b\u044e\u0447" in hsmbridge("keys").stdout


def test_the_null_device_is_not_asked_for_a_password():
    ended = subprocess.run(
        [*command(), "init"], stdin=subprocess.DEVNULL, capture_output=True, timeout=PATIENCE, check=False
    )

    assert b"standard input is not a terminal" in ended.stderr


def test_every_command_has_its_help():
    output = run(sys.executable, "-P", "-c", HELP_OF_ALL).stdout

    assert [verb for verb in VERBS if f" {verb} " not in output] == []


@pytest.mark.windows
def test_init_prints_lines_for_powershell(folder, login):
    output = hsmbridge("init", "--keep-login").stdout

    assert f"The login is in {folder / 'home' / 'env.sh'}, " in output
    assert f"  Get-Content -LiteralPath '{folder / 'home' / 'env.ps1'}' | Invoke-Expression\n" in output
    assert " -dname CN=signer `\n" in output
    assert "$env:HSM_PASSWORD = 'J' + [char]0x00f6 + 'rg''s password'\n" in Path("home/env.ps1").read_text()


@pytest.mark.real_windows
def test_powershell_runs_the_lines_of_the_manual(monkeypatch):
    folders = [sysconfig.get_path("scripts"), str(Path(jdk_tool("jar")).parent)]
    monkeypatch.setenv("PATH", os.pathsep.join(folders), prepend=os.pathsep)
    script = Path(__file__).with_name("getting_started.ps1")

    output = run("powershell", "-NoProfile", "-ExecutionPolicy", "Bypass", "-File", script).stdout

    assert "jar verified." in output
    assert "signer  private-key" in output


@pytest.mark.windows
@pytest.mark.parametrize("arguments", ["pkcs11 --openssl", "aws --ready --client tree"])
def test_what_needs_the_container_says_so_in_one_line(arguments):
    assert hsmbridge(*arguments.split(), exit_code=1).stderr == (
        "hsmbridge: PKCS#11, OpenSSL and the client tree do not run on Windows: use hsmbridge's container "
        f"(see {link('docs/clients/container.md')}).\n"
    )
