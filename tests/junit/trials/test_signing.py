"""The tools that sign releases beside jarsigner: OpenPGP, Authenticode and APKs. Each format's verifier judges."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.production.collection import collect
from bridge.production.report import report_of
from junit.trials.checks import check_comparison, check_messages, check_trial
from junit.trials.running import HERE, Result, Trial, comparisons_in, jars_in
from support.docs.pages import block
from support.docs.reader import Reader, reader
from support.examples.findings import objections
from support.needs import needs

pytestmark = [pytest.mark.programs, needs("mvn", "gpg", "osslsigncode", "apksigner")]

FOLDER = HERE / "signing"
_PGP = ("BouncyCastle's OpenPGP", "bcpg-jdk18on")
_PGP_REMEDY = {"remedied": "OpenPgpRemedyTest.gpgAcceptsEachKindOfKey", "see": "signing/HsmPgpSigner.java"}
TRIALS = (
    Trial(
        *_PGP,
        "convert a pair with `JcaPGPKeyPair`",
        "OpenPgpTest.convertsAPair",
        Result.FAILS,
        finding="null-encoding",
        message="NullPointerException",
        **_PGP_REMEDY,
    ),
    Trial(*_PGP, "sign with RSA in a `JcaPGPPrivateKey`, and no provider", "OpenPgpTest.signsWithRsa"),
    Trial(
        *_PGP,
        "sign with EC and no provider",
        "OpenPgpTest.signsWithEc",
        Result.MAY_FAIL,
        finding="provider-by-key-ec",
        **_PGP_REMEDY,
    ),
    Trial(
        *_PGP,
        "sign with the provider `BC`",
        "OpenPgpTest.signsWithBouncyCastle",
        Result.FAILS,
        finding="key-in-other-provider",
        **_PGP_REMEDY,
    ),
    Trial(
        *_PGP,
        "sign with the provider `CloudHSM`",
        "OpenPgpTest.signsWithCloudHsm",
        Result.MAY_FAIL,
        finding="short-names",
        **_PGP_REMEDY,
    ),
    Trial("jsign", "jsign", "API: sign with RSA", "JsignTest.signsWithRsa"),
    Trial(
        "jsign",
        "jsign",
        "API: sign with EC",
        "JsignTest.signsWithEc",
        Result.MAY_FAIL,
        finding="provider-by-key-ec",
        remedied="JsignTest.signsWithEcAndTheProvider",
        see="#jsign",
    ),
    Trial(
        "jsign",
        "jsign",
        "command: sign with CloudHSM's keystore file",
        "JsignTest.commandOpensTheKeystoreFile",
        Result.FAILS,
        remedied="JsignTest.commandSignsThroughSunPkcs11",
        see="#jsign",
        message="Unknown keystore type 'CloudHSM'",
    ),
    Trial(
        "jsign",
        "jsign",
        "command: sign with RSA or EC [through SunPKCS11](#jsign)",
        "JsignTest.commandSignsThroughSunPkcs11",
    ),
    Trial("apksig", "apksig", "sign v1, v2 and v3 with RSA", "ApkTest.signsWithRsa"),
    Trial(
        "apksig",
        "apksig",
        "sign v1, v2 and v3 with EC",
        "ApkTest.signsWithEc",
        Result.MAY_FAIL,
        finding="provider-by-key-ec",
        remedied="ApkRemedyTest.apksignerAcceptsAnEcKey",
        see="signing/HsmApkKey.java",
    ),
    Trial(
        "apksig",
        "apksig",
        "sign v1 with EC on P-384, in FIPS mode",
        "ApkTest.signsWithP384",
        Result.FAILS,
        finding="ecdsa-weak-hash",
        remedied="ApkRemedyTest.signsWithP384InFipsModeWithoutV1",
        see="signing/HsmApkKey.java",
        message="apksig takes SHA-256 for the scheme v1",
    ),
    Trial(
        "Debian's apksigner",
        "",
        "sign with RSA and [CloudHSM's keystore file](#apksigner)",
        "ApkTest.commandSignsWithRsa",
    ),
    Trial(
        "Debian's apksigner",
        "",
        "sign with EC and that file",
        "ApkTest.commandSignsWithEc",
        Result.MAY_FAIL,
        finding="provider-by-key-ec",
        remedied="ApkTest.commandSignsThroughSunPkcs11",
        see="#apksigner",
        link="signing/HsmApkKey.java",
    ),
)


@pytest.mark.parametrize("trial", TRIALS, ids=str)
def test_the_use_ends_as_the_table_says(trial, outcomes):
    check_trial(trial, outcomes)


@pytest.mark.parametrize("name", comparisons_in(FOLDER))
def test_a_remedy_changes_only_where_the_key_is(name, outcomes):
    check_comparison(name, outcomes)


def test_the_page_quotes_real_messages(outcomes):
    check_messages(TRIALS, outcomes)


LOGIN = ". ~/release-hsm/env.sh"
PROPERTIES = """\
mode = fips
user.app = test-password
environment-login = app
key.release = {key} extractable=false
configure-pkcs11 = --enable-certificate-storage
"""


@pytest.fixture
def releaser(request) -> Iterator[Reader]:
    """Somebody who has a strict HSM, whose key ``release`` is of the parameter's kind."""
    with reader() as somebody:
        (somebody.folder / "hsmbridge.properties").write_text(PROPERTIES.format(key=request.param))
        somebody.types(
            "export HSMBRIDGE_ADMIN_PASSWORD=admin-password",
            "hsmbridge init --as-aws --home ~/release-hsm --properties hsmbridge.properties --keep-login",
        )
        yield somebody


def home_of(releaser: Reader) -> Path:
    return releaser.folder / "home/release-hsm"


@pytest.mark.parametrize("releaser", ["ec secp256r1"], indirect=True)
def test_the_pages_command_of_jsign_signs(releaser):
    (jar,) = (jar for jar in jars_in(FOLDER) if jar.name.startswith("jsign-"))
    (releaser.folder / "jsign.jar").symlink_to(jar)
    (releaser.folder / "install.ps1").write_text("Write-Host 'Welcome'\r\n")

    releaser.types(LOGIN, block("signing-pkcs11").text, block("signing-jsign").text)

    verified = releaser.types(LOGIN, 'osslsigncode verify -CAfile "$HSMBRIDGE_CA" -in install.ps1')
    assert "Signature verification: ok" in verified
    assert objections(home_of(releaser)) == {}


@pytest.mark.parametrize(
    ("releaser", "commands"),
    [
        pytest.param("rsa 2048", [block("signing-apksigner")], id="keystore-file"),
        pytest.param("ec secp256r1", [block("signing-pkcs11"), block("signing-apksigner-pkcs11")], id="pkcs11"),
    ],
    indirect=["releaser"],
)
def test_the_pages_commands_of_apksigner_sign(releaser, commands):
    releaser.types(f"java {FOLDER}/UnsignedApk.java app.apk")

    releaser.types(LOGIN, *(command.text for command in commands))

    assert "certificate DN: CN=release" in releaser.types("apksigner verify --print-certs app.apk")
    assert objections(home_of(releaser)) == {}


@pytest.mark.parametrize("releaser", ["ec secp256r1"], indirect=True)
def test_the_report_on_apksigner_names_the_way_for_an_ec_key(releaser):
    releaser.types(f"java {FOLDER}/UnsignedApk.java app.apk", LOGIN, block("signing-apksigner").text)

    (finding,) = report_of(collect(home_of(releaser)))["may-be-refused"]

    assert finding["row"] == "provider-by-key-ec"
    assert "With the `apksigner` command, sign through SunPKCS11" in finding["remedy"]
