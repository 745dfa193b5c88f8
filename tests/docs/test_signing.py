"""The parts of docs/java/sign-jars.md and jwt.md that need Maven, and what those pages only describe."""

import base64
import os
from collections.abc import Iterator

import pytest
from cryptography.hazmat.primitives.asymmetric import ec, padding, utils
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import load_pem_public_key

from support.docs.pages import Block, block
from support.docs.reader import Reader, reader
from support.docs.steps import Step, steps
from support.examples.findings import objections
from support.examples.projects import COPY_DEPENDENCIES, EXAMPLES, maven
from support.needs import needs

pytestmark = pytest.mark.programs

INIT, LOGIN, KEY, REQUEST, CA, IMPORT, SIGN, VERIFY, _ = steps("docs/java/sign-jars.md")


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


def pom_with(plugin: str) -> str:
    """Return the POM of the Maven example without its dependencies, and with one more plugin."""
    pom = (EXAMPLES / "maven/pom.xml").read_text()
    bare = pom[: pom.index("<properties>")] + pom[pom.index("<build>") :]
    return bare.replace("</plugins>", f"{plugin}</plugins>")


def public_key(follower: Reader, label: str):
    export = f"hsmbridge key generate-file --encoding pem --path {label} --filter attr.label={label}"
    follower.types(LOGIN, export)
    return load_pem_public_key((follower.folder / label).read_bytes())


def signature_and_data(token: str) -> tuple[bytes, bytes]:
    data, _, signature = token.rpartition(".")
    return base64.urlsafe_b64decode(f"{signature}=="), data.encode()


def test_repeating_the_steps_renews_the_certificate(follower):
    follower.types(LOGIN, KEY, REQUEST, CA, IMPORT)

    follower.types(LOGIN, REQUEST, CA, f"{IMPORT.script.rstrip()} --replace", SIGN, VERIFY)


def test_without_the_store_type_jarsigner_makes_a_wrong_signature(follower):
    follower.types(LOGIN, KEY, "hsmbridge certificate self-signed --label product --keystore product.p12")
    placeholder = b"product".hex()

    output = follower.types(
        LOGIN,
        "jar --create --file wrong.jar product.p12",
        f"jarsigner -keystore product.p12 -storepass:env HSMBRIDGE_KEYSTORE_PASSWORD wrong.jar {placeholder}",
        "jarsigner -verify wrong.jar",
    )

    assert "jar signed." in output
    assert "the jar will be treated as unsigned" in output


@needs("mvn")
def test_the_maven_plugin_signs_without_a_password_in_its_arguments(follower):
    follower.types(LOGIN, KEY, REQUEST, CA, IMPORT)
    (follower.folder / "pom.xml").write_text(pom_with(block("jarsigner-plugin").text))

    log = type_maven(follower, block("jarsigner-plugin-build"), "-X")

    block("jarsigner-plugin-output").assert_lines_in(log)
    assert "jar verified." in follower.types("jarsigner -verify target/*.jar")
    (command,) = (line for line in log.splitlines() if "Executing:" in line)
    assert [word for word in command.split("'") if word.startswith(("-storepass", "-keypass"))] == ["-storepass:env"]
    (database,) = follower.folder.glob("home/**/hsmbridge/hsm.db")
    assert objections(database.parent) == {}


@needs("mvn")
def test_nimbus_signs_valid_tokens_in_the_strict_mode(follower):
    type_maven(follower, block("jwt-library"))
    follower.types(LOGIN, block("jwt-keys").text, Step(block("jwt-program")))

    output = follower.types(LOGIN, block("jwt-run").text, "hsmbridge report --check")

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

    output = follower.types(LOGIN, block("jwt-keys").text, f"! ({block('jwt-run').text}hsmbridge report --check) 2>&1")

    assert "NoSuchAlgorithmException: no such algorithm: SHA256withECDSAinP1363Format" in output
    assert "provider-by-key-ec" in output
