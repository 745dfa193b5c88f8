"""Remedies for the libraries of XML and PDF."""

from bridge.engine.findings.rules.libraries.remedy import LEAKED_KEYS, NO_PROVIDER, SEARCHES, LibraryRemedy

PAGE = "docs/java/remedies/documents.md"

REMEDIES = (
    LibraryRemedy(
        ("org.apache.wss4j.common.crypto.Merlin",),
        SEARCHES,
        "Give WSS4J a `Merlin` that finds the key once",
        "many-messages-with-wss4j",
    ),
    LibraryRemedy(
        ("org.apache.wss4j.dom.message.",),
        (*NO_PROVIDER, "ecdsa-p1363"),
        "Give WSS4J the provider CloudHSM, with `setSignatureProvider` of the `WSSecSignature`",
        "ec-signatures-with-wss4j",
    ),
    LibraryRemedy(
        ("org.apache.wss4j.dom.processor.EncryptedKeyProcessor",),
        ("provider-rule",),
        "WSS4J needs the bytes of each message's key. Give its `Crypto` a small provider that decrypts that key in "
        "the HSM",
        "decrypting-with-wss4j",
    ),
    LibraryRemedy(
        ("org.jcp.xml.dsig.",),
        (*NO_PROVIDER, "ecdsa-p1363"),
        "Set the property `org.jcp.xml.dsig.internal.dom.SignatureProvider` of the `DOMSignContext` to the provider "
        "CloudHSM",
        "xml-signatures-in-the-jdk",
    ),
    LibraryRemedy(
        ("org.apache.xml.security.algorithms.",),
        NO_PROVIDER,
        "Pass the provider CloudHSM to the constructor of Santuario's `XMLSignature`",
        "signing-with-santuario",
    ),
    LibraryRemedy(
        ("org.apache.xml.security.encryption.",),
        (*LEAKED_KEYS, "too-much-data"),
        "Do not call Santuario's `setKEK`. Decrypt the `EncryptedKey` with CloudHSM's RSA cipher, and give "
        "`XMLCipher` the result",
        "decrypting-with-santuario",
    ),
    LibraryRemedy(
        ("eu.europa.esig.dss.token.",),
        NO_PROVIDER,
        "Override `getSignatureInstance` of DSS's token, and name the provider CloudHSM there",
        "signing-with-dss",
    ),
)
