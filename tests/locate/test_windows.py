"""The provider in a JVM that is as much like one on Windows as ``java/Windows.java`` can make it."""

import json
import re
import ssl
from base64 import b64encode
from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.jvm import jar_path
from bridge.system.shells import POWERSHELL
from support.cli.command import ALICE, clean_environment
from support.jdk_choice import jdks
from support.jvm.probe import IO_EXCEPTION, Probe
from support.jvm.tools import STORE, Tools

FILE_SYSTEM = "-Djava.nio.file.spi.DefaultFileSystemProvider=io.hsmbridge.locate.Windows"
PRIVATE = "[ALLOW OFFICE\\jo]"


def environment(folder: Path, *options: str) -> dict[str, str]:
    """Return the variables of a user who has no ``HOME``, and whose files are in a folder."""
    given = [FILE_SYSTEM, f"-Duser.home={folder}", f"-Dacls={folder}/acls", *options]
    variables = clean_environment(folder, {**ALICE, "JAVA_TOOL_OPTIONS": " ".join(given)})
    return {name: value for name, value in variables.items() if not re.match("HOME|HSMBRIDGE_HOME|XDG_", name)}


@pytest.fixture(scope="module", params=jdks(), ids=lambda jdk: jdk.name)
def jvm(request: pytest.FixtureRequest, probe_classes: Path, tmp_path_factory) -> Iterator[Probe]:
    folder = tmp_path_factory.mktemp("windows")
    one = Probe(request.param, f"{jar_path()}:{probe_classes}", environment(folder), folder / "stderr")
    one("windows")
    one.refuses("mode", folder, kind="java.lang.UnsupportedOperationException")
    yield one
    one.end()


@pytest.fixture
def probe(jvm: Probe, tmp_path: Path) -> Iterator[Probe]:
    jvm("set", "user.home", tmp_path)
    jvm("set", "acls", tmp_path / "acls")
    yield jvm
    jvm("set", "hsmbridge.config", "")


def test_powershell_files_are_read_and_a_new_log_is_private(probe, place, tmp_path):
    cluster = {"hsm_ca_file": "ca.crt", "servers": [{"hostname": place.host}]}
    logging = {"log_type": "file", "log_file": "jce.log", "log_interval": "never"}
    config = json.dumps({"clusters": [{"cluster": cluster}], "logging": logging}, indent=2)
    for name, text in (("jce.cfg", config), ("ca.crt", place.ca.read_text())):
        (tmp_path / name).write_text(text, encoding="utf-16", newline="\r\n")
    probe("set", "hsmbridge.config", "~/jce.cfg")
    assert probe("default") == "CloudHSM true"
    assert "Connected to the server" in (tmp_path / "jce.log").read_text()
    assert (tmp_path / "acls").read_text() == f"jce.log 0 {PRIVATE}\n"


def test_existing_log_becomes_private(probe, tmp_path):
    (tmp_path / "old.log").write_text("old\n")
    probe("log", tmp_path / "old.log", "never", "2026-11-24T10:00:00Z")
    assert (tmp_path / "acls").read_text() == f"old.log 4 {PRIVATE}\n"


def test_token_file_is_private_and_replaces_an_open_one(probe, tmp_path):
    file = tmp_path / "token.json"
    assert probe("approve", file, "the first, which is longer") == "the first, which is longer"
    assert re.fullmatch(rf"\.approval-\S+ 0 {re.escape(PRIVATE)}\n", (tmp_path / "acls").read_text())
    assert probe("approve", file, "second") == "second"
    assert re.search(rf"^token.json \d+ {re.escape(PRIVATE)}$", (tmp_path / "acls").read_text(), re.MULTILINE)
    assert sorted(path.name for path in tmp_path.iterdir()) == ["acls", "token.json"]


def test_home_is_in_the_local_application_data(probe, tmp_path):
    home = tmp_path / "AppData/Local/hsmbridge"
    assert probe("home") == str(home)
    assert probe.refuses("default").endswith(f"the port in {home}/engine.port: no such file")


@pytest.mark.parametrize("word", [r"C:\Users\jo\hsm", r"C:\Jo's HSM", "$jo\u2019s", "C:\\J\xf6rg", "--home", ""])
def test_words_are_quoted_for_powershell_as_in_python(probe, word):
    assert probe("forShell", word) == POWERSHELL.quote(word)


def test_command_gets_the_variables_of_windows_in_any_case(new_probe, short_home, tmp_path):
    command = tmp_path / "a venv/Scripts/hsmbridge.exe"
    command.parent.mkdir(parents=True)
    command.write_text(f"#!/bin/sh\n/bin/cat /proc/$$/environ >{tmp_path}/shown\nexit 1\n")
    command.chmod(0o755)
    passed = {"SystemRoot": "C:\\Windows", "LocalAppData": "C:\\Data", "hsmbridge_run": "7"}
    dropped = {"hsmbridge_password": "secret", "hsmbridge_home": "C:\\Other", "OneDrive": "C:\\Cloud"}
    options = {"JAVA_TOOL_OPTIONS": FILE_SYSTEM, "HSMBRIDGE_AUTOSTART": "true", "PATH": f'"{command.parent}":/a|b'}
    probe = new_probe(short_home, **passed, **dropped, **options)
    probe("windows")

    assert f"`& '{command}' serve --on-demand` was tried: it ended with exit code 1" in probe.refuses("default")
    variables = dict(each.split("=", 1) for each in (tmp_path / "shown").read_text().rstrip("\0").split("\0"))
    assert passed.items() <= variables.items()
    assert not dropped.keys() & variables.keys()
    assert variables["PATH"] == str(command.parent)


def test_path_with_quotes_or_single_backslashes_is_explained(probe, tmp_path):
    probe("set", "hsmbridge.config", '"C:\\hsm\\jce.cfg"')
    assert probe.refuses("default", kind=IO_EXCEPTION).startswith(
        '-Dhsmbridge.config is not a path (Illegal char <">): leave quotes out of it'
    )
    probe("set", "hsmbridge.config", tmp_path / "jce.cfg")
    for path, advice in (("C:\\temp\\new.crt", "each backslash twice"), ("C:\\users\\ca.crt", "a backslash as \\\\")):
        (tmp_path / "jce.cfg").write_text(f'{{"clusters": [{{"cluster": {{"hsm_ca_file": "{path}"}}}}]}}')
        assert advice in probe.refuses("default", kind=IO_EXCEPTION)


def test_files_without_owners_are_written_but_not_trusted(new_probe, short_home):
    """Another system than Windows, whose files have basic attributes only."""
    probe = new_probe(short_home, JAVA_TOOL_OPTIONS=f"{FILE_SYSTEM} -Dviews=basic", PATH="/nonexistent")
    assert probe("approve", short_home / "token.json", "token") == "token"
    assert "files have no owners here, so no password is sent there" in probe.refuses("default")
    assert "set HSMBRIDGE_COMMAND" in probe.refuses("temporary", kind="java.lang.IllegalStateException")


@pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: jdk.name)
def test_keytool_and_jarsigner_sign_a_jar(jdk, place, probe_classes, tmp_path):
    data = b64encode(ssl.PEM_cert_to_DER_cert(place.ca.read_text())).decode()
    variables = {"HSMBRIDGE_ENDPOINT": f"{place.host}:2223", "HSMBRIDGE_TLS_CA_DATA": data}
    tools = Tools(jdk, tmp_path, environment(tmp_path) | variables)
    store = (*STORE, "-J-cp", f"-J{probe_classes}:{jar_path()}", "-addprovider", "CloudHSM")
    new = ("-genkeypair", "-alias", jdk.name, "-dname", "CN=signer", "-keyalg", "EC", "-providerName", "CloudHSM")
    tools.stock("keytool", *new, *store)
    assert "jar signed." in tools.stock("jarsigner", *store, tools.make_jar(), jdk.name)
