"""What we know of libraries, whose calls a team cannot change. tests/junit/trials shows each row with the real one."""

import re
from collections.abc import Collection, Sequence
from typing import NamedTuple

from bridge.engine.findings.rules.keystore import IN_TLS, PREFER_FOR_TLS
from bridge.engine.findings.rules.rule import FindingRule
from bridge.engine.findings.rules.ways import IN_A_LIBRARY, WITH_KEY_FROM, Way, way_of

PAGE = "docs/java/libraries.md"

_DOMAIN_OF_ENTRY = re.compile(r" via (\w+\.\w+)")

_NO_BYTES = ("null-encoding",)
_NO_PROVIDER = ("key-in-other-provider", "provider-by-key-ec")
_LEAKED_KEYS = ("session-keys-never-destroyed",)
_SEARCHES = ("search-for-each-operation",)
_REFUSED_CALLS = (
    "ecdsa-p1363",
    "missing-service",
    "more-key-specs",
    "names-by-oid",
    "provider-rule",
    "short-names",
    "unsupported-algorithm",
)
_ANY_LIBRARY = ()

_KEEP_THE_KEYSTORE = (
    "The library copies or changes the keystore. Give it a `KeyManagerFactory` or an `SSLContext` that you have made "
    "from CloudHSM's keystore, or the key itself"
)
_DATA_KEY = (
    "Keep the library's work on data out of the HSM: give it a data key in software, and let the HSM only encrypt and "
    "decrypt that key"
)


class LibraryRemedy(NamedTuple):
    """What helps if a library meets a finding.

    Attributes:
        classes: the place has one of these beginnings of a class's name, perhaps in a shaded copy.
        section: the anchor of the remedy's code in :data:`PAGE`.
        detail: the row is only for a finding with this one.
    """

    classes: tuple[str, ...]
    findings: tuple[str, ...]
    remedy: str
    section: str
    detail: str = ""


LIBRARIES: Sequence[LibraryRemedy] = (
    # No library's option for a provider reaches the JDK's TLS.
    LibraryRemedy(_ANY_LIBRARY, ("provider-by-key-ec",), PREFER_FOR_TLS, "tls-with-an-ec-key", IN_TLS),
    LibraryRemedy(
        ("org.springframework.security.oauth2.jwt.",),
        _NO_BYTES,
        "For RS256, give Spring Security a `JWKSource` with `new RSAKey(publicKey, (PrivateKey) key, …)`. "
        "Other algorithms need your own `JwtEncoder`",
        "spring-security",
    ),
    LibraryRemedy(
        ("org.springframework.security.oauth2.",),
        _NO_PROVIDER,
        "Spring Security names no provider. Write a `JwtEncoder` around a signer of Nimbus that names CloudHSM",
        "spring-security",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.jwk.",),
        _NO_BYTES,
        "Nimbus copies the key into its JWK. To publish a key, build the JWK from the public key alone. To sign, also "
        "in Spring Security, call `new RSAKey(publicKey, (PrivateKey) key, …)`, or give the key directly to a signer",
        "nimbus-cannot-load-a-jwk",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.crypto.impl.RSA_OAEP", "com.nimbusds.jose.crypto.impl.CompositeKey"),
        _NO_BYTES + _LEAKED_KEYS,
        "Give Nimbus's `RSADecrypter` the option `CipherMode.ENCRYPT_DECRYPT`",
        "nimbus-with-rsa-oaep",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.crypto.impl.AESCryptoProvider",),
        _NO_BYTES,
        "Nimbus cannot wrap with an AES key of the HSM. Use RSA-OAEP-256, or `dir` with A256GCM",
        "tokens-under-an-aes-key",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.crypto.impl.ECDH", "io.jsonwebtoken.impl.security.Ecdh", "org.jose4j.jwe.Ecdh"),
        ("ecdh-plain-key", "provider-by-key-ec"),
        "The library has its own KDF, so pass `--enable-ecdh-without-kdf` to `configure-jce`, and give the library "
        "the provider CloudHSM",
        "ecdh-es",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.crypto.",),
        _NO_PROVIDER,
        "Give Nimbus the provider CloudHSM, with `signer.getJCAContext().setProvider`",
        "nimbus-with-ps256-or-es256",
    ),
    LibraryRemedy(
        ("io.jsonwebtoken.",),
        _NO_PROVIDER,
        "Give jjwt the provider CloudHSM, with `Jwts.builder().provider`",
        "jjwt-with-ps256-or-es256",
    ),
    LibraryRemedy(
        ("io.jsonwebtoken.impl.security.AesAlgorithm",),
        _NO_BYTES,
        "jjwt cannot use an AES key of the HSM. Use RSA-OAEP-256, with a `KeyAlgorithm` that decrypts the token's key",
        "jjwt-with-rsa-oaep",
    ),
    LibraryRemedy(
        ("com.auth0.jwt.",),
        ("key-in-other-provider",),
        "java-jwt has no option for a provider. Sign with your own `Algorithm`, which names CloudHSM",
        "java-jwt-with-ps256",
    ),
    LibraryRemedy(
        ("com.auth0.jwt.",),
        ("provider-by-key-ec",),
        "Set the security property `jdk.security.provider.preferred`; for ES256, to "
        "`Signature.SHA256withECDSA:CloudHSM`",
        "java-jwt-with-es256",
    ),
    LibraryRemedy(
        ("org.jose4j.jws.",),
        _NO_PROVIDER,
        "Give jose4j a `ProviderContext` whose signature provider for supplied keys is CloudHSM",
        "jose4j-with-ps256-or-es256",
    ),
    LibraryRemedy(
        ("org.jose4j.jwe.",),
        (*_NO_BYTES, "short-names"),
        "jose4j cannot use an AES key of the HSM. Use RSA-OAEP-256, and a `ProviderContext` with "
        "`KeyDecipherMode.DECRYPT`",
        "jose4j-with-rsa-oaep",
    ),
    LibraryRemedy(
        ("io.grpc.netty.shaded.io.netty.handler.ssl.PemPrivateKey",),
        _NO_BYTES,
        "gRPC gives the key's bytes to BoringSSL. Pass `SslProvider.JDK` to `GrpcSslContexts.configure`, or start Java "
        "with `-Dio.grpc.netty.shaded.io.netty.handler.ssl.noOpenSsl=true`",
        "grpc",
    ),
    LibraryRemedy(
        ("io.netty.handler.ssl.JdkDelegatingPrivateKeyMethod",),
        ("provider-by-key-ec",),
        PREFER_FOR_TLS,
        "tls-with-an-ec-key",
    ),
    LibraryRemedy(
        (
            "io.netty.handler.ssl.PemPrivateKey",
            "io.netty.handler.ssl.SslContext.buildKeyStore",
            "io.netty.handler.ssl.JdkDelegatingPrivateKeyMethod",
        ),
        (*_NO_BYTES, "key-in-other-provider"),
        "Call `sslProvider(SslProvider.JDK)` on Netty's `SslContextBuilder`, and give it a `KeyManagerFactory`",
        "netty",
    ),
    LibraryRemedy(
        ("org.apache.tomcat.util.net.SSLUtilBase",),
        _NO_BYTES,
        "Tomcat works without them, so there is nothing to do",
        "tomcat",
    ),
    LibraryRemedy(
        ("org.eclipse.jetty.",),
        _SEARCHES,
        "Use the manual's class `HsmSslContextFactory` in place of Jetty's `SslContextFactory.Server`. It keeps "
        "Jetty's trust store, which `setSslContext` does not",
        "jetty",
    ),
    LibraryRemedy(
        ("sun.security.ssl.",),
        ("key-without-chain",),
        "Load the keystore's file that has the key's certificate; `load(null, null)` gives none",
        "tls-without-a-keystore-file",
    ),
    LibraryRemedy(
        ("sun.security.ssl.X509KeyManagerImpl",),
        _SEARCHES,
        'The key manager PKIX searches in each handshake. Use `KeyManagerFactory.getInstance("SunX509")`',
        "the-pkix-key-manager",
    ),
    LibraryRemedy(
        ("org.apache.wss4j.common.crypto.Merlin",),
        _SEARCHES,
        "Give WSS4J a `Merlin` that finds the key once",
        "many-messages-with-wss4j",
    ),
    LibraryRemedy(
        ("org.apache.wss4j.dom.message.",),
        (*_NO_PROVIDER, "ecdsa-p1363"),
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
        (*_NO_PROVIDER, "ecdsa-p1363"),
        "Set the property `org.jcp.xml.dsig.internal.dom.SignatureProvider` of the `DOMSignContext` to the provider "
        "CloudHSM",
        "xml-signatures-in-the-jdk",
    ),
    LibraryRemedy(
        ("org.apache.xml.security.algorithms.",),
        _NO_PROVIDER,
        "Pass the provider CloudHSM to the constructor of Santuario's `XMLSignature`",
        "signing-with-santuario",
    ),
    LibraryRemedy(
        ("org.apache.xml.security.encryption.",),
        (*_LEAKED_KEYS, "too-much-data"),
        "Do not call Santuario's `setKEK`. Decrypt the `EncryptedKey` with CloudHSM's RSA cipher, and give "
        "`XMLCipher` the result",
        "decrypting-with-santuario",
    ),
    LibraryRemedy(
        ("eu.europa.esig.dss.token.",),
        _NO_PROVIDER,
        "Override `getSignatureInstance` of DSS's token, and name the provider CloudHSM there",
        "signing-with-dss",
    ),
    LibraryRemedy(
        ("org.bouncycastle.operator.jcajce.JcaContentSignerBuilder",),
        _NO_PROVIDER,
        'Call `setProvider("CloudHSM")` on BouncyCastle\'s `JcaContentSignerBuilder`',
        "bouncycastle-signers",
    ),
    LibraryRemedy(
        ("org.bouncycastle.cms.jcajce.JceCMSContentEncryptorBuilder",),
        _LEAKED_KEYS,
        "In BouncyCastle's CMS, encrypt without `setProvider`: a sender needs only the public key",
        "cms-senders",
    ),
    LibraryRemedy(
        ("org.bouncycastle.operator.jcajce.JceAsymmetricKeyUnwrapper",),
        ("fips-pkcs1-encryption",),
        "Have the sender give BouncyCastle's `JceKeyTransRecipientInfoGenerator` the identifier of OAEP",
        "cms-senders",
    ),
    LibraryRemedy(
        ("org.bouncycastle.operator.jcajce.JceAsymmetricKeyUnwrapper",),
        _LEAKED_KEYS,
        "In BouncyCastle's CMS, override the recipient's `extractSecretKey`: keep the key that it returns, and call "
        "`destroy` on it after you have read the content",
        "cms-recipients",
    ),
    LibraryRemedy(
        ("org.bouncycastle.cms.RecipientInformation",),
        ("algorithm-parameters", "names-by-oid", "too-much-data"),
        "BouncyCastle's CMS falls back by itself for AES-CBC. For AES-GCM, override the recipient's "
        "`extractSecretKey` to decrypt the message's key, and give `setContentProvider` a software provider",
        "cms-with-gcm",
    ),
    LibraryRemedy(
        ("org.springframework.security.crypto.encrypt.Aes",),
        _NO_BYTES,
        "Give Spring's encryptor a data key, and store that key encrypted with an RSA pair of the HSM",
        "spring-aes-encryptors",
    ),
    LibraryRemedy(
        ("org.springframework.security.crypto.encrypt.Rsa",),
        ("fips-pkcs1-encryption", "short-names"),
        "Give Spring's encryptor `RsaAlgorithm.OAEP`, also wherever the data are encrypted",
        "spring-rsa-encryptors",
    ),
    LibraryRemedy(
        ("com.amazonaws.encryptionsdk.",),
        ("gcm-iv-not-read",),
        "The AWS Encryption SDK stores its own IV, so it cannot use an AES key of the HSM. Give `JceMasterKey` an RSA "
        "pair, and `RSA/ECB/OAEPWithSHA-256AndMGF1Padding`",
        "aws-encryption-sdk",
    ),
    LibraryRemedy(
        _ANY_LIBRARY, ("key-in-other-provider",), _KEEP_THE_KEYSTORE, "a-library-copies-the-keystore", "KeyStore"
    ),
    LibraryRemedy(_ANY_LIBRARY, ("refused-entry",), _KEEP_THE_KEYSTORE, "a-library-copies-the-keystore"),
    LibraryRemedy(
        _ANY_LIBRARY,
        _NO_PROVIDER,
        "Give the library the provider CloudHSM, or turn off its choice of another, such as BouncyCastle. If it names "
        "none, prefer CloudHSM for its algorithm with the JDK's security property `jdk.security.provider.preferred`; "
        "for RSASSA-PSS and AES-GCM, rather give it your own signer or cipher",
        "a-library-chooses-another-provider",
    ),
    LibraryRemedy(
        _ANY_LIBRARY,
        _NO_BYTES,
        "Some libraries go on without them. If this one fails, use a part of its API that keeps the key as an object, "
        "or give it your own signer or cipher",
        "a-library-needs-the-keys-bytes",
    ),
    LibraryRemedy(_ANY_LIBRARY, (*_LEAKED_KEYS, "gcm-iv-not-read"), _DATA_KEY, "a-library-needs-the-keys-bytes"),
    LibraryRemedy(_ANY_LIBRARY, ("too-much-data",), _DATA_KEY, "a-library-needs-the-keys-bytes", "AES-GCM"),
    LibraryRemedy(
        _ANY_LIBRARY,
        _SEARCHES,
        "Find the key once, and give the library that key, or key managers of `SunX509`, in place of the keystore",
        "a-library-searches-for-each-operation",
    ),
    LibraryRemedy(
        _ANY_LIBRARY,
        _REFUSED_CALLS,
        "Unless the library falls back by itself, look for its option that avoids this call, such as another "
        "algorithm. Or give it your own signer or cipher",
        "another-library",
    ),
)
"""The first row that fits applies, so a library stands before those that it calls."""


def has_line_of_team(place: str) -> bool:
    """Return whether a place names the team's own code. One of PKCS#11 does not, nor may one on a library's thread."""
    return "(" in place and not place.endswith(IN_A_LIBRARY)


def remedy_at(rule: FindingRule, places: Sequence[str], details: Collection[str]) -> str:
    """Return the remedies that work at the places of a finding with these details, each once."""
    remedies = (_library_remedy(rule, place, details) or rule.remedy_for(details, way_of(place)) for place in places)
    return ". ".join(dict.fromkeys(remedies)) or rule.remedy_for(details)


def _library_remedy(rule: FindingRule, place: str, details: Collection[str]) -> str:
    way = way_of(place)
    if way not in (Way.CODE, Way.LIBRARY):
        return ""

    call, _, _ = place.partition(WITH_KEY_FROM)
    for row in LIBRARIES:
        fits = any(each in call for each in row.classes) if row.classes else way is Way.LIBRARY
        if fits and rule.name in row.findings and (not row.detail or row.detail in details):
            return f"{_way_to(row, call)}{row.remedy} (see hsmbridge's {PAGE}#{row.section})"
    return ""


def _way_to(row: LibraryRemedy, call: str) -> str:
    """Return a sentence if the team reaches the row's library only through another."""
    entry = _DOMAIN_OF_ENTRY.search(call)
    if entry is None or not row.classes or any(entry[1] in each for each in row.classes):
        return ""
    return f"You reach this library through {entry[1]}. "
