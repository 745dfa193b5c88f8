"""Remedies for the libraries of JWT and JOSE."""

from bridge.engine.findings.rules.libraries.remedy import LEAKED_KEYS, NO_BYTES, NO_PROVIDER, LibraryRemedy

_ECDH = ("ecdh-plain-key", "provider-by-key-ec")

REMEDIES = (
    LibraryRemedy(
        ("org.springframework.security.oauth2.jwt.NimbusJwtEncoder.withKeyPair",),
        NO_BYTES,
        "Spring Security copies the key. Build the JWK with `HsmJwks`, and pass its source to the constructor of "
        "`NimbusJwtEncoder`. For PS256 or ES256, pass it to `HsmJwtEncoder` instead",
        "tokens/HsmJwks.java",
    ),
    LibraryRemedy(
        ("org.springframework.security.oauth2.jwt.",),
        NO_BYTES,
        "Spring Security copies the key. Build the JWK with `HsmJwks`, and use `HsmJwtEncoder` in place of "
        "`NimbusJwtEncoder`. For a secret key, use `HsmJwtEncoder.withSecretKey`",
        "tokens/HsmJwtEncoder.java",
    ),
    LibraryRemedy(
        ("org.springframework.security.oauth2.",),
        NO_PROVIDER,
        "Spring Security names no provider. Use `HsmJwtEncoder` in place of `NimbusJwtEncoder`",
        "tokens/HsmJwtEncoder.java",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.jwk.",),
        NO_BYTES,
        "Nimbus copies the key into its JWK. Load or build the JWK of a key pair with `HsmJwks`",
        "tokens/HsmJwks.java",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.crypto.impl.RSA_OAEP", "com.nimbusds.jose.crypto.impl.CompositeKey"),
        (*NO_BYTES, *LEAKED_KEYS, "unsupported-key"),
        "Use `HsmRsaDecrypter` in place of Nimbus's `RSADecrypter`",
        "tokens/HsmRsaDecrypter.java",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.crypto.impl.AESCryptoProvider",),
        NO_BYTES,
        "Nimbus cannot wrap with an AES key of the HSM. Use RSA-OAEP-256 with `HsmRsaDecrypter`, or `dir` with A256GCM",
        "#tokens-under-an-aes-key",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.crypto.impl.ECDH",),
        _ECDH,
        "Nimbus has its own KDF, so pass `--enable-ecdh-without-kdf` to `configure-jce`. Then use "
        "`HsmEcdhDecrypter` in place of `ECDHDecrypter`",
        "tokens/HsmEcdhDecrypter.java",
    ),
    LibraryRemedy(
        ("io.jsonwebtoken.impl.security.Ecdh",),
        _ECDH,
        "jjwt has its own KDF, so pass `--enable-ecdh-without-kdf` to `configure-jce`. Then pass "
        "`HsmJjwt.ecdhKey(key)` to `decryptWith`",
        "tokens/HsmJjwt.java",
    ),
    LibraryRemedy(
        ("org.jose4j.jwe.Ecdh",),
        _ECDH,
        "jose4j has its own KDF, so pass `--enable-ecdh-without-kdf` to `configure-jce`. Then pass "
        "`HsmJose4j.forDecrypting()` to `setProviderContext`",
        "tokens/HsmJose4j.java",
    ),
    LibraryRemedy(
        ("com.nimbusds.jose.crypto.",),
        NO_PROVIDER,
        "Give Nimbus the provider CloudHSM, with `HsmJwsSigners.inHsm`",
        "tokens/HsmJwsSigners.java",
    ),
    LibraryRemedy(
        ("io.jsonwebtoken.",),
        NO_PROVIDER,
        "Give jjwt the provider CloudHSM: use `HsmJjwt.builder` in place of `Jwts.builder`",
        "tokens/HsmJjwt.java",
    ),
    LibraryRemedy(
        ("io.jsonwebtoken.impl.security.AesAlgorithm",),
        NO_BYTES,
        "jjwt cannot use an AES key of the HSM. Use RSA-OAEP-256, and `HsmRsaOaep.parser` in place of `Jwts.parser`",
        "tokens/HsmRsaOaep.java",
    ),
    LibraryRemedy(
        ("io.jsonwebtoken.impl.security.DefaultRsaKeyAlgorithm",),
        (*LEAKED_KEYS, "unsupported-key"),
        "Use `HsmRsaOaep.parser` in place of `Jwts.parser`. It decrypts the token's key instead of unwrapping it",
        "tokens/HsmRsaOaep.java",
    ),
    LibraryRemedy(
        ("com.auth0.jwt.",),
        NO_PROVIDER,
        "java-jwt has no option for a provider. Wrap its `Algorithm` in `HsmSignature`",
        "tokens/HsmSignature.java",
    ),
    LibraryRemedy(
        ("org.jose4j.jws.",),
        NO_PROVIDER,
        "Give jose4j the provider CloudHSM: pass `HsmJose4j.forSigning()` to `setProviderContext`",
        "tokens/HsmJose4j.java",
    ),
    LibraryRemedy(
        ("org.jose4j.jwe.WrappingKeyManagementAlgorithm",),
        (*LEAKED_KEYS, "unsupported-key"),
        "Pass `HsmJose4j.forDecrypting()` to `setProviderContext`. With its `KeyDecipherMode.DECRYPT`, jose4j decrypts "
        "the token's key instead of unwrapping it",
        "tokens/HsmJose4j.java",
    ),
    LibraryRemedy(
        ("org.jose4j.jwe.",),
        (*NO_BYTES, "short-names"),
        "jose4j cannot use an AES key of the HSM. Use RSA-OAEP-256, and pass `HsmJose4j.forDecrypting()` to "
        "`setProviderContext`",
        "tokens/HsmJose4j.java",
    ),
)
