"""The same story gets the same findings through the JCE, PKCS#11 and the command line.

One program of each kind runs all stories, so each also shows that a running program is observed after a clearing.
"""

import base64
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from bridge.cluster import Cluster
from bridge.engine import Attribute, HsmError, MechanismType
from bridge.engine.mechanisms.parameters import Gcm, Iv, Oaep
from bridge.engine.model.profiles import Mode
from bridge.jvm import find_jdk, jar_path
from bridge.pkcs11 import build
from bridge.pkcs11.constants import Ckm
from bridge.production.collection import collect
from bridge.production.declarations import Declarations
from bridge.production.judge import judge
from support.cli.command import ALICE, answer, clean_environment, run
from support.cli.dialogue import dialogue
from support.engine.samples import new_aes
from support.pkcs11.cryptoki import Program
from support.pkcs11.module import PIN, Module
from support.server.daemon import running
from support.tampering import new_home
from support.users import PASSWORDS, log_in

pytestmark = pytest.mark.programs

A = Attribute
M = MechanismType
P384 = bytes.fromhex("06052b81040022")
GCM = Gcm(b"", b"", 128)
RSA = {A.PUBLIC_EXPONENT: b"\1\0\1", A.WRAP: True}

# A step that begins with ! is refused.
STORIES = [
    ("sign p384 SHA384 a, wrap OAEP one, secret new 32", ""),
    ("!sign p384 SHA256 a", "refused ecdsa-weak-hash"),
    ("!sign p384 SHA256 a, sign p384 SHA384 a", "handled ecdsa-weak-hash"),
    ("!wrap PKCS1 one, sign p384 SHA384 a, wrap OAEP one", "refused fips-pkcs1-encryption"),
    ("!wrap PKCS1 one, secret new 32, wrap OAEP one", "handled fips-pkcs1-encryption"),
    ("!sign no-sign SHA384 a, sign p384 SHA384 b", "refused key-usage"),
    ("!wrap PKCS1 one, wrap OAEP one", "handled fips-pkcs1-encryption"),
    ("!wrap PKCS1 one, wrap OAEP two", "refused fips-pkcs1-encryption"),
    ("!wrap PKCS1 one, !wrap PKCS1 two, wrap OAEP two", "handled fips-pkcs1-encryption, refused fips-pkcs1-encryption"),
    ("!wrap OAEP stays", "refused key-not-extractable"),
    ("!secret new 8, secret new 32", "handled fips-short-secret"),
    ("!secret new 8, secret other 32", "refused fips-short-secret"),
    ("!secret new 900", "refused unsupported-key"),
    ("!rsa 8192", "refused unsupported-key"),
    ("!destroy stays", "refused not-permitted"),
]
# C_SignInit is refused before it has data, and the command line has one thread.
OTHER_MESSAGE = ("!sign p384 SHA256 a, sign p384 SHA384 b", "refused ecdsa-weak-hash")
THREADS = [
    ("!wrap PKCS1 one, thread wrap OAEP one", "refused fips-pkcs1-encryption"),
    ("!wrap PKCS1 one, thread wrap OAEP two, wrap OAEP one", "handled fips-pkcs1-encryption"),
]
ONLY_IN_JAVA = [
    ("!sign p384 SHA3-384 a", "refused unsupported-algorithm"),
    ("!sign p384 SHA3-384 a, thread sign p384 SHA384 b", "handled unsupported-algorithm"),
    ("!cipher AES/CFB/NoPadding, wrap OAEP one", "refused unsupported-algorithm"),
    ("!cipher NoSuchCipherAnywhere, wrap OAEP one", ""),
    ("!curve brainpoolP256r1", "refused unsupported-key"),
    ("!curve brainpoolP256r1, curve secp256r1", "handled unsupported-key"),
    ("!gcm 96, gcm 128, encrypt 1, iv", "handled unsupported-algorithm"),
    ("gcm 128, !encrypt 20000, encrypt 16000, iv, encrypt 4000, iv", "handled too-much-data"),
    ("gcm 128, !encrypt 20000, secret new 32, wrap OAEP one, cbc 20000", "handled too-much-data"),
    ("gcm 128, !encrypt 20000, encrypt 16000, iv, sign p384 SHA384 a, encrypt 4000, iv", "handled too-much-data"),
    ("!curve brainpoolP256r1, secret new 32, curve secp256r1", "refused unsupported-key"),
    ("seal, !open 96, open 128", "refused unsupported-algorithm"),
    ("!long-mac", "refused too-much-data"),
    ("!unwrap-public", "refused unsupported-algorithm"),
    ("gcm 128, !encrypt 20000, encrypt 100, iv", "refused too-much-data"),
    ("gcm 128, encrypt 1, encrypt 1, iv, iv", "habits gcm-iv-not-read"),
    ("gcm 128, !short-buffer, encrypt 1, iv", ""),
    ("!curve brainpoolP256r1, !curve brainpoolP384r1, curve secp256r1", "handled unsupported-key"),
    ("!any-provider HmacSHA3-256", "refused unsupported-algorithm"),
    ("!import RAW a, import AES a", "handled unsupported-key"),
    ("!import RAW a, import AES b", "refused unsupported-key"),
    ("!delete-entry", "refused refused-entry"),
    ("!import-secret DESEDE a, import-secret AES a", "handled refused-attribute"),
    ("!import-secret DESEDE a, import-secret AES b", "refused refused-attribute"),
    ("!import-point RSA secp256r1, import-point EC secp256r1", "handled refused-attribute"),
    ("!import-point RSA secp256r1, import-point EC secp384r1", "refused refused-attribute"),
    ("!import-point EC brainpoolP256r1, import-point EC secp256r1", "handled unsupported-key"),
    ("!import-point EC brainpoolP256r1", "refused unsupported-key"),
    ("!unwrap one ChaCha20 256, unwrap one AES 256", "handled unsupported-key"),
    ("!unwrap one ChaCha20 256, unwrap two AES 256", "refused unsupported-key"),
    ("!unwrap one AES 255, unwrap one AES 256", "handled refused-attribute"),
    ("!unwrap one AES 255, wrap OAEP one", "refused refused-attribute"),
    ("!derive one 0, derive one 256", "handled refused-attribute"),
    ("!derive one 0, derive two 256", "refused refused-attribute"),
    ("!agree a 255, agree a 256", "handled refused-attribute"),
    ("!agree a 255, agree b 256", "refused refused-attribute"),
    ("!search one 255, search one 256", "handled refused-attribute"),
    ("!search-id one 255, search-id one 256", "handled refused-attribute"),
    ("!search-id one 255, search-id two 256", "refused refused-attribute"),
    ("!search one 255, search two 256", "refused refused-attribute"),
    ("!entry-of-bytes a, entry a", "handled unsupported-algorithm"),
    ("!entry-of-bytes b, entry c", "refused unsupported-algorithm"),
]


@pytest.fixture(scope="module")
def daemon(tmp_path_factory):
    home = new_home(tmp_path_factory.mktemp("stories") / "home", mode=Mode.FIPS)
    with closing(Cluster(home)) as cluster:
        session = log_in(cluster, "alice")
        for label, signs in (("p384", True), ("no-sign", False)):
            private = {A.TOKEN: True, A.LABEL: label, A.SIGN: signs, A.DERIVE: True}
            session.generate_key_pair(M.EC_KEY_PAIR_GEN, {A.EC_PARAMS: P384}, private)
        public = {**RSA, A.MODULUS_BITS: 2048, A.TOKEN: True, A.LABEL: "rsa"}
        session.generate_key_pair(M.RSA_PKCS_KEY_PAIR_GEN, public, {})
        for label in ("one", "two"):
            new_aes(session, TOKEN=True, LABEL=label, DERIVE=True)
        new_aes(session, TOKEN=True, LABEL="stays", EXTRACTABLE=False, DESTROYABLE=False)

    with running(home) as served:
        yield served


@contextmanager
def java_program(daemon, *command, **variables):
    source = Path(__file__).with_name("java") / "Stories.java"
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    environment = clean_environment(daemon.home, ALICE | variables)
    with subprocess.Popen([*command, source], env=environment, **pipes) as program:

        def succeeds(step):
            print(step, file=program.stdin, flush=True)
            return {"done\n": True, "refused\n": False}[program.stdout.readline()]

        yield succeeds


@pytest.fixture(scope="module")
def java(daemon):
    with java_program(daemon, find_jdk() / "bin/java", "-cp", jar_path()) as succeeds:
        yield succeeds


@pytest.fixture(scope="module")
def hosted_java(daemon):
    with java_program(daemon, sys.executable, "-m", "bridge.cli", "java") as succeeds:
        yield succeeds


def run_in_c(program, step):
    def key(label):
        return program.find({A.LABEL: label.encode()})[0]

    match step.split():
        case ["thread", *words]:
            with ThreadPoolExecutor(1) as other:
                other.submit(run_in_c, program, " ".join(words)).result()
        case ["sign", label, digest, text]:
            program.sign(key(label), Ckm[f"ECDSA_{digest}"], text.encode())
        case ["wrap", "PKCS1", label]:
            program.wrap(key("rsa"), M.RSA_PKCS, key(label))
        case ["wrap", "OAEP", label]:
            program.wrap(key("rsa"), M.RSA_PKCS_OAEP, key(label), Oaep(Ckm.SHA256, Ckm.SHA256, b""))
        case ["secret", label, size]:
            program.generate_key(M.GENERIC_SECRET_KEY_GEN, {A.LABEL: label.encode(), A.VALUE_LEN: int(size)})
        case ["find-or-create", label]:
            program.find({A.LABEL: label.encode()})
            new = program.generate_key(M.AES_KEY_GEN, {A.LABEL: label.encode(), A.VALUE_LEN: 32, A.ENCRYPT: True})
            program.encrypt(new, M.AES_ECB, bytes(16))
        case ["persistent", label]:
            program.generate_key(M.AES_KEY_GEN, {A.LABEL: label.encode(), A.VALUE_LEN: 32, A.TOKEN: True})
        case ["rsa", bits]:
            program.generate_key_pair(M.RSA_PKCS_KEY_PAIR_GEN, {**RSA, A.MODULUS_BITS: int(bits)}, {})
        case ["destroy", label]:
            program.destroy(key(label))


@pytest.fixture(scope="module")
def c(c_program):
    def succeeds(step):
        try:
            run_in_c(c_program, step)
        except HsmError:
            return False
        return True

    return succeeds


@pytest.fixture(scope="module")
def c_program(daemon, tmp_path_factory):
    module = Module(build.build(), daemon)
    with pytest.MonkeyPatch.context() as environment:
        for name, value in module.environment.items():
            environment.setenv(name, value)
        program = Program(module.path, tmp_path_factory.mktemp("module"))
        program.login(PIN)
        yield program
        program.close()


def command_of(step):
    match step.split():
        case ["sign", label, digest, text]:
            data = base64.b64encode(text.encode()).decode()
            return f"crypto sign ecdsa --key-filter attr.label={label} --hash-function {digest.lower()} --data {data}"
        case ["wrap", padding, label]:
            kind = {"PKCS1": "rsa-pkcs", "OAEP": "rsa-oaep --hash-function sha256 --mgf mgf1-sha256"}[padding]
            return f"key wrap {kind} --wrapping-filter attr.label=rsa --payload-filter attr.label={label}"
        case ["secret", label, size]:
            return f"key generate-symmetric generic-secret --session --label {label} --key-length-bytes {size}"
        case ["rsa", bits]:
            labels = "--public-label a --private-label b"
            return f"key generate-asymmetric-pair rsa {labels} --public-exponent 65537 --modulus-size-bits {bits}"
        case ["destroy", label]:
            return f"key delete --filter attr.label={label}"


@pytest.fixture(scope="module")
def command_line(daemon):
    with dialogue(daemon.home) as interactive:

        def succeeds(line):
            interactive.send(line)
            return interactive.answer()["error_code"] == 0

        assert succeeds(f"login --username alice --role crypto-user --password {PASSWORDS['alice'].decode()}")
        yield lambda step: succeeds(command_of(step))


def observe(daemon, succeeds, story):
    collect(daemon.home, take=True)
    for step in story.split(", "):
        assert succeeds(step.removeprefix("!")) != step.startswith("!"), step
    return collect(daemon.home)


def findings_in(observations):
    return [each for each in judge(observations).findings if each["section"] not in ("needs", "notes")]


STORIES_OF = {
    "java": [*STORIES, OTHER_MESSAGE, *THREADS, *ONLY_IN_JAVA],
    "hosted_java": [*STORIES, OTHER_MESSAGE, *THREADS, *ONLY_IN_JAVA],
    "c": [*STORIES, *THREADS],
    "command_line": [*STORIES, OTHER_MESSAGE],
}


@pytest.mark.parametrize(
    ("client", "story", "expected"), [(client, *story) for client, stories in STORIES_OF.items() for story in stories]
)
def test_a_story_has_its_findings_and_passes_once_its_refusals_are_expected(request, daemon, client, story, expected):
    observations = observe(daemon, request.getfixturevalue(client), story)
    found = findings_in(observations)
    assert ", ".join(f"{each['section']} {each['row']}" for each in found) == expected

    loses_data = "habits " in expected
    assert judge(observations).verdict == ("fails" if "refused " in expected or loses_data else "passes")

    declarations = Declarations(expected={each["row"]: "On purpose" for each in found})
    assert judge(declarations.applied_to(observations)).verdict == ("fails" if loses_data else "passes")


def test_a_login_as_a_crypto_user_handles_the_refusal_of_an_admin(daemon):
    command = (find_jdk() / "bin/java", "-cp", jar_path())
    as_admin = f"!login ADMIN alice {ALICE['HSM_PASSWORD']}"
    as_user = f"login CRYPTO_USER alice {ALICE['HSM_PASSWORD']}"
    with java_program(daemon, *command, HSM_USER="", HSM_PASSWORD="") as succeeds:
        (swallowed,) = findings_in(observe(daemon, succeeds, as_admin))
        (handled,) = findings_in(observe(daemon, succeeds, f"{as_admin}, {as_user}"))

    assert (swallowed["section"], swallowed["row"]) == ("refused", "not-permitted")
    assert (handled["section"], handled["row"]) == ("handled", "not-permitted")


@pytest.mark.parametrize("story", ["!sign p384 SHA256 a", "!wrap PKCS1 one", "!secret new 8", "gcm 128, encrypt 1"])
def test_what_the_engine_observes_gets_its_line_in_java(daemon, java, story):
    (finding,) = findings_in(observe(daemon, java, story))
    (place,) = finding["places"]
    assert "(Stories.java:" in place


@pytest.mark.parametrize(
    ("client", "story", "name", "where"),
    [
        ("java", "find-or-create master", "data-under-session-key", "(Stories.java:"),
        ("hosted_java", "find-or-create master", "data-under-session-key", "(Stories.java:"),
        ("java", "!open-oaep-of-the-jdk", "oaep-of-the-jdk", "(Stories.java:"),
        ("hosted_java", "!open-oaep-of-the-jdk", "oaep-of-the-jdk", "(Stories.java:"),
        ("c", "find-or-create master", "data-under-session-key", "C_GenerateKey"),
        ("java", "persistent orders, persistent orders", "label-in-use", "(Stories.java:"),
        ("hosted_java", "persistent cards, persistent cards", "label-in-use", "(Stories.java:"),
        ("java", "stored-late bills", "label-in-use", "(Stories.java:"),
        ("c", "persistent mails, persistent mails", "label-in-use", "C_GenerateKey"),
    ],
)
def test_a_note_about_data_has_its_place_and_leaves_the_verdict(request, daemon, client, story, name, where):
    judgement = judge(observe(daemon, request.getfixturevalue(client), story))
    (place,) = {each["row"]: each["places"] for each in judgement.findings}[name]
    assert where in place
    assert judgement.verdict == "passes"


@pytest.mark.parametrize("finding", ["ecdsa-p1363", "software-key-in-init", "oaep-two-hashes", "rsa-without-exponent"])
def test_an_object_from_before_the_clearing_counts_again(daemon, java, finding):
    observe(daemon, java, f"keep {finding}, use-kept")
    assert [each["row"] for each in findings_in(observe(daemon, java, "use-kept"))] == [finding]


def test_a_curve_that_the_command_lacks_is_recorded_in_the_home_that_it_names(daemon, tmp_path):
    collect(daemon.home, take=True)
    options = ("--curve", "brainpoolP256r1", "--public-label", "a", "--private-label", "b", "--home", daemon.home)
    assert run(tmp_path, ALICE, "key", "generate-asymmetric-pair", "ec", *options).exit_code == 2
    assert [each["row"] for each in findings_in(collect(daemon.home))] == ["unsupported-key"]


@pytest.mark.parametrize("client", ["java", "hosted_java", "c", "command_line", "remote_command_line"])
@pytest.mark.parametrize(
    "variables", [{"HSMBRIDGE_RUN": " läuft\n2 "}, {"GITHUB_RUN_ID": "7", "GITHUB_RUN_ATTEMPT": "2", "BUILD_TAG": "a"}]
)
def test_a_finding_belongs_to_the_run_of_its_program(daemon, tmp_path, monkeypatch, client, variables):
    step = "wrap PKCS1 one"
    collect(daemon.home, take=True)
    if client.endswith("java"):
        plain = (find_jdk() / "bin/java", "-cp", jar_path())
        command = plain if client == "java" else (sys.executable, "-m", "bridge.cli", "java")
        with java_program(daemon, *command, **variables) as succeeds:
            succeeds(step)
    elif client == "c":
        module = Module(build.build(), daemon)
        for name, value in (module.environment | variables).items():
            monkeypatch.setenv(name, value)
        with closing(Program(module.path, tmp_path)) as program:
            program.login(PIN)
            with pytest.raises(HsmError):
                run_in_c(program, step)
    else:
        endpoint = {"HSMBRIDGE_ENDPOINT": f"unix:{daemon.home}/engine.sock"} if client.startswith("remote") else {}
        run(daemon.home, ALICE | variables | endpoint, *command_of(step).split())

    assert answer(run(daemon.home, {"HSMBRIDGE_RUN": "another"}, "report", "--json"))["refused"] == []
    (finding,) = answer(run(daemon.home, variables, "report", "--json"))["refused"]
    assert finding["row"] == "fips-pkcs1-encryption"


@pytest.mark.parametrize(
    ("call", "finding"),
    [
        pytest.param(lambda c, key: c.encrypt(key, M.CLOUDHSM_AES_GCM, bytes(2**21), GCM), "too-much-data", id="GCM"),
        pytest.param(lambda c, key: c.encrypt(key, M.AES_CBC, bytes(2**21), Iv(bytes(16))), "standard-size", id="CBC"),
        pytest.param(lambda c, key: c.sign(key, M.AES_CMAC, bytes(2**21)), "too-much-data", id="MAC"),
    ],
)
def test_data_that_fit_into_no_message_are_a_finding_in_c(daemon, c_program, call, finding):
    collect(daemon.home, take=True)
    with pytest.raises(HsmError):
        call(c_program, c_program.find({A.LABEL: b"one"})[0])
    assert [each["row"] for each in findings_in(collect(daemon.home))] == [finding]
