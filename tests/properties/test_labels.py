"""Imported keys get the labels that an application knows, and public keys are imported too."""

import json
from pathlib import Path

import pytest

from bridge.engine import Attribute, ObjectClass
from bridge.testing.hsm import TemporaryHsm
from properties.clusters import certificates_of, keys_of, list_pairs, refusal
from support.cli.importer import der, public_key
from support.cli.stock import KEY_PASSWORD, PASSWORD, shell
from support.docs.pages import block

pytestmark = pytest.mark.usefixtures("beside")

UNNAMED = f"import.unnamed.p12 = {PASSWORD}\n"
SEVERAL = f"import.several.p12 = {PASSWORD}\n"


def owners_of(certificate, hsm):
    """Return the labels of the private keys that belong to a certificate of the stock."""
    wanted = public_key(f"resources/{certificate}")
    private = (each for each in keys_of(hsm).values() if each.object_class is ObjectClass.PRIVATE_KEY)
    return {each.label for each in private if each.attributes[Attribute.PUBLIC_KEY_INFO] == wanted}


@pytest.mark.parametrize(
    ("file", "name"),
    [
        ("unnamed.p12", "unnamed.p12"),
        ("unnamed.p12", "unnamed"),
        ("unnamed.p12", "1"),
        ("named.p12", "named.p12"),
        ("named.p12", "Server"),
        ("encrypted.pem", "encrypted.pem"),
        ("plain.der", "plain.der"),
        ("classpath:plain.der", "plain.der"),
        ("several.p12", "rsa"),
        ("several.p12", "several.p12:rsa"),
    ],
)
def test_a_line_gives_a_key_any_label(save, file, name):
    with TemporaryHsm(properties=save(f"import.{file} = {PASSWORD}\nlabel.{name} = Orders: Signing/1")) as hsm:
        assert owners_of("rsa.pem", hsm) == {"Orders: Signing/1"}
        assert "Orders: Signing/1" in certificates_of(hsm)


def test_the_lines_of_the_manual(save):
    shell("cp resources/ec.key shop.pem; cp resources/named.p12 test-keys.p12")

    with TemporaryHsm(properties=save(block("labels").text.replace("changeit", PASSWORD))) as hsm:
        assert (owners_of("ec.pem", hsm), owners_of("rsa.pem", hsm)) == ({"Orders:Signing"}, {"tls"})


def test_other_lines_know_the_key_by_its_new_label(save):
    file = save(f"{UNNAMED}label.unnamed = seal\nkey.seal = rsa 2048 extractable=false")

    with TemporaryHsm(properties=file) as hsm:
        assert owners_of("rsa.pem", hsm) == {"seal"}
        assert Attribute.EXTRACTABLE not in keys_of(hsm)["seal"].allowed
        assert [certificates_of(hsm)["seal"].value] == der("resources/rsa.pem")


def test_the_label_of_a_twins_key_gives_that_the_value(save):
    list_pairs(production=None)

    with TemporaryHsm(properties=save("twin = keys.json\nimport.ca.key =\nlabel.ca.key = production")) as hsm:
        assert owners_of("ca.pem", hsm) == {"production"}


def test_two_keys_can_swap_their_aliases(save):
    with TemporaryHsm(properties=save(f"{SEVERAL}label.rsa = ec\nlabel.ec = rsa")) as hsm:
        assert (owners_of("rsa.pem", hsm), owners_of("ec.pem", hsm)) == ({"ec"}, {"rsa"})


def test_the_label_of_a_key_password_may_have_a_blank(save):
    with TemporaryHsm(properties=save(f"import.store.jks = {PASSWORD}\nkey-password.my ec={KEY_PASSWORD}")) as hsm:
        assert owners_of("ec.pem", hsm) == {"ec"}


@pytest.mark.parametrize(
    ("lines", "cause"),
    [
        ("# none\nlabel.a = b", "line 2: No key is imported."),
        (f"{UNNAMED}label.2 = b", "line 2: No imported key has this name. Choose among 'unnamed.p12:unnamed'."),
        (f"{SEVERAL}label.several.p12 = b", "line 2: Several imported keys have this name."),
        (f"{UNNAMED}label.unnamed =", "line 2: The value is the new label."),
        (f"{UNNAMED}label.unnamed = a\nlabel.unnamed.p12 = b", "line 3: Line 2 gives the same key a label."),
        (f"{UNNAMED}label.unnamed = a\nkey.a = rsa 3072", "line 2: The imported key is RSA 2048"),
        (f"{SEVERAL}label.rsa = ec", "line 2: Another imported key has this label."),
    ],
)
def test_a_label_that_cannot_be_given_is_refused(save, lines, cause):
    assert cause in refusal(save(lines))


class TestAliasOfJava:
    def test_the_jdk_gives_a_key_without_a_name_the_alias_1(self):
        assert "PrivateKeyEntry" in shell("keytool -list -alias 1 -keystore resources/unnamed.p12 -storepass:env PASS")

    @pytest.mark.parametrize("file", ["unnamed.p12", "chain.pem", "plain.der"])
    def test_a_line_takes_the_only_key_of_its_kind(self, save, file):
        with TemporaryHsm(properties=save(f"import.{file} = {PASSWORD}\nimport.ec.key =\nkey.1 = rsa 2048")) as hsm:
            assert (owners_of("rsa.pem", hsm), owners_of("ec.pem", hsm)) == ({"1"}, {"ec"})
            assert hsm.twin_summary == ""

    def test_without_the_line_the_default_label_stays(self, save):
        with TemporaryHsm(properties=save(UNNAMED)) as hsm:
            assert owners_of("rsa.pem", hsm) == {"unnamed"}

    def test_a_key_with_a_name_keeps_it(self, save):
        with TemporaryHsm(properties=save(f"import.named.p12 = {PASSWORD}\nkey.1 = rsa 2048")) as hsm:
            assert owners_of("rsa.pem", hsm) == {"server"}
            assert hsm.twin_summary == ""

    @pytest.mark.parametrize(
        "lines",
        ["key.unnamed = rsa 2048\nkey.1 = rsa 2048", "certificate.unnamed =\nkey.1 = rsa 2048", "key.1 = aes 256"],
    )
    def test_a_line_that_cannot_mean_the_imported_key_gets_a_new_one(self, save, lines):
        with TemporaryHsm(properties=save(UNNAMED + lines)) as hsm:
            assert owners_of("rsa.pem", hsm) == {"unnamed"}
            assert "1" in keys_of(hsm)

    def test_several_keys_are_refused_with_the_line_that_chooses_one(self, save):
        lines = f"{UNNAMED}import.plain.der =\nkey.1 = rsa 2048\n"

        cause, _, example = refusal(save(lines)).partition(" For example: ")

        assert "line 3: Several imported keys without a name fit this line: 'unnamed', 'plain'" in cause
        with TemporaryHsm(properties=save(lines + example)) as hsm:
            assert owners_of("rsa.pem", hsm) == {"1", "plain"}

    def test_another_kind_is_refused_with_the_line_that_asks_for_a_new_key(self, save):
        lines = f"{UNNAMED}key.1 = ec p256\n"

        message = refusal(save(lines))

        assert "line 2: The imported key 'unnamed' has no name, but is RSA 2048" in message
        with TemporaryHsm(properties=save(lines + message.split("`")[1])) as hsm:
            assert owners_of("rsa.pem", hsm) == {"unnamed"}
            assert "1" in keys_of(hsm)


class TestPublicKey:
    @pytest.fixture(autouse=True)
    def partner(self, beside):
        shell("openssl pkey -in resources/rsa.key -pubout -out partner.pem")

    @pytest.mark.parametrize(
        ("command", "name"),
        [
            ("pkey -pubout", "rsa"),
            ("pkey -pubout -outform DER", "ec"),
            ("pkey -pubout", "ed"),
            ("rsa -RSAPublicKey_out", "rsa"),
        ],
    )
    def test_it_is_imported_alone(self, save, command, name):
        shell(f"openssl {command} -in resources/{name}.key -out partner.pub")

        with TemporaryHsm(properties=save("import.partner.pub =")) as hsm:
            (key,) = keys_of(hsm).values()

        assert (key.label, key.object_class) == ("partner", ObjectClass.PUBLIC_KEY)
        assert key.attributes[Attribute.PUBLIC_KEY_INFO] == public_key(f"resources/{name}.pem")

    def test_lines_give_it_a_label_and_options(self, save):
        lines = "user.a = test-password\nuser.b = test-password\nimport.partner.pem =\nlabel.partner = Bank\n"

        with TemporaryHsm(properties=save(f"{lines}key.Bank = rsa 2048 owner=b verify=false")) as hsm:
            (key,) = keys_of(hsm).values()

        assert (key.label, key.owner) == ("Bank", "b")
        assert Attribute.VERIFY not in key.allowed
        assert key.attributes[Attribute.PUBLIC_KEY_INFO] == public_key("resources/rsa.pem")

    def test_it_gives_its_value_to_a_twins_public_key(self, save):
        listed = {"label": "partner", "class": "public-key", "key-type": "rsa", "modulus-size-bits": 2048}
        Path("keys.json").write_text(json.dumps({"matched_keys": [{"attributes": listed}]}))

        with TemporaryHsm(properties=save("twin = keys.json\nimport.partner.pem =")) as hsm:
            (key,) = keys_of(hsm).values()

        assert key.attributes[Attribute.PUBLIC_KEY_INFO] == public_key("resources/rsa.pem")

    def test_it_may_have_the_label_of_its_pairs_public_key(self, save):
        lines = "import.partner.pem =\nimport.rsa.key =\nkey.rsa = rsa 2048 public-label=partner"

        with TemporaryHsm(properties=save(lines)) as hsm:
            assert keys_of(hsm).keys() == {"rsa", "partner"}
            assert owners_of("rsa.pem", hsm) == {"rsa"}

    def test_beside_its_private_key_it_adds_nothing(self, save):
        with TemporaryHsm(properties=save("import.partner.pem =\nimport.rsa.key =\nlabel.partner = rsa")) as hsm:
            assert keys_of(hsm).keys() == {"rsa", "rsa:Public"}

    @pytest.mark.parametrize(
        ("lines", "cause"),
        [
            ("key.partner = rsa 2048 subject=CN=a", "Only the public key of this label is imported. Leave out subject"),
            ("key.a = rsa 2048 public-label=partner", "its label belongs to the pair 'a'"),
            ("certificate.partner =", "Only a whole pair gets a certificate"),
            ("import.two.pem =", "more than one public key"),
        ],
    )
    def test_what_needs_its_private_key_is_refused(self, save, lines, cause):
        shell("openssl pkey -in resources/ec.key -pubout | cat - partner.pem >two.pem")

        assert cause in refusal(save(f"import.partner.pem =\n{lines}"))
