"""``hsmbridge import`` of files as people bring them, and the next step that it names."""

from __future__ import annotations

import base64
import re
import shlex
import shutil
from collections.abc import Mapping
from pathlib import Path

import jpype
import pytest
from click.testing import Result
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    PublicFormat,
    load_pem_private_key,
    load_ssh_public_key,
)
from cryptography.x509 import load_pem_x509_certificate

from bridge.cli.import_formats import Passwords, read
from bridge.cli.keystore_file import stage_certificates
from bridge.engine import Attribute, HsmError, ObjectClass, Session
from bridge.jvm import find_jdk
from bridge.jvm import keystores as jdk
from cli.command import ALICE, process, run
from cli.stock import PASSWORD, STORE, join, tool
from cli.terminal import converse

ENVIRONMENT = {**ALICE, "HSMBRIDGE_SOURCE_PASSWORD": PASSWORD, "HSMBRIDGE_KEYSTORE_PASSWORD": PASSWORD}
KINDS = pytest.mark.parametrize(
    ("kind", "reader"),
    [("JKS", "pyjks"), ("JKS", "jdk"), ("JCEKS", "pyjks"), ("JCEKS", "jdk"), ("PKCS12", "")],
    indirect=["reader"],
)
LEGACY = "-provider legacy -provider default"


class Desk:
    """A folder in which a user works, with an HSM."""

    def __init__(self, home: Path, session: Session, keystores: Path) -> None:
        self.home, self._session, self._keystores = home, session, keystores

    def run(self, command: str, **changed: str) -> Result:
        return run(self.home, {**ENVIRONMENT, **changed}, *shlex.split(command.removeprefix("hsmbridge ")))

    def imports(self, arguments: str, **changed: str) -> str:
        result = self.run(f"import {arguments} --keystore keys.p12", **changed)
        assert result.exit_code == 0, result.output
        return result.stdout

    def refuses(self, arguments: str, **changed: str) -> str:
        before = self.keys()
        result = self.run(f"import {arguments} --keystore keys.p12", **changed)
        assert result.exit_code == 1, result.output
        assert self.keys() == before
        return result.stderr

    def keys(self) -> dict[object, object]:
        """Return the public half of each private key, by label."""
        found = map(self._session.attributes, self._session.find({Attribute.CLASS: ObjectClass.PRIVATE_KEY}))
        return {key[Attribute.LABEL]: key[Attribute.PUBLIC_KEY_INFO] for key in found}

    def keystore(self, kind: str, passwords: Mapping[str, str], mistaken: str = "-", trusted: str = "ca") -> None:
        """Let the JDK write ``source`` with a key for each alias; the ``mistaken`` one gets a CA's certificate."""
        stock = jdk.load_keystore("PKCS12", (self._keystores / "several.p12").read_bytes(), PASSWORD)
        jpype.JClass("java.lang.System").setProperty("jdk.jceks.iterationCount", "10000")
        store = jpype.JClass("java.security.KeyStore").getInstance(kind)
        store.load(None, None)
        store.setCertificateEntry(in_java(trusted), stock.getCertificate("ca"))
        for alias, password in passwords.items():
            name = "rsa" if alias == mistaken else "ec"
            chain = [stock.getCertificate("ca" if alias == mistaken else "ec")]
            store.setKeyEntry(
                in_java(alias), jdk.entry_key(stock, name, PASSWORD), in_java(password).toCharArray(), chain
            )
        stream = jpype.JClass("java.io.ByteArrayOutputStream")()
        store.store(stream, in_java(PASSWORD).toCharArray())
        Path("source").write_bytes(bytes(stream.toByteArray()))

    def listed(self) -> str:
        arguments = ["keytool", "-list", "-v", "-keystore", "keys.p12", "-storetype", "CloudHSM", *STORE]
        result = process(self.home, {**ALICE, "STORE_PASSWORD": PASSWORD}, *arguments, cwd=Path.cwd())
        assert result.returncode == 0, result.stdout + result.stderr
        return result.stdout


def in_java(text: str) -> jpype.JString:
    builder = jpype.JClass("java.lang.StringBuilder")()
    for character in text:
        builder.appendCodePoint(ord(character))
    return builder.toString()


def shell(command: str) -> str:
    return tool(Path.cwd(), "sh", "-c", command)


def advised(message: str) -> list[str]:
    return re.findall(r"`([^`]+)`", message)


def public_key(certificate: str) -> bytes:
    key = load_pem_x509_certificate(Path(certificate).read_bytes()).public_key()
    return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


@pytest.fixture
def desk(
    home: Path, session: Session, keystores: Path, openssl_files: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Desk:
    monkeypatch.chdir(shutil.copytree(openssl_files, tmp_path / "desk"))
    return Desk(home, session, keystores)


@KINDS
def test_keys_with_passwords_of_their_own(desk: Desk, kind: str, reader: None) -> None:
    desk.keystore(kind, {"empty": "", "one": "first secret", "two": "second secret"})
    refusal = desk.refuses("source", HSMBRIDGE_KEY_PASSWORD="first secret")
    assert "does not open its key 'two'" in refusal
    assert "HSMBRIDGE_KEY_PASSWORD, one per line" in refusal
    assert "secret" not in refusal
    desk.imports("source", HSMBRIDGE_KEY_PASSWORD="second secret\r\nfirst secret\r\n")
    assert set(desk.keys()) == {"empty", "one", "two"}


def test_a_password_with_a_line_break_and_one_that_is_not_ascii(desk: Desk, reader: None) -> None:
    desk.keystore("JKS", {"one": "two\nlines"})
    desk.imports("source", HSMBRIDGE_KEY_PASSWORD="two\nlines")
    desk.keystore("JCEKS", {"two": "plain"})
    desk.imports("source", HSMBRIDGE_KEY_PASSWORD="p\u00e4ssword\nplain")
    assert set(desk.keys()) == {"one", "two"}


def test_a_terminal_asks_once_for_each_password(desk: Desk) -> None:
    desk.keystore("PKCS12", {"empty": "", "one": "first secret", "two": "second secret", "again": "first secret"})
    arguments = ["import", str(Path("source").absolute()), "--keystore", str(Path("keys.p12").absolute())]
    answers = [("Password of key 'one'", "first secret"), ("Password of key 'two'", "second secret")]
    code, shown = converse(desk.home, ENVIRONMENT, arguments, answers)
    assert code == 0, shown
    assert "secret" not in shown
    assert len(desk.keys()) == 4


def test_pem_with_an_empty_password_or_several(desk: Desk) -> None:
    shell("openssl pkcs8 -topk8 -in key.pem -passout pass: -out empty.pem")
    desk.imports("empty.pem", HSMBRIDGE_SOURCE_PASSWORD="")
    shell("openssl ec -in ec-key.pem -aes128 -passout pass:other -out other.pem")
    join(Path.cwd(), "two.pem", "encrypted.pem", "other.pem")
    assert "does not open its key 'two-2'" in desk.refuses("two.pem")
    desk.imports("two.pem", HSMBRIDGE_KEY_PASSWORD="other")
    assert set(desk.keys()) == {"empty", "two", "two-2"}


@KINDS
def test_aliases_of_any_characters(desk: Desk, kind: str, reader: None) -> None:
    labels = {"\U00020bb7\u91ce\u5bb6", "a\0b"}
    # In PKCS#12, the JDK replaces half a surrogate pair.
    halves = [] if kind == "PKCS12" else ["half\ud842"]
    desk.keystore(kind, dict.fromkeys([*labels, *halves, "x" * 128], PASSWORD), trusted="\udfb7")
    refusal = desk.refuses("source")
    for half in halves:
        assert f"Key {half!r} is refused: The label holds half a surrogate pair" in refusal
    assert "at most 127 characters; 128 were given. Give --label" in refusal
    assert "Wrote 3 certificates" in desk.imports("source --skip-unsupported")
    assert set(desk.keys()) == labels


def test_a_key_with_an_empty_alias_gets_the_name_of_its_file(desk: Desk) -> None:
    desk.keystore("JKS", {"": PASSWORD})
    desk.imports("source")
    assert set(desk.keys()) == {"source"}


@KINDS
def test_a_certificate_of_another_key(desk: Desk, kind: str, reader: None) -> None:
    desk.keystore(kind, {"good": PASSWORD, "web": PASSWORD}, mistaken="web")
    why = "The certificate of 'web' is for another key."
    assert f"{why} Give --skip-unsupported to import the rest, without these certificates." in desk.refuses("source")
    said = desk.imports("source --skip-unsupported")
    assert f"Left out: {why}\nKey 'web' has no certificate" in said
    assert set(desk.keys()) == {"good", "web"}


def test_a_key_whose_certificate_is_for_pss_signs_jars_with_another(desk: Desk) -> None:
    shell("openssl req -x509 -newkey rsa-pss -noenc -keyout - -subj /CN=pss >pss.pem")
    assert "The certificate of 'pss' is for RSASSA-PSS signatures only." in desk.refuses("pss.pem")
    said = desk.imports("pss.pem --skip-unsupported")
    assert desk.run(advised(said)[1]).exit_code == 0
    tool(Path.cwd(), "jar", "--create", "--file", "app.jar", "leaf.csr")
    arguments = ["jarsigner", "-keystore", "keys.p12", "-storetype", "CloudHSM", *STORE, "app.jar", "pss"]
    signed = process(desk.home, {**ALICE, "STORE_PASSWORD": PASSWORD}, *arguments, cwd=Path.cwd())
    assert signed.returncode == 0, signed.stdout
    assert "jar verified" in tool(Path.cwd(), "jarsigner", "-verify", "app.jar")


def test_the_certificates_follow_their_key_as_advised(desk: Desk) -> None:
    join(Path.cwd(), "fullchain.pem", "leaf.pem", "root.pem")
    command = advised(desk.imports("key.pem --label 'my web'"))[0]
    assert desk.run(command).stdout == "Wrote 2 certificates of 'my web' to keys.p12.\n"
    assert "no certificate of a private key 'other' in the HSM" in desk.refuses("fullchain.pem --label other")
    assert "no certificate of a private key in the HSM" in desk.refuses("root.pem")

    shell("openssl x509 -req -in leaf.csr -CA root.pem -CAkey root.key -set_serial 0x1234567 | cat - root.pem >new.pem")
    assert "give --replace" in desk.refuses("new.pem")
    desk.imports("new.pem --replace")
    listed = desk.listed()
    for line in ("Alias name: my web", "PrivateKeyEntry", "Certificate chain length: 2", "Serial number: 1234567"):
        assert line in listed


@pytest.mark.parametrize(
    ("command", "count"),
    [
        ("x509 -in leaf.pem -outform DER", "1 certificate"),
        ("crl2pkcs7 -nocrl -certfile root.pem -certfile leaf.pem", "2 certificates"),
        ("crl2pkcs7 -nocrl -certfile certificates.pem -outform DER", "2 certificates"),
        ("crl2pkcs7 -nocrl -certfile certificates.pem | sed s/PKCS7/CERTIFICATE/", "2 certificates"),
        ("pkcs12 -export -nokeys -in certificates.pem -passout env:STORE_PASSWORD", "2 certificates"),
    ],
)
def test_certificates_in_other_forms(desk: Desk, command: str, count: str) -> None:
    desk.imports("key.pem")
    shell(f"openssl {command} >answer")
    assert desk.imports("answer") == f"Wrote {count} of 'key' to keys.p12.\n"


@pytest.mark.parametrize("kind", ["rsa -b 2048", "ecdsa -b 521", "ed25519"])
def test_keys_of_openssh(desk: Desk, kind: str) -> None:
    shell(f"ssh-keygen -q -t {kind} -N '' -f id && cp id locked && ssh-keygen -p -a 2 -N p\u00e4ssword -f locked")
    desk.imports("id")
    assert "Wrong password for locked" in desk.refuses("locked")
    desk.imports("locked", HSMBRIDGE_SOURCE_PASSWORD="p\u00e4ssword")
    public = load_ssh_public_key(Path("id.pub").read_bytes())
    expected = public.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    assert desk.keys() == {"id": expected, "locked": expected}


def test_a_key_of_dot_net(desk: Desk) -> None:
    key = load_pem_private_key(Path("key.pem").read_bytes(), None)
    assert isinstance(key, RSAPrivateKey)
    has = key.private_numbers()
    numbers = {"Modulus": has.public_numbers.n, "Exponent": 65537, "P": has.p, "Q": has.q, "DP": has.dmp1, "D": has.d}
    xml = "".join(f"<{name}>{base64.b64encode(n.to_bytes(256)).decode()}</{name}>\n" for name, n in numbers.items())
    Path("key.xml").write_text(f'<?xml version="1.0"?>\n<RSAKeyValue>{xml}</RSAKeyValue>', "utf-16")
    desk.imports("key.xml")
    assert desk.keys() == {"key": public_key("leaf.pem")}


@pytest.mark.parametrize(
    ("made", "instead_of_typing"),
    [
        (f"rsa {LEGACY} -in key.pem -outform PVK -pvk-strong", "-passin env:STORE_PASSWORD"),
        ("rsa -in key.pem -outform MSBLOB", ""),
        (f"rsa {LEGACY} -in key.pem -traditional -seed", "-passin env:STORE_PASSWORD"),
        ("pkcs8 -topk8 -in key.pem -v2 camellia128 -outform DER", "-passin env:STORE_PASSWORD"),
        ("pkcs12 -export -legacy -inkey key.pem -in leaf.pem -keypbe seed-cbc", "-passin env:STORE_PASSWORD"),
    ],
)
def test_the_advice_for_openssl_works(desk: Desk, made: str, instead_of_typing: str) -> None:
    shell(f"openssl {made} -passout env:STORE_PASSWORD -out FILE")
    shell(f"{advised(desk.refuses('FILE'))[0]} {instead_of_typing}")
    desk.imports("NEW")
    assert desk.keys() == {"NEW": public_key("leaf.pem")}


def test_the_advice_for_openssh_works(desk: Desk) -> None:
    shell("ssh-keygen -q -t ed25519 -a 1 -N password -Z aes256-gcm@openssh.com -f FILE")
    shell(f"{advised(desk.refuses('FILE'))[0]} -P password")
    desk.imports("NEW")
    assert set(desk.keys()) == {"NEW"}


def test_the_advice_for_nss_works(desk: Desk) -> None:
    shell(f"mkdir FOLDER && certutil -N -d FOLDER --empty-password && pk12util -i named.p12 -d FOLDER -W {PASSWORD}")
    listing, export = advised(desk.refuses("FOLDER/key4.db"))
    assert "server" in shell(listing)
    shell(f"{export.replace('NAME', 'server')} -W {PASSWORD}")
    desk.imports("NEW")
    assert desk.keys() == {"server": public_key("leaf.pem")}


def test_the_advice_for_a_public_key_works(desk: Desk) -> None:
    for form in ("PEM", "DER"):
        shell(f"openssl pkey -in key.pem -pubout -outform {form} -out FILE")
        assert desk.run(advised(desk.refuses("FILE"))[0]).exit_code == 0


@pytest.mark.parametrize(
    ("file", "encoding"),
    [("key.pem", "reference-pem"), ("ec-key.pem", "reference-pem"), ("key.pem", "pkcs11-provider-pem")],
)
def test_a_reference_is_no_key(desk: Desk, file: str, encoding: str) -> None:
    desk.imports(f"{file} --label mine")
    assert desk.run(f"key generate-file --filter attr.label=mine --encoding {encoding} --path FILE").exit_code == 0
    assert "it only refers to a key that is in an HSM already" in desk.refuses("FILE")


def test_certificates_that_openssl_put_into_the_keystore_file_stay(desk: Desk) -> None:
    shell("openssl pkcs12 -export -nokeys -in root.pem -passout env:STORE_PASSWORD -out keys.p12")
    shell("cat key.pem leaf.pem >web.pem")
    desk.imports("web.pem")
    assert re.findall("Entry type: (.*)", desk.listed()) == ["trustedCertEntry", "PrivateKeyEntry"]


def test_a_secret_key_does_not_take_the_alias_of_a_certificate(desk: Desk, keystores: Path) -> None:
    desk.keystore("JKS", {"web": PASSWORD}, trusted="aes")
    desk.imports("source")
    assert "has the alias 'aes' already" in desk.refuses(str(keystores / "several.p12"))


def test_an_import_does_not_write_over_one_that_was_quicker(desk: Desk, monkeypatch: pytest.MonkeyPatch) -> None:
    shell("cat key.pem leaf.pem >web.pem")
    monkeypatch.setenv("HSMBRIDGE_KEYSTORE_PASSWORD", PASSWORD)
    slower = read(Path("root.pem"), Passwords(Path("root.pem")), lambda *_: None)
    with stage_certificates(Path("keys.p12"), slower, replace=False) as publish:
        desk.imports("web.pem")
        with pytest.raises(HsmError, match="meanwhile: repeat the command"):
            publish()
    assert "Certificate chain length: 1" in desk.listed()


def test_a_real_key_among_stand_ins_is_imported_and_none_of_those_signs(desk: Desk) -> None:
    shell("cat key.pem leaf.pem >web.pem")
    desk.imports("web.pem")
    shutil.move("keys.p12", "mixed.p12")
    made = "-genkeypair -alias oops -keyalg EC -dname CN=x -keystore mixed.p12"
    tool(Path.cwd(), str(find_jdk() / "bin" / "keytool"), *made.split(), *STORE)
    desk.imports("mixed.p12")
    assert desk.keys().keys() == {"web", "oops"}
    arguments = ["jarsigner", "-keystore", "mixed.p12", *STORE, "app.jar", b"web".hex()]
    signed = process(desk.home, {**ALICE, "STORE_PASSWORD": PASSWORD}, *arguments, cwd=Path.cwd())
    assert signed.returncode == 1
    assert "The entry 776562 only stands in for a key of the HSM. With -storetype CloudHSM" in signed.stderr


@pytest.mark.parametrize("alias", ["ca", "01"])
def test_a_name_that_looks_like_hexadecimal_makes_no_cloudhsm_keystore(desk: Desk, alias: str) -> None:
    desk.keystore("PKCS12", {alias: PASSWORD}, mistaken=alias, trusted="root")
    assert "is for another key" in desk.refuses("source")
