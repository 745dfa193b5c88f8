"""``hsmbridge init`` and the container take the file of the tests."""

import json
from contextlib import closing
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from bridge.aws.core.records import Records
from bridge.aws.http.server_files import DATABASE, aws_folder
from bridge.cli.commands.aws.first_cluster import make_ready
from bridge.cli.commands.aws.model import load_first_cluster, save_first_cluster
from bridge.cli.session.login_file import read_login
from bridge.engine import HsmError
from support.cli.command import answer, process, run
from support.cli.script import typed
from support.ports import free_port

pytestmark = pytest.mark.programs

FILE = """
mode = fips
user.orders = test-password
user.batch = other-password
key.receipts = rsa 2048
key.data = aes 256 owner=batch
keystore-password = changeit
keystore.for-tls = receipts
ca = target/ca.pem
configure-jce = --enable-ecdh-without-kdf
configure-pkcs11 = --enable-certificate-storage
"""
AMBIGUOUS = """key.mac = hmac 32
key.a = p256 subject=CN=Shop not-after 2021-12-31
key.b = p256 subject="CN=a + OU=b" not-after=2030-12-31+01:00
key.\u20ac = aes 256
mode = fips
"""
ADMIN = {"HSMBRIDGE_ADMIN_PASSWORD": "admin-password"}


def test_each_user_of_init_has_the_files_password_and_options_override(save, tmp_path):
    home = tmp_path / "home"

    made = run(home, ADMIN | {"HSM_USER": "alice"}, "init", "--properties", save(FILE), "--mode", "non-fips")

    assert f"Created 2 HSMs in {home}" in made.stdout
    assert "export HSM_USER=orders" in made.stdout
    assert "export HSMBRIDGE_KEYSTORE=" in made.stdout
    assert f"export HSMBRIDGE_KEYSTORE_FOR_TLS={home}/keystore.for-tls.p12" in made.stdout
    listed = answer(run(home, {"HSM_USER": "batch", "HSM_PASSWORD": "other-password"}, "key", "list"))
    assert {each["attributes"]["label"] for each in listed["matched_keys"]} == {"data", "receipts:Public"}


def test_jarsigner_signs_with_the_files_of_init(save, tmp_path):
    home = tmp_path / "home"
    run(home, ADMIN, "init", "--properties", save(FILE), "--keep-login")

    printed = typed(
        home,
        """. home/env.sh; trap 'hsmbridge serve --stop' EXIT
        jar cf app.jar resources
        jarsigner -addprovider SunPKCS11 -providerArg "$HSMBRIDGE_SUNPKCS11_CONFIG" -keystore NONE -storetype PKCS11 \
            -storepass orders:test-password app.jar receipts
        jarsigner -verify -certs -verbose -keystore "$HSMBRIDGE_TRUSTSTORE" -storepass anything app.jar""",
    )

    assert "jar verified." in printed
    assert "[trusted certificate]" in printed
    assert "allow code signing" not in printed
    assert Path("target/ca.pem").read_bytes() == Path(read_login(home / "env.sh")["HSMBRIDGE_CA"]).read_bytes()


@pytest.mark.parametrize("line", ["key.a = rsa 1024", "keystore = resources/hsmbridge.properties"])
def test_init_creates_nothing_from_a_file_with_a_mistake(save, tmp_path, line):
    made = run(tmp_path / "home", ADMIN, "init", "--properties", save(FILE + line))

    assert "hsmbridge.properties, line 12: " in made.stderr
    assert not (tmp_path / "home").exists()


def test_the_container_hands_the_files_out_with_its_login_and_its_tree(save, tmp_path):
    home = tmp_path / "home"
    ports = ("--listen", f"127.0.0.1:{free_port()}", "--hsm-ports", str(free_port()))
    started = process(
        home, {"HSMBRIDGE_PROPERTIES": str(save(FILE))}, "aws", "--ready", *ports, "--client", tmp_path / "tree"
    )
    assert started.returncode == 0, started.stderr

    printed = typed(
        home,
        """trap 'hsmbridge aws --stop' EXIT; login=$(hsmbridge aws login); eval "$login"
        hsmbridge aws login --format env
        cmp "$HSMBRIDGE_KEYSTORE" tree/etc/keystore.p12
        cmp "$HSMBRIDGE_KEYSTORE_FOR_TLS" tree/etc/keystore.for-tls.p12
        keytool -J-cp -J"$(hsmbridge jar)" -addprovider CloudHSM -storetype CloudHSM -list \
            -keystore "$HSMBRIDGE_KEYSTORE" -storepass changeit -alias receipts -v""",
    )

    def options(component):
        return json.loads(Path(f"tree/etc/cloudhsm-{component}.cfg").read_text())["clusters"][0]["cluster"]["options"]

    assert "Certificate chain length: 2" in printed
    assert "\nHSM_USER=orders\nHSM_PASSWORD=test-password\n" in printed
    assert "\nHSMBRIDGE_KEYSTORE_FOR_TLS=/opt/cloudhsm/etc/keystore.for-tls.p12\n" in printed
    assert "\nHSMBRIDGE_SUNPKCS11_CONFIG=/opt/cloudhsm/etc/sunpkcs11.cfg\n" in printed
    assert '"/opt/cloudhsm/etc/hsmbridge_pkcs11.so"' in Path("tree/etc/sunpkcs11.cfg").read_text()
    assert Path("tree/etc/hsmbridge_pkcs11.so").samefile("tree/lib/libcloudhsm_pkcs11.so")
    assert options("pkcs11")["enable_certificate_storage"]
    assert [options(each).get("enable_ecdh_without_kdf") for each in ("jce", "pkcs11")] == [True, None]


def test_a_volume_starts_again_with_the_same_keys_and_refuses_others(save, tmp_path):
    home = tmp_path / "home"
    make_ready(home, properties=str(save(FILE)))
    make_ready(home, properties=str(save(f"# A comment\n{FILE}")))

    with pytest.raises(HsmError, match="was created with --properties of content"):
        make_ready(home, properties=str(save(FILE.replace(" owner=batch", ""))))
    with pytest.raises(HsmError, match="was created with --properties of content"):
        make_ready(home, properties=str(save(f"{FILE}keystore.other = receipts")))


def test_a_volume_of_version_0_7_starts_although_its_key_1_is_random(save, tmp_path):
    home = tmp_path / "home"
    key = ec.derive_private_key(7, ec.SECP256R1())
    Path("resources/shop.pem").write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    file = str(save("import.shop.pem =\nkey.1 = ec secp256r1"))
    make_ready(home, properties=file)
    with closing(Records(aws_folder(home) / DATABASE)) as records:
        first = load_first_cluster(records)
        # Version 0.7.0 has stored these for the same files.
        first["shape"] |= {"twin": "of content a572effcbd63", "properties": "of content 5504bec93504"}
        save_first_cluster(records, first)

    make_ready(home, properties=file)

    with pytest.raises(HsmError, match="was created with --properties of content 5504bec93504"):
        make_ready(home, properties=str(save("import.shop.pem =\nkey.1 = ec secp384r1")))


def test_a_volume_of_version_0_8_starts_with_lines_that_a_new_one_refuses(save, tmp_path):
    home = tmp_path / "home"
    make_ready(home, properties=str(save("mode = fips")))
    with closing(Records(aws_folder(home) / DATABASE)) as records:
        first = load_first_cluster(records)
        first["shape"]["properties"] = "of content e3c02c1b9142"  # as version 0.8.0 has stored it
        save_first_cluster(records, first)
    file = str(save(AMBIGUOUS, "cp1252"))

    make_ready(home, properties=file)

    with pytest.raises(HsmError, match="line 1: Sizes are in bits"):
        make_ready(tmp_path / "new", properties=file)
    assert not (aws_folder(tmp_path / "new") / DATABASE).exists()


def test_a_volume_compares_the_dates_of_certificates_as_they_are_written(save, tmp_path):
    home = tmp_path / "home"
    make_ready(home, properties=str(save("key.a = p256 not-after=+30d")))
    make_ready(home, properties=str(save("key.a = p256 not-after=+30d # read again")))

    with pytest.raises(HsmError, match="was created with --properties of content"):
        make_ready(home, properties=str(save("key.a = p256 not-after=+31d")))
