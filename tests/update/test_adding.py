"""``hsmbridge update`` adds what a home lacks, and keeps what it has."""

import json
from pathlib import Path
from shutil import rmtree, unpack_archive

import pytest

from bridge.cli.commands.aws.first_cluster import make_ready
from bridge.cli.session.login_file import read_login
from bridge.engine import HsmError
from bridge.store.disk.layout import clusters_in
from bridge.store.home.accepted_findings import read_accepted
from support.cli.command import ADMIN, ALICE
from support.cli.script import typed
from support.paths import TESTS
from update.laptop import FILE, FIRST, MORE, UPDATE, Laptop

pytestmark = pytest.mark.programs


@pytest.mark.parametrize("hsm_type", ["hsm2m.medium", "hsm1.medium"])
def test_what_is_missing_is_added_to_each_hsm_and_file(laptop, hsm_type):
    first = f"hsm-type = {hsm_type}\n{FIRST}"
    laptop.init(first)
    laptop.assert_is_up_to(first)
    (before, _), web = laptop.records(), laptop.chains()["web"]

    answer = laptop.update(first + MORE)

    one, other = laptop.records()
    assert answer["differences"] == []
    assert answer["added"]["users"] == ["batch"]
    assert answer["added"]["keys"] == ["archive", "issuing:Public", "issuing", "broker:Public", "broker"]
    assert one == other
    assert before.items() < one.items()
    assert (laptop.key("archive").owner, laptop.key("archive").shared_with) == ("batch", {"orders"})
    assert laptop.ok("key list", HSM_USER="batch", HSM_PASSWORD="other-password")
    assert laptop.chains("keystore.tls.p12") == {"broker": laptop.chains()["broker"], "web": web}
    for label in ("web", "issuing", "broker"):
        laptop.assert_certifies(label)
    assert read_login(laptop.home / "env.sh")["HSMBRIDGE_KEYSTORE_TLS"] == str(laptop.home / "keystore.tls.p12")
    laptop.assert_is_up_to(first + MORE)


def test_a_ca_of_the_home_issues_a_new_certificate(laptop):
    first = f"{FIRST}key.issuing = rsa 2048 purpose=ca\n"
    laptop.init(first)

    added = laptop.update(f"{first}key.broker = p256 issuer=issuing")["added"]

    laptop.assert_certifies("broker")
    assert "truststore.p12" not in added


def test_a_home_without_properties_gets_all_files_and_prints_their_variables(laptop):
    laptop.run("init", **ADMIN, **ALICE)
    FILE.write_text("key.web = p256\nkeystore = target/keys.p12\naccept.hkdf = A demo")

    result = laptop.run(UPDATE, **ADMIN, HSM_USER="Alice")

    assert result.exit_code == 0, result.output
    assert "  keys: 'web:Public', 'web'\n" in result.stdout
    assert f"export HSMBRIDGE_KEYSTORE={laptop.home}/keystore.p12" in result.stdout
    assert laptop.key("web").owner == "alice"
    assert Path("target/keys.p12").read_bytes() == (laptop.home / "keystore.p12").read_bytes()
    assert read_accepted(laptop.home) == {"hkdf"}
    laptop.assert_certifies("web")
    laptop.assert_is_up_to(FILE.read_text(), **ADMIN, HSM_USER="alice")


def test_the_variable_names_the_owner_before_the_kept_login_does(laptop):
    laptop.init("user.orders = test-password\nuser.batch = other-password")

    laptop.update("key.data = aes 256", HSM_USER="batch")

    assert laptop.key("data").owner == "batch"


def test_the_copy_at_a_chosen_path_is_renewed(laptop):
    first = f"{FIRST}keystore = target/keys.p12\npkcs11-library = target/library.so\n"
    laptop.init(first)
    laptop.assert_is_up_to(first)

    laptop.update(f"{first}{MORE}keystore-path.tls = target/tls.p12")

    assert Path("target/keys.p12").read_bytes() == (laptop.home / "keystore.p12").read_bytes()
    assert Path("target/tls.p12").read_bytes() == (laptop.home / "keystore.tls.p12").read_bytes()


def test_a_keystore_that_keytool_has_written_keeps_its_entries_and_signs_with_all(laptop):
    laptop.init()
    store = '-keystore "$HSMBRIDGE_KEYSTORE" -storetype CloudHSM -storepass changeit'
    typed(laptop.home, f". home/env.sh; hsmbridge keytool -genkeypair -alias own -keyalg RSA -dname CN=own {store}")
    before = laptop.chains()

    laptop.update(f"{FIRST}key.signer = rsa 2048")

    printed = typed(
        laptop.home,
        f""". home/env.sh; jar cf app.jar {FILE}
        hsmbridge jarsigner {store} app.jar own
        hsmbridge keytool -genkeypair -alias later -keyalg RSA -dname CN=later {store}
        jar cf app.jar {FILE}; hsmbridge jarsigner {store} app.jar signer
        jarsigner -verify -strict -keystore "$HSMBRIDGE_TRUSTSTORE" -storepass anything app.jar""",
    )
    assert "jar verified." in printed
    assert before.items() < laptop.chains().items()
    laptop.assert_is_up_to(f"{FIRST}key.signer = rsa 2048")


def test_a_keystore_file_that_is_gone_gets_the_certificates_that_the_home_has(laptop):
    laptop.init(FIRST + MORE)
    before = laptop.chains()
    (laptop.home / "keystore.p12").unlink()

    assert laptop.update(FIRST + MORE)["added"].keys() == {"files", "keystore.p12"}
    assert laptop.chains() == before


def test_a_deleted_public_key_is_made_from_its_private_key(laptop):
    laptop.init()
    laptop.ok("key delete --filter attr.label=web:Public")

    assert laptop.update(FIRST)["added"] == {"keys": ["web:Public"]}
    laptop.assert_certifies("web")


def test_twins_and_imported_keys_are_added_and_recognised(laptop):
    unpack_archive(TESTS / "released/project-0.7.0.tar.gz")  # for its twin and its keystore
    rmtree(laptop.home)
    laptop.init()
    text = f"""{FIRST}twin = production
        import.old-keys.jks = source-password
        key-password.signer = signer-password
        certificate.* ="""
    shape = "--hsm-type hsm2m.medium --mode non-fips --hsms 2"

    added = laptop.update(text, shape)["added"]

    assert {"legacy", "signer"} < set(added["keys"])
    assert {"legacy", "signer"} < laptop.chains().keys()
    laptop.assert_is_up_to(text, shape)


def test_a_new_twin_with_equal_labels_and_none_lacks_nothing(laptop):
    kinds = [{"key-type": "ec", "curve": "secp256r1"}, {"key-type": "aes", "key-length-bytes": 16}]
    keys = [{"attributes": {"label": label, **kind}} for label in ("", "a", "a", "") for kind in kinds]
    Path("keys.json").write_text(json.dumps({"matched_keys": keys}))
    text = "user.orders = test-password\ntwin = keys.json\ncertificate.* ="
    laptop.init(text)

    laptop.assert_is_up_to(text)


def test_a_volume_starts_with_the_file_that_it_was_brought_up_to(laptop):
    FILE.write_text(FIRST)
    make_ready(laptop.home, properties=str(FILE))
    FILE.write_text(FIRST + MORE)
    with pytest.raises(HsmError, match="`hsmbridge update --properties FILE` brings it up"):
        make_ready(laptop.home, properties=str(FILE))

    assert laptop.update(FIRST + MORE)["differences"] == []

    make_ready(laptop.home, properties=str(FILE))
    (cluster,) = clusters_in(laptop.home).values()
    Laptop(cluster).assert_certifies("broker", "keystore.tls.p12")


def test_a_volume_starts_with_the_number_of_hsms_that_it_has_got(laptop):
    FILE.write_text(f"{FIRST}hsms = 2")
    make_ready(laptop.home, properties=str(FILE))

    assert laptop.differences(f"{FIRST}hsms = 3") == ["The number of HSMs is 2, not 3."]
    assert laptop.run("cluster add-hsm").exit_code == 0
    assert laptop.differences(f"{FIRST}hsms = 3") == []
    make_ready(laptop.home, properties=str(FILE))


def test_the_kms_keys_of_a_twin_are_added_once(laptop):
    key_id = "1234abcd-12ab-34cd-56ef-1234567890ab"
    key = {"KeyId": key_id, "Arn": f"arn:aws:kms:eu-west-1:444455556666:key/{key_id}", "KeySpec": "SYMMETRIC_DEFAULT"}
    Path("kms.json").write_text(json.dumps({"KeyMetadata": key | {"KeyState": "Enabled"}}))
    laptop.init()

    assert laptop.update(f"{FIRST}twin = kms.json")["added"]["KMS keys"] == [key_id]
    laptop.assert_is_up_to(f"{FIRST}twin = kms.json")


def test_init_names_the_command_for_a_home_that_exists(laptop):
    laptop.init()

    assert "--properties FILE` adds what it lacks" in laptop.run(f"init --properties {FILE}").stderr
