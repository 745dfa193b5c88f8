"""The libraries for data, and BouncyCastle's CMS and certificates."""

from functools import partial

import pytest

from bridge.production.judge import FailOn, judge
from junit.trials.checks import check_comparison, check_messages, check_trial
from junit.trials.running import HERE, Result, Trial, comparisons_in
from support.needs import needs

pytestmark = [pytest.mark.programs, needs("mvn")]

_bouncy_castle = partial(Trial, "BouncyCastle", "bcpkix-jdk18on")
_spring = partial(Trial, "Spring Security", "spring-security-crypto")
_tink = partial(Trial, "Tink", "tink")
_encryption_sdk = partial(Trial, "AWS Encryption SDK", "aws-encryption-sdk-java")

FOLDER = HERE / "data"
TRIALS = (
    _bouncy_castle("sign CMS with RSA and no provider", "CmsSignatureTest.signsWithRsaAndNoProvider"),
    _bouncy_castle(
        "sign CMS with EC and no provider",
        "CmsSignatureTest.signsWithEcAndNoProvider",
        Result.MAY_FAIL,
        finding="provider-by-key-ec",
        remedied="CmsSignatureTest.signsWithCloudHsm",
        section="bouncycastle-signers",
    ),
    _bouncy_castle(
        "sign CMS with the provider `BC`",
        "CmsSignatureTest.signsWithBouncyCastlesProvider",
        Result.FAILS,
        finding="key-in-other-provider",
        remedied="CmsSignatureTest.signsWithCloudHsm",
        section="bouncycastle-signers",
    ),
    _bouncy_castle(
        "issue a certificate and a CSR with RSA or EC, and the provider `CloudHSM`",
        "CertificatesTest.issuesWithCloudHsm",
    ),
    _bouncy_castle(
        "issue them with EC and no provider",
        "CertificatesTest.issuesWithEcAndNoProvider",
        Result.MAY_FAIL,
        finding="provider-by-key-ec",
        remedied="CertificatesTest.issuesWithCloudHsm",
        section="bouncycastle-signers",
    ),
    _bouncy_castle("decrypt one CMS message with OAEP and AES-CBC", "CmsEnvelopeTest.decryptsOne"),
    _bouncy_castle(
        "decrypt many such messages",
        "CmsEnvelopeTest.decryptsMany",
        Result.FAILS,
        finding="session-keys-never-destroyed",
        remedied="CmsEnvelopeTest.decryptsManyAndDestroys",
        section="cms-recipients",
    ),
    _bouncy_castle(
        "decrypt CMS with AES-GCM",
        "CmsEnvelopeTest.decryptsGcm",
        Result.FAILS,
        finding="algorithm-parameters",
        remedied="CmsEnvelopeTest.decryptsContentInSoftware",
        section="cms-with-gcm",
    ),
    _bouncy_castle(
        "decrypt CMS with the default RSA padding, in FIPS mode",
        "CmsEnvelopeTest.decryptsPkcs1",
        Result.FAILS,
        finding="fips-pkcs1-encryption",
        remedied="CmsEnvelopeTest.encryptsManyWithNoProvider",
        section="cms-senders",
    ),
    _bouncy_castle(
        "encrypt many CMS messages with the provider `CloudHSM`",
        "CmsEnvelopeTest.encryptsManyWithCloudHsm",
        Result.FAILS,
        finding="session-keys-never-destroyed",
        remedied="CmsEnvelopeTest.encryptsManyWithNoProvider",
        section="cms-senders",
    ),
    *(
        _spring(
            f"encrypt with `{encryptor}`",
            f"SpringEncryptorsTest.{test}",
            Result.FAILS,
            finding="null-encoding",
            remedied="SpringEncryptorsTest.encryptsWithDataKey",
            section="spring-aes-encryptors",
        )
        for encryptor, test in (
            ("AesGcmBytesEncryptor", "encryptsWithGcm"),
            ("AesCbcBytesEncryptor", "encryptsWithCbc"),
            ("AesBytesEncryptor", "encryptsWithTheOlderClass"),
        )
    ),
    _spring(
        "decrypt with `RsaSecretEncryptor`",
        "SpringEncryptorsTest.decryptsWithRsa",
        Result.FAILS,
        finding="fips-pkcs1-encryption",
        remedied="SpringEncryptorsTest.decryptsWithOaep",
        section="spring-rsa-encryptors",
    ),
    _tink(
        "import an AES key into a keyset",
        "TinkTest.importsTheKey",
        Result.FAILS,
        finding="null-encoding",
        remedied="TinkTest.encryptsEnvelopes",
        section="tink",
        link="",
    ),
    _tink("encrypt a keyset with [your own `Aead`](remedies/data.md#tink)", "TinkTest.encryptsKeyset"),
    _encryption_sdk("encrypt with RSA in `JceMasterKey`", "EncryptionSdkTest.encryptsWithRsa"),
    _encryption_sdk(
        "encrypt with AES in `JceMasterKey`",
        "EncryptionSdkTest.encryptsWithAes",
        Result.FAILS,
        finding="gcm-iv-not-read",
        remedied="EncryptionSdkTest.encryptsWithRsa",
        section="aws-encryption-sdk",
    ),
    _encryption_sdk(
        "encrypt with a raw AES keyring",
        "EncryptionSdkTest.encryptsWithRawKeyring",
        Result.FAILS,
        finding="null-encoding",
        remedied="EncryptionSdkTest.encryptsWithRsa",
        section="aws-encryption-sdk",
        link="",
    ),
)


@pytest.mark.parametrize("trial", TRIALS, ids=str)
def test_the_use_ends_as_the_table_says(trial, outcomes):
    check_trial(trial, outcomes)


@pytest.mark.parametrize("name", comparisons_in(FOLDER))
def test_a_remedy_changes_only_where_the_key_is(name, outcomes):
    check_comparison(name, outcomes)


def test_bouncy_castles_parameters_fail_a_test_only_for_gcm(outcomes):
    assert outcomes["CmsEnvelopeTest.decryptsOne"].findings()["algorithm-parameters"]["section"] == "notes"

    failing = judge(outcomes["CmsEnvelopeTest.decryptsGcm"].observations).failing(FailOn.MAY_FAIL)
    assert {"algorithm-parameters", "names-by-oid", "too-much-data"} <= {each["row"] for each in failing}


def test_naming_the_provider_does_not_end_the_session_keys_of_a_recipient(outcomes):
    failing = judge(outcomes["CmsEnvelopeTest.decryptsManyWithCloudHsm"].observations).failing(FailOn.MAY_FAIL)
    assert [each["row"] for each in failing] == ["session-keys-never-destroyed"]


def test_the_page_quotes_real_messages(outcomes):
    check_messages(TRIALS, outcomes)
