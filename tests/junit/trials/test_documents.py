"""The libraries that sign and decrypt documents: XML, SOAP, PDF and CAdES."""

import pytest

from junit.trials.checks import check_comparison, check_messages, check_trial
from junit.trials.running import HERE, Result, Trial, comparisons_in
from support.needs import needs

pytestmark = [pytest.mark.programs, needs("mvn")]

FOLDER = HERE / "documents"
TRIALS = (
    Trial("The JDK's XML signatures", "", "sign with RSA", "JdkXmlTest.signsWithRsa"),
    Trial(
        "The JDK's XML signatures",
        "",
        "sign with RSA-PSS",
        "JdkXmlTest.signsWithPss",
        Result.FAILS,
        finding="key-in-other-provider",
        remedied="XmlSigningRemedyTest.jdkSignsTheSame",
        see="documents/HsmSignContext.java",
    ),
    Trial(
        "The JDK's XML signatures",
        "",
        "sign with EC",
        "JdkXmlTest.signsWithEc",
        Result.FAILS,
        finding="ecdsa-p1363",
        remedied="XmlSigningRemedyTest.jdkSignsTheSame",
        see="documents/HsmSignContext.java",
    ),
    Trial("Santuario", "xmlsec", "sign with RSA", "SantuarioTest.signsWithRsa"),
    Trial(
        "Santuario",
        "xmlsec",
        "sign with RSA-PSS",
        "SantuarioTest.signsWithPss",
        Result.FAILS,
        finding="key-in-other-provider",
        remedied="XmlSigningRemedyTest.santuarioSignsTheSame",
        see="documents/HsmXmlSignature.java",
    ),
    Trial(
        "Santuario",
        "xmlsec",
        "sign with EC",
        "SantuarioTest.signsWithEc",
        Result.MAY_FAIL,
        finding="provider-by-key-ec",
        remedied="XmlSigningRemedyTest.santuarioSignsTheSame",
        see="documents/HsmXmlSignature.java",
    ),
    Trial(
        "Santuario",
        "xmlsec",
        "sign with its streaming code",
        "SantuarioTest.signsAStream",
        Result.DELETES,
        finding="library-deletes-key",
        see="#santuarios-streaming-code",
    ),
    Trial(
        "Santuario",
        "xmlsec",
        "decrypt many documents",
        "SantuarioTest.decryptsManyDocuments",
        Result.FAILS,
        finding="session-keys-never-destroyed",
        remedied="KeyResolverRemedyTest.decryptsLargeDocumentsAndLeavesNoKey",
        see="documents/HsmKeyResolver.java",
    ),
    Trial(
        "Santuario",
        "xmlsec",
        "decrypt over 16,000 bytes with AES-GCM",
        "SantuarioTest.decryptsLargeDocument",
        Result.FAILS,
        finding="too-much-data",
        remedied="FipsRemedyTest.decryptsLargeXmlAfterAnotherRecipientsRsa15",
        see="documents/HsmKeyResolver.java",
        is_alone=True,
    ),
    Trial("WSS4J", "wss4j-ws-security-dom", "sign one message with RSA", "Wss4jTest.signsWithRsa"),
    Trial(
        "WSS4J",
        "wss4j-ws-security-dom",
        "sign many messages",
        "Wss4jTest.signsManyMessages",
        Result.FAILS,
        finding="search-for-each-operation",
        remedied="Wss4jSigningRemedyTest.signsManyMessagesWithoutSearching",
        see="documents/OneKeyMerlin.java",
    ),
    Trial(
        "WSS4J",
        "wss4j-ws-security-dom",
        "sign with EC",
        "Wss4jTest.signsWithEc",
        Result.FAILS,
        finding="ecdsa-p1363",
        remedied="Wss4jSigningRemedyTest.signsTheSameWithEc",
        see="documents/HsmWsSignature.java",
    ),
    Trial(
        "WSS4J",
        "wss4j-ws-security-dom",
        "decrypt",
        "Wss4jTest.decrypts",
        Result.FAILS,
        finding="provider-rule",
        remedied="Wss4jDecryptionRemedyTest.decryptsManyMessagesAndLeavesNoKey",
        see="documents/ContentKeyProvider.java",
    ),
    Trial(
        "PDFBox",
        "pdfbox",
        "sign with RSA, if the HSM has other keys too",
        "PdfBoxTest.signsWithFirstKey",
        Result.FAILS,
        remedied="PdfBoxRemedyTest.signsWithTheNamedKeyAndItsChain",
        see="documents/SigningAlias.java",
        message="ClassCastException",
    ),
    Trial(
        "PDFBox",
        "pdfbox",
        "decrypt",
        "PdfBoxTest.decrypts",
        Result.FAILS,
        remedied="PdfBoxRemedyTest.opensManyFilesAndLeavesNoKey",
        see="documents/HsmPdfParser.java",
        message="the keystore does not contain the given alias",
    ),
    Trial("DSS", "dss-token", "sign CAdES with RSA", "DssTest.signsWithRsa"),
    Trial(
        "DSS",
        "dss-token",
        "sign CAdES with RSA-PSS",
        "DssTest.signsWithPss",
        Result.FAILS,
        finding="key-in-other-provider",
        remedied="DssRemedyTest.signsTheSameWithRsa",
        see="documents/HsmSignatureToken.java",
    ),
    Trial(
        "DSS",
        "dss-token",
        "sign CAdES with EC",
        "DssTest.signsWithEc",
        Result.MAY_FAIL,
        finding="provider-by-key-ec",
        remedied="DssRemedyTest.signsTheSameWithEc",
        see="documents/HsmSignatureToken.java",
    ),
)


@pytest.mark.parametrize("trial", TRIALS, ids=str)
def test_the_use_ends_as_the_table_says(trial, outcomes):
    check_trial(trial, outcomes)


@pytest.mark.parametrize("name", comparisons_in(FOLDER))
def test_a_remedy_changes_only_where_the_key_is(name, outcomes):
    check_comparison(name, outcomes)


def test_the_page_quotes_real_messages(outcomes):
    check_messages(TRIALS, outcomes)
