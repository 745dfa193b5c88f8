"""``bridge.jvm.start``: a JVM for Python programs."""

import subprocess
import sys

import pytest

from bridge.jvm import jar_path
from support.short_lived import compile_java

ATTRIBUTES = "com.amazonaws.cloudhsm.jce.provider.attributes"

PRELUDE = """
import json, logging, jpype, bridge.jvm
from bridge.engine import HsmError, Session
def start(**arguments):
    try:
        return bridge.jvm.start(jvm_options=["-XX:TieredStopAtLevel=1"], **arguments)
    except (HsmError, bridge.jvm.NoJdk) as error:
        print(error.code.name if isinstance(error, HsmError) else "NoJdk", error)
"""


@pytest.mark.parametrize(
    ("program", "expected"),
    [
        ("start(home='nowhere')", "TOKEN_NOT_PRESENT There is no HSM in "),
        ("bridge.installation._JAR /= 'missing'; start()", "FUNCTION_FAILED The provider's jar is missing at "),
        ("bridge.jvm.jdk._homes = list; start()", "NoJdk No JDK 17 or newer was found: set JAVA_HOME"),
    ],
)
def test_refused_start_names_the_cause(runner, program, expected):
    ran = runner.python(PRELUDE + program)
    assert ran.stdout[: len(expected)] == expected
    assert ran.stderr == ""


@pytest.mark.parametrize(
    "own_start",
    [
        "jpype.startJVM()",
        "jpype.startJVM(classpath=[bridge.jvm.jar_path()])",
        "jpype.startJVM(); jpype.addClassPath(bridge.jvm.jar_path()); jpype.JClass('io.hsmbridge.hosted.InProcess')",
    ],
)
def test_running_jvm_gets_the_provider(runner, own_start):
    ran = runner.python(f"{PRELUDE}{own_start}; print(start().getName())")
    assert ran.stdout == "CloudHSM\n", ran.stderr


def compile_map(folder, name, source):
    file = folder / f"{name}.java"
    file.write_text(f"package {ATTRIBUTES}; {source}")
    compile_java([file], folder, "--release", "17")


@pytest.mark.parametrize("name", ["KeyAttributesMap", "OwnMap"])
def test_map_from_before_the_import_takes_bytes(runner, tmp_path, name):
    source = """public class OwnMap extends KeyAttributesMap {
      public Object put(KeyAttribute attribute, Object value)
          throws com.amazonaws.cloudhsm.jce.jni.exception.AddAttributeException {
        return super.put(attribute, value);
      }
    }"""
    compile_map(tmp_path, "OwnMap", source)

    program = f"""
import jpype
jpype.startJVM(classpath={[str(jar_path()), str(tmp_path)]})
attributes = jpype.JClass("{ATTRIBUTES}.{name}")()
name = jpype.JClass("{ATTRIBUTES}.KeyAttribute").ID
attributes.put(name, "first")
import bridge.jvm
attributes.put(name, bytes([255]))
print(bytes(attributes.get(name)).hex())
"""

    # Not `runner.python`, whose processes have imported the package already.
    ran = subprocess.run(
        [sys.executable, "-c", program], env=runner.environment, capture_output=True, text=True, check=False
    )

    assert ran.stdout == "ff\n", ran.stderr


def test_map_of_another_jar_is_left_alone(runner, tmp_path):
    source = "public class KeyAttributesMap { public Object put(Object name, Object value) { return value; } }"
    compile_map(tmp_path, "KeyAttributesMap", source)

    ran = runner.python(f"""{PRELUDE}
jpype.startJVM(classpath=[{str(tmp_path)!r}])
print(jpype.JClass("{ATTRIBUTES}.KeyAttributesMap")().put("SIZE", 1).getClass().getName())
""")

    assert ran.stdout == "java.lang.Long\n", ran.stderr


def test_running_jvm_with_the_class_of_aws_is_refused(runner, tmp_path):
    source = tmp_path / "CloudHsmProvider.java"
    source.write_text("package com.amazonaws.cloudhsm.jce.provider; public class CloudHsmProvider {}")
    compile_java([source], tmp_path)

    ran = runner.python(f"{PRELUDE}jpype.startJVM(classpath=[{str(tmp_path)!r}]); start()")

    assert "take AWS's jar off the class path" in ran.stdout


def test_python_recurses_as_deeply_as_without_a_jvm(runner):
    program = "start()\ntry: json.loads('[' * 100_000)\nexcept RecursionError: print('refused')"
    assert runner.python(PRELUDE + program).stdout == "refused\n"


def test_defect_of_the_engine_reaches_java_without_python_details(runner):
    program = """
logging.disable(logging.CRITICAL)
def broken(self, after): raise RuntimeError("inner detail")
Session.labels = broken
start()
store = jpype.JClass("java.security.KeyStore").getInstance("CloudHSM")
store.load(None, None)
try:
    store.aliases()
except jpype.JException as error:
    print(error.stacktrace())"""
    trace = runner.python(PRELUDE + program).stdout
    assert "The engine failed in labels (RuntimeError)" in trace
    assert "inner detail" not in trace
    assert ".py" not in trace


def test_arguments_override_the_environment_and_a_refused_start_can_be_repeated(runner):
    program = """
start(user="bob", password="wrong-password")
provider = start(user="bob", password="bobs-password")
print(jpype.JClass("java.security.KeyPairGenerator").getInstance("EC", provider).generateKeyPair() is not None)
print(start() is not None)
start(user="alice"), start(home="elsewhere")"""
    ran = runner.python(PRELUDE + program)
    words = [line.split()[0] for line in ran.stdout.splitlines()]
    assert words == ["PIN_INCORRECT", "True", "True", "ACTION_PROHIBITED", "ACTION_PROHIBITED"]
    assert ran.stderr == ""
