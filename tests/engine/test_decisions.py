"""No refusal without a decision: each names its finding, or says that any provider would refuse too."""

import ast
import re
from pathlib import Path

import pytest

import bridge
from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.findings.rules.refusals import AMBIGUOUS_CODES, finding_of, restated
from bridge.engine.findings.rules.table import FINDINGS

PACKAGE = Path(bridge.__file__).parent
PLAY_CLOUDHSM = ("engine", "cluster", "pkcs11", "cli/cloudhsm_cli", "cli/client_sdk3", "cli/formats")
OWN_FILES = {
    "cli/cloudhsm_cli/cluster_backups.py",
    "cli/cloudhsm_cli/cluster_hsms.py",
    "cli/formats/keystore_file.py",
    "cluster/cluster_lookup.py",
    "cluster/fault_settings.py",
    "cluster/hsm_lifecycle.py",
    "cluster/identifiers.py",
    "cluster/interprocess_lock.py",
}
"""Their errors are about hsmbridge's own homes, files and commands."""

DECIDED_CODES = {f"ReturnCode.{code.name}" for code in set(ReturnCode) - AMBIGUOUS_CODES}

WITH_FINDING = r"refuse_(?:as_aws|operation)\(\s*\S+,"
OF_ANY_LIBRARY = {
    "crypto_operations.c": "BUFFER_TOO_SMALL",
    "library.c": "CRYPTOKI_ALREADY_INITIALIZED CRYPTOKI_NOT_INITIALIZED DATA_LEN_RANGE GENERAL_ERROR HOST_MEMORY "
    "SESSION_HANDLE_INVALID SLOT_ID_INVALID",
    "link.c": "DEVICE_ERROR DEVICE_REMOVED FUNCTION_FAILED HOST_MEMORY SESSION_HANDLE_INVALID",
    "objects.c": "ARGUMENTS_BAD",
    "structures.c": "ARGUMENTS_BAD ATTRIBUTE_VALUE_INVALID BUFFER_TOO_SMALL DATA_LEN_RANGE MECHANISM_PARAM_INVALID "
    "TEMPLATE_INCONSISTENT",
    "token.c": "ARGUMENTS_BAD BUFFER_TOO_SMALL CANT_LOCK FUNCTION_NOT_PARALLEL SESSION_PARALLEL_NOT_SUPPORTED",
    "hsm.c": "KEY_HANDLE_INVALID USER_NOT_LOGGED_IN",
}
"""The codes that a file in C gives without a finding: for null pointers, malformed structures and outages."""


def is_decided(call: ast.Call) -> bool:
    for keyword in call.keywords:
        if keyword.arg == "finding":
            return not isinstance(keyword.value, ast.Constant) or keyword.value.value in FINDINGS
    return ast.unparse(call.args[0]) in DECIDED_CODES


def undecided_lines(source: str) -> list[int]:
    calls = [node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Call)]
    return [call.lineno for call in calls if ast.unparse(call.func) == "HsmError" and not is_decided(call)]


def test_each_code_is_decided_or_ambiguous():
    assert {finding_of(HsmError(code, "No.")) for code in ReturnCode} <= {NO_FINDING, *FINDINGS}


@pytest.mark.parametrize("folder", PLAY_CLOUDHSM)
def test_each_refusal_in_python_is_decided(folder):
    undecided = []
    for file in (PACKAGE / folder).rglob("*.py"):
        name = file.relative_to(PACKAGE).as_posix()
        if name not in OWN_FILES:
            undecided += [f"{name}:{line}" for line in undecided_lines(file.read_text("utf-8"))]
    assert undecided == [], "give finding=NAME or finding=NO_FINDING; copy an error with restated()"


@pytest.mark.parametrize(
    "arguments",
    ["ReturnCode.ARGUMENTS_BAD, why", "error.code, why", "code, why, finding=None", "code, why, finding='typo'"],
)
def test_an_undecided_refusal_is_noticed(arguments):
    assert undecided_lines(f"raise HsmError({arguments})") == [1]


@pytest.mark.parametrize("file", sorted(PACKAGE.glob("pkcs11/native/**/*.c")), ids=lambda file: file.name)
def test_each_refusal_in_c_is_decided(file):
    source = file.read_text("utf-8")
    assert set(re.findall(rf'{WITH_FINDING} \w+,\s+"(.*?)"', source)) <= FINDINGS.keys()

    others = re.sub(rf"(?s)/\*.*?\*/|(==|!=|case|{WITH_FINDING}) CKR_\w+", "", source)
    codes = set(re.findall(r"CKR_(\w+)", others)) - {"OK"}
    assert codes == set(OF_ANY_LIBRARY.get(file.name, "").split()), "call refuse_as_aws, or list the code"


def test_each_function_of_cryptoki_ends_where_failures_are_reported():
    source = "".join(file.read_text("utf-8") for file in PACKAGE.glob("pkcs11/native/*.c"))
    bodies = "".join(re.findall(r"(?ms)^CK_RV C_.*?^}", source))
    assert set(re.findall(r"\breturn (\w+)", bodies)) == {"logged"}


def test_another_code_keeps_the_decision():
    error = restated(HsmError(ReturnCode.KEY_SIZE_RANGE, "No.", is_recorded=True), code=ReturnCode.FUNCTION_FAILED)
    assert (finding_of(error), error.is_recorded) == ("unsupported-key", True)
