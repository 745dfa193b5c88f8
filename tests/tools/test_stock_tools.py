"""Every keytool and jarsigner command that AWS documents, with the stock binaries and plain JVMs."""

import re
import subprocess
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from bridge.engine import Attribute
from bridge.jvm.jdk import release
from support.cli.command import answer, run
from support.jdk_choice import jdks
from support.jvm.tools import EC_PAIR, NO_FILE, STORE
from support.jvm.tools import STOREPASS as PASSWORD
from tools.stock import Stock, stock_tools

RSA = ("-keyalg", "rsa", "-keysize", "2048", "-sigalg", "sha512withrsa")
AES = ("-keyalg", "aes", "-keysize", "256")
IN_SOFTWARE = 'Warning: the key "{}" was generated in software and imported into the HSM'


@pytest.fixture(scope="module", params=jdks(), ids=lambda home: f"jdk{release(home)}")
def stock(request: pytest.FixtureRequest, pristine_home: Path) -> Iterator[Stock]:
    with stock_tools(request.param, pristine_home) as stock:
        yield stock


@pytest.fixture
def desk(stock: Stock) -> Iterator[Stock]:
    """The tools; their folder is emptied after each test."""
    yield stock
    for path in stock.folder.iterdir():
        path.unlink()


def openssl(stock: Stock, *arguments: str) -> str:
    return subprocess.check_output(["openssl", *arguments], cwd=stock.folder, text=True)


def test_documented_way_to_a_signed_jar_works_in_strict_mode(desk, authority):
    answer(run(desk.home, {}, "configure", "--disable-key-availability-check"))
    desk = replace(desk, tools=desk.tools.changed(HSMBRIDGE_AS_AWS="true"))
    output = desk.keytool("-genkeypair", "-alias", "my_key", *RSA, "-dname", "CN=my_key")
    assert IN_SOFTWARE.format("my_key") in output
    key = desk.tools.keys()["my_key"]
    assert key[Attribute.TOKEN] is True
    assert key[Attribute.EXTRACTABLE] is True
    assert key[Attribute.LOCAL] is False

    desk.keytool("-certreq", "-alias", "my_key", "-file", "my_csr.csr")
    authority.sign(desk.folder / "my_csr.csr", desk.folder / "my_certificate.crt")
    trusted = ("-import", "-trustcacerts", "-alias", "rootCAcert", "-file", str(authority.certificate))
    output = desk.keytool(*trusted, answers=f"{PASSWORD}\nyes\n")
    assert "Certificate was added to keystore" in output
    output = desk.keytool("-importcert", "-noprompt", "-alias", "my_key", "-file", "my_certificate.crt")
    assert "Certificate reply was installed in keystore" in output

    jar = desk.tools.make_jar()
    path = "-J-Djava.library.path=/opt/cloudhsm/lib"
    signing = ("-sigalg", "sha512withrsa", path, "-storepass", PASSWORD)
    output = desk.tools.stock("jarsigner", *desk.tail, *signing, "-signedjar", "signed.jar", jar, "my_key")
    assert "jar signed." in output.splitlines()
    trust = ("-keystore", str(authority.trust), "-storepass", PASSWORD)
    output = desk.tools.stock("jarsigner", "-verify", "-strict", *trust, "signed.jar")
    assert "jar verified." in output.splitlines()


def test_variant_for_tomcat_issues_a_certificate(desk, authority):
    desk.tools.make_signer(authority, "server")
    options = ("-infile", "csr", "-outfile", "new.crt", "-alias", "server", "-sigalg", "SHA512withECDSA")
    desk.tools.stock("keytool", "-gencert", *options, *STORE, *desk.forms()["as for Tomcat"])
    assert "ecdsa-with-SHA512" in openssl(desk, "x509", "-in", "new.crt", "-inform", "DER", "-noout", "-text")


def test_keytool_finds_the_provider_in_every_way(desk, pytestconfig):
    sample = ("class and path", "module path and java.security")  # other tests use most of the others
    for number, form in enumerate(desk.forms() if pytestconfig.getoption("--every-jdk") else sample):
        alias = f"key-{number}"
        output = desk.tools.stock("keytool", "-genseckey", "-alias", alias, *AES, *STORE, *desk.forms()[form])
        assert IN_SOFTWARE.format(alias) in output, form
        assert desk.tools.keys()[alias][Attribute.TOKEN] is True, form


def test_jarsigner_finds_the_provider_in_every_way(desk, authority):
    desk.tools.make_signer(authority)
    has_paths = release(desk.tools.jdk) >= 25
    for form in ("module path and name", "class and path" if has_paths else "class path and class"):
        # jarsigner spells two options differently.
        options = [re.sub("(?<=^-provider)[cp]", lambda c: c[0].upper(), word) for word in desk.forms()[form]]
        assert "jar signed." in desk.tools.stock("jarsigner", *STORE, *options, desk.tools.make_jar(), "signer"), form


def test_provider_name_generates_pairs_but_not_secret_keys_in_the_hsm(desk):
    assert "Warning: the key" not in desk.keytool(*EC_PAIR, "-alias", "inside", "-providerName", "CloudHSM")
    key = desk.tools.keys()["inside"]
    assert key[Attribute.LOCAL] is True
    assert key[Attribute.TOKEN] is True
    assert key[Attribute.ALWAYS_SENSITIVE] is True
    assert key[Attribute.EXTRACTABLE] is True
    # keytool asks the first provider for a secret key, and ignores -providerName.
    output = desk.keytool("-genseckey", "-alias", "outside", *AES, "-providerName", "CloudHSM")
    assert IN_SOFTWARE.format("outside") in output
    assert "KeyGenerator, with the alias as its label." in output
    assert desk.tools.keys()["outside"][Attribute.LOCAL] is False


def test_reason_for_a_missing_provider_is_printed_once(desk):
    nowhere = desk.tools.changed(HSMBRIDGE_HOME=str(desk.folder / "nowhere"))
    for form in ("java.security and class path", "class and path"):
        output = nowhere.stock("keytool", "-list", *NO_FILE, *desk.forms()[form], code=1)
        assert output.count("No HSM can be reached. Tried:\n(1) ") == 1
        if form == "java.security and class path":
            assert "There is no provider CloudHSM: " in output
        assert f"hsmbridge init --home {desk.folder / 'nowhere'}`: there is no HSM in " in output
    stranger = desk.tools.changed(HSM_PASSWORD="wrong-password")
    output = stranger.stock("keytool", "-list", *NO_FILE, *desk.forms()[form], code=1)
    assert output.count("Wrong password, or no crypto-user 'alice'") == 1
