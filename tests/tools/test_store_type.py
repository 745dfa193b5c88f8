"""The ways to select the keystore type CloudHSM, and the tools' JVM options."""

import sys
from functools import partial

import pytest
from cryptography.hazmat.primitives.serialization.pkcs12 import load_pkcs12

from bridge.engine import Attribute
from bridge.jvm.tools import _tool_command
from support import forking
from support.jvm.tools import EC_PAIR, NO_FILE, QUICK, STOREPASS
from support.waiting import PATIENCE

FILE = ("-keystore", "keys.p12", "-storepass", STOREPASS, "-keypass", STOREPASS)


@pytest.mark.parametrize(
    "options",
    [
        ("-conf", "defaults"),
        ("-storetype", "PKCS12", "-storetype", "cloudhsm", "-providerName", "CloudHSM"),
        ("-J-Djava.security.properties=type.properties",),
        ("-storetype", "CloudHSM", "-J-Djava.security.properties=provider.properties"),
    ],
    ids=" ".join,
)
def test_every_way_to_set_the_type_generates_the_key_in_the_hsm(tools, options):
    provider = "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider"
    (tools.folder / "defaults").write_text("keytool.all=-storetype CloudHSM\n")
    (tools.folder / "type.properties").write_text("keystore.type=CloudHSM\n")
    (tools.folder / "provider.properties").write_text(f"security.provider.13={provider}\n")
    # -conf must be keytool's first argument.
    tools.keytool(*options, *EC_PAIR, *FILE)
    (attributes,) = tools.keys().values()
    assert attributes[Attribute.LOCAL] is True
    assert attributes[Attribute.NEVER_EXTRACTABLE] is True


def test_other_keystores_get_software_keys_and_a_warning(tools):
    output = tools.keytool(*EC_PAIR, *FILE)
    assert output.startswith("hsmbridge: This key is made in software, outside the HSM: -storetype CloudHSM ")
    assert load_pkcs12((tools.folder / "keys.p12").read_bytes(), STOREPASS.encode()).key is not None
    assert tools.keys() == {}


def test_unwritable_keystore_creates_no_key(tools):
    arguments = ("-storepass", STOREPASS, "-keypass", STOREPASS, "-storetype", "CloudHSM")
    output = tools.keytool(*EC_PAIR, *arguments, "-keystore", "missing/keys.p12", code=1)
    assert "java.io.FileNotFoundException: missing/keys.p12 (No such file or directory)" in output
    assert tools.keys() == {}


def test_concurrent_generation_of_one_alias_creates_one_key(tools):
    def start(number: int) -> forking.Process:
        store = ("-keystore", f"{number}.p12", "-storepass", STOREPASS, "-keypass", STOREPASS)
        command = ["-m", "bridge.cli", "keytool", *QUICK, *EC_PAIR, *store, "-storetype", "CloudHSM"]
        return forking.start(command, tools.environment, cwd=tools.folder)

    running = [start(number) for number in range(2)]
    assert sorted(process.wait(PATIENCE) for process in running) == [0, 1]
    assert len(tools.keys()) == 1


def test_help_is_the_stock_help_and_needs_no_hsm(tools):
    nowhere = tools.changed(HSMBRIDGE_HOME=str(tools.folder / "nowhere"))
    assert nowhere.hosted("jarsigner", "-help") == tools.stock("jarsigner", "-help")


def test_jvm_options_are_passed_on(tools):
    options = ("-J-XX:+UseParallelGC", "-J-XX:TieredStopAtLevel=4", "-J-Xmx99m", "-J-ea", "-J-cp", "-J.", "-J-Xlog:gc")
    output = tools.hosted("keytool", *options, "-list", *NO_FILE, quick=False)
    assert "Using Parallel" in output
    assert "Your keystore contains 0 entries" in output


def test_numpy_is_not_loaded(tools):
    (tools.folder / "numpy.py").write_text("print('numpy is loaded'); raise ImportError")
    run = partial(tools.changed(PYTHONPATH=str(tools.folder)).run, code=0, answers="")
    assert "numpy is loaded" not in run([sys.executable, "-m", "bridge.cli", "keytool", "-help"])
    assert "numpy is loaded" in run([sys.executable, "-c", "import jpype"])


@pytest.mark.parametrize(
    ("option", "variable", "ours"),
    [
        ("-ea", "-Xmx99m", True),
        ("-XX:+UseParallelGC", "", False),
        ("-XX:VMOptionsFile=options", "", False),
        ("-ea", "-Xmx99m -XX:+UseG1GC", False),
    ],
)
def test_users_collector_replaces_the_default(monkeypatch, option, variable, ours):
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", variable)
    options = _tool_command("java.base/sun.security.tools.keytool.Main", [option], []).options
    assert ("-XX:+UseSerialGC" in options) is ours
