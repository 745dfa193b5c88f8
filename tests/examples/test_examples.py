"""The programs under ``examples/`` compile against the jar alone, run, and print the expected output."""

import re
from collections.abc import Iterable
from pathlib import Path

from bridge.engine import Attribute, Hsm, MechanismType
from bridge.jvm import find_jdk
from support.examples.findings import objections
from support.jdk_choice import jdks
from support.jvm.runner import Runner, environment_of
from support.short_lived import QUICK_START
from support.users import PASSWORDS, log_in

EXAMPLES = Path(__file__).parents[2] / "examples"
PROGRAMS = EXAMPLES / "jce"
HELPERS = {"SelfSigned"}

OUTPUTS = {  # indentation is ignored
    "SymmetricKeys": r"""
        (AES: encoded null, format null\nAES: destroyed true\n){3}
        DESede: encoded null, format null\nDESede: destroyed true\n
        GenericSecret: encoded null, format null\nGenericSecret: destroyed true\n
        HmacSHA1: encoded null, format null\nHmacSHA1: destroyed true\n
        HmacSHA512: encoded null, format null\nHmacSHA512: destroyed true\n""",
    "AsymmetricKeys": r"""
        RSA with a modulus of 2048 bits\nRSA with a modulus of 3072 bits\nRSA with a modulus of 4096 bits\n
        EC over a field of 256 bits\nEC over a field of 384 bits\n
        EC over a field of 256 bits\nEC over a field of 521 bits\n""",
    "KeyAttributes": r"""
        SIGN = false: KeyUsageException\nimported key encrypts like the original: true\n
        SIZE = "256": AddAttributeException\n""",
    "AesGcm": r"""
        30 bytes became 46, IV of 12 bytes made by the HSM\n
        decrypted: sixteen thousand bytes at most\nchanged ciphertext: refused\n""",
    "AesCtr": r"1000 bytes in pieces became 1000\ndecrypted in one piece: the same bytes\n",
    "AesCbc": r"""
        AES/CBC/PKCS5Padding: 1000 bytes became 1008 and came back\n
        AES/CBC/NoPadding: 1024 bytes became 1024 and came back\nhalf a block without padding: refused\n""",
    "AesEcb": r"""
        AES/ECB/NoPadding: 1024 bytes became 1024 and came back\n
        AES/ECB/PKCS5Padding: 1001 bytes became 1008 and came back\n""",
    "DesedeEcb": r"""
        DESede/ECB/NoPadding: 1024 bytes became 1024 and came back\n
        DESede/ECB/PKCS5Padding: 1001 bytes became 1008 and came back\n""",
    "AesWrapping": r"""
        AES/GCM/NoPadding: 48 bytes, unwrapped HmacSHA1, same MAC\n
        AESWrap/ECB/NoPadding: 40 bytes, unwrapped HmacSHA1, same MAC\n
        AESWrap/ECB/PKCS5Padding: 48 bytes, unwrapped HmacSHA1, same MAC\n
        AESWrap/ECB/ZeroPadding: 40 bytes, unwrapped HmacSHA1, same MAC\n""",
    "RsaWrapping": r"""
        RSA/ECB/OAEPWithSHA-256ANDMGF1Padding: AES in 256 bytes\n
        RSAAESWrap/ECB/OAEPWithSHA-1ANDMGF1Padding: AES in 296 bytes\n
        RSAAESWrap/ECB/OAEPWithSHA-1ANDMGF1Padding: EC in \d{3} bytes\n""",
    "RsaOperations": r"""
        RSA/ECB/OAEPWithSHA-256ANDMGF1Padding: 256 bytes, decrypted\n
        RSA/ECB/OAEPPadding: 256 bytes, decrypted\n
        (\S+: 256 bytes, verified in the HSM and by the JDK\n){3}""",
    "EcOperations": r"(SHA(256|512)withECDSA: verified in the HSM and by the JDK\n){2}",
    "HmacOperations": r"""
        HmacSHA1: 20 bytes\nHmacSHA224: 28 bytes\nHmacSHA256: 32 bytes\nHmacSHA384: 48 bytes\nHmacSHA512: 64 bytes\n
        AESCMAC: 16 bytes\n""",
    "KeyUtilities": r"""
        imported RSA pair signs and verifies\nby label and type: AES\nby another type: null\n
        by another label: null\nafter destroy: null\n""",
    "RsaImportKey": r"""
        imported: RSA, encoded null\nunwrapped: AES\nthe unwrapped key encrypts like the partner's\n""",
    "EcImportKey": r"""
        imported with attributes: signs and verifies\nimported with key specifications: signs and verifies\n""",
    "AesCmacKdf": r"derived AES of 256 bits\nderived DESede of 192 bits\nderived GenericSecret of 384 bits\n",
    "EcdhX963": r"agreed on AES, encoded null, same key: true\n",
    "EdDsaOperations": r"Ed25519: 64 bytes, verified\nEd25519ph: 64 bytes, verified\n",
    "MlDsaOperations": r"""
        MlDsa44: key ML-DSA, 2420 bytes, verified\nMlDsa65: key ML-DSA, 3309 bytes, verified\n
        MlDsa87: key ML-DSA, 4627 bytes, verified\n""",
    "KeyReferences": r"""
        two keys with one label: 2 found\nasked for the one key: refused\n
        with 256 bits: 1 found\nwith 192 bits: 0 found\n""",
    "TlsMutual": r"""
        TLSv1.2: client talks to CN=server, server to CN=client, answer 43\n
        TLSv1.3: client talks to CN=server, server to CN=client, answer 43\n""",
    "XmlSigning": r"(RSA|EC): genuine document true, changed document false\n" * 2,
}
# These have their own tests below, or in test_region.py.
SPECIAL = {"LoginExample", "AuthenticationStrategyLogin", "KeyStoreExample", "KeysToClone", "MultiUserMultiCluster"}
ON_THE_NEWEST_JDK = ["AesWrapping", "MlDsaOperations", "RsaOperations", "TlsMutual", "XmlSigning"]


def run(runner: Runner, classes: Path, *arguments: str) -> str:
    """Run a program that must succeed, and return its output."""
    ran = runner.bridge("java", *QUICK_START, "-cp", str(classes), *arguments)
    assert ran.returncode == 0, ran
    assert ran.stderr == "", ran
    assert not any(password.decode() in ran.stdout for password in PASSWORDS.values())
    return ran.stdout


def matches(text: str, pattern: str) -> bool:
    return re.fullmatch(re.sub(r"\n +", "", pattern), text) is not None


def runner_for(home: Path, *, login: bool = True, **more: str) -> Runner:
    """Return a runner with more variables; without the login's if the programs log in themselves."""
    variables = environment_of(home, find_jdk()).items()
    return Runner(find_jdk(), {name: value for name, value in variables if login or not name.startswith("HSM_")} | more)


def keys_of(hsm: Hsm, name: str) -> list[int]:
    return log_in(hsm, name).find({})


def run_in_one_jvm(runner: Runner, classes: Path, *programs: str) -> dict[str, str]:
    """Run programs, each given as its name and arguments, and return their outputs."""
    _, *parts = re.split(r"^== (.+)\n", run(runner, classes, "Programs", *programs), flags=re.MULTILINE)
    outputs = dict(zip(parts[::2], parts[1::2], strict=True))
    assert list(outputs) == list(programs)
    return outputs


def objections_in_one_jvm(home: Path) -> dict[str, list[str]]:
    """Each program creates its provider, so programs that share a JVM create a second one."""
    shown_on_purpose = ("KeyAttributes.generateKeyThatDoesNotSign", "KeyReferences.findByAttributes")
    found = objections(home, of_the_test="second-provider")
    return {name: places for name, places in found.items() if not all(p.startswith(shown_on_purpose) for p in places)}


def unexpected_outputs(runner: Runner, classes: Path, programs: Iterable[str]) -> dict[str, str]:
    outputs = run_in_one_jvm(runner, classes, *programs)
    return {program: text for program, text in outputs.items() if not matches(text, OUTPUTS[program])}


def test_the_programs_print_the_expected_output_and_clean_up(home, hsm, classes):
    assert unexpected_outputs(runner_for(home), classes, OUTPUTS) == {}
    assert objections_in_one_jvm(home) == {}
    assert keys_of(hsm, "alice") == []


def test_some_programs_also_run_on_the_newest_jdk(home, classes):
    newest = jdks()[-1]
    assert unexpected_outputs(Runner(newest, environment_of(home, newest)), classes, ON_THE_NEWEST_JDK) == {}
    assert objections_in_one_jvm(home) == {}


def test_every_program_is_run_and_listed():
    programs = {source.stem for source in PROGRAMS.glob("*.java")} - HELPERS
    assert programs == set(OUTPUTS) | SPECIAL
    readme = (EXAMPLES / "README.md").read_text()
    for program in programs:
        assert f"(jce/{program}.java)" in readme


def test_the_login_examples_show_each_outcome(home, classes):
    runner = runner_for(home, login=False, EXAMPLE_USER="alice", EXAMPLE_PASSWORD=PASSWORDS["alice"].decode())
    outputs = run_in_one_jvm(runner, classes, "LoginExample", "AuthenticationStrategyLogin")
    assert outputs["LoginExample"].splitlines() == [
        "before login: nobody is logged in",
        "wrong password: refused",
        "right password: logged in",
        "once more: somebody is logged in already",
        "logged in: made a key of type AES",
        "after logout: nobody is logged in",
    ]
    assert outputs["AuthenticationStrategyLogin"].splitlines() == [
        "logged in with a strategy and made a key of type AES",
        "logged out",
    ]
    assert objections_in_one_jvm(home) == {}


def test_examples_with_explicit_login_refuse_login_variables(home, classes):
    for program, text in run_in_one_jvm(runner_for(home), classes, "LoginExample", "MultiUserMultiCluster").items():
        assert text.startswith("java.lang.IllegalStateException: Unset HSM_USER and HSM_PASSWORD"), program


def test_the_keystore_example_creates_finds_and_deletes_its_key(home, classes, tmp_path, hsm):
    runner = runner_for(home, KEYSTORE_PASSWORD="store-password")
    file = tmp_path / "keys.p12"
    program = f"KeyStoreExample {file} example"
    signed = "signed with example:Private, verified with its certificate\n"
    assert run_in_one_jvm(runner, classes, program) == {program: f"created example:Private\n{signed}"}
    assert len(keys_of(hsm, "alice")) == 1
    assert run_in_one_jvm(runner, classes, program, f"{program} delete") == {
        program: f"found example:Private\n{signed}",
        f"{program} delete": "destroyed example:Private\n",
    }
    assert keys_of(hsm, "alice") == []
    assert not file.exists()
    assert objections_in_one_jvm(home) == {}


def test_two_providers_use_separate_clusters(home, clone_home, classes):
    variables = {"HSMBRIDGE_CLUSTERS": f"blue={home}:green={clone_home}"}
    for side, cluster, address, user in (
        ("FIRST", "blue", "10.0.0.1", "alice"),
        ("SECOND", "green", "10.0.0.2", "bob"),
    ):
        values = {"CLUSTER": cluster, "ADDRESS": address, "USER": user, "PASSWORD": PASSWORDS[user].decode()}
        variables |= {f"{side}_{name}": value for name, value in values.items()}
    runner = runner_for(home, login=False, **variables)
    lines = [
        "{}: DESede/ECB/PKCS5Padding, decrypted",
        "{}: RSA/ECB/OAEPPadding, decrypted",
        "{}: SHA512withRSA, verified",
    ]
    assert sorted(run(runner, classes, "MultiUserMultiCluster").splitlines()) == sorted(
        [
            *("logged in to blue", "logged in to green", "a key of blue in green: refused"),
            *(line.format(cluster) for line in lines for cluster in ("blue", "green")),
        ]
    )
    assert objections(home) == {}
    assert objections(clone_home) == {}


def test_a_key_is_found_by_its_reference(home, classes, open_hsm):
    session = log_in(open_hsm(), "alice")
    handle = session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.VALUE_LEN: 32, Attribute.TOKEN: True})
    answers = {f"0x{handle:016x}": "AES", f"0x{handle + 1000:016x}": "no such key"}
    outputs = run_in_one_jvm(runner_for(home), classes, *(f"KeyReferences {reference}" for reference in answers))
    for text, (reference, answer) in zip(outputs.values(), answers.items(), strict=True):
        assert matches(text, rf"{reference}: {answer}\n{OUTPUTS['KeyReferences'].lstrip()}")
    assert objections_in_one_jvm(home) == {}
