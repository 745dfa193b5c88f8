"""However the user says that the keystore is CloudHSM's: the key is made inside, or not at all."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Callable

import forking
import pytest
from cryptography.hazmat.primitives.serialization.pkcs12 import load_pkcs12

from bridge.engine import Attribute
from bridge.engine.attributes import Attributes
from bridge.jvm.tools import _tool_command
from tools.conftest import QUICK, STOREPASS, Tools

Keys = Callable[[], dict[str, Attributes]]
PAIR = ("-genkeypair", "-alias", "new", "-dname", "CN=new", "-keyalg", "EC", "-groupname", "secp256r1")
FILE = ("-keystore", "keys.p12", "-storepass", STOREPASS, "-keypass", STOREPASS)


@pytest.mark.parametrize(
    "road",
    [
        ("-conf", "defaults"),
        ("-storetype", "PKCS12", "-storetype", "cloudhsm", "-providerName", "CloudHSM"),
        ("-J-Djava.security.properties=type.properties",),
        ("-storetype", "CloudHSM", "-J-Djava.security.properties=provider.properties"),
    ],
    ids=" ".join,
)
def test_every_road_to_the_keystore_makes_the_key_inside(tools: Tools, keys: Keys, road: tuple[str, ...]) -> None:
    provider = "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider"
    (tools.folder / "defaults").write_text("keytool.all=-storetype CloudHSM\n")
    (tools.folder / "type.properties").write_text("keystore.type=CloudHSM\n")
    (tools.folder / "provider.properties").write_text(f"security.provider.13={provider}\n")
    # -conf must be keytool's first argument.
    tools.keytool(*road, *PAIR, *FILE)
    (attributes,) = keys().values()
    assert attributes[Attribute.LOCAL] is True
    assert attributes[Attribute.NEVER_EXTRACTABLE] is True


def test_other_keystores_get_software_keys_as_ever(tools: Tools, keys: Keys) -> None:
    said = tools.keytool(*PAIR, *FILE)
    assert said.startswith("hsmbridge: This key is made in software, outside the HSM: -storetype CloudHSM ")
    missing = ("-certreq", "-alias", "signer", *FILE[:4])
    assert "hsmbridge: Without -storetype CloudHSM keytool sees " in tools.keytool(*missing, code=1)
    assert "hsmbridge: " not in tools.keytool(*missing, "-storetype", "PKCS12", code=1)
    assert load_pkcs12((tools.folder / "keys.p12").read_bytes(), STOREPASS.encode()).key is not None
    assert keys() == {}


def test_a_file_that_cannot_be_written_costs_no_alias(tools: Tools, keys: Keys) -> None:
    arguments = ("-storepass", STOREPASS, "-keypass", STOREPASS, "-storetype", "CloudHSM")
    said = tools.keytool(*PAIR, *arguments, "-keystore", "missing/keys.p12", code=1)
    assert "java.io.FileNotFoundException: missing/keys.p12 (No such file or directory)" in said
    assert keys() == {}


def test_of_two_that_make_one_alias_at_once_one_is_refused(tools: Tools, keys: Keys) -> None:
    def start(number: int) -> forking.Process:
        store = ("-keystore", f"{number}.p12", "-storepass", STOREPASS, "-keypass", STOREPASS)
        command = ["-m", "bridge.cli", "keytool", *QUICK, *PAIR, *store, "-storetype", "CloudHSM"]
        return forking.start(command, tools.environment, cwd=tools.folder)

    running = [start(number) for number in range(2)]
    assert sorted(process.wait(60) for process in running) == [0, 1]
    assert len(keys()) == 1


def test_help_is_the_stock_tools_and_needs_no_hsm(tools: Tools) -> None:
    nowhere = tools.changed(HSMBRIDGE_HOME=str(tools.folder / "nowhere"))
    assert nowhere.hosted("jarsigner", "-help") == tools.stock("jarsigner", "-help")


def test_jvm_options_of_every_kind_are_taken(tools: Tools) -> None:
    listing = ("-list", "-keystore", "NONE", "-storetype", "CloudHSM", "-storepass", STOREPASS)
    options = ("-J-XX:+UseParallelGC", "-J-XX:TieredStopAtLevel=4", "-J-Xmx99m", "-J-ea", "-J-cp", "-J.", "-J-Xlog:gc")
    said = forking.run(["-m", "bridge.cli", "keytool", *options, *listing], tools.environment, cwd=tools.folder).stdout
    assert "Using Parallel" in said
    assert "Your keystore contains 0 entries" in said


@pytest.mark.parametrize(
    ("option", "variable", "ours"),
    [
        ("-ea", "-Xmx99m", True),
        ("-XX:+UseParallelGC", "", False),
        ("-XX:VMOptionsFile=options", "", False),
        ("-ea", "-Xmx99m -XX:+UseG1GC", False),
    ],
)
def test_the_collector_for_short_programs_gives_way_to_the_users(
    monkeypatch: pytest.MonkeyPatch, option: str, variable: str, ours: bool
) -> None:
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", variable)
    options = _tool_command("java.base/sun.security.tools.keytool.Main", [option], []).options
    assert ("-XX:+UseSerialGC" in options) is ours


def test_jpype_does_not_load_numpy_for_a_tool(tools: Tools) -> None:
    numpy = tools.folder / "numpy"
    numpy.mkdir()
    loaded = tools.folder / "loaded"
    (numpy / "__init__.py").write_text(f"open({str(loaded)!r}, 'w').close()\n", encoding="utf-8")
    with_numpy = tools.changed(PYTHONPATH=str(tools.folder))
    said = with_numpy.keytool("-list", "-keystore", "NONE", "-storetype", "CloudHSM", "-storepass", STOREPASS)
    assert "Your keystore contains 0 entries" in said
    assert not loaded.exists()
    # It is no numpy that JPype could use.
    subprocess.run([sys.executable, "-c", "import jpype"], env=with_numpy.environment, capture_output=True, check=False)
    assert loaded.exists()
