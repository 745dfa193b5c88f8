"""Remedies in pytest's spelling. The engine's own name the options of the command ``hsmbridge``."""

from __future__ import annotations

import re
import traceback
from collections.abc import Iterable

from bridge.production.judge import Finding
from bridge.properties.settings import Properties
from bridge.testing.checks import switches_by_tool
from bridge.testing.client_files import library_note
from bridge.testing.patches import not_lifted
from bridge.testing.run_report import IN_TESTS

_REPLACEMENTS = {
    "`--mode`": "`--cloudhsm-mode`",
    "`--hsm-type`": "`--cloudhsm-hsm-type`",
    "`hsmbridge report --rate N`": "`--cloudhsm-rate=N`",
    "`hsmbridge fault --slow 2`": "`cloudhsm.fault(slow=2)`",
    # Each test counts anew, so there is nothing to clear.
    "run `hsmbridge report --clear`, and test again": "test again",
    "run `hsmbridge report --clear`": "test again",
    "`hsmbridge.properties`": "the file of `--cloudhsm-properties`",
}

# The words of `JClass`, `JPackage`, jpype/imports.py and the JVM. The JVM's also follow a failed static initializer.
_MISSING_CLASS = re.compile(
    r"Class \S+ is not found|Java package '\S+' (has no attribute|not found)|Failed to import '\w+\."
    r"|ClassNotFoundException|NoClassDefFoundError: \S+$",
    re.MULTILINE,
)
# PKCS#11's codes, and python-pkcs11's classes.
_ENDED_IN_PKCS11 = re.compile(r"(OBJECT|KEY)_HANDLE_INVALID|(Object|Key)HandleInvalid")
_NO_JVM = re.compile(r"Java Virtual Machine is not running|Java package '\S+' without jvm")
_NO_PROVIDER = re.compile(r"no such provider: CloudHSM$|CloudHSM not found", re.IGNORECASE | re.MULTILINE)


def for_pytest(text: str) -> str:
    """Replace the command's options in a remedy."""
    for of_command, of_pytest in _REPLACEMENTS.items():
        text = text.replace(of_command, of_pytest)
    return text


SPELLING = IN_TESTS._replace(
    rate="--cloudhsm-rate", expect="add `{}`", expect_option='--cloudhsm-expect="{}=REASON"', reword=for_pytest
)


def messages_of(error: BaseException) -> str:
    """Return an error and its causes, without their frames."""
    return "".join(traceback.format_exception(error, limit=0))


def advice_on_switches(findings: Iterable[Finding]) -> list[str]:
    """Say how tests get the switches of AWS's client that the remedies of findings ask for."""
    return [
        f"If production has this switch, add `{tool} = {switches}` to the file of `--cloudhsm-properties`."
        for tool, switches in switches_by_tool(findings).items()
    ]


def advice_on_library(properties: Properties, failure: str) -> list[str]:
    """Say that the library is missing, if the file or a test's failure is about PKCS#11.

    A program that misses the library may fail with any error, so a line of the file is reason enough.
    """
    if properties.names_pkcs11 or "pkcs11" in failure.lower():
        return library_note(properties).splitlines()
    return []


def advice_on_patches() -> list[str]:
    """Name the patches that were not lifted."""
    remedy = "If one is the cause, patch the name in your own module, or call Java from the test's thread."
    return [f"These patches may have reached the HSM: {', '.join(sorted(not_lifted))}. {remedy}"] if not_lifted else []


def advice_after(error: BaseException) -> list[str]:
    """Return the options or fixtures that help a test after its error."""
    text = messages_of(error)

    if _MISSING_CLASS.search(text):
        return [
            "The JVM cannot find this class. Compile it, and name its folder or jar with "
            "--cloudhsm-classpath=PATH, or with cloudhsm_classpath in the ini file."
        ]
    if _ENDED_IN_PKCS11.search(text):
        return [
            "A key ends with the test that has created it. If your program keeps one, declare it with `key.LABEL` in "
            "the file of `--cloudhsm-properties`."
        ]
    if _NO_JVM.search(text) or _NO_PROVIDER.search(text):
        return ["For a JVM in which the provider is registered, give the test the fixture cloudhsm_provider."]
    return []
