"""Patches of libraries that hsmbridge uses too."""

from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from jpype import JClass

from bridge.testing.api import Attribute, MechanismType

NAMES = [
    "sqlite3.connect",
    "hashlib.sha256",
    "hmac.new",
    "hmac.compare_digest",
    "json.JSONEncoder",
    "json.dumps",
    "json.loads",
    "os.urandom",
    "os.listdir",
    "os.open",
    "pathlib.Path.exists",
    "pathlib.Path.read_bytes",
    "secrets.token_bytes",
    "subprocess.Popen",
    "tempfile.mkdtemp",
    "threading.Thread",
    "threading.get_ident",
    "uuid.uuid4",
    "cryptography.x509.load_der_x509_certificate",
    "cryptography.hazmat.primitives.hashes.Hash",
    "cryptography.hazmat.primitives.asymmetric.ec.generate_private_key",
]


def sign_in_java(provider):
    generator = JClass("java.security.KeyPairGenerator").getInstance("EC", provider)
    generator.initialize(256)
    signature = JClass("java.security.Signature").getInstance("SHA256withECDSA", provider)
    signature.initSign(generator.generateKeyPair().getPrivate())
    return signature.sign()


def test_a_module_that_is_imported_meanwhile_does_not_keep_it(cloudhsm):
    with mock.patch("datetime.datetime"), mock.patch("datetime.timedelta"), mock.patch("pathlib.Path"):
        assert cloudhsm.pkcs11_library
        assert cloudhsm.create_key("pair", "ec secp256r1").certificate_chain()


@pytest.mark.parametrize("name", ["threading.Thread.start", "json.JSONEncoder.encode", "os.path.realpath", "hmac.HMAC"])
def test_the_methods_of_the_fixture_have_no_patch_at_all(cloudhsm, name):
    with mock.patch(name) as patch:
        key = cloudhsm.create_key("records", "aes 256")
        assert key.encrypt(b"order")
        cloudhsm.session.encrypt(key.handle, MechanismType.AES_ECB, bytes(16))
        assert cloudhsm.operations("records") == {"encrypt": 1}
        assert cloudhsm.report()["operations"]
        cloudhsm.fault(fail="sign")
        cloudhsm.reset()

    assert patch.mock_calls == []


@pytest.mark.parametrize("name", NAMES)
def test_the_hsm_does_not_call_it(cloudhsm, cloudhsm_provider, name):
    with mock.patch(name) as patch:
        assert sign_in_java(cloudhsm_provider)
        assert cloudhsm.create_key("pair", "ec secp256r1").sign(b"order", ec.ECDSA(hashes.SHA256()))
        assert cloudhsm.key("pair").certificate_chain()
        template = {Attribute.LABEL: "secret", Attribute.VALUE_LEN: 32, Attribute.TOKEN: True}
        cloudhsm.session.generate_key(MechanismType.AES_KEY_GEN, template)
        assert cloudhsm.operations("secret") == {"generate": 1}
        assert cloudhsm.pkcs11_library

    assert patch.mock_calls == []


def test_the_test_keeps_its_patch(cloudhsm_provider):
    with mock.patch.object(ec, "generate_private_key") as patch:
        sign_in_java(cloudhsm_provider)
        assert ec.generate_private_key is patch


def test_python_has_no_patch_in_any_thread(cloudhsm):
    with mock.patch("os.urandom", return_value=bytes(16)), ThreadPoolExecutor() as threads:
        assert threads.submit(cloudhsm.session.random, 16).result() != bytes(16)


def test_fails_with_java_in_another_thread(cloudhsm_provider):
    with mock.patch.object(ec, "generate_private_key", side_effect=OSError), ThreadPoolExecutor() as threads:
        threads.submit(sign_in_java, cloudhsm_provider).result()


def test_fails_with_java_and_a_patch_inside_a_library(cloudhsm_provider):
    # Only the module json calls this method; a name that hsmbridge's code has would be lifted.
    with mock.patch("json.JSONEncoder.iterencode", side_effect=OSError):
        sign_in_java(cloudhsm_provider)


def test_fails_with_such_a_patch_in_python(cloudhsm):
    with mock.patch("json.JSONEncoder.encode"):
        assert cloudhsm.pkcs11_library
