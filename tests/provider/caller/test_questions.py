"""Each question of ``io.hsmbridge.caller`` has its answers on this JDK. A JDK that renames a method fails here."""

import re
import subprocess
import zipfile
from pathlib import Path

import pytest

from bridge.jvm import find_jdk, jar_path
from support.paths import ROOT
from support.short_lived import QUICK_START, compile_java

PACKAGE = ROOT / "java/src/main/java/io/hsmbridge/caller"
LIBRARY = "org/acme/Library.class"
STORE = ("-keystore", "keys.jks", "-storetype", "JKS", "-storepass", "test-password")

# The answer in each situation of Situations.java.
ANSWERS = {
    "CallSite.current": {"named": "{own=[Situations, lambda$withServices, Situations.java]}"},
    "CallSite.isCalledByLibrary": {"library": True, "method reference": False, "program": False},
    "CallSite.isCalledByProgram": {"key read by program": True, "key read by named": False},
    "Calls.ofApi": {"look-up by provider": "Cipher.getInstance", "program": "none"},
    "Calls.ofProgramTo": {"key read by program": "getModulus", "key read by named": "none"},
    "Calls.isByHsmbridge": {"own look-up": True, "look-up by name": False},
    "Calls.isByKeyManager": {"key manager": True, "program": False},
    "Calls.hasCreatedWithCauses": {"program": "true false"},
    "Calls.isInInsertionOfProvider": {"addProvider": True, "program": False},
    "Calls.isInNewSecureRandom": {"new SecureRandom": True, "SecureRandom by name": False},
    "Calls.isInCipherOutputStream": {"cipher stream": True, "program": False},
    "Calls.isInStaticInitializer": {"initializer": True, "program": False},
    "Calls.isInStaticInitializerWith": {"annotated initializer": True, "initializer": False},
    "JdkProviderLoader.isCreator": {"java.security": True, "service loader": True, "program": False},
    "JdkProviderLoader.isCreatorAsService": {"service loader": True, "program": False},
    "JdkProviderLoader.isLoading": {"java.security": True, "service loader": False},
    "JdkTools.isChangingKeyPassword": {"keypasswd": True, "list": False},
    "JdkTools.isRefusingAlias": {"unknown alias": True, "missing jar": False},
    "JdkTools.keytoolMethod": {"missing alias": "getAlias", "missing jar": ""},
    "KeyRead.ofOtherProvider": {
        "format read in choice": "Mac format",
        "key read in choice": "Cipher init",
        "key read by named": "none",
        "key read by program": "none",
    },
    "KeyRead.ofChosenProvider": {
        "key read by named": "Cipher",
        "key read in choice": "none",
        "key read by program": "none",
    },
    "KeyRead.isByOthers": {"key read by named": True, "named": False},
    "Runners.isCalling": {"runner": True, "program": False},
    "ServiceRequest.isDirect": {"getService": True, "unnamed look-up": False, "look-up by provider": False},
    "ServiceRequest.isPutToAllProviders": {"unnamed look-up": True, "look-up by name": False, "getService": False},
    "ServiceRequest.hasProgramNamedProvider": {
        "look-up by name": True,
        "look-up by provider": True,
        "unnamed look-up": False,
        "getService": False,
    },
    "ServiceRequest.isForThisProvider": {"named": True, "choice by key": True, "first trial": False},
    "ServiceRequest.isChoiceByKey": {"choice by key": True, "named": False},
    "ServiceRequest.isForTheJdk": {"certificate": True, "first trial": False},
    "ServiceRequest.isByXmlSignature": {"XML signature": True, "named": False},
    "ServiceRequest.isTrial": {"first trial": True, "later trial": True, "named": False},
    "ServiceRequest.isFirstTrial": {"first trial": True, "later trial": False},
}

NO_QUESTIONS = {"KeyOrigin.at", "KeyOrigin.workWith", "Team.noteCreatorOfProvider"}
"""These keep something for later places, which tests/junit/trials/test_unknown_library.py checks on each JDK."""


def java(folder: Path, *arguments: str, given: str = "") -> str:
    exports = [
        f"--add-exports={module}/sun.security.tools.{tool}=ALL-UNNAMED"
        for module, tool in [("java.base", "keytool"), ("jdk.jartool", "jarsigner")]
    ]
    options = [*QUICK_START, *exports, "-cp", f"{jar_path()}:{folder}:{folder}/library.jar"]
    command = [find_jdk() / "bin/java", *options, *arguments]
    return subprocess.run(command, cwd=folder, input=given, capture_output=True, text=True).stdout


@pytest.fixture(scope="module")
def answers(tmp_path_factory):
    folder = tmp_path_factory.mktemp("caller")
    compile_java(list(Path(__file__).with_name("java").glob("*.java")), folder)
    (folder / "META-INF/services").mkdir(parents=True)
    (folder / "META-INF/services/java.security.Provider").write_text("io.hsmbridge.witness.Witness")
    (folder / "java.security").write_text("security.provider.12 = io.hsmbridge.witness.Witness")
    with zipfile.ZipFile(folder / "orders.jar", "w") as jar:
        jar.writestr("order", "")
    with zipfile.ZipFile(folder / "library.jar", "w") as jar:
        jar.write(folder / LIBRARY, LIBRARY)
    (folder / LIBRARY).unlink()

    keytool = "sun.security.tools.keytool.Main"
    java(folder, keytool, "-genkeypair", "-keyalg", "EC", "-dname", "CN=orders", "-keypass", "test-password", *STORE)
    certificate = java(folder, keytool, "-exportcert", "-rfc", *STORE)

    output = java(folder, "-Djava.security.properties=java.security", "Situations", given=certificate)
    for situation, *arguments in [
        ("keypasswd", "keytool", "-keypasswd", "-keypass", "test-password"),
        ("list", "keytool", "-list"),
        ("missing alias", "keytool", "-delete"),
        ("unknown alias", "jarsigner", "orders.jar", "unknown"),
        ("missing jar", "jarsigner", "missing.jar", "mykey"),
    ]:
        output += java(folder, "Situations", situation, *arguments, *STORE)

    lines = (re.sub(r"\$\d+", "", line).split("|") for line in output.splitlines())
    return {(question, situation): answer for situation, question, answer in lines}


@pytest.mark.parametrize("question", ANSWERS)
def test_the_jdk_answers(answers, question):
    expected = {
        situation: str(answer).lower() if isinstance(answer, bool) else answer
        for situation, answer in ANSWERS[question].items()
    }

    assert {situation: answers.get((question, situation)) for situation in expected} == expected


def test_each_question_is_asked():
    questions = {
        f"{source.stem}.{name}"
        for source in PACKAGE.glob("*.java")
        for name in re.findall(r"public static \S+ (\w+)\(", source.read_text(encoding="utf-8"))
    }

    assert questions - NO_QUESTIONS == ANSWERS.keys()
