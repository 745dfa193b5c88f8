"""Remedies for the libraries of JWT and JOSE."""

from bridge.engine.findings.rules.libraries.remedy import LEAKED_KEYS, NO_BYTES, NO_PROVIDER, LibraryRemedy

PAGE = "docs/java/remedies/tokens.md"

REMEDIES = (
    LibraryRemedy(
        ("org.springframework.security.oauth2.jwt.",),
        NO_BYTES,
        "For RS256, give Spring Security a `JWKSource` with `new RSAKey(publicKey, (PrivateKey) key, …)`. "
        "Other algorithms need your own `JwtEncoder`",
        "spring-security",
    ),
    LibraryRemedy(
        ("org.springframework.security.oauth2.",),
        NO_PROVIDER,
        "Spring Security names no provider. Write a `JwtEncoder` around a signer of Nimbus that names CloudHSM",
        "spring-security",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.jwk.",),
        NO_BYTES,
        "Nimbus copies the key into its JWK. To publish a key, build the JWK from the public key alone. To sign, also "
        "in Spring Security, call `new RSAKey(publicKey, (PrivateKey) key, …)`, or give the key directly to a signer",
        "nimbus-cannot-load-a-jwk",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.crypto.impl.RSA_OAEP", "com.nimbusds.jose.crypto.impl.CompositeKey"),
        NO_BYTES + LEAKED_KEYS,
        "Give Nimbus's `RSADecrypter` the option `CipherMode.ENCRYPT_DECRYPT`",
        "nimbus-with-rsa-oaep",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.crypto.impl.AESCryptoProvider",),
        NO_BYTES,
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
        NO_PROVIDER,
        "Give Nimbus the provider CloudHSM, with `signer.getJCAContext().setProvider`",
        "nimbus-with-ps256-or-es256",
    ),
    LibraryRemedy(
        ("io.jsonwebtoken.",),
        NO_PROVIDER,
        "Give jjwt the provider CloudHSM, with `Jwts.builder().provider`",
        "jjwt-with-ps256-or-es256",
    ),
    LibraryRemedy(
        ("io.jsonwebtoken.impl.security.AesAlgorithm",),
        NO_BYTES,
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
        NO_PROVIDER,
        "Give jose4j a `ProviderContext` whose signature provider for supplied keys is CloudHSM",
        "jose4j-with-ps256-or-es256",
    ),
    LibraryRemedy(
        ("org.jose4j.jwe.",),
        (*NO_BYTES, "short-names"),
        "jose4j cannot use an AES key of the HSM. Use RSA-OAEP-256, and a `ProviderContext` with "
        "`KeyDecipherMode.DECRYPT`",
        "jose4j-with-rsa-oaep",
    ),
)
