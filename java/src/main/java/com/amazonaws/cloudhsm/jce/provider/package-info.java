/**
 * The JCE provider and its configuration, with the names that AWS's provider has.
 *
 * <p>Register a {@link com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider}, and use it through
 * JCA's own classes, such as {@code Signature} and {@code KeyStore}. {@link
 * com.amazonaws.cloudhsm.jce.provider.KeyStoreWithAttributes} finds keys by their attributes. Call
 * only the methods of JCA's interfaces on a key: AWS's keys lack the others.
 *
 * <h2>Ciphers</h2>
 *
 * <ul>
 *   <li>AES-GCM: {@code getIV} returns zeros before {@code doFinal} or {@code wrap}, as with AWS.
 *       Decryption accepts an IV of any length.
 *   <li>AES-CTR increments all 128 bits.
 *   <li>An empty AES ciphertext decrypts to no data, even with padding, as in the JDK.
 *   <li>{@code AESWrap}: {@code PKCS5Padding} adds at least one byte. It and {@code NoPadding}
 *       accept only the IV 0xA6A6A6A6A6A6A6A6.
 *   <li>RSA: {@code NoPadding} adds leading zeros to short data. With {@code PKCS1Padding}, a wrong
 *       padding gives pseudo-random bytes instead of an error, which prevents Bleichenbacher's
 *       attack.
 *   <li>{@code RSAAESWrap} uses OAEP with a temporary AES-256 key.
 *   <li>{@code getParameters} returns null before {@code init}.
 *   <li>If the data are wrong and the output buffer is too short as well, the exception is about
 *       the data.
 * </ul>
 *
 * <h2>Signatures, MACs and random numbers</h2>
 *
 * <ul>
 *   <li>The JVM computes digests, so data for RSA and ECDSA can have any length. {@code
 *       NONEwithECDSA} accepts up to 64 bytes, and {@code NONEwithRSA} up to 11 bytes fewer than
 *       the modulus.
 *   <li>Verification accepts only DER, also for RSA's DigestInfo. The P1363 format works as in the
 *       JDK. An RSA signature of the wrong length causes a {@code SignatureException}.
 *   <li>{@code RSASSA-PSS} needs a {@code PSSParameterSpec}. By default, the other names of PSS use
 *       their hash for MGF1, and a salt as long as the hash. AWS documents no default.
 *   <li>Ed25519, also named {@code EdDSA}, and ML-DSA send the whole message to the HSM. {@code
 *       Ed25519ph} sends a SHA-512 digest, which is hsmbridge's choice. {@code ML-DSA-EXTERNAL-MU}
 *       sends the 64 bytes of mu.
 *   <li>A name such as {@code ML-DSA-44} accepts only keys of that parameter set.
 *   <li>HMACs accept AES keys too. A {@code Mac} cannot be cloned.
 *   <li>{@code SecureRandom} returns the HSM's random bytes, and ignores a seed.
 * </ul>
 *
 * <h2>Keys</h2>
 *
 * <ul>
 *   <li>{@code KeyGenerator} defaults to 256 bits, and for HMAC to the digest's length. DESede keys
 *       have 192 bits, even after {@code init(168)}. An attribute map needs {@code SIZE}.
 *   <li>{@code KeyPairGenerator} defaults to 2048 bits for RSA. Each half of a pair ignores the
 *       other half's flags if they are false.
 *   <li>Key factories accept any key in {@code translateKey}, and {@code SecretKeyFactory} accepts
 *       a {@code SecretKeySpec}.
 *   <li>{@code getKeySpec} exports a public ML-DSA key. Only hsmbridge imports ML-DSA keys, from
 *       X.509 or from PKCS#8 with the seed.
 *   <li>With plain {@code ECDH}, {@code generateSecret("AES")} needs the setting for ECDH without a
 *       KDF only in FIPS mode. Without {@code SIZE}, the key is as long as the secret. ECDH with a
 *       KDF needs a private key with {@code DERIVE}.
 *   <li>A key from another instance of the provider causes an {@code InvalidKeyException}. Only
 *       default providers in one process, with the same user, accept each other's keys.
 *   <li>A software key that you pass to {@code init} becomes a session key for the life of the JCA
 *       object.
 * </ul>
 *
 * <h2>Programs that name no provider</h2>
 *
 * <ul>
 *   <li>If CloudHSM is registered, JSSE and jarsigner find it by the key. Even a key that can be
 *       read in clear is used in the HSM, unless CloudHSM lacks the algorithm. Software keys go to
 *       another provider, if one has the algorithm.
 *   <li>If CloudHSM is the first provider, the program generates its keys in the HSM. The JDK's own
 *       keys for TLS, certificates, keystore files and XML stay outside. After a login, {@code new
 *       SecureRandom()} uses the HSM too.
 * </ul>
 *
 * <h2>The KeyStore</h2>
 *
 * <ul>
 *   <li>Public keys come last in {@code aliases}. {@code getKey} finds one only if no other key has
 *       its label, and {@code isKeyEntry} only if nothing else has.
 *   <li>{@code setKeyEntry} refuses a certificate for another key at once. AWS fails only in the
 *       TLS handshake.
 *   <li>A search for {@code KeyType.EC} finds Ed25519 keys too, as with AWS. {@code EC_PARAMS}
 *       tells the curves apart.
 * </ul>
 *
 * <h2>Connections</h2>
 *
 * <ul>
 *   <li>A provider that the JDK creates uses the system properties of the moment of its creation.
 *       It tries to connect only once.
 *   <li>After a lost connection, the provider tries its password only once, because wrong passwords
 *       lock the account. If the password has changed, call {@code login} again, or change the
 *       system properties {@code HSM_USER} and {@code HSM_PASSWORD}.
 *   <li>The provider begins with the last server that answered. It tries no other server after a
 *       refused login.
 *   <li>A daemon that the provider starts gets only a few environment variables, and no password.
 *       It restarts after a crash; on Windows, the next program starts it.
 *   <li>The keys of the configuration file can be in any letter case, but each can appear only
 *       once.
 *   <li>AWS does not document every key of that file. hsmbridge chose the names {@code
 *       aes_key_wrap_mapping}, {@code default_retry_mode}, {@code disable_validate_key_at_init} and
 *       {@code enable_clear_key_extraction_in_software}.
 * </ul>
 */
package com.amazonaws.cloudhsm.jce.provider;
