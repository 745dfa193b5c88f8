"""The keys of the fixture, against cryptography and the JDK."""

from datetime import UTC, datetime, timedelta

import pytest
from cryptography import x509
from cryptography.hazmat.decrepit.ciphers.algorithms import TripleDES
from cryptography.hazmat.primitives import cmac, hashes, hmac
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa, x25519
from cryptography.hazmat.primitives.asymmetric.utils import Prehashed
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.padding import PKCS7
from jpype import JClass

from bridge.testing.api import Attribute, HsmError, Iv, MechanismType, ReturnCode

ORDER = b"two books, boxed"
SECRET = bytes(range(224, 256))
SHA256 = hashes.SHA256()
ECDSA = ec.ECDSA(SHA256)
OAEP = padding.OAEP(padding.MGF1(SHA256), SHA256, None)
RSA = rsa.generate_private_key(65537, 2048)
EC = ec.generate_private_key(ec.SECP384R1())


def pss(salt):
    return padding.PSS(padding.MGF1(SHA256), salt)


def java_keystore():
    keys = JClass("java.security.KeyStore").getInstance("CloudHSM")
    keys.load(None, None)
    return keys


def self_signed(key):
    name = x509.Name.from_rfc4514_string("CN=partner")
    now = datetime.now(UTC)
    return x509.CertificateBuilder(name, name, key.public_key(), 1, now, now + timedelta(1)).sign(key, SHA256)


@pytest.mark.parametrize(
    ("description", "scheme"),
    [
        ("ec secp256r1", [ECDSA]),
        ("ec secp256k1", [ec.ECDSA(hashes.SHA512())]),
        ("ec secp521r1", [ec.ECDSA(hashes.SHA224())]),
        ("ec ed25519", []),
        ("ml-dsa 44", []),
        ("rsa 2048", [padding.PKCS1v15(), hashes.SHA384()]),
        ("rsa 2048", [pss(padding.PSS.DIGEST_LENGTH), SHA256]),
        ("rsa 2048", [pss(padding.PSS.MAX_LENGTH), SHA256]),
        ("rsa 2048", [pss(20), SHA256]),
    ],
)
def test_cryptography_verifies_a_signature(cloudhsm, description, scheme):
    key = cloudhsm.create_key("receipts", description)

    signature = key.sign(ORDER, *scheme)

    key.public_key().verify(signature, ORDER, *scheme)
    key.verify(signature, ORDER, *scheme)
    with pytest.raises(HsmError) as refusal:
        key.verify(signature, b"three books", *scheme)
    assert refusal.value.code is ReturnCode.SIGNATURE_INVALID


@pytest.mark.parametrize(
    ("key", "scheme"),
    [(EC, [ECDSA]), (RSA, [padding.PKCS1v15(), SHA256]), (ed25519.Ed25519PrivateKey.generate(), [])],
)
def test_an_imported_key_is_the_same_key(cloudhsm, key, scheme):
    pair = cloudhsm.import_key("ours", key, "extractable=false")
    public = cloudhsm.import_key("theirs", key.public_key())

    assert pair.public_key() == public.public_key() == key.public_key()
    key.public_key().verify(pair.sign(ORDER, *scheme), ORDER, *scheme)
    public.verify(key.sign(ORDER, *scheme), ORDER, *scheme)
    assert [pair.attributes[name] for name in ("class", "local", "extractable")] == ["private-key", False, False]
    assert public.attributes["class"] == "public-key"


def test_a_digest_is_signed_as_its_data(cloudhsm):
    digest = hashes.Hash.hash(SHA256, ORDER)
    signature = cloudhsm.import_key("ours", RSA).sign(digest, padding.PKCS1v15(), Prehashed(SHA256))
    assert signature == RSA.sign(ORDER, padding.PKCS1v15(), SHA256)


def test_secret_keys_make_macs(cloudhsm):
    expected = [hmac.HMAC(SECRET, SHA256), cmac.CMAC(algorithms.AES(SECRET))]
    for each in expected:
        each.update(ORDER)

    macs = [
        cloudhsm.import_key("tokens", SECRET, key_type="hmac").sign(ORDER, SHA256),
        cloudhsm.import_key("records", SECRET).sign(ORDER),
    ]

    assert macs == [each.finalize() for each in expected]
    cloudhsm.key("tokens").verify(macs[0], ORDER, SHA256)


@pytest.mark.parametrize("mode", [modes.CBC(bytes(range(16))), modes.CTR(bytes(range(16))), modes.ECB()])  # noqa: S305
def test_a_mode_of_aes(cloudhsm, mode):
    key = cloudhsm.import_key("records", SECRET)
    expected = Cipher(algorithms.AES(SECRET), mode).encryptor().update(ORDER)

    assert key.encrypt(ORDER, mode) == expected
    assert key.decrypt(expected, mode) == ORDER


@pytest.mark.parametrize(("description", "block"), [("aes 128", 16), ("des3", 8)])
def test_padding(cloudhsm, description, block):
    key = cloudhsm.create_key("records", description)
    mode = modes.CBC(bytes(block))

    ciphertext = key.encrypt(b"abc", mode, PKCS7(8 * block))

    assert key.decrypt(ciphertext, mode) == b"abc".ljust(block, bytes([block - 3]))
    assert key.decrypt(ciphertext, mode, PKCS7(8 * block)) == b"abc"


def test_bytes_become_a_key_of_triple_des(cloudhsm):
    key = cloudhsm.import_key("legacy", SECRET[:24], key_type="des3")
    mode = modes.CBC(bytes(8))
    assert key.encrypt(ORDER, mode) == Cipher(TripleDES(SECRET[:24]), mode).encryptor().update(ORDER)


def test_gcm_begins_with_its_iv(cloudhsm):
    key = cloudhsm.import_key("records", SECRET)

    sealed = key.encrypt(ORDER, associated_data=b"7")

    assert AESGCM(SECRET).decrypt(sealed[:12], sealed[12:], b"7") == ORDER
    assert key.decrypt(sealed, associated_data=b"7") == ORDER
    assert key.decrypt(sealed[12:-16], modes.GCM(sealed[:12], sealed[-16:]), associated_data=b"7") == ORDER
    with pytest.raises(HsmError):
        key.decrypt(sealed, associated_data=b"8")


def test_rsa_encrypts_and_decrypts(cloudhsm):
    key = cloudhsm.import_key("transport", RSA)

    assert RSA.decrypt(key.encrypt(ORDER, OAEP), OAEP) == ORDER
    assert key.decrypt(RSA.public_key().encrypt(ORDER, OAEP), OAEP) == ORDER


def test_java_signs_with_a_key_of_python(cloudhsm, cloudhsm_provider):
    key = cloudhsm.create_key("receipts", "ec secp256r1 extractable=false")
    signer = JClass("java.security.Signature").getInstance("SHA256withECDSA", cloudhsm_provider)
    signer.initSign(java_keystore().getKey("receipts", None))
    signer.update(ORDER)

    key.verify(signer.sign(), ORDER, ECDSA)

    assert cloudhsm.operations("receipts") == {"sign": 1}


def test_python_decrypts_with_a_key_of_java(cloudhsm, cloudhsm_provider):
    names = JClass("com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute")
    attributes = JClass("com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap")()
    for name, value in {"LABEL": "records", "SIZE": 256, "TOKEN": True, "ID": b"\xff\x80"}.items():
        attributes.put(names.valueOf(name), value)
    generator = JClass("javax.crypto.KeyGenerator").getInstance("AES", cloudhsm_provider)
    generator.init(attributes)
    cipher = JClass("javax.crypto.Cipher").getInstance("AES/GCM/NoPadding", cloudhsm_provider)
    cipher.init(cipher.ENCRYPT_MODE, generator.generateKey())

    ciphertext = cipher.doFinal(ORDER)

    key = cloudhsm.key("records")
    assert key.decrypt(ciphertext, modes.GCM(bytes(cipher.getIV()))) == ORDER
    assert key.attributes["id"] == b"\xff\x80"


def test_a_session_key_belongs_to_its_side(cloudhsm):
    cloudhsm.session.generate_key(MechanismType.AES_KEY_GEN, {Attribute.LABEL: "mine", Attribute.VALUE_LEN: 32})

    assert cloudhsm.keys() == []
    with pytest.raises(HsmError, match="A session key belongs to the provider, library or session that has made it"):
        cloudhsm.key("mine")


def test_a_pair_is_listed_once_and_a_slip_gets_the_nearest_label(cloudhsm):
    pair = cloudhsm.create_key("receipts", "ec secp256r1 id=0x01")
    secret = cloudhsm.create_key("Zoë: data = 1", "aes 256")

    assert cloudhsm.keys() == [secret, pair]
    assert cloudhsm.key("receipts") == pair
    assert cloudhsm.key("receipts:Public").public_key() == pair.public_key()
    assert (pair.owner, pair.attributes["id"], pair.attributes["curve"]) == (cloudhsm.user, b"\x01", "secp256r1")
    with pytest.raises(HsmError, match="The nearest is 'receipts'"):
        cloudhsm.key("reciepts")


def test_attributes_follow_the_session(cloudhsm):
    key = cloudhsm.create_key("records", "aes 256")

    cloudhsm.session.set_attributes(key.handle, {Attribute.ENCRYPT: False})

    assert key.attributes["encrypt"] is False


@pytest.mark.parametrize(
    "hsm_type",
    [pytest.param(each, marks=pytest.mark.cloudhsm(hsm_type=each)) for each in ("hsm1.medium", "hsm2m.medium")],
)
def test_a_chain_leads_to_the_test_ca(cloudhsm, hsm_type):
    cloudhsm.create_key("issuing", "ec secp256r1 purpose=ca subject=CN=Issuing CA")
    key = cloudhsm.create_key("device", "ec secp256r1 issuer=issuing")

    device, issuing, root = cloudhsm.key("device").certificate_chain()

    assert device.public_key() == key.public_key()
    assert issuing.subject.rfc4514_string() == "CN=Issuing CA"
    for certificate, issuer in ((device, issuing), (issuing, root), (root, root)):
        certificate.verify_directly_issued_by(issuer)


@pytest.mark.cloudhsm(properties="hsmbridge.properties")
def test_the_keys_of_the_file_and_of_its_users(cloudhsm):
    authority = x509.load_pem_x509_certificate(cloudhsm.files["ca"].read_bytes())
    added = cloudhsm.create_key("added", "ec secp256r1 owner=batch")

    for key in (cloudhsm.key("tokens"), added):
        assert key.owner == "batch"
        assert key.certificate_chain()[1:] == [authority]
        key.public_key().verify(key.sign(ORDER, ECDSA), ORDER, ECDSA)


def test_an_imported_key_keeps_its_chain(cloudhsm):
    chain = [self_signed(EC)]

    cloudhsm.import_key("partner", EC, certificates=chain)

    assert cloudhsm.key("partner").certificate_chain() == chain


def test_each_import_of_a_key_has_its_own_certificate(cloudhsm):
    for label in "ab":
        cloudhsm.import_key(label, EC)

    assert [cloudhsm.key(label).certificate_chain()[0].subject.rfc4514_string() for label in "ab"] == ["CN=a", "CN=b"]
    assert cloudhsm.import_key("c", SECRET).certificate_chain() == []


def test_an_alias_of_java_is_a_label(cloudhsm, cloudhsm_provider):
    key = cloudhsm.create_key("records", "aes 256")
    assert cloudhsm.key(java_keystore().aliases().nextElement()) == key


def test_one_running_hsm_is_enough_for_the_hand(cloudhsm):
    cloudhsm.fault(hsm="127.0.1.2", unreachable=True)
    key = cloudhsm.create_key("records", "aes 256")
    assert cloudhsm.keys() == [key]


def test_the_session_takes_any_buffer(cloudhsm):
    key = cloudhsm.import_key("records", SECRET)
    expected = key.encrypt(ORDER, modes.CBC(bytes(16)), PKCS7(128))

    for data in (memoryview(ORDER), memoryview(bytearray(ORDER)), bytearray(ORDER)):
        assert cloudhsm.session.encrypt(key.handle, MechanismType.AES_CBC_PAD, data, Iv(bytearray(16))) == expected


def test_fails_without_showing_its_password(cloudhsm):
    cloudhsm.session.login("admin", "admin", cloudhsm.admin_user.upper() + "'S PASSWORD")


def test_the_hand_leaves_no_trace_and_meets_no_fault(cloudhsm):
    empty = cloudhsm.report()
    cloudhsm.fault(fail="sign")

    key = cloudhsm.create_key("receipts", "ec secp256r1")
    for _ in range(60):
        cloudhsm.key("receipts").verify(key.sign(ORDER, ECDSA), ORDER, ECDSA)
    with pytest.raises(HsmError, match=r"(?i)encrypt"):
        cloudhsm.import_key("records", SECRET, "encrypt=false").encrypt(ORDER)

    assert cloudhsm.operations("receipts") == cloudhsm.operations("records") == {}
    assert cloudhsm.report() == empty


REFUSED = {
    "extractable": lambda hsm: hsm.create_key("k", "aes 256 extractible=false"),
    "128, 192 or 256": lambda hsm: hsm.create_key("k", "aes 100"),
    "nobody": lambda hsm: hsm.create_key("k", "aes 256 owner=nobody"),
    "label takes a str, not bytes": lambda hsm: hsm.create_key(b"k", "aes 256"),
    "label takes a str, not int": lambda hsm: hsm.key(7),
    "label takes a str, not Key": lambda hsm: hsm.operations(hsm.import_key("k", SECRET)),
    "options takes a str": lambda hsm: hsm.import_key("k", SECRET, {"extractable": False}),
    "27 bytes are no aes key.*PEM": lambda hsm: hsm.import_key("k", b"-----BEGIN PRIVATE KEY-----"),
    "key_type takes": lambda hsm: hsm.import_key("k", SECRET, key_type="rsa"),
    "digest of 32 bytes": lambda hsm: hsm.import_key("k", EC).sign(b"x", ec.ECDSA(Prehashed(SHA256))),
    "To sign": lambda hsm: hsm.import_key("k", EC).sign(ORDER, ec.ECDSA(SHA256, deterministic_signing=True)),
    "ENCRYPT": lambda hsm: hsm.import_key("k", RSA, "encrypt=false").encrypt(ORDER, OAEP),
    "its declared type": lambda hsm: hsm.session.encrypt(1, MechanismType.AES_CBC, ORDER, Iv("text")),
    "WRAP_TEMPLATE": lambda hsm: hsm.session.find({Attribute.WRAP_TEMPLATE: (1, 2)}),
    "not str": lambda hsm: hsm.import_key("k", "secret"),
    "not Certificate": lambda hsm: hsm.import_key("k", self_signed(EC)),
    "X25519": lambda hsm: hsm.import_key("k", x25519.X25519PrivateKey.generate()),
    "must begin with": lambda hsm: hsm.import_key("k", RSA, certificates=[self_signed(EC)]),
    "takes a list": lambda hsm: hsm.import_key("k", EC, certificates=self_signed(EC)),
    "has no public key": lambda hsm: hsm.create_key("k", "aes 256").public_key(),
    "ec.ECDSA": lambda hsm: hsm.import_key("k", EC).sign(ORDER),
    "takes bytes": lambda hsm: hsm.import_key("k", EC).sign("text", ECDSA),
    "cannot encrypt": lambda hsm: hsm.import_key("k", EC).encrypt(ORDER),
    "chooses the IV": lambda hsm: hsm.import_key("k", SECRET).encrypt(ORDER, modes.GCM(bytes(12))),
    "no hash sha3-256": lambda hsm: hsm.import_key("k", RSA).sign(ORDER, padding.PKCS1v15(), hashes.SHA3_256()),
    "2 keys have the label": lambda hsm: [hsm.import_key("k", SECRET), hsm.import_key("k", SECRET), hsm.key("k")],
    "Pass a key's handle": lambda hsm: hsm.session.sign("receipts", MechanismType.ECDSA, ORDER),
    "Pass a member of MechanismType": lambda hsm: hsm.session.sign(1, "ECDSA", ORDER),
    "Pass bytes": lambda hsm: hsm.session.sign(1, MechanismType.ECDSA, "order"),
    "Pass a dict such as": lambda hsm: hsm.session.find("receipts"),
    "with Attribute of": lambda hsm: hsm.session.find({"label": "receipts"}),
    "Pass an int": lambda hsm: hsm.session.random("16"),
    "missing a required argument": lambda hsm: hsm.session.sign(1),
    "LABEL": lambda hsm: hsm.session.find({Attribute.LABEL: 7}),
}


@pytest.mark.parametrize("words", REFUSED)
def test_a_refusal_says_what_to_pass(cloudhsm, words):
    with pytest.raises(HsmError, match=words):
        REFUSED[words](cloudhsm)


@pytest.mark.cloudhsm(mode="fips")
def test_the_mode_has_its_say(cloudhsm):
    with pytest.raises(HsmError, match="FIPS"):
        cloudhsm.create_key("old", "rsa 1024")
