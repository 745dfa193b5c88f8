"""Declared and imported keys, with their certificates. OpenSSL checks the files."""

import json
import shutil
from pathlib import Path

import pytest
from cryptography import x509

from bridge.engine import Attribute
from bridge.engine.keys.material import size_name
from bridge.server.home_lock import is_served
from bridge.testing.hsm import TemporaryHsm
from properties.clusters import certificates_of, keys_of, list_pairs, refusal
from support.cli.importer import der, public_key
from support.cli.stock import KEY_PASSWORD, PASSWORD, shell

USERS = "user.orders = test-password\nuser.batch = other-password\n"


@pytest.mark.parametrize(
    ("kind", "size"),
    [
        ("rsa 1024", "1024"),
        ("ec secp384r1", "secp384r1"),
        ("ec ed25519", "ed25519"),
        ("ml-dsa 44", "ML-DSA-44"),
        ("aes 192", "192"),
        ("des3", "192"),
        ("hmac 512", "512"),
    ],
)
def test_each_type_belongs_to_the_default_user(save, kind, size):
    with TemporaryHsm(properties=save(f"key.a = {kind}")) as hsm:
        (handle,) = hsm.session.find({Attribute.LABEL: "a", Attribute.TOKEN: True})

        assert size_name(hsm.session.attributes(handle)) == size


def test_options_set_attributes_owner_and_shares(save):
    line = "key.a = p256 extractable=false derive=true id=0x0102 owner=batch shared=orders public-label=b"

    with TemporaryHsm(properties=save(USERS + line)) as hsm:
        keys = keys_of(hsm)

    assert (keys["a"].owner, keys["a"].shared_with) == ("batch", {"orders"})
    assert keys["a"].allowed & {Attribute.EXTRACTABLE, Attribute.DERIVE} == {Attribute.DERIVE}
    assert [keys[label].attributes[Attribute.ID] for label in "ab"] == [b"\1\2"] * 2


def test_each_pair_shares_an_id_of_its_own_with_its_certificate(save):
    with TemporaryHsm(properties=save("key.a = p256\nkey.b = p256")) as hsm:
        ids = {label: each.attributes[Attribute.ID] for label, each in keys_of(hsm).items()}

        assert ids["a"] == ids["a:Public"] == certificates_of(hsm)["a"].id
        assert ids["a"] not in (b"", ids["b"])


@pytest.mark.parametrize(
    "check",
    [
        "-purpose sslserver -verify_hostname localhost",
        "-purpose sslserver -verify_hostname shop.example.com",
        "-purpose sslserver -verify_ip ::1",
        "-purpose sslclient",
        "-purpose smimesign",
    ],
)
def test_openssl_accepts_the_certificate(save, check):
    file = save('key.a = p256 subject="CN=Shop, O=Example, Inc., C=DE" names=*.example.com')

    with TemporaryHsm(properties=file) as hsm:
        leaf = certificates_of(hsm)["a"].value
        Path("leaf.der").write_bytes(leaf)

        assert shell(f"openssl verify -x509_strict -CAfile {hsm.home}/ca.pem {check} leaf.der") == "leaf.der: OK\n"
    assert x509.load_der_x509_certificate(leaf).subject.rfc4514_string() == r"CN=Shop,O=Example\, Inc.,C=DE"


@pytest.mark.parametrize(("store", "certificates"), [("keystore", 2), ("truststore", 1)])
def test_a_store_opens_only_with_its_password(save, store, certificates):
    with TemporaryHsm(properties=save(f"key.a = p256\n{store}-password = #change it")) as hsm:
        command = f"openssl pkcs12 -in {hsm.home}/{store}.p12 -passin"

        assert shell(f"{command} 'pass:#change it'").count("BEGIN CERTIFICATE") == certificates
        assert "invalid password" in shell(f"! {command} pass:another 2>&1")


def test_certificates_beyond_the_storage_are_noted_and_stay_in_the_file(save):
    with TemporaryHsm(properties=save("".join(f"key.a{number} = p256\n" for number in range(61)))) as hsm:
        assert len(hsm.session.certificates()) == 60
        assert "some certificates are only in the keystore file" in hsm.twin_summary


def test_a_twins_pairs_get_certificates_and_keep_productions_ids(save):
    list_pairs(a=None, b="0x07", c="0x", d="0x")
    lines = "twin = keys.json\ncertificate.* =\ncertificate.d = id=09\nconfigure-pkcs11 = --enable-certificate-storage"

    with TemporaryHsm(properties=save(lines)) as hsm:
        ids = {label: each.id for label, each in certificates_of(hsm).items()}

    assert (len(ids["a"]), ids["b"], ids["c"], ids["d"]) == (8, b"\7", b"", b"\x09")
    assert "`certificate.LABEL = id=0x01` for each: 'c'." in hsm.twin_summary


def test_a_twins_copy_of_a_key_without_a_label_gets_no_certificate(save):
    key = {"class": "private-key", "key-type": "rsa", "modulus-size-bits": 2048, "modulus": "0x" + "c1" * 256}
    listed = [{"attributes": {**key, "label": label}} for label in ("a", "")]
    Path("keys.json").write_text(json.dumps({"matched_keys": listed}))

    with TemporaryHsm(properties=save("twin = keys.json\ncertificate.a =")) as hsm:
        assert sorted(each.label for each in hsm.session.certificates()) == ["", "a"]  # the first is the test CA


def test_a_certificates_line_adds_to_a_declared_pair(save):
    file = save("key.a = p256 subject=CN=z\nkey.b = p256\ncertificate.a = names=a.test\ncertificate.* = names=b.test")

    with TemporaryHsm(properties=file) as hsm:
        found = certificates_of(hsm)

    assert x509.load_der_x509_certificate(found["a"].value).subject.rfc4514_string() == "CN=z"
    assert [f"{label}.test".encode() in found[label].value for label in "ab"] == [True, True]


def test_keys_alone_start_no_daemon_for_a_library(save):
    with TemporaryHsm(properties=save("key.a = p256")) as hsm:
        assert hsm.files.keys() == {"keystore", "truststore", "ca"}
        assert not is_served(hsm.home)


def test_two_pairs_cannot_have_one_id(save):
    assert "line 2: Another pair has this ID" in refusal(save("key.a = p256 id=01\nkey.b = p256 id=01"))


def test_a_line_cannot_have_the_label_of_a_twins_key(save):
    list_pairs(a=None)

    assert "line 2: The twin has a key with this label" in refusal(save("twin = keys.json\nkey.a = p256"))


@pytest.mark.usefixtures("beside")
class TestImport:
    @pytest.mark.parametrize("name", ["store.jks", "store.jceks", "several.p12", "old.p12"])
    def test_aliases_become_labels_and_keep_their_certificates(self, save, name):
        file = save(f'import.{name} = "{PASSWORD}" # for tests\nkey-password.ec = {KEY_PASSWORD}')

        with TemporaryHsm(properties=file) as hsm:
            keys = keys_of(hsm)
            certificate = certificates_of(hsm)["rsa"]
            trusted = (hsm.home / "ca.pem").read_text()

        assert keys.keys() - {"aes"} == {"rsa", "rsa:Public", "ec", "ec:Public"}
        assert [certificate.value] == der("resources/rsa.pem")
        assert certificate.id == keys["rsa"].attributes[Attribute.ID] != b""
        assert [Path(f"resources/{root}.pem").read_text() in trusted for root in ("ca", "ec")] == [True, True]

    def test_a_pair_of_a_twins_key_file_gets_an_id(self):
        with TemporaryHsm(twin="resources/chain.pem") as hsm:
            assert certificates_of(hsm)["chain"].id == keys_of(hsm)["chain"].attributes[Attribute.ID] != b""

    def test_the_line_opens_a_keystore_of_the_twin(self, save):
        with TemporaryHsm(properties=save(f"twin = named.p12\nimport.named.p12 = {PASSWORD}")) as hsm:
            assert len(hsm.session.find({Attribute.LABEL: "server"})) == 1

    @pytest.mark.parametrize(
        ("more", "issuer"),
        [("", "CN=Test CA"), ("import.rsa.pem =", "CN=CA"), ("import.rsa.pem =\ncertificate.rsa =", "CN=Test CA")],
    )
    def test_a_pair_gets_a_test_certificate_if_it_has_none_or_asks(self, save, more, issuer):
        with TemporaryHsm(properties=save(f"import.rsa.key =\n{more}")) as hsm:
            certificate = x509.load_der_x509_certificate(certificates_of(hsm)["rsa"].value)

        assert certificate.issuer.rfc4514_string().startswith(issuer)

    def test_a_line_of_the_same_kind_gives_it_label_and_owner(self, save):
        file = save(f"{USERS}import.named.p12 = {PASSWORD}\nkey.Server = rsa 2048 owner=batch")

        with TemporaryHsm(properties=file) as hsm:
            keys = keys_of(hsm)

        assert {label: each.owner for label, each in keys.items()} == {"Server": "batch", "Server:Public": "batch"}
        assert keys["Server"].attributes[Attribute.PUBLIC_KEY_INFO] == public_key("resources/rsa.pem")

    @pytest.mark.parametrize(
        ("command", "kind"),
        [
            ("genrsa 1024", "rsa 2048"),
            ("genpkey -algorithm ed25519", "ec secp256r1"),
            ("ecparam -genkey -name brainpoolP256r1", "ec secp256r1"),
            ("dsaparam -genkey -noout 1024", "rsa 2048"),
        ],
    )
    def test_a_forbidden_key_is_named_with_the_line_that_replaces_it(self, save, command, kind):
        shell(f"openssl {command} >old.key")
        text = "mode = fips\nimport.old.key =\n"

        message = refusal(save(text))

        assert "line 2: Production cannot hold the key 'old' of old.key." in message
        assert f"`key.old = {kind}`" in message
        with TemporaryHsm(properties=save(f"{text}key.old = {kind}")) as hsm:
            assert size_name(keys_of(hsm)["old"].attributes) == kind.split()[1]

    @pytest.mark.parametrize(
        ("lines", "cause"),
        [
            ("import.several.p12 = s3cr3t", "Wrong password"),
            ("import.store.jceks = s3cr3t", "Wrong password"),
            (f"import.store.jks = {PASSWORD}", "key-password.ec = "),
            ("import.missing.p12 = s3cr3t", "neither beside this one"),
            ("import.rsa.csr = s3cr3t", "cannot be imported"),
        ],
    )
    def test_a_file_that_does_not_open_is_named_by_its_line(self, save, lines, cause):
        message = refusal(save(lines))

        assert "line 1: " in message
        assert cause in message
        assert lines.partition(" = ")[2] not in message

    def test_two_keys_with_one_alias_are_refused(self, save):
        shutil.copy("resources/ec.key", "server.key")

        message = refusal(save(f"import.named.p12 = {PASSWORD}\nimport.server.key ="))

        assert "line 2: named.p12 has another key with the alias 'server'" in message
        example = message.partition(" For example: ")[2]
        with TemporaryHsm(properties=save(f"import.named.p12 = {PASSWORD}\nimport.server.key =\n{example}")) as hsm:
            assert keys_of(hsm)["server-2"].attributes[Attribute.PUBLIC_KEY_INFO] == public_key("resources/ec.pem")

    def test_two_trusted_certificates_with_one_alias_both_stay(self, save):
        shutil.copy("resources/ec.pem", "ca.crt")

        with TemporaryHsm(properties=save("import.ca.pem =\nimport.ca.crt =")) as hsm:
            assert (hsm.home / "ca.pem").read_text().count("BEGIN CERTIFICATE") == 3
