"""The commands that ``hsmbridge import`` suggests as the next step work."""

import re
import zipfile
from pathlib import Path

import pytest

from bridge.jvm import find_jdk
from support.cli.importer import STORE_PASSWORD, chains, der, public_key
from support.cli.stock import PASSWORD, private_entry, secret_entry, shell, write_keystore
from support.needs import needs

pytestmark = pytest.mark.programs

LEGACY = "-provider legacy -provider default"
REPLY_WITHOUT_INTERMEDIATE = """openssl req -x509 -key ec.key -subj /CN=middle -CA ca.pem -CAkey ca.key -out middle.pem
    openssl x509 -req -in rsa.csr -CA middle.pem -CAkey ec.key -set_serial 7 | cat - ca.pem >reply"""


def advice(message: str) -> list[str]:
    return re.findall(r"`([^`]+)`", message)


def test_key_with_a_pss_certificate_signs_jars_with_a_new_certificate(importer):
    shell("openssl req -x509 -newkey rsa-pss -noenc -keyout - -subj /CN=pss >pss.pem")
    importer.refuses("pss.pem", "The certificate of 'pss' is for RSASSA-PSS signatures only.")
    assert importer.run(advice(importer.imports("pss.pem --skip-unsupported"))[1]).exit_code == 0
    with zipfile.ZipFile("app.jar", "w") as jar:
        jar.write("rsa.csr")
    signed = importer.jdk_tool("jarsigner -keystore keys.p12 -storetype CloudHSM app.jar pss")
    assert signed.returncode == 0, signed.stdout
    assert "jar verified" in shell(f"'{find_jdk()}/bin/jarsigner' -J-XX:TieredStopAtLevel=1 -verify app.jar")


def test_certificates_can_be_imported_after_their_key(importer):
    shell("cp certificates.pem fullchain.pem")
    command = advice(importer.imports("rsa.key --label 'my web'"))[0]
    assert importer.run(command).stdout == "Wrote 2 certificates of 'my web' to keys.p12.\n"
    importer.refuses("fullchain.pem --label other", "no certificate of a private key 'other' in the HSM")
    importer.refuses("ca.pem", "no certificate of a private key in the HSM. Import the key first")

    shell("openssl x509 -req -in rsa.csr -CA ca.pem -CAkey ca.key -set_serial 7 | cat - ca.pem >new.pem")
    importer.refuses("new.pem", "give --replace")
    importer.imports("new.pem --replace")
    assert chains() == {"my web": der("new.pem", "ca.pem")}


def test_a_reply_without_its_intermediate_is_explained(importer):
    shell(REPLY_WITHOUT_INTERMEDIATE)
    importer.imports("rsa.key")
    output = importer.imports("reply")
    assert "Left out: 1 other certificate. An intermediate or the root is missing for 'rsa': " in output

    shell("cat middle.pem ec.pem >>reply")
    command = advice(output)[0].replace("FILE", "reply")
    assert importer.run(command).stdout == "Wrote 3 certificates of 'rsa' to keys.p12.\n"
    assert chains() == {"rsa": der("reply", "middle.pem", "ca.pem")}


def test_the_remedy_for_a_broken_chain_keeps_the_label(importer):
    shell(REPLY_WITHOUT_INTERMEDIATE)
    importer.imports("rsa.key")
    importer.imports("rsa.key --label 'my web'")
    command = advice(importer.imports("reply --label 'my web'"))[0].replace("FILE", "reply")

    shell("cat middle.pem >>reply")
    assert importer.run(command).stdout == "Wrote 3 certificates of 'my web' to keys.p12.\n"


@pytest.mark.parametrize(
    ("command", "count"),
    [
        ("x509 -in rsa.pem -outform DER", "1 certificate"),
        ("crl2pkcs7 -nocrl -certfile ca.pem -certfile rsa.pem", "2 certificates"),
        ("crl2pkcs7 -nocrl -certfile certificates.pem -outform DER", "2 certificates"),
        ("crl2pkcs7 -nocrl -certfile certificates.pem | sed s/PKCS7/CERTIFICATE/", "2 certificates"),
        ("pkcs12 -export -nokeys -in certificates.pem -passout env:PASS", "2 certificates"),
    ],
)
def test_reply_of_a_ca_is_read_in_each_form(importer, command, count):
    importer.imports("rsa.key")
    shell(f"openssl {command} >reply")
    assert importer.imports("reply") == f"Wrote {count} of 'rsa' to keys.p12.\n"


def test_unsupported_entries_are_skipped_on_request(importer):
    shell("""openssl ecparam -name prime256v1 -genkey -noout -param_enc explicit -out explicit.key
        openssl req -x509 -key explicit.key -subj /CN=explicit -days 9 -out explicit.pem
        openssl ecparam -name brainpoolP256r1 -genkey -noout | cat explicit.key - explicit.pem ec.key ec.pem >all""")
    reasons = (
        "Key 'all-2' is refused: The HSM does not know the curve brainpoolP256r1",
        "Java cannot read a certificate of 'all': Only named ECParameters supported.",
    )
    importer.refuses("all", *reasons, " Give --skip-unsupported to import the rest, without these certificates. ")

    output = importer.imports("all --skip-unsupported")
    assert not [reason for reason in reasons if f"Left out: {reason}" not in output]
    assert "The labels are 'all', 'all-3'.\n" in output
    assert output.endswith("Keep all: it may have the only copy of 'all-2', which the HSM lacks.\n")
    assert importer.keys().keys() == {"all", "all-3"}
    assert chains().keys() == {"all-3"}
    _, self_signed, request = advice(output.partition("Key 'all' has no certificate from this file")[2])
    assert importer.run(request).stdout.startswith("-----BEGIN CERTIFICATE REQUEST-----")
    assert importer.run(self_signed).exit_code == 0
    assert chains().keys() == {"all", "all-3"}


@pytest.mark.parametrize(
    "command",
    [
        f"rsa {LEGACY} -in rsa.key -outform PVK -pvk-strong",
        "rsa -in rsa.key -outform MSBLOB",
        f"rsa {LEGACY} -in rsa.key -traditional -seed",
        "pkcs8 -topk8 -in rsa.key -v2 camellia128 -outform DER",
        "pkcs12 -export -legacy -inkey rsa.key -in rsa.pem -keypbe seed-cbc",
    ],
)
def test_advice_for_openssl_works(importer, command):
    shell(f"openssl {command} -passout env:PASS -out FILE")
    shell(f"{advice(importer.refuses('FILE'))[0]} -passin env:PASS")
    importer.imports("NEW")
    assert importer.keys() == {"NEW": public_key("rsa.pem")}


@needs("ssh-keygen")
def test_advice_for_openssh_works(importer):
    shell("ssh-keygen -q -t ed25519 -a 1 -N password -Z aes256-gcm@openssh.com -f FILE")
    shell(f"{advice(importer.refuses('FILE'))[0]} -P password")
    importer.imports("NEW")
    assert set(importer.keys()) == {"NEW"}


@needs("certutil", "pk12util")
def test_advice_for_nss_works(importer):
    shell("mkdir FOLDER && certutil -N -d FOLDER --empty-password && pk12util -i named.p12 -d FOLDER -W $PASS")
    listing, export = advice(importer.refuses("FOLDER/key4.db"))
    assert "server" in shell(listing)
    shell(f"{export.replace('NAME', 'server')} -W {PASSWORD}")
    importer.imports("NEW")
    assert importer.keys() == {"server": public_key("rsa.pem")}
    assert chains() == {"server": der("rsa.pem", "ca.pem")}


@pytest.mark.parametrize("form", ["PEM", "DER"])
def test_advice_for_a_public_key_works(importer, form):
    shell(f"openssl pkey -in rsa.key -pubout -outform {form} -out FILE")
    assert importer.run(advice(importer.refuses("FILE", "a public key: `hsmbridge key import pem "))[0]).exit_code == 0


def test_real_key_among_placeholders_is_imported_and_no_placeholder_signs(importer):
    importer.imports("chain.pem")
    Path("keys.p12").rename("mixed.p12")
    keytool = f"'{find_jdk()}/bin/keytool' -J-XX:TieredStopAtLevel=1 -storepass {STORE_PASSWORD}"
    shell(f"{keytool} -genkeypair -alias oops -keyalg EC -dname CN=x -keystore mixed.p12")
    output = importer.imports("mixed.p12", HSMBRIDGE_SOURCE_PASSWORD=STORE_PASSWORD)
    assert "Left out: the certificates of 'chain', whose keys are in an HSM already.\nWrote 1 certificate" in output
    assert "Keep mixed.p12: " in output
    assert importer.keys().keys() == {"chain", "oops"}
    signed = importer.jdk_tool(f"jarsigner -keystore mixed.p12 app.jar {b'chain'.hex()}")
    assert signed.returncode == 1
    assert "mixed.p12 is a keystore file of the type CloudHSM" in signed.stderr


def test_a_key_that_is_left_out_is_named_also_by_a_second_run(importer):
    write_keystore("old", "JCEKS", {"ec": private_entry("ec"), "fish": secret_entry("Blowfish", 128)}, {})

    for _ in range(2):
        output = importer.imports("old --skip-unsupported")
        assert output.endswith("Keep old: it may have the only copy of 'fish', which the HSM lacks.\n")


def test_a_file_whose_certificate_is_left_out_is_to_be_kept(importer):
    shell("cat ec.key rsa.pem >mixed")

    output = importer.imports("mixed --skip-unsupported")

    assert output.endswith("Keep mixed: it may have the only copy of the certificates that were left out.\n")


@pytest.mark.parametrize("kind", ["JKS", "PKCS12"])
def test_the_label_of_an_alias_is_named(importer, kind):
    write_keystore("old", kind, {"ReleaseKey": private_entry("ec")}, {})

    output = importer.imports("old")
    assert "The label is 'releasekey'. Unlike a keystore's aliases, labels are case-sensitive.\n" in output
    assert "delete" not in output

    assert "The label is 'ReleaseKey'.\n" in importer.imports("old --label ReleaseKey")
    assert importer.keys().keys() == {"releasekey", "ReleaseKey"}


def test_the_source_is_not_the_keystore_file(importer):
    importer.refuses("named.p12 --keystore ./named.p12", "--keystore and FILE are both the file named.p12")


def test_the_placeholder_of_an_ec_key_is_known(importer):
    shell("openssl ecparam -genkey -name prime256v1 -noout -out curve.pem")
    shell("openssl req -x509 -key curve.pem -subj /CN=x >>curve.pem")
    importer.imports("curve.pem")
    Path("keys.p12").rename("other.p12")

    importer.refuses("other.p12", "only placeholders", HSMBRIDGE_SOURCE_PASSWORD=STORE_PASSWORD)
