"""The libraries for data, and BouncyCastle's CMS and certificates."""

import re
from functools import partial

import pytest

from bridge.production.judge import FailOn, judge
from junit.runs import JUnit, jars_of
from junit.trials.checks import check_comparison, check_messages, check_trial
from junit.trials.known_keys import known_keys
from junit.trials.running import HERE, REMEDIES, Result, Trial, comparisons_in, jars_in
from support.needs import needs
from support.short_lived import compile_java

pytestmark = [pytest.mark.programs, needs("mvn")]

_bouncy_castle = partial(Trial, "BouncyCastle", "bcpkix-jdk18on")
_spring = partial(Trial, "Spring Security", "spring-security-crypto")
_tink = partial(Trial, "Tink", "tink")
_encryption_sdk = partial(Trial, "AWS Encryption SDK", "aws-encryption-sdk-java")
_s3 = partial(Trial, "S3 Encryption Client", "amazon-s3-encryption-client-java")

FOLDER = HERE / "data"
TRIALS = (
    _bouncy_castle("sign CMS with RSA and no provider", "CmsSignatureTest.signsWithRsaAndNoProvider"),
    _bouncy_castle(
        "sign CMS with EC and no provider",
        "CmsSignatureTest.signsWithEcAndNoProvider",
        Result.MAY_FAIL,
        finding="provider-by-key-ec",
        remedied="SignerRemedyTest.signsWithTheSameAlgorithms",
        see="data/HsmContentSigners.java",
    ),
    _bouncy_castle(
        "sign CMS with the provider `BC`",
        "CmsSignatureTest.signsWithBouncyCastlesProvider",
        Result.FAILS,
        finding="key-in-other-provider",
        remedied="SignerRemedyTest.signsWithTheSameAlgorithms",
        see="data/HsmContentSigners.java",
    ),
    _bouncy_castle(
        "sign CMS with a salt length of your own for PSS, and the provider `CloudHSM`",
        "CmsSignatureTest.signsWithAnotherSaltAndCloudHsm",
        Result.MAY_FAIL,
        finding="algorithm-parameters",
        remedied="CmsSignatureTest.signsWithAnotherSaltAndNoProvider",
        see="data/HsmContentSigners.java",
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
        see="data/HsmContentSigners.java",
    ),
    _bouncy_castle("decrypt one CMS message with OAEP and AES-CBC", "CmsEnvelopeTest.decryptsOne"),
    _bouncy_castle(
        "decrypt many such messages",
        "CmsEnvelopeTest.decryptsMany",
        Result.FAILS,
        finding="session-keys-never-destroyed",
        remedied="CmsNonFipsRemedyTest.decryptsManyWithEitherPadding",
        see="data/DecryptingRecipient.java",
        is_alone=True,
    ),
    _bouncy_castle(
        "decrypt CMS with AES-GCM",
        "CmsEnvelopeTest.decryptsGcm",
        Result.FAILS,
        finding="algorithm-parameters",
        remedied="CmsEnvelopeRemedyTest.readsEachCipher",
        see="data/DecryptingRecipient.java",
    ),
    _bouncy_castle(
        "decrypt CMS with the default RSA padding, in FIPS mode",
        "CmsEnvelopeTest.decryptsPkcs1",
        Result.FAILS,
        finding="fips-pkcs1-encryption",
        remedied="CmsEnvelopeRemedyTest.sendsOaepWithNoProvider",
        see="data/OaepRecipientInfo.java",
    ),
    _bouncy_castle(
        "encrypt many CMS messages with the provider `CloudHSM`",
        "CmsEnvelopeTest.encryptsManyWithCloudHsm",
        Result.FAILS,
        finding="session-keys-never-destroyed",
        remedied="CmsEnvelopeRemedyTest.sendsOaepWithNoProvider",
        see="data/OaepRecipientInfo.java",
    ),
    *(
        _spring(
            f"encrypt with `{encryptor}`",
            f"SpringEncryptorsTest.{test}",
            Result.FAILS,
            finding="null-encoding",
            remedied="SpringRemedyTest.aDataKeyReadsWhatItEncryptedBeforeItWasSealed",
            see="data/DataKeys.java",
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
        remedied="SpringRemedyTest.rsaHasSpringsFormatAndLeavesNoKey",
        see="data/OaepEncryptors.java",
    ),
    _tink(
        "import an AES key into a keyset",
        "TinkTest.importsTheKey",
        Result.FAILS,
        finding="null-encoding",
        remedied="TinkRemedyTest.encryptsEnvelopes",
        see="data/HsmAead.java",
        link="",
    ),
    _tink(
        "encrypt a keyset with [your own `Aead`](../../examples/remedies/data/HsmAead.java)",
        "TinkRemedyTest.encryptsKeyset",
    ),
    _encryption_sdk("encrypt with RSA in `JceMasterKey`", "EncryptionSdkTest.encryptsWithRsa"),
    _encryption_sdk(
        "encrypt with AES in `JceMasterKey`",
        "EncryptionSdkTest.encryptsWithAes",
        Result.FAILS,
        finding="gcm-iv-not-read",
        remedied="EncryptionSdkRemedyTest.exchangesMessagesWithJceMasterKey",
        see="data/HsmMasterKey.java",
    ),
    _encryption_sdk(
        "encrypt with a raw AES keyring",
        "EncryptionSdkTest.encryptsWithRawKeyring",
        Result.FAILS,
        finding="null-encoding",
        remedied="EncryptionSdkRemedyTest.exchangesMessagesWithARawKeyring",
        see="data/HsmMasterKey.java",
        link="",
    ),
    _s3(
        "store an object with an AES key",
        "S3Test.storesWithAes",
        Result.FAILS,
        finding="gcm-iv-not-read",
        remedied="S3RemedyTest.exchangesObjectsWithAes",
        see="data/HsmAesKeyring.java",
    ),
    _s3(
        "read an object with an RSA pair",
        "S3Test.storesWithRsa",
        Result.FAILS,
        finding="unsupported-key",
        remedied="S3RemedyTest.exchangesObjectsWithRsa",
        see="data/HsmRsaKeyring.java",
    ),
)


@pytest.mark.parametrize("trial", TRIALS, ids=str)
def test_the_use_ends_as_the_table_says(trial, outcomes):
    check_trial(trial, outcomes)


@pytest.mark.parametrize("name", comparisons_in(FOLDER))
def test_a_remedy_changes_only_where_the_key_is(name, outcomes):
    check_comparison(name, outcomes)


def test_the_remedies_cause_not_even_a_note(outcomes):
    in_fips_mode = [test for test in outcomes if "RemedyTest." in test and "NonFips" not in test]
    found = {(test, name) for test in in_fips_mode for name in outcomes[test].findings()}

    assert found == {
        ("CmsEnvelopeRemedyTest.aSenderRefusesCloudHsm", "missing-service"),
        ("CmsEnvelopeRemedyTest.aSenderRefusesCloudHsm", "null-encoding"),
        ("CmsEnvelopeRemedyTest.refusesPkcs1InFipsModeWithACheckedException", "fips-pkcs1-encryption"),
        ("TinkRemedyTest.refusesMoreThanTheHsmTakes", "too-much-data"),
    }


def test_springs_remedies_work_under_the_oldest_boot(compiled, tmp_path):
    """The RSA encryptors are in another jar and package there, so the imports change as the remedy's limits say."""
    remedies = [REMEDIES / "data" / name for name in ("DataKeys.java", "OaepEncryptors.java")]
    for file in (*remedies, FOLDER / "SpringRemedyTest.java", FOLDER / "WithKnownAes.java"):
        source = re.sub(r"crypto\.encrypt\.(?=Rsa|KeyStoreKeyFactory)", "rsa.crypto.", file.read_text())
        (tmp_path / file.name).write_text(source)
    junit = [jar for jar in jars_of("oldest") if not jar.name.startswith("spring-")]
    jars = [compiled, *junit, *jars_in(FOLDER / "oldest-spring")]
    sources = [*tmp_path.glob("*.java"), *HERE.glob("common/*.java")]
    classes = compile_java(sources, tmp_path / "classes", "--release", "17", libraries=jars)

    settings = (FOLDER / "hsmbridge.properties").read_text()
    run = JUnit("oldest", classes, jars, tmp_path).run(
        "SpringRemedyTest", spring=True, file=settings, beside=known_keys()
    )

    assert run.count() > 0
    assert run.failures() == {}


def test_bouncy_castles_parameters_fail_a_test_only_for_gcm(outcomes):
    assert outcomes["CmsEnvelopeTest.decryptsOne"].findings()["algorithm-parameters"]["section"] == "notes"

    failing = judge(outcomes["CmsEnvelopeTest.decryptsGcm"].observations).failing(FailOn.MAY_FAIL)
    assert {"algorithm-parameters", "names-by-oid", "too-much-data"} <= {each["row"] for each in failing}


def test_naming_the_provider_does_not_end_the_session_keys_of_a_recipient(outcomes):
    failing = judge(outcomes["CmsEnvelopeTest.decryptsManyWithCloudHsm"].observations).failing(FailOn.MAY_FAIL)
    assert [each["row"] for each in failing] == ["session-keys-never-destroyed"]


def test_the_remedies_quote_real_messages(outcomes):
    check_messages(TRIALS, outcomes)
