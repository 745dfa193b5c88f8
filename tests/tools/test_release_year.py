"""A release engineer's year. Each wrong turn gets a remedy, and the tests type it as it is printed."""

import re
import shlex
import shutil
from dataclasses import dataclass

import pytest
from cryptography.hazmat.primitives.serialization.pkcs12 import load_key_and_certificates

from support.cli.command import ADMIN, ALICE, BOB
from support.jvm.authority import Authority
from support.jvm.tools import Tools
from tools.timestamps import timestamp_authority

FILE = "-keystore 'my keys.p12' -storetype CloudHSM"
COPY = "keytool -importkeystore -noprompt -srckeystore 'my keys.p12' -destkeystore copy.p12 -deststorepass of-copy"
PAIR = "key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537"


@dataclass
class Engineer:
    tools: Tools
    authority: Authority

    def types(self, line: str, code: int = 0) -> str:
        command, _, file = line.partition(" > ")
        words = shlex.split(command)
        output = self.tools.hosted(*words, code=code, quick=words[0] in ("keytool", "jarsigner"))
        if file:
            (self.tools.folder / file).write_text(output)
        return output

    def follows(self, output: str, start: str) -> str:
        """Type the remedy that begins with these words."""
        (remedy,) = re.findall(rf"`hsmbridge ({start}[^`]*)`", output)
        return self.types(remedy)

    def generates(self, label: str, attributes: str = "sign=true extractable=false") -> None:
        self.types(f"{PAIR} --public-label {label}-public --private-label {label} --private-attributes {attributes}")

    def generates_with_keytool(self, code: int = 0) -> str:
        return self.types(f"keytool -genkeypair -alias signer -keyalg RSA -keysize 2048 -dname CN=signer {FILE}", code)

    def gets_reply(self, *, with_ca: bool = True) -> None:
        reply = self.tools.folder / "reply.pem"
        self.authority.sign(self.tools.folder / "request.csr", reply)
        if with_ca:
            reply.write_bytes(reply.read_bytes() + self.authority.certificate.read_bytes())

    def imports_reply(self, alias: str, code: int = 0) -> str:
        return self.types(f"keytool -importcert -noprompt -alias {alias} -file reply.pem {FILE}", code)

    def signs(self, alias: str, code: int = 0, options: str = "") -> str:
        return self.types(f"jarsigner {FILE} {options} {self.tools.make_jar()} {alias}", code)

    def signs_with_trust(self, alias: str) -> None:
        """Sign without any advice, so that a plain JDK that trusts only the CA accepts the jar."""
        assert "hsmbridge:" not in self.signs(alias)
        trust = ("-keystore", str(self.authority.trust), "-storepass", "store-password")
        assert "jar verified." in self.tools.stock("jarsigner", "-verify", "-strict", *trust, "app.jar")


@pytest.fixture
def engineer(kept, authority):
    return Engineer(kept.changed(**ALICE, **ADMIN), authority)


def test_a_key_of_cloudhsm_cli_gets_its_certificate_and_a_new_one(engineer):
    engineer.generates("release", "extractable=false")
    no_file = engineer.types(f"keytool -certreq -alias release {FILE}", 1)

    cannot_sign = engineer.types("certificate request --label release", 1)
    assert "`--private-attributes sign=true`" in cannot_sign
    engineer.follows(cannot_sign.replace("LABEL", "release"), "key set-attribute")
    engineer.follows(no_file, "certificate request")
    engineer.gets_reply()

    assert "This certificate is for the key 'release'" in engineer.imports_reply("release-public", 1)
    engineer.follows(engineer.imports_reply("release", 1), "import")
    engineer.signs_with_trust("release")

    engineer.gets_reply()
    assert engineer.imports_reply("release") == "Certificate reply was installed in keystore\n"


def test_a_key_of_keytool_gets_its_certificate_and_is_renamed(engineer):
    engineer.generates_with_keytool()
    engineer.follows(engineer.generates_with_keytool(1), "keytool -certreq")
    engineer.gets_reply(with_ca=False)

    shutil.copy(engineer.authority.certificate, engineer.tools.folder / "ca.pem")
    engineer.follows(engineer.imports_reply("signer", 1), "keytool -importcert")
    assert "hsmbridge:" not in engineer.imports_reply("signer")

    assert "hsmbridge" not in engineer.types(f"keytool -changealias -alias signer -destalias ca {FILE}", 1)
    advice = engineer.types(f"keytool -changealias -alias signer -destalias 'last year' {FILE}", 1)
    for step in re.findall(r"(?m)^  `hsmbridge (.*)`$", advice):
        engineer.types(step)
    engineer.signs_with_trust("'last year'")
    assert "chain length: 2" in engineer.types(f"keytool -list -v -alias 'last year' {FILE}")
    assert "certificate-of-other-alias" not in engineer.types("report --verbose")


def test_a_reply_under_a_mistyped_alias_does_not_pass_in_silence(engineer):
    engineer.generates_with_keytool()
    engineer.types(f"keytool -certreq -alias signer -file request.csr {FILE}")
    engineer.gets_reply()

    engineer.follows(engineer.imports_reply("Signer", 1), "import")
    engineer.signs_with_trust("signer")

    engineer.gets_reply()
    engineer.follows(engineer.imports_reply("singer"), "import")

    engineer.signs_with_trust("signer")


def test_each_alias_that_cannot_sign_is_explained(engineer):
    engineer.generates_with_keytool()
    engineer.generates("release")

    assert "Use the label of its private key, 'release'" in engineer.signs("release-public", 1)
    assert "has no certificate for 'release'" in engineer.types(f"keytool -list {FILE}")
    engineer.follows(engineer.signs("release", 1), "certificate self-signed")
    assert "hsmbridge:" not in engineer.types(f"keytool -list {FILE}")

    colleague = Engineer(engineer.tools.changed(**BOB), engineer.authority)
    engineer.follows(colleague.signs("signer", 1).replace("USER", "bob"), "key share")
    assert "jar signed." in colleague.signs("signer")

    engineer.generates("release")
    engineer.follows(engineer.signs("release", 1).partition("hsmbridge: 2 keys")[2], "key set-attribute")
    assert "jar signed." in engineer.signs("release")


def test_a_pair_with_one_label_gets_two_before_its_certificate(engineer):
    engineer.generates_with_keytool()
    engineer.types(f"{PAIR} --public-label both --private-label both --private-attributes sign=true")

    advice = engineer.signs("both", 1)
    engineer.follows(advice, "key set-attribute")
    engineer.follows(advice, "certificate self-signed")

    assert "jar signed." in engineer.signs("both")
    assert "one-label-for-a-pair" not in engineer.types("report --verbose")


def test_a_signature_gets_a_timestamp(engineer):
    engineer.generates_with_keytool()
    with timestamp_authority(engineer.tools.folder) as port:
        tsa = f"-tsa http://127.0.0.1:{port}/"
        assert "hsmbridge:" not in engineer.signs("signer", options=tsa)
    assert 'Timestamped by "CN=tsa"' in engineer.tools.stock("jarsigner", "-verify", "-verbose", "app.jar")

    assert "about the timestamp authority, not the HSM" in engineer.signs("signer", 1, tsa)


def test_a_copy_of_the_keystore_is_no_backup_but_one_of_the_cluster_is(engineer):
    engineer.generates_with_keytool()

    left_out = engineer.types(f"{COPY} -srcstoretype CloudHSM", 1)
    assert "Not copied: 'signer'. A key that is not extractable" in left_out

    engineer.follows(left_out, "cluster backup")
    engineer.types("cluster restore --key-file backup.key --home restored hsm.backup")
    signing = f"--home restored jarsigner {FILE} -storepass store-password {engineer.tools.make_jar()}"
    assert "jar signed." in engineer.types(f"{signing} signer")
    assert "restored keys` lists the keys" in engineer.types(f"{signing} unknown", 1)


def test_an_extractable_key_is_copied_as_the_advice_says(engineer):
    engineer.generates("release", "sign=true extractable=true")
    engineer.follows(engineer.signs("release", 1), "certificate self-signed")
    copy = f"{COPY} -srcstoretype CloudHSM -srcalias release"

    engineer.follows(engineer.types(copy, 1), "configure")
    engineer.types(f"{copy} -destkeypass of-copy")

    key, certificate, _ = load_key_and_certificates((engineer.tools.folder / "copy.p12").read_bytes(), b"of-copy")
    assert key.public_key() == certificate.public_key()


def test_a_retired_key_leaves_nothing_behind(engineer):
    engineer.generates("signer")
    engineer.types("certificate self-signed --label signer --keystore 'my keys.p12'")
    assert "The public key 'signer-public' stays" in engineer.types(f"keytool -delete -alias signer-public {FILE}", 1)

    for step in re.findall("`hsmbridge (.*?)`", engineer.types(f"keytool -delete -alias signer {FILE}", 1)):
        engineer.types(step)
    engineer.follows(engineer.generates_with_keytool(1), "keytool -delete")

    assert "contains 0 entries" in engineer.types(f"keytool -list {FILE}")
