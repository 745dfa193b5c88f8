"""The lines ``keystore.NAME`` give further keystore files, each with its own pairs."""

import re
from pathlib import Path

import pytest

from bridge.properties.reading import read_properties
from bridge.testing.hsm import TemporaryHsm
from bridge.twin.plan import plan_of
from properties.clusters import list_pairs, refusal
from support.cli.stock import shell
from support.docs.pages import block

PAIRS = "key.broker = p256\nkey.Code Signing = p256\nkey.data = aes 256\n"


def aliases_in(file, password=""):
    names = re.findall(r"friendlyName: (\w+)(\.\d)?", shell(f"openssl pkcs12 -in {file} -passin pass:{password}"))
    return [bytes.fromhex(name).decode() + place for name, place in names]


def test_each_file_of_the_manual_has_its_pairs_with_their_chains(save):
    with TemporaryHsm(properties=save(block("further-keystores").text + "keystore-password = changeit")) as hsm:
        files = hsm.files

        assert aliases_in(files["keystore.tls"], "changeit") == ["broker", "broker.1", "broker.2"]
        assert aliases_in("target/signing.p12", "changeit") == ["issuing", "issuing.1", "receipts", "receipts.1"]
        assert {"issuing", "broker", "receipts"} < set(aliases_in(files["keystore"], "changeit"))
        assert files["keystore.signing"] == Path("target/signing.p12").absolute()
    assert list(Path("target").iterdir()) == []


def test_a_label_with_a_comma_has_quotes(save):
    lines = 'key.a, b = p256\nkey.c = p256\nkeystore.tls = "a, b", c\nkeystore-path.tls ='

    with TemporaryHsm(properties=save(lines)) as hsm:
        assert aliases_in(hsm.files["keystore.tls"]) == ["a, b", "a, b.1", "c", "c.1"]


def test_an_imported_pair_keeps_its_chain(save, beside):
    with TemporaryHsm(properties=save("import.chain.pem =\nkey.other = p256\nkeystore.tls = chain")) as hsm:
        assert {alias.partition(".")[0] for alias in aliases_in(hsm.files["keystore.tls"])} == {"chain"}


@pytest.mark.parametrize(
    ("line", "cause", "example"),
    [
        ("keystore.tls = Broker", "Labels are case-sensitive", "keystore.tls = broker"),
        ("keystore.tls = broker, code signing", "Label 2 of this line", "keystore.tls = broker, Code Signing"),
        ("keystore.tls = broker;broker", "commas between them", "keystore.tls = broker"),
        ("keystore.pin = s3cr3t", "Label 1 of this line", "keystore.pin = broker"),
        ("keystore.path = a.p12", "a line of its own", "keystore = a.p12"),
        ("keystore.path.tls = a.p12", "a line of its own", "keystore-path.tls = a.p12"),
        ("keystore.for_tls = broker", "single hyphens", "keystore.for-tls = broker"),
        ("keystore.tls.p12 = broker", "single hyphens", "keystore.tls = broker"),
        ("keystore.tls.password = s3cr3t", "one password", "keystore-password = changeit"),
        ("keystore.tls.path = a.p12", "a line of its own", "keystore-path.tls = a.p12"),
        ("keystore.tls = target/a.p12", "a line of its own", "keystore-path.tls = target/a.p12"),
        ("keystore-path.tls = a.p12", "No line declares", "keystore.tls = ITS_LABELS"),
        ("keystore.tls = # later", "the labels of the file's pairs", "keystore.tls = receipts"),
        ("keystore.tls = data", "shows it anyway", ""),
        ("keystore.tls = broker, \\\nuser.app = s3cr3t", "Label 2 of this line", "keystore.tls = broker"),
    ],
)
def test_a_mistake_is_refused_with_its_cause(save, line, cause, example):
    message, _, shown = refusal(save(PAIRS + line)).partition(" For example: ")

    assert "hsmbridge.properties, line 4: " in message
    assert cause in message
    assert shown == example
    assert "s3cr3t" not in message


def test_a_name_stands_once_in_any_letter_case(save):
    assert "line 5: Line 4 has the same key" in refusal(save(f"{PAIRS}keystore.tls = broker\nkeystore.TLS = broker"))


def test_a_twins_pair_needs_a_certificate(save):
    list_pairs(receipts=None)
    lines = "twin = keys.json\nkeystore.tls = receipts\n"

    _, _, example = refusal(save(lines)).partition(" For example: ")

    assert plan_of(properties=read_properties(save(lines + example))).keys[-1].is_certified
