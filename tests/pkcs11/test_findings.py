"""The findings that C programs use are recorded, and strict mode refuses them."""

import re
import shutil
import sys
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.keywrap import aes_key_wrap, aes_key_wrap_with_padding
from facts.fact import HERE

from bridge.engine import Attribute, KeyType, MechanismType, ObjectClass, ReturnCode
from bridge.engine.findings.rules.table import FINDINGS, RULES_BY_INTERFACE
from bridge.engine.findings.strict_mode import Strictness
from bridge.engine.keys.curves import ED25519_PARAMS
from bridge.engine.mechanisms.parameters import Gcm
from bridge.pkcs11 import build, vendor_numbers
from bridge.production.report import report_of
from bridge.store.disk.layout import set_strictness
from bridge.store.home.stored_counts import clear_uses, read_uses
from support.cli import command
from support.cli.command import answer, run
from support.engine.samples import P256, refused
from support.pkcs11.cryptoki import Program
from support.pkcs11.module import PIN, Module, Run
from support.server.daemon import changed_settings, running

pytestmark = pytest.mark.programs

R = ReturnCode

STANDARD = "HSMBRIDGE_PKCS11=standard"
STRICT = "HSMBRIDGE_AS_AWS=true"
# The attempts of findings.c that pass by default, with their findings and details, and AWS's codes.
ALWAYS = {
    "two-hashes": ("pkcs11-oaep-two-hashes", "", R.MECHANISM_PARAM_INVALID),
    "two-hashes-within": ("pkcs11-oaep-two-hashes", "", R.MECHANISM_PARAM_INVALID),
    "iv-pointer": ("gcm-iv-pointer", "", R.MECHANISM_PARAM_INVALID),
    "kdf": ("standard-kdf", "", R.MECHANISM_PARAM_INVALID),
}
# Those that pass in every mode, because AWS's answer is only inferred.
INFERRED = {
    "label": ("pkcs11-oaep-label", ""),
    "label-pointer": ("oaep-label-pointer", ""),
    "value": ("secret-value", ""),
    "unlisted-size": ("unlisted-size", "AES_ECB"),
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
    "size": ("standard-size", "AES_CBC", R.DATA_LEN_RANGE),
}
ALL = ALWAYS | WITH_STANDARD
UNCHECKED = {"options": {"disable_key_availability_check": True}}
CERTIFICATE = {Attribute.CLASS: 1, 0x80: 0, 0x101: b"subject", Attribute.VALUE: b"certificate"}
OF_THE_DOOR = {row.name for row in RULES_BY_INTERFACE["PKCS#11"]}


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
    codes = dict(line.split() for line in run_c("findings", *variables).splitlines())
    assert codes.keys() == ALL.keys() | INFERRED.keys()
    return {name: R(int(code, 16)) for name, code in codes.items() if int(code, 16)}


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ([], WITH_STANDARD),
        ([STANDARD, "HSMBRIDGE_AS_AWS=false"], {}),
        ([STRICT], ALL),
        ([STANDARD, STRICT], {}),
    ],
    ids=["default", "standard", "strict", "standard and strict"],
)
def test_findings_pass_or_have_awss_codes(module, run_c, variables, expected):
    assert refusals(run_c, *variables) == {name: row[2] for name, row in expected.items()}
    # Without `standard`, the key itself lacks these uses.
    by_the_key = set() if STANDARD in variables else {"no-encrypt", "no-wrap"}
    assert recorded(module) == {*INFERRED.values(), *(ALL[attempt][:2] for attempt in ALL.keys() - by_the_key)}
    assert bool(recorded(module, {"key-usage"})) == bool(by_the_key)
    assert not recorded(module, {"clear-keys"})


def test_a_program_that_is_refused_and_takes_another_way_passes(module, start):
    program = start(HSMBRIDGE_AS_AWS="true")
    secret = {Attribute.VALUE_LEN: 32}
    with refused(R.TEMPLATE_INCONSISTENT):
        program.generate_key(MechanismType.GENERIC_SECRET_KEY_GEN, {**secret, Attribute.ENCRYPT: True})
    key = program.generate_key(MechanismType.GENERIC_SECRET_KEY_GEN, secret)
    assert program.try_read(key, Attribute.CHECK_VALUE) == R.ATTRIBUTE_TYPE_INVALID

    wrapping = program.generate_key(MechanismType.AES_KEY_GEN, {**secret, Attribute.WRAP: True})
    with refused(R.MECHANISM_INVALID):
        program.wrap(wrapping, 0x2109, key)
    assert program.wrap(wrapping, 0x8000_2109, key)

    assert report_of(read_uses(module.daemon.home))["verdict"] == "passes"


def test_a_refusal_stays_when_the_program_does_other_work(module, start):
    program = start(HSMBRIDGE_AS_AWS="true")
    key = program.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32, Attribute.ENCRYPT: True})
    for _ in range(3):  # the module sends a repeated operation in one call
        program.sign(key, MechanismType.AES_CMAC, b"data")
    for _ in range(300):
        with refused(R.MECHANISM_PARAM_INVALID):
            program.begin("C_Encrypt", key, 0x8000_1087, Gcm(bytes(12), b"", 128))
    assert recorded(module) == {("gcm-iv-pointer", "")}
    assert report_of(read_uses(module.daemon.home))["verdict"] == "fails"

    program.sign(key, MechanismType.AES_CMAC, b"data")
    assert report_of(read_uses(module.daemon.home))["verdict"] == "fails"


def test_a_program_passes_that_encrypts_at_once_after_parts_are_refused(module, start):
    program = start(HSMBRIDGE_AS_AWS="true")
    key = program.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32, Attribute.ENCRYPT: True})
    program.begin("C_Encrypt", key, MechanismType.AES_GCM, Gcm(bytes(12), b"", 128))
    with refused(R.MECHANISM_INVALID):
        program.update("C_Encrypt", b"data")
    assert recorded(module) == {("gcm-in-parts", "")}

    program.encrypt(key, MechanismType.AES_GCM, b"data", Gcm(bytes(12), b"", 128))
    assert [each["row"] for each in report_of(read_uses(module.daemon.home))["handled"]] == ["gcm-in-parts"]
    assert report_of(read_uses(module.daemon.home))["verdict"] == "passes"


@pytest.mark.parametrize("function", ["C_Encrypt", "C_Decrypt"])
@pytest.mark.parametrize(("mechanism", "iv"), [(0x1087, bytes(12)), (0x8000_1087, b"")], ids=["standard", "own"])
def test_gcm_in_parts(module, start, function, mechanism, iv):
    def update(program: Program) -> None:
        uses = {Attribute.VALUE_LEN: 32, Attribute.ENCRYPT: True, Attribute.DECRYPT: True}
        key = program.generate_key(MechanismType.AES_KEY_GEN, uses)
        program.begin(function, key, mechanism, Gcm(iv, b"", 128))
        program.update(function, bytes(100))

    update(start())
    assert recorded(module) == {("gcm-in-parts", "")}

    strict = start(HSMBRIDGE_AS_AWS="true")
    with refused(R.MECHANISM_INVALID):
        update(strict)
    with refused(R.OPERATION_NOT_INITIALIZED):
        strict.finish(function)


@pytest.mark.parametrize("function", ["C_Sign", "C_Verify"])
def test_pure_ed25519_in_parts(module, start, function):
    def update(program: Program) -> None:
        of_public = {Attribute.EC_PARAMS: ED25519_PARAMS, Attribute.VERIFY: True}
        public, private = program.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, of_public, {Attribute.SIGN: True})
        program.begin(function, private if function == "C_Sign" else public, 0x8000_1057)
        program.update(function, b"part")

    update(start())
    assert recorded(module) == {("eddsa-in-parts", "")}
    with refused(R.FUNCTION_NOT_SUPPORTED):
        update(start(HSMBRIDGE_AS_AWS="true"))


def test_a_wrong_order_of_calls_is_refused_or_named(module, program):
    key = program.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32})
    program.begin("C_Sign", key, MechanismType.AES_CMAC)
    program.update("C_Sign", b"part")
    assert program.code("C_Sign", program.session, b"whole", 0, program._at(bytes(8))) == R.OPERATION_NOT_INITIALIZED
    assert recorded(module) == set()

    program.begin("C_Sign", key, MechanismType.AES_CMAC)
    assert len(program.finish("C_Sign")) == 16
    assert recorded(module) == {("final-without-update", "")}


@pytest.fixture
def stored_key(start) -> Iterator[int]:
    """The handle of a persistent key with the label ``stored``, which another program has made."""
    maker = start(UNCHECKED)
    uses = dict.fromkeys((Attribute.TOKEN, Attribute.WRAP, Attribute.UNWRAP, Attribute.DERIVE), True)
    key = maker.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 16, Attribute.LABEL: "stored", **uses})
    yield key
    maker.destroy(key)


def test_a_handle_of_another_run_is_named(module, start, stored_key):
    program = start(UNCHECKED)
    assert program.sign(stored_key, MechanismType.AES_CMAC, b"data")
    assert recorded(module) == {("foreign-handle", "")}


def test_the_strict_mode_needs_a_search_before_a_handle_works(module, start, stored_key):
    program = start(UNCHECKED, HSMBRIDGE_AS_AWS="true")
    own = program.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 16, Attribute.WRAP: True})
    uses = [
        partial(program.sign, stored_key, MechanismType.AES_CMAC, b"data"),
        partial(program.wrap, stored_key, 0x8000_2109, own),
        partial(program.wrap, own, 0x8000_2109, stored_key),
    ]
    for use in uses:
        with refused(R.OBJECT_HANDLE_INVALID):
            use()

    assert program.find({Attribute.LABEL: "stored"}) == [stored_key]
    for use in uses:
        assert use()


def test_reading_by_a_handle_of_another_run_is_only_doubted(module, start, stored_key):
    assert start(UNCHECKED, HSMBRIDGE_AS_AWS="true").try_read(stored_key, Attribute.LABEL) == 0
    assert recorded(module) == {("foreign-handle-read", "")}


def test_a_handle_lasts_for_all_sessions_and_logins_of_a_run(module, start, stored_key):
    program = start(UNCHECKED, HSMBRIDGE_AS_AWS="true")
    program.find({Attribute.LABEL: "stored"})
    program.close_session()
    program.open_session()
    program.login(PIN)
    program.open_session()
    assert program.sign(stored_key, MechanismType.AES_CMAC, b"data")
    assert recorded(module) == set()


def test_two_pairs_with_one_id_are_named(module, start):
    program = start(UNCHECKED, HSMBRIDGE_AS_AWS="true")

    def generate(identifier: bytes) -> tuple[int, int]:
        both = {Attribute.TOKEN: True, Attribute.ID: identifier}
        return program.generate_key_pair(MechanismType.EC_KEY_PAIR_GEN, {**both, Attribute.EC_PARAMS: P256}, both)

    keys = [key for identifier in (b"", b"", b"one", b"other") for key in generate(identifier)]
    program.destroy(generate(b"again")[1])
    keys += generate(b"again")
    assert recorded(module, {"id-in-use"}) == set()

    keys += generate(b"one")
    assert recorded(module, {"id-in-use"}) == {("id-in-use", "")}
    for key in keys:
        program.destroy(key)


def test_a_handle_of_no_key_is_no_finding(module, program):
    with refused(R.OBJECT_HANDLE_INVALID):
        program.sign(0x7777, MechanismType.AES_CMAC, b"data")
    assert recorded(module) == set()


@pytest.mark.parametrize(
    ("mapping", "variables"),
    [("no-pad", {}), ("pkcs5-pad", {"HSMBRIDGE_PKCS11": "standard"}), ("zero-pad", {"HSMBRIDGE_AS_AWS": "true"})],
)
def test_a_mapping_chooses_the_key_wrap(module, start, mapping, variables):
    outer = bytes(range(32))
    inner = bytes(range(16))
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
    home = module.daemon.home
    option = "--aes-key-wrap-mapping"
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


def test_a_strict_home_stays_strict_but_for_an_explicit_standard(module, run_c):
    set_strictness(module.daemon.home, Strictness.ON)
    try:
        assert refusals(run_c, STANDARD) == {}
        assert recorded(module) >= {row[:2] for row in ALL.values()}
        assert refusals(run_c, "HSMBRIDGE_AS_AWS=false").keys() == ALL.keys()
    finally:
        set_strictness(module.daemon.home, Strictness.OFF)


def test_the_log_names_the_finding_and_how_to_allow_the_call(run_c):
    output = run_c("findings", STRICT, "HSMBRIDGE_PKCS11_LOG=stderr")
    for name, _, _ in (ALL[attempt] for attempt in ALL.keys() - WITH_STANDARD.keys()):
        assert re.search(rf"\({name}, .* run `hsmbridge strict off`", output)
    assert "HSMBRIDGE_PKCS11=standard allows it." in output


def test_a_misspelled_strict_mode_is_refused(run_c):
    variables = ("HSMBRIDGE_AS_AWS=ture", "HSMBRIDGE_PKCS11_LOG=stderr")
    assert "is true, limits or false" in run_c("findings", *variables, code=1)


def test_standard_alone_is_not_a_finding(module, start):
    program = start(HSMBRIDGE_PKCS11="standard")
    key = program.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 16, Attribute.ENCRYPT: True})
    program.encrypt(key, MechanismType.AES_ECB, bytes(16272))
    program.sign(key, MechanismType.AES_CMAC, b"secret keys sign unless their template forbids it")
    assert program.find({Attribute.CLASS: 1}) == []
    assert recorded(module, set(FINDINGS) - {"key-on-one-hsm"}) == {("no-configuration", "PKCS#11")}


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
        start(HSMBRIDGE_AS_AWS="true").create(CERTIFICATE)
    assert recorded(module) == {("certificates", "FUNCTION_FAILED")}


def test_certificates_have_awss_rates_if_the_limits_are_asked_for(module, start):
    """Each kind of call is repeated until the limit is passed, so a slow machine only needs more of them."""
    lax = start(HSMBRIDGE_PKCS11="certificates", HSMBRIDGE_AS_AWS="true")
    patient = start(HSMBRIDGE_AS_AWS="limits")
    options = {"default_retry_mode": "off", "enable_certificate_storage": True}
    limited = start({"options": options}, HSMBRIDGE_AS_AWS="limits")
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
    assert first == {"write": R.FUNCTION_FAILED, "read": R.FUNCTION_FAILED, "search": R.FUNCTION_FAILED}
    # The library's retries slow a program down to the rate.
    assert {calls(patient)["read"]() for _ in range(15)} == {0}
    assert {calls(patient)["write"]() for _ in range(2)} == {0}
    lax.destroy(handle)


def test_the_facts_hold_in_strict_mode(pristine_home, tmp_path):
    with running(pristine_home) as daemon:
        module = Module(build.build(), daemon)
        answer(run(daemon.home, {}, "cluster", "add-hsm"))
        facts = (sys.executable, HERE / "run.py", "--module", module.path, "--yes", "--out", tmp_path / "md")
        facts += ("--persistent-keys", "--pause", "0")
        module.run("env", STRICT, *map("=".join, command.ALICE.items()), *facts)
        # AWS accepts the other programs, so any further refused finding would be a wrong row in the table.
        used = {name for name, _ in recorded(module, set(filter(Strictness.ON.refuses, FINDINGS)))}
        assert used == {
            "ecdh-plain-key",
            "eddsa-in-parts",
            "gcm-in-parts",
            "key-usage",
            "refused-attribute",
            "secret-usage",
            "standard-change",
            "standard-exponent",
            "standard-key-wrap",
            "standard-sessions",
            "standard-usage",
            "too-much-data",
            "unsupported-algorithm",
            "unsupported-attribute",
            "unsupported-key",
        }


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


@pytest.mark.parametrize(("function", "counts"), [("C_DigestKey", True), ("C_GetObjectSize", False)])
def test_a_function_that_aws_lacks_counts_unless_libraries_only_try_it(module, start, function, counts):
    assert start().code(function, 1, 1, 0) == R.FUNCTION_NOT_SUPPORTED
    assert bool(recorded(module, {"unsupported-algorithm"})) is counts
