"""``hsmbridge update`` names what differs, and changes nothing if it refuses."""

import re
from pathlib import Path

import pytest

from bridge.store.home.accepted_findings import read_accepted
from support.cli.command import ADMIN, ALICE
from support.cli.script import typed
from support.cli.stock import shell
from update.laptop import FILE, FIRST, MORE, UPDATE

pytestmark = pytest.mark.programs

ALL = FIRST + MORE


def test_each_difference_is_named_and_left(laptop):
    laptop.init(ALL)
    before = laptop.state()
    edits = {
        ("data = aes 256", "data = aes 128"): "The key 'data' is AES 256, not AES 128",
        ("data = aes 256", "data = p256"): "'data:Public' is missing, and would not fit 'data'",
        (" extractable=false", ""): "The key 'archive' has extractable=false, not true",
        ("data = aes 256", "data = aes 256 owner=batch"): "belongs to orders, not to batch",
        (" shared=orders", ""): "is shared with orders, not with nobody",
        ("web = p256", "web = p256 id=01"): "not 0x01",
        ("web = p256", "web = p256 subject=CN=Shop"): "'web' in keystore.p12 has the subject CN=web",
        ("broker.test", "other.test"): "has other names",
        ("web = p256", "web = p256 purpose=clientAuth"): "has other purposes",
        ("web = p256", "web = p256 issuer=issuing"): "has another issuer",
        (" issuer=issuing", ""): "has another issuer",
        ("web = p256", "web = p256 not-before=2020-01-01"): "begins at",
        ("+30d", "2090-01-01"): "ends at",
        ("+30d", "-1d"): "ends at",
        ("other-password", "third-password"): "The user 'batch' has another password",
        ("broker, web", "broker"): "keystore.tls.p12 also has 'web'",
        ("web = p256", "web = p256 public-label=other"): "The public key 'other' has the label 'web:Public'",
        ("changeit", "changed"): "keystore.p12 has another password",
        ("user.orders", "mode = fips\nuser.orders"): "The cluster's mode is non-fips, not fips",
        ("user.orders", "hsms = 3\nuser.orders"): "The number of HSMs is 2, not 3",
        ("user.orders", "environment-login = batch\nuser.orders"): "env.sh logs in as 'orders', not as 'batch'",
    }

    for (old, new), message in edits.items():
        assert message in " ".join(laptop.differences(ALL.replace(old, new)))
        assert laptop.state() == before, new


def test_the_rest_is_added_and_the_text_has_a_remedy(laptop):
    laptop.init()
    FILE.write_text(ALL.replace("data = aes 256", "data = aes 256 extractable=false"))

    result = laptop.run(UPDATE)

    assert result.exit_code == 3
    assert "  users: 'batch'\n" in result.stdout
    assert "- The key 'data' has extractable=true, not false.\n  As orders, run `hsmbridge key" in result.stderr


def follow(laptop, differences):
    for each in differences:
        for command in re.findall("`hsmbridge (.*?)`", each["remedy"]):
            assert laptop.run(command).exit_code == 0, command


def test_keys_that_were_made_by_hand_fit_after_the_remedies(laptop):
    laptop.init()
    laptop.ok("key generate-symmetric aes --label archive --key-length-bytes 32 --attributes encrypt=true")
    text = f"{FIRST}user.batch = other-password\nkey.archive = aes 256 shared=batch id=01 extractable=false"
    text = text.replace("web = p256", "web = p256 public-label=other")

    follow(laptop, laptop.update(text)["differences"])

    laptop.assert_is_up_to(text)


def test_a_kept_password_that_does_not_open_the_new_files_is_named(laptop):
    laptop.init("user.orders = test-password")

    assert laptop.differences(FIRST) == ["env.sh has another password for keystore files."]


def test_a_file_without_the_new_password_is_named(laptop):
    laptop.init()

    assert laptop.differences(f"{FIRST}truststore-password = trusted") == ["truststore.p12 has no password."]


def test_a_pair_becomes_a_ca_and_keeps_its_key(laptop):
    laptop.init()
    key = laptop.key("web")
    text = FIRST.replace("web = p256", "web = p256 purpose=ca") + "key.a = p256 issuer=web"
    FILE.write_text(text)

    Path(re.search("Move (.*) away", laptop.refused(f"{UPDATE} --json"))[1]).unlink()

    assert laptop.differences(text) == []
    assert laptop.key("web") == key
    laptop.assert_certifies("a")


def test_an_imported_key_with_another_value_is_named(laptop):
    text = f"{FIRST}import.shop.pem ="
    generate = "openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out shop.pem"
    shell(generate)
    laptop.init(text)
    shell(generate)

    assert "The key 'shop' has another value than the imported one." in laptop.differences(text)


def test_a_pair_is_replaced_by_following_the_remedies(laptop):
    laptop.init()
    text = FIRST.replace("web = p256", "web = p384")
    laptop.ok("key delete --filter attr.label=web")
    assert "The key 'web' is missing, and would not fit 'web:Public'." in laptop.differences(text)

    laptop.ok("key delete --filter attr.label=web:Public")
    (difference,) = laptop.update(text)["differences"]
    typed(laptop.home, difference["remedy"].split("`")[1])

    assert laptop.differences(text) == []
    laptop.assert_certifies("web")
    laptop.assert_is_up_to(text)


def test_a_certificate_is_replaced_by_following_the_remedy(laptop):
    laptop.init()
    text = FIRST.replace("web = p256", "web = p256 names=shop.test")
    key = laptop.key("web")
    (laptop.home / "keystore.p12").unlink()

    assert laptop.differences(text) == []
    assert b"shop.test" in laptop.chains()["web"][0].der
    assert laptop.key("web") == key
    with_storage = f"{text}configure-pkcs11 = --enable-certificate-storage"
    assert "The HSM stores another certificate under 'web'." in laptop.differences(with_storage)


def test_switches_are_named_with_the_commands_that_set_them(laptop):
    laptop.init()
    text = f"""{FIRST}configure-jce = --enable-ecdh-without-kdf --default-retry-mode off
        configure-pkcs11 = --enable-certificate-storage --disable-validate-key-at-init"""

    differences = laptop.update(text)["differences"]

    assert len(differences) == 4
    follow(laptop, differences)
    laptop.assert_is_up_to(text)


def test_a_finding_that_the_file_no_longer_accepts_is_named(laptop):
    laptop.init(f"{FIRST}accept.hkdf = A demo")

    (difference,) = laptop.update(FIRST)["differences"]

    assert "'accept.hkdf'" in difference["message"]
    Path(re.fullmatch("Delete (.*), and update again.", difference["remedy"])[1]).unlink()
    laptop.assert_is_up_to(FIRST)
    assert read_accepted(laptop.home) == set()


def test_a_stopped_hsm_gets_its_users_and_keys_from_the_next_update(laptop):
    laptop.init()
    stopped = next((laptop.home / "hsms").iterdir()).name
    assert laptop.run(f"cluster stop-hsm {stopped}").exit_code == 0

    assert laptop.differences(ALL) == [f"The HSM {stopped} cannot be reached, and lacks users."]

    laptop.run(f"cluster start-hsm {stopped}")
    assert laptop.differences(ALL) == []
    one, other = laptop.records()
    assert one.keys() == other.keys()


def test_a_file_of_the_team_at_a_chosen_path_stays(laptop):
    laptop.init()
    Path("keys.p12").write_text("ours")

    (message,) = laptop.differences(f"{FIRST}keystore = keys.p12")

    assert "keys.p12 exists, and is not its own" in message
    assert Path("keys.p12").read_text() == "ours"


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        (f"{ALL}key.mac = hmac 32", "line 10: Sizes are in bits"),
        (ALL.replace("web = p256", "web = p256 purpose=ca") + "key.a = p256 issuer=web", "needs the CA 'web'"),
    ],
)
def test_a_refusal_changes_nothing(laptop, text, cause):
    laptop.init()
    before = laptop.state()
    FILE.write_text(text)

    assert cause in laptop.refused(f"{UPDATE} --json")
    assert laptop.state() == before


def test_it_needs_the_admin_and_the_password_of_the_keystore(laptop):
    laptop.init(options="--no-keep-login")
    before = laptop.state()
    FILE.write_text(ALL.replace("changeit", "changed"))

    assert "HSMBRIDGE_ADMIN_PASSWORD is not set" in laptop.usage_error(UPDATE)
    assert "Put it into HSMBRIDGE_KEYSTORE_PASSWORD" in laptop.refused(f"{UPDATE} --json", **ADMIN)
    assert laptop.state() == before
    assert "password" in laptop.refused(f"{UPDATE} --json", HSMBRIDGE_ADMIN_PASSWORD="wrong-password")


def test_a_damaged_keystore_file_and_an_unknown_owner_are_refused(laptop):
    laptop.run("init", **ADMIN, **ALICE)
    FILE.write_text("key.web = p256")
    assert "no such crypto user" in laptop.refused(f"{UPDATE} --json", **ADMIN, HSM_USER="bob")

    (laptop.home / "keystore.p12").write_text("")
    assert "keystore.p12 cannot be read" in laptop.refused(f"{UPDATE} --json", **ADMIN, **ALICE)
