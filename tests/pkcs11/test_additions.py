"""The additions that C programs use are recorded, and strict mode refuses them."""

import shutil
import sys
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import pytest
from cli import command
from cli.command import answer, run
from cryptography.hazmat.primitives.keywrap import aes_key_wrap, aes_key_wrap_with_padding
from engine.keys import refused
from facts.fact import HERE
from server.daemon import changed_settings, running

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.additions.table import ADDITIONS, DOORS
from bridge.engine.strict_mode import Strictness
from bridge.pkcs11 import build, vendor_numbers
from bridge.store.home_layout import set_strictness
from bridge.store.use_counts import clear_uses, read_uses
from pkcs11.conftest import Module, Run
from pkcs11.cryptoki import Program

R = ReturnCode

STANDARD, STRICT = "HSMBRIDGE_PKCS11=standard", "HSMBRIDGE_AS_AWS=true"
# The attempts of additions.c that pass by default, with their additions and details, and AWS's codes.
ALWAYS = {
    "two-hashes": ("pkcs11-oaep-two-hashes", "", R.MECHANISM_PARAM_INVALID),
    "two-hashes-within": ("pkcs11-oaep-two-hashes", "", R.MECHANISM_PARAM_INVALID),
    "label": ("pkcs11-oaep-label", "", R.MECHANISM_PARAM_INVALID),
    "value": ("secret-value", "", R.ATTRIBUTE_SENSITIVE),
}
WITH_STANDARD = {
    "no-encrypt": ("standard-usage", "no CKA_ENCRYPT", R.KEY_FUNCTION_NOT_PERMITTED),
    "no-wrap": ("standard-usage", "no CKA_WRAP", R.KEY_FUNCTION_NOT_PERMITTED),
    "not-private": ("standard-usage", "CKA_PRIVATE false", R.ATTRIBUTE_VALUE_INVALID),
    "change": ("standard-change", "", R.FUNCTION_NOT_SUPPORTED),
    "exponent": ("standard-exponent", "", R.TEMPLATE_INCOMPLETE),
    "callback": ("standard-sessions", "a callback", R.ARGUMENTS_BAD),
    "read-only": ("standard-sessions", "a key in a read-only session", R.SESSION_READ_ONLY),
    "key-wrap": ("standard-key-wrap", "mechanism 0x2109", R.MECHANISM_INVALID),
    "numbers": ("standard-numbers", "mechanism 0x1055", R.MECHANISM_INVALID),
    "size": ("standard-size", "AES_ECB", R.DATA_LEN_RANGE),
}
ALL = ALWAYS | WITH_STANDARD
CERTIFICATE = {Attribute.CLASS: 1, 0x80: 0, 0x101: b"subject", Attribute.VALUE: b"certificate"}
OF_THE_DOOR = {row.name for row in DOORS["PKCS#11"]}


@pytest.fixture(scope="module")
def shared(pristine_home: Path) -> Iterator[Module]:
    with running(pristine_home) as daemon, changed_settings(daemon, clear_extraction=True):
        yield Module(build.build(), daemon)


@pytest.fixture
def module(shared: Module) -> Module:
    """The module and a daemon, whose home has recorded nothing."""
    clear_uses(shared.daemon.home)
    return shared


def recorded(module: Module, rows: set[str] = OF_THE_DOOR) -> set[tuple[str, str]]:
    return {use[:2] for use in read_uses(module.daemon.home) if use.name in rows}


def refusals(run_c: Run, *variables: str) -> dict[str, ReturnCode]:
    codes = dict(line.split() for line in run_c("additions", *variables).splitlines())
    assert codes.keys() == ALL.keys()
    return {name: R(int(code, 16)) for name, code in codes.items() if int(code, 16)}


@pytest.mark.parametrize(
    ("variables", "expected", "noted"),
    [
        ([], WITH_STANDARD, ALWAYS),
        ([STANDARD, "HSMBRIDGE_AS_AWS=false"], {}, ALL),
        ([STRICT], ALL, ALWAYS),
        ([STANDARD, STRICT], ALL, ALL),
    ],
    ids=["default", "standard", "strict", "standard and strict"],
)
def test_additions_pass_or_have_awss_codes(module, run_c, variables, expected, noted):
    assert refusals(run_c, *variables) == {name: row[2] for name, row in expected.items()}
    assert recorded(module) == {row[:2] for row in noted.values()}
    assert not recorded(module, {"clear-keys"})


@pytest.mark.parametrize(
    ("mapping", "variables"),
    [("no-pad", {}), ("pkcs5-pad", {"HSMBRIDGE_PKCS11": "standard"}), ("zero-pad", {"HSMBRIDGE_AS_AWS": "true"})],
)
def test_a_mapping_chooses_the_key_wrap(module, start, mapping, variables):
    outer, inner = bytes(range(32)), bytes(range(16))
    expected = {
        "no-pad": aes_key_wrap(outer, inner),
        "pkcs5-pad": aes_key_wrap(outer, inner + bytes([8]) * 8),
        "zero-pad": aes_key_wrap_with_padding(outer, inner),
    }[mapping]
    program = start({"options": {"aes_key_wrap_mapping": mapping}}, **variables)
    aes = {Attribute.CLASS: 4, Attribute.KEY_TYPE: 0x1F}
    wrapping = program.create({**aes, Attribute.VALUE: outer, Attribute.WRAP: True, Attribute.UNWRAP: True})
    assert program.wrap(wrapping, 0x2109, program.unwrap(wrapping, 0x2109, expected, aes)) == expected
    assert recorded(module) == {("key-wrap-mapping", mapping)}


def test_configure_writes_the_mapping_for_c_programs(module, run_c):
    home, option = module.daemon.home, "--aes-key-wrap-mapping"
    result = run(home, {}, "configure", option, "pad")
    assert result.exit_code == 2
    assert "must be one of no-pad, pkcs5-pad, zero-pad, none" in result.output
    file = Path(answer(run(home, {}, "configure", option, "CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD"))["config-file"])
    try:
        assert "key-wrap" not in refusals(run_c, STRICT)
        file.write_text(file.read_text().replace("no-pad", "pad"))
        assert "must be one of no-pad" in run(home, {}, "pkcs11", "--slots").output
        answer(run(home, {}, "configure", option, "none"))
        assert refusals(run_c)["key-wrap"] is R.MECHANISM_INVALID
    finally:
        file.unlink()


def test_a_strict_home_overrides_the_variables(module, run_c):
    set_strictness(module.daemon.home, Strictness.ON)
    try:
        assert refusals(run_c, STANDARD, "HSMBRIDGE_AS_AWS=false").keys() == ALL.keys()
    finally:
        set_strictness(module.daemon.home, Strictness.OFF)


def test_the_log_names_the_addition(run_c):
    output = run_c("additions", STANDARD, STRICT, "HSMBRIDGE_PKCS11_LOG=stderr")
    assert all(f"({name}, " in output for name, _, _ in ALL.values() if name != "secret-value")  # no call fails


def test_a_misspelled_strict_mode_is_refused(run_c):
    variables = ("HSMBRIDGE_AS_AWS=ture", "HSMBRIDGE_PKCS11_LOG=stderr")
    assert "is true, limits or false" in run_c("additions", *variables, code=1)


def test_standard_alone_is_not_an_addition(module, start):
    program = start(HSMBRIDGE_PKCS11="standard")
    key = program.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 16, Attribute.ENCRYPT: True})
    program.encrypt(key, MechanismType.AES_ECB, bytes(16272))
    program.sign(key, MechanismType.AES_CMAC, b"secret keys sign unless their template forbids it")
    assert program.find({Attribute.CLASS: 1}) == []
    assert recorded(module, set(ADDITIONS) - {"key-on-one-hsm"}) == {("no-configuration", "PKCS#11")}


def test_ml_dsa_keys_cannot_be_imported_in_any_mode(start):
    key = {Attribute.CLASS: ObjectClass.PRIVATE_KEY, Attribute.KEY_TYPE: KeyType.ML_DSA, Attribute.VALUE: bytes(32)}
    with refused(ReturnCode.TEMPLATE_INCOMPLETE):
        start(HSMBRIDGE_PKCS11="standard").create({**key, Attribute.PARAMETER_SET: 1})


def test_vendor_numbers_are_recorded_unless_the_home_has_a_header(module, run_c):
    header = Path(shutil.copy(build.HEADERS / vendor_numbers.FILE, module.daemon.home))
    run_c("vendor", STRICT)
    header.unlink()
    assert recorded(module) == set()
    run_c("vendor", STRICT)
    assert recorded(module) == {("own-header", "CKA_CLOUDHSM_PARAMETER_SET")}


def test_only_a_file_that_names_the_cluster_counts_as_configuration(module, start):
    start({"cluster_id": "cluster-abcdefghijk"})
    assert recorded(module, {"no-configuration"}) == set()
    start({})
    assert recorded(module, {"no-configuration"}) == {("no-configuration", "PKCS#11")}


def test_strict_mode_needs_two_hsms_unless_the_check_is_off(start):
    lasting = {Attribute.VALUE_LEN: 16, Attribute.TOKEN: True}
    with refused(ReturnCode.FUNCTION_FAILED):
        start(HSMBRIDGE_AS_AWS="true").generate_key(MechanismType.AES_KEY_GEN, lasting)
    unchecked = start({"options": {"disable_key_availability_check": True}})
    unchecked.destroy(unchecked.generate_key(MechanismType.AES_KEY_GEN, lasting))


def test_strict_mode_stores_certificates_only_with_the_setting(module, start):
    with refused(ReturnCode.FUNCTION_FAILED):
        start(HSMBRIDGE_PKCS11="standard", HSMBRIDGE_AS_AWS="true").create(CERTIFICATE)
    assert recorded(module) == {("certificates", "")}


def test_certificates_have_awss_rates_if_the_limits_are_asked_for(module, start):
    """Each kind of call is repeated until the limit is passed, so a slow machine only needs more of them."""
    lax = start(HSMBRIDGE_PKCS11="certificates", HSMBRIDGE_AS_AWS="true")
    limited = start(HSMBRIDGE_AS_AWS="limits")
    handle = lax.create(CERTIFICATE)

    def calls(program: Program) -> dict[str, Callable[[], int]]:
        def code(name: str, *arguments: int) -> int:
            return program.code(name, program.session, *arguments, *program._template({Attribute.LABEL: "label"}))

        return {
            "write": lambda: code("C_SetAttributeValue", handle),
            "read": lambda: code("C_GetAttributeValue", handle),
            "search": lambda: code("C_FindObjectsInit") or program.code("C_FindObjectsFinal", program.session),
        }

    for use in ("write", "read"):
        for _ in range(1000):
            assert calls(lax)[use]() == 0
            if ("certificate-rate", use) in recorded(module):
                break
    assert recorded(module) == {("certificates", ""), ("certificate-rate", "write"), ("certificate-rate", "read")}
    first = {name: next(filter(None, (call() for _ in range(1000))), 0) for name, call in calls(limited).items()}
    assert first == {"write": R.FUNCTION_FAILED, "read": R.DEVICE_ERROR, "search": R.FUNCTION_FAILED}
    lax.destroy(handle)


def test_the_facts_hold_in_strict_mode(pristine_home, tmp_path):
    with running(pristine_home) as daemon:
        module = Module(build.build(), daemon)
        answer(run(daemon.home, {}, "cluster", "add-hsm"))
        facts = (sys.executable, HERE / "run.py", "--module", module.path, "--yes", "--out", tmp_path / "md")
        module.run("env", STRICT, *map("=".join, command.ALICE.items()), *facts)
        assert recorded(module, set(filter(Strictness.ON.refuses, ADDITIONS))) == set()


@pytest.mark.parametrize("mode", ["standard", "off"])
def test_a_throttled_call_is_repeated_unless_that_is_off(module, start, mode):
    program = start({"options": {"default_retry_mode": mode}})
    create = partial(program.create, {Attribute.CLASS: 4, Attribute.KEY_TYPE: 0x1F, Attribute.VALUE: bytes(16)})
    fault = partial(run, module.daemon.home, {}, "fault")
    assert fault("--fail", "import", "--code", "DEVICE_BUSY", "--times", "1").exit_code == 0
    if mode == "off":
        with refused(ReturnCode.FUNCTION_FAILED):
            create()
    assert create()
    assert fault("--clear").exit_code == 0
