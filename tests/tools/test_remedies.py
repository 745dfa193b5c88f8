"""A user of the JDK's own keytool and jarsigner can follow the remedy of each finding, and it works."""

import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest

from bridge.engine.findings.earlier_places import place_in
from bridge.engine.findings.observations import Observation
from bridge.engine.findings.rules.table import FINDINGS
from bridge.engine.findings.rules.ways import Way
from bridge.jvm import find_jdk
from bridge.production.judge import judge
from bridge.store.home.stored_counts import clear_uses, read_uses
from bridge.testing.run_report import of_test
from support.cli import command
from support.jvm.tools import STOREPASS
from tools.stock import Stock, stock_tools

RSA = "-keyalg RSA -keysize 2048"
AES = "-keyalg AES -keysize 256"
PAIR = "-genkeypair -dname CN=new -alias"


@pytest.fixture(scope="module")
def stock(pristine_home: Path) -> Iterator[Stock]:
    """The tools, with the key ``old`` in their keystore."""
    with stock_tools(find_jdk(), pristine_home) as stock:
        hsmbridge(stock, "configure --disable-key-availability-check")
        keytool(stock, f"{PAIR} old {RSA}")
        yield stock


def hsmbridge(stock: Stock, line: str) -> None:
    variables = {**command.ALICE, "HSMBRIDGE_KEYSTORE_PASSWORD": STOREPASS}
    result = command.run(stock.home, variables, *shlex.split(line))
    assert result.exit_code == 0, result.output


def keytool(stock: Stock, line: str, code: int = 0) -> str:
    """Run keytool as the only program of the next report."""
    clear_uses(stock.home)
    return stock.keytool(*line.split(), code=code)


def remedies(stock: Stock) -> dict[str, str]:
    """Return the report's remedies, except for what the machine lacks."""
    findings = judge(read_uses(stock.home)).findings
    return {each["row"]: each["remedy"] for each in findings if each["section"] != "needs"}


def command_in(remedy: str, **values: str) -> str:
    """Return the arguments of the remedy's cloudhsm-cli, with values for its placeholders."""
    (line,) = re.findall(r"`cloudhsm-cli ([^`]*)`", remedy)
    for name, value in values.items():
        line = line.replace(name, value)
    return line


def test_an_rsa_key_from_software_removes_the_findings_about_new_pairs(stock):
    keytool(stock, f"{PAIR} curve -keyalg EC -providerName CloudHSM")
    assert "Leave out `-providerName`" in remedies(stock)["key-without-label"]
    assert "`-keyalg RSA`" in remedies(stock)["keytool-ec"]
    assert "`-keyalg RSA`" in remedies(stock)["provider-by-key-ec"]

    keytool(stock, f"{PAIR} new -keyalg RSA -keysize 1024 -providerName CloudHSM", code=1)
    assert RSA in remedies(stock)["unsupported-key"]

    keytool(stock, f"{PAIR} new {RSA}")
    assert remedies(stock) == {}


def test_an_aes_key_removes_the_findings_about_other_secret_keys(stock):
    assert "(-keyalg in keytool)" in keytool(stock, "-genseckey -alias aes -keyalg DES -keysize 56", code=1)
    assert "`-keyalg AES`" in remedies(stock)["keytool-other-secret"]
    assert AES in remedies(stock)["unsupported-key"]

    keytool(stock, f"-genseckey -alias aes {AES}")
    assert remedies(stock) == {}


def test_the_strict_mode_gives_the_same_remedy(stock):
    output = keytool(stock, f"{PAIR} strict {RSA} -providerName CloudHSM -J-Dhsmbridge.as.aws=true", code=1)
    assert "(key-without-label, seen). Leave out `-providerName`" in output


def test_the_class_replaces_the_name_of_the_provider(stock):
    listing = ("keytool", "-list", "-keystore", "NONE", "-storetype", "CloudHSM", "-storepass", STOREPASS)
    jar = ("-J-cp", f"-J{next(stock.java.iterdir())}")

    clear_uses(stock.home)
    stock.tools.stock(*listing, *jar, "-addprovider", "CloudHSM")
    (option,) = re.findall(r"`(-providerClass [^`]*)`", remedies(stock)["found-as-service"])

    clear_uses(stock.home)
    stock.tools.stock(*listing, *jar, *option.split())
    assert remedies(stock) == {}


def test_an_unknown_signature_names_the_option_and_the_report(stock):
    output = keytool(stock, "-certreq -alias old -sigalg MD5withRSA", code=1)
    assert "choose another -sigalg, or see why with `hsmbridge report`" in output
    assert "addProvider" not in output
    assert "Leave out `-sigalg`" in remedies(stock)["unsupported-algorithm"]

    keytool(stock, "-certreq -alias old -sigalg 1.2.840.113549.1.1.11")
    assert "`SHA256withRSA`" in remedies(stock)["names-by-oid"]

    keytool(stock, "-certreq -alias old -sigalg SHA256withRSA")
    assert remedies(stock) == {}


def test_commands_make_a_pair_of_cloudhsm_cli_fit_for_jarsigner(stock):
    pair = "key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537"
    hsmbridge(stock, f"{pair} --public-label both --private-label both --private-attributes sign=true")
    hsmbridge(stock, f"certificate self-signed --label both --keystore {stock.folder}/my_keystore.store")
    hsmbridge(stock, "key set-attribute --filter attr.label=both attr.class=private-key --name sign --value false")
    signing = ("jarsigner", *stock.tail, "-storepass", STOREPASS, stock.tools.make_jar(), "both")

    clear_uses(stock.home)
    stock.tools.stock(*signing, code=1)
    found = remedies(stock)
    for finding in ("one-label-for-a-pair", "key-usage"):
        hsmbridge(stock, command_in(found[finding], ALIAS="both"))

    clear_uses(stock.home)
    assert "jar signed." in stock.tools.stock(*signing)
    assert remedies(stock) == {}


def test_a_command_gives_a_renamed_key_its_certificate_back(stock):
    assert "run `hsmbridge keytool -changealias`" in keytool(stock, "-changealias -alias old -destalias next", code=1)
    assert "`hsmbridge keytool -changealias`" in remedies(stock)["refused-entry"]

    hsmbridge(stock, "key set-attribute --filter attr.label=old --name label --value next")
    keytool(stock, "-certreq -alias next")
    hsmbridge(stock, command_in(remedies(stock)["certificate-of-other-alias"], LABEL="next", ALIAS="old"))

    keytool(stock, "-certreq -alias old")
    assert remedies(stock) == {}


def test_a_password_is_sent_to_a_file(stock):
    arguments = ("-importpass", "-alias", "secret", "-storepass", STOREPASS, "-keypass", STOREPASS)
    clear_uses(stock.home)
    assert "keystore of the type PKCS12" in stock.keytool(*arguments, code=1, answers="text\n")
    assert "`-storetype PKCS12`" in remedies(stock)["unsupported-key"]

    stock.tools.stock("keytool", *arguments, "-keystore", "other.p12", "-storetype", "PKCS12", answers="text\n")


def test_a_program_and_a_tool_each_get_their_remedy():
    rule = FINDINGS["key-without-label"]
    observations = {Observation(rule.name, place=place_in(place)): 1 for place in ("App.main(App.java:1)", "keytool")}

    (finding,) = judge(of_test("test_keys.py::test_new", observations)).findings

    assert finding["places"] == ["App.main(App.java:1)", "keytool from test_keys.py::test_new"]
    assert finding["remedy"] == f"{rule.remedy}. {rule.by_way[Way.JDK_TOOL]}"


def test_a_user_of_keytool_is_not_told_to_call_destroy(stock):
    output = keytool(stock, "-delete -alias old", code=1)

    assert "`hsmbridge key delete --filter" in output
    assert "destroy()" not in output + remedies(stock)["refused-entry"]
