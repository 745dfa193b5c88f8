"""The guides to signing jars and JWTs: the parts that need Maven or Gradle, and what the pages only describe."""

import base64
import os
import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import ec, padding, utils
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import load_pem_public_key
from gradle import find_gradle

from support.docs.pages import Block, block, prose_of
from support.docs.reader import Reader, reader
from support.docs.steps import Step, steps
from support.examples.findings import objections
from support.examples.projects import COPY_DEPENDENCIES, EXAMPLES, maven, output_of, run_gradle
from support.needs import needs

pytestmark = pytest.mark.programs

INIT, KEY, REQUEST, CA, IMPORT, SIGN, VERIFY, LOGIN, PLAIN_SIGN = steps("docs/java/sign-jars.md")
_, BUILD_KEY, _ = steps("docs/java/sign-in-builds.md")
ROTATION = [step for step in steps("docs/java/rotate-keys.md") if not step.creates_the_hsm]

GRADLE_FILES = {"build.gradle": block("sign-in-groovy"), "build.gradle.kts": block("sign-in-kotlin")}
PLAIN_KEYTOOL = (
    'keytool -providerclass com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider -providerpath "$(hsmbridge jar)"'
    " -storepass:env HSMBRIDGE_KEYSTORE_PASSWORD"
)
CERTIFICATES = "-keystore certificates.p12 -storetype CloudHSM"


@pytest.fixture
def follower() -> Iterator[Reader]:
    """Somebody who has created an HSM in the strict mode."""
    with reader() as somebody:
        somebody.types(INIT.script.replace("hsmbridge init", "hsmbridge init --as-aws"))
        yield somebody


def variables_of(follower: Reader) -> dict[str, str]:
    """Return the home and the passwords that the reader's terminal has."""
    lines = follower.types(LOGIN, "env | grep ^HSM").splitlines()
    return dict(line.split("=", 1) for line in lines)


def type_maven(follower: Reader, command: Block, *options: str) -> str:
    """Run a page's Maven command with the local repository and the plugin versions that the other tests use."""
    pinned = command.text.replace("dependency:copy", COPY_DEPENDENCIES.removesuffix("-dependencies"))
    arguments = follower.types(r"""mvn() { printf '%s\n' "$@"; }""", pinned).splitlines()
    return maven(follower.folder, os.environ | variables_of(follower), *arguments, *options)


def own_daemons(follower: Reader) -> str:
    """Return the option with which Gradle neither uses nor stops the daemons of other tests."""
    return f"-Dorg.gradle.daemon.registry.base={follower.folder}/daemons"


def type_gradle(follower: Reader, *options: str, logged_in: bool = True, exit_code: int = 0) -> str:
    """Run the page's Gradle command, with Gradle 9 and the caches that the other tests use."""
    arguments = follower.types(r"""gradle() { printf '%s\n' "$@"; }""", block("sign-in-gradle").text).splitlines()
    environment = {name: value for name, value in os.environ.items() if not name.startswith("HSM")}
    if logged_in:
        environment |= variables_of(follower)

    ran = run_gradle(find_gradle().command, follower.folder, environment, own_daemons(follower), *arguments, *options)
    return output_of(ran, exit_code)


@pytest.fixture
def gradle_user(follower: Reader) -> Iterator[Reader]:
    """Somebody who has the page's key, and a project without a build file. Gradle's daemon ends with the test."""
    follower.types(BUILD_KEY, "mkdir -p src/main/java", "echo 'class App {}' >src/main/java/App.java")
    (follower.folder / "settings.gradle").write_text("rootProject.name = 'app'\n")
    yield follower

    output_of(run_gradle(find_gradle().command, follower.folder, os.environ, own_daemons(follower), "--stop"))


def home_of(follower: Reader) -> Path:
    return Path(variables_of(follower)["HSMBRIDGE_HOME"])


def copy_the_program(follower: Reader) -> None:
    shutil.copy(EXAMPLES / "java-app/CertifyKey.java", follower.folder)


def pom_with(plugin: str) -> str:
    """Return the POM of the Maven example without its dependencies, and with one more plugin."""
    pom = (EXAMPLES / "maven/pom.xml").read_text()
    bare = pom[: pom.index("<properties>")] + pom[pom.index("<build>") :]
    return bare.replace("</plugins>", f"{plugin}</plugins>")


def public_key(follower: Reader, label: str):
    export = f"hsmbridge key generate-file --encoding pem --path {label} --filter attr.label={label}"
    follower.types(export)
    return load_pem_public_key((follower.folder / label).read_bytes())


def signature_and_data(token: str) -> tuple[bytes, bytes]:
    data, _, signature = token.rpartition(".")
    return base64.urlsafe_b64decode(f"{signature}=="), data.encode()


def test_repeating_the_steps_renews_the_certificate(follower):
    follower.types(KEY, REQUEST, CA, IMPORT)

    follower.types(REQUEST, CA, f"{IMPORT.script.rstrip()} --replace", SIGN, VERIFY)


def test_without_the_store_type_jarsigner_makes_no_signature(follower):
    follower.types(LOGIN, KEY, "hsmbridge certificate self-signed --label code-signer --keystore wrong.p12")
    placeholder = b"code-signer".hex()

    output = follower.types(
        LOGIN,
        "jar --create --file wrong.jar wrong.p12",
        f"! jarsigner -keystore wrong.p12 -storepass:env HSMBRIDGE_KEYSTORE_PASSWORD wrong.jar {placeholder}",
        "jarsigner -verify wrong.jar",
    )

    assert "Could not sign data" in output
    assert "Could not sign data" in prose_of("docs/reference/jce.md")
    assert "jar is unsigned." in output


def test_keytool_cannot_request_or_import_the_first_certificate(follower):
    follower.types(KEY, REQUEST, CA, "cat ca-reply.pem signing-ca.pem >chain.pem")
    keytool = f"{PLAIN_KEYTOOL} {CERTIFICATES}"
    follower.types(LOGIN, f"{keytool} -importcert -noprompt -alias ca -file signing-ca.pem")
    message = "code-signer has no public key (certificate)"

    request = follower.types(LOGIN, f"! {keytool} -certreq -alias code-signer")
    reply = follower.types(LOGIN, f"! {keytool} -importcert -noprompt -alias code-signer -file chain.pem")

    assert message in request
    assert message in reply
    assert message in prose_of("docs/java/sign-jars.md")


def test_the_java_program_replaces_the_commands_that_production_lacks(follower):
    copy_the_program(follower)

    follower.types(LOGIN, KEY, block("request-in-java").text, CA, block("import-in-java").text)
    follower.types(LOGIN, "jar --create --file library.jar CertifyKey.java", PLAIN_SIGN, VERIFY)

    assert "O = Example" in follower.types("openssl req -in signing-request.csr -noout -subject -nameopt oneline")
    assert objections(home_of(follower)) == {}


def test_the_java_program_refuses_the_certificate_of_another_key(follower):
    copy_the_program(follower)
    follower.types(KEY, REQUEST, CA, "cp signing-ca.pem ca-reply.pem")

    output = follower.types(LOGIN, f"! ({block('import-in-java').text}) 2>&1")

    assert "signing-chain.pem does not start with a certificate for the key code-signer." in output
    assert not (follower.folder / "certificates.p12").exists()


def test_a_rotation_needs_no_import_command_of_hsmbridge(follower):
    copy_the_program(follower)
    program = 'KEYSTORE_PASSWORD="$HSMBRIDGE_KEYSTORE_PASSWORD" java -cp "$(hsmbridge jar)" CertifyKey.java'
    script = "".join(step.script for step in ROTATION)
    script, imports = re.subn(r"hsmbridge import (\S+) --label (\S+) --keystore", rf"{program} import \2 \1", script)

    follower.types(LOGIN, script.replace("hsmbridge keytool", PLAIN_KEYTOOL))

    assert imports == 2
    assert objections(home_of(follower)) == {}


@pytest.mark.parametrize("maker", ["key", "keytool"])
def test_a_rotation_leaves_only_the_new_key_and_its_certificate(follower, maker):
    script = "".join(step.script for step in ROTATION)
    if maker == "keytool":
        new = block("new-key-by-keytool").text
        makers = iter([new.replace("nightly-2", "nightly").replace("Nightly 2", "Nightly 1"), new])
        pair_and_certificate = "hsmbridge key generate-asymmetric-pair .*\n.*\nhsmbridge certificate .*\n"
        script = re.sub(pair_and_certificate, lambda _: next(makers), script)
        assert list(makers) == []
    else:
        script += block("delete-public-key").text

    output = follower.types(script)

    assert re.findall('Signed by "(.*)"', output) == ["CN=Nightly 1", "CN=Nightly 2"]
    listed = follower.types("hsmbridge keytool -list -keystore nightly-certificates.p12 -storetype CloudHSM")
    left = set(re.findall(r"^(nightly[^,]*),", listed, re.MULTILINE))
    assert left == ({"nightly"} if maker == "keytool" else {"nightly", "nightly-2-public"})


@pytest.mark.parametrize("keytool", ["hsmbridge keytool", PLAIN_KEYTOOL], ids=["hsmbridge", "plain"])
def test_keytool_renews_a_certificate_with_a_ca(follower, keytool):
    before = [step for step in ROTATION if step.block.heading == "Start with a key that is in use"]
    (request,) = (step.script for step in ROTATION if "-certreq" in step.script)
    follower.types(LOGIN, *before, request.replace("hsmbridge keytool", keytool))
    follower.types("cp renewal.csr signing-request.csr", CA, "cat ca-reply.pem signing-ca.pem >renewed-chain.pem")

    follower.types(LOGIN, block("import-renewal").text.replace("hsmbridge keytool", keytool))

    entry = follower.types("hsmbridge keytool -list -v -keystore nightly-certificates.p12 -storetype CloudHSM")
    assert "Owner: CN=Nightly 1\nIssuer: CN=Example CA\n" in entry
    assert objections(home_of(follower)) == {}


def test_a_piped_job_signs_with_a_key_that_it_imports():
    job, *_ = steps("docs/java/sign-in-ci.md")
    script = re.sub(r"(?s)# The rotation.*?\n\n", "", job.block.text)
    script = script.replace("new_key release\n", block("import-in-ci").text)

    with reader() as runner:
        (runner.folder / "job.sh").write_text(script)
        output = runner.types(
            "export HSMBRIDGE_SOURCE_PASSWORD=from-the-secrets",
            "keytool -genkeypair -alias kept -keyalg RSA -dname CN=kept -keystore test-key.p12"
            " -storepass:env HSMBRIDGE_SOURCE_PASSWORD",
            "jar --create --file app.jar job.sh",
            "cat job.sh | bash -s app.jar",
            "jarsigner -verify -verbose signed-before.jar",
        )

    assert "Nothing was used that AWS is known to refuse." in output
    assert 'Signed by "CN=kept"' in output


def test_a_later_job_rotates_the_key_in_a_kept_hsm():
    job, *_ = steps("docs/java/sign-in-ci.md")
    start, _, *functions, first, rotation, _, report = job.block.text.split("\n\n")
    common = [start, block("kept-hsm-in-ci").text, *functions]

    with reader() as runner:
        (runner.folder / "first.sh").write_text("\n".join([*common, first, "verify signed-before.jar", report]))
        (runner.folder / "later.sh").write_text("\n".join([*common, rotation, report]))
        output = runner.types(
            "export HSM_PASSWORD=secret-one HSMBRIDGE_ADMIN_PASSWORD=secret-two",
            "export HSMBRIDGE_KEYSTORE_PASSWORD=secret-three",
            "jar --create --file app.jar first.sh && mkdir first later",
            "(cd first && sh ../first.sh ../app.jar && tar -cf ../kept.tar kept && rm -r kept)",
            "(cd later && tar -xf ../kept.tar && sh ../later.sh ../app.jar 2>&1)",
            "jarsigner -verify -verbose first/signed-before.jar",
            "jarsigner -verify -verbose later/signed-after.jar",
        )

    assert output.count("Nothing was used that AWS is known to refuse.") == 2
    assert re.findall('Signed by "(.*)"', output) == ["CN=release", "CN=release-2"]
    assert "too open" not in output


@pytest.mark.builds
@pytest.mark.parametrize("file", GRADLE_FILES)
def test_gradle_signs_without_a_password_in_its_arguments_or_log(gradle_user, file):
    (gradle_user.folder / file).write_text(GRADLE_FILES[file].text)
    variables = variables_of(gradle_user)

    log = type_gradle(gradle_user, "--info", "--warning-mode=fail")

    block("sign-in-gradle-output").assert_lines_in(log)
    assert "jar verified." in gradle_user.types(block("sign-in-gradle-verify").text)
    assert "jar is unsigned." in gradle_user.types("jarsigner -verify build/libs/app.jar")
    assert "-storepass:env HSMBRIDGE_KEYSTORE_PASSWORD" in log
    assert variables["HSMBRIDGE_KEYSTORE_PASSWORD"] not in log
    assert variables["HSM_PASSWORD"] not in log
    block("signing-report-output").assert_shows(gradle_user.types(block("signing-report").text))
    assert objections(home_of(gradle_user)) == {}


@pytest.mark.builds
@pytest.mark.parametrize("file", GRADLE_FILES)
def test_gradles_daemon_and_caches_follow_the_login_and_the_keystore(gradle_user, file):
    (gradle_user.folder / file).write_text(GRADLE_FILES[file].text)
    options = ("--daemon", "--configuration-cache")
    no_login = "Cannot find environment variable: HSMBRIDGE_KEYSTORE_PASSWORD"

    assert no_login in type_gradle(gradle_user, *options, logged_in=False, exit_code=1)

    with_login = type_gradle(gradle_user, *options)
    assert "Starting a Gradle Daemon" not in with_login
    assert "Configuration cache entry reused." in with_login
    assert "jar signed." in with_login

    assert "> Task :signJar UP-TO-DATE" in type_gradle(gradle_user, *options)

    gradle_user.types("hsmbridge certificate self-signed --label build-signer --keystore build-*.p12 --replace")
    assert "jar signed." in type_gradle(gradle_user, *options)

    assert "jar signed." in type_gradle(gradle_user, "--rerun", *options)

    # The cache has kept no password from the builds that had the login.
    assert no_login in type_gradle(gradle_user, "--rerun", *options, logged_in=False, exit_code=1)


@needs("mvn")
def test_the_maven_plugin_signs_without_a_password_in_its_arguments(follower):
    follower.types(BUILD_KEY)
    (follower.folder / "pom.xml").write_text(pom_with(block("jarsigner-plugin").text))

    log = type_maven(follower, block("jarsigner-plugin-build"), "-X")

    block("jarsigner-plugin-output").assert_lines_in(log)
    assert "jar verified." in follower.types(block("jarsigner-plugin-verify").text)
    (command,) = (line for line in log.splitlines() if "Executing:" in line)
    assert [word for word in command.split("'") if word.startswith(("-storepass", "-keypass"))] == ["-storepass:env"]
    assert objections(home_of(follower)) == {}


@needs("mvn")
def test_nimbus_signs_valid_tokens_in_the_strict_mode(follower):
    type_maven(follower, block("jwt-library"))
    follower.types(block("jwt-keys").text, Step(block("jwt-program")))

    output = follower.types(block("jwt-run").text, "hsmbridge report --check")

    block("jwt-output").assert_shows(output)
    assert "Nothing was used that AWS is known to refuse." in output
    rs256, es256 = output.splitlines()[:2]
    public_key(follower, "jwt-rsa-public").verify(*signature_and_data(rs256), padding.PKCS1v15(), SHA256())

    signature, data = signature_and_data(es256)
    der = utils.encode_dss_signature(int.from_bytes(signature[:32]), int.from_bytes(signature[32:]))
    public_key(follower, "jwt-ec-public").verify(der, data, ec.ECDSA(SHA256()))


@needs("mvn")
def test_both_mistakes_with_es256_are_found(follower):
    type_maven(follower, block("jwt-library"))
    program = block("jwt-program").text.replace("signer.getJCAContext().setProvider(hsm);", "")
    end_of_main = "\n  }"
    p1363 = 'Signature.getInstance("SHA256withECDSAinP1363Format", hsm);'
    program = program.replace(end_of_main, p1363 + end_of_main, 1)
    (follower.folder / "Jwts.java").write_text(program)

    output = follower.types(block("jwt-keys").text, f"! ({block('jwt-run').text}hsmbridge report --check) 2>&1")

    assert "NoSuchAlgorithmException: no such algorithm: SHA256withECDSAinP1363Format" in output
    assert "provider-by-key-ec" in output
