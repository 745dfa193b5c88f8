"""If a program names no provider, JCA chooses CloudHSM for the HSM's keys and the JDK's providers for others."""

import base64

import pytest

from bridge.jvm.jdk import release
from provider.jca import DATA, HSM, INVALID_KEY, generate, instance, java, key_algorithm, refused, sign, verifies
from support.engine.samples import private_info, software_rsa
from support.jdk_choice import jdks
from support.jvm.runner import Runner, environment_of
from support.users import log_in

pytestmark = pytest.mark.programs

USES = (
    ("Cipher AES/CBC/ISO10126Padding AES", "SunJCE", False),
    ("Cipher AES/CBC/PKCS5Padding AES", "SunJCE", True),
    ("Cipher AES/CFB/NoPadding AES", "SunJCE", False),
    ("Cipher AES/CFB/NoPadding AES", "SunJCE", False),
    ("Cipher AES AES", "SunJCE", True),
    ("Cipher AES/CTR/NoPadding AES", "SunJCE", True),
    ("Cipher AES_192/GCM/NoPadding AES", "SunJCE", False),
    ("Cipher AES/GCM/NoPadding AES", "SunJCE", True),
    ("Cipher AES/KWP/NoPadding AES", "SunJCE", False),
    ("Cipher DESede/CBC/ISO10126Padding DESede", "SunJCE", False),
    ("Cipher DESede/CBC/NoPadding DESede", "SunJCE", True),
    ("Mac HmacMD5 GenericSecret", "SunJCE", False),
    ("Mac HmacSHA256 GenericSecret", "SunJCE", True),
    ("Mac HmacSHA3-256 GenericSecret", "SunJCE", False),
    ("Cipher RSA/ECB/OAEPWithSHA-512/256AndMGF1Padding RSA", "SunJCE", False),
    ("Cipher RSA/ECB/PKCS1Padding RSA", "SunJCE", True),
    ("Cipher RSA/ECB/OAEPWithSHA1AndMGF1Padding RSA", "SunJCE", True),
    ("Signature SHA3-256withRSA RSA", "SunRsaSign", False),
    ("Signature SHA256withRSA RSA", "SunRsaSign", True),
    ("Signature SHA512/256withRSA RSA", "SunRsaSign", False),
    ("Signature SHA256withECDSA EC", "SunEC", True),
    ("Signature SHA3-256withECDSA EC", "SunEC", False),
    ("Signature SHA256withECDSA EC", "SunEC", True),
    ("Signature SHA3-384withECDSA EC", "SunEC", False),
    ("Signature SHA256withRSA RSA", "SunRsaSign", True),
    ("Failure AES_192/GCM/NoPadding AES", "refused", False),
    ("Signature SHA256withRSA RSA", "SunRsaSign", True),
    ("Signature RSASSA-PSS RSA", "SunRsaSign", True),
    ("Signature SHA256withECDSAinP1363Format EC", "SunEC", True),
    ("Signature Ed25519 Ed25519", "SunEC", True),
    ("KeyAgreement ECDH EC", "SunEC", True),
)
"""A use, the JDK's provider, and whether the HSM has it. The HSM's come right after those for which a key left it."""


@pytest.mark.parametrize("jdk", jdks(), ids=lambda jdk: f"jdk{release(jdk)}")
def test_key_decides_and_leaves_the_hsm_only_for_missing_algorithms(jdk, home, hsm, classes):
    log_in(hsm, "admin").configure(clear_extraction=True)
    rsa = base64.b64encode(private_info(software_rsa())).decode()
    ran = Runner(jdk, environment_of(home, jdk)).program("-cp", str(classes), "Choice", rsa, *(use[0] for use in USES))
    assert ran.returncode == 0, ran.stderr
    assert ran.stderr == ""
    extractable = [HSM if in_hsm else provider for _, provider, in_hsm in USES]
    import_by_unwrap = [HSM if in_hsm else "refused" for _, _, in_hsm in USES]
    lines = ran.stdout.splitlines()
    assert [line.split() for line in lines[:6]] == 2 * [
        extractable,
        import_by_unwrap,
        [provider for _, provider, _ in USES],
    ]
    # The key that is read from an XML signature stays out of the HSM.
    assert lines[6:] == ["not listed: null", "RSA: HSM JDK true", "EC: HSM JDK true", "HMAC: HSM true"]


def test_jdk_providers_cannot_use_our_private_keys(pairs):
    for algorithm, provider in [("SHA256withRSA", "SunRsaSign"), ("SHA256withECDSA", "SunEC")]:
        with pytest.raises(java("java.lang.Exception")):
            sign(algorithm, pairs[key_algorithm(algorithm)].getPrivate(), provider=provider)
    agreement = instance("KeyAgreement", "ECDH", "SunEC")
    with pytest.raises(java("java.lang.Exception")):  # noqa: PT012 - JDKs differ in the step that fails
        agreement.init(pairs["EC"].getPrivate())
        agreement.doPhase(pairs["EC"].getPublic(), True)
        agreement.generateSecret()


@pytest.mark.parametrize("algorithm", ["SHA256withRSA", "SHA256withECDSA"])
def test_refusal_by_all_providers_has_our_reason(account, algorithm):
    key = generate(key_algorithm(algorithm), account.provider).getPrivate()
    with refused(INVALID_KEY, "stays in the HSM", "Security.addProvider", "keyStore.getProvider()"):
        sign(algorithm, key)  # its provider is not registered
    assert sign(algorithm, key, provider=account.store().getProvider())
    key.destroy()
    with refused(INVALID_KEY, "is destroyed"):
        sign(algorithm, key)


def test_refusal_of_an_algorithm_that_the_hsm_lacks_points_to_the_algorithm(jvm, pairs):
    with refused(INVALID_KEY, "lacks the algorithm", "choose another algorithm"):
        sign("SHA3-256withRSA", pairs["RSA"].getPrivate())


def test_software_keys_use_the_hsm_if_no_other_provider_has_the_algorithm(jvm, software_pairs):
    pair = software_pairs["RSA"]
    name = "SHA256withRSA/PSS"
    assert verifies(name, pair.getPublic(), DATA, sign(name, pair.getPrivate()))
    aes = java("javax.crypto.spec.SecretKeySpec")(bytes(16), "AES")
    mac = java("javax.crypto.Mac").getInstance("AESCMAC")
    mac.init(aes)
    assert mac.getProvider() == jvm.registered
    for transformation, key in (("RSAAESWrap/ECB/OAEPPadding", pair.getPublic()), ("AESWrap/ECB/PKCS5Padding", aes)):
        wrapping = java("javax.crypto.Cipher").getInstance(transformation)
        wrapping.init(3, key)
        assert wrapping.wrap(instance("KeyGenerator", "AES").generateKey())
