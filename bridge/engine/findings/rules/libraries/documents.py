"""Remedies for the libraries of XML and PDF."""

from bridge.engine.findings.rules.libraries.remedy import LEAKED_KEYS, NO_PROVIDER, SEARCHES, LibraryRemedy

REMEDIES = (
    LibraryRemedy(
        ("org.apache.wss4j.common.crypto.Merlin",),
        SEARCHES,
        "Use `OneKeyMerlin` in place of WSS4J's `Merlin`. It finds each key that you name once",
        "documents/OneKeyMerlin.java",
    ),
    LibraryRemedy(
        ("org.apache.wss4j.dom.message.",),
        (*NO_PROVIDER, "ecdsa-p1363"),
        "Use `HsmWsSignature` in place of WSS4J's `WSSecSignature`. It names the provider CloudHSM",
        "documents/HsmWsSignature.java",
    ),
    LibraryRemedy(
        ("org.apache.wss4j.dom.processor.EncryptedKeyProcessor",),
        ("provider-rule",),
        "WSS4J needs the bytes of each message's key. Register `ContentKeyProvider`, which decrypts that key in the "
        "HSM, and pass its name to `setCryptoProvider` of the `Crypto`",
        "documents/ContentKeyProvider.java",
    ),
    LibraryRemedy(
        ("org.jcp.xml.dsig.",),
        (*NO_PROVIDER, "ecdsa-p1363"),
        "Use `HsmSignContext` in place of `DOMSignContext`. It names the provider CloudHSM",
        "documents/HsmSignContext.java",
    ),
    LibraryRemedy(
        ("org.apache.xml.security.algorithms.",),
        NO_PROVIDER,
        "Create Santuario's `XMLSignature` with `HsmXmlSignature`, which names the provider CloudHSM",
        "documents/HsmXmlSignature.java",
    ),
    LibraryRemedy(
        ("org.apache.xml.security.encryption.",),
        (*LEAKED_KEYS, "too-much-data"),
        "Use `HsmKeyResolver` in place of Santuario's `setKEK`. It decrypts only the document's key in the HSM",
        "documents/HsmKeyResolver.java",
    ),
    LibraryRemedy(
        ("org.apache.xml.security.stax.",),
        ("library-deletes-key",),
        "Santuario's streaming code deletes the key after each signature. Sign with its DOM code",
        "#santuarios-streaming-code",
    ),
    LibraryRemedy(
        ("eu.europa.esig.dss.token.",),
        NO_PROVIDER,
        "Use `HsmSignatureToken` as DSS's token. It names the provider CloudHSM",
        "documents/HsmSignatureToken.java",
    ),
)
