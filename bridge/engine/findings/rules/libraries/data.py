"""Remedies for the libraries of CMS, certificates and encrypted data."""

from bridge.engine.findings.rules.libraries.remedy import LEAKED_KEYS, NO_BYTES, NO_PROVIDER, LibraryRemedy

REMEDIES = (
    LibraryRemedy(
        ("org.bouncycastle.operator.jcajce.JcaContentSignerBuilder",),
        NO_PROVIDER,
        'Call `setProvider("CloudHSM")` on BouncyCastle\'s `JcaContentSignerBuilder`, as `HsmContentSigners` does',
        "data/HsmContentSigners.java",
    ),
    LibraryRemedy(
        ("org.bouncycastle.operator.jcajce.JcaContentSignerBuilder",),
        ("algorithm-parameters",),
        "For PSS with a salt length of your own, give BouncyCastle's `JcaContentSignerBuilder` no provider, and do not "
        "register BouncyCastle's provider before CloudHSM",
        "data/HsmContentSigners.java",
    ),
    LibraryRemedy(
        ("org.bouncycastle.cms.jcajce.JceCMSContentEncryptorBuilder",),
        LEAKED_KEYS,
        "In BouncyCastle's CMS, encrypt without `setProvider`: a sender needs only the public key",
        "data/OaepRecipientInfo.java",
    ),
    LibraryRemedy(
        ("org.bouncycastle.operator.jcajce.JceAsymmetricKeyUnwrapper",),
        ("fips-pkcs1-encryption",),
        "Have the sender choose OAEP. With BouncyCastle, it can use `OaepRecipientInfo`",
        "data/OaepRecipientInfo.java",
    ),
    LibraryRemedy(
        ("org.bouncycastle.operator.jcajce.JceAsymmetricKeyUnwrapper",),
        LEAKED_KEYS,
        "Use `DecryptingRecipient` in place of BouncyCastle's recipient, with BouncyCastle's provider, not CloudHSM",
        "data/DecryptingRecipient.java",
    ),
    LibraryRemedy(
        ("org.bouncycastle.cms.RecipientInformation",),
        ("algorithm-parameters", "names-by-oid", "too-much-data"),
        "BouncyCastle's CMS falls back by itself for AES-CBC. For AES-GCM, use `DecryptingRecipient`, and give it "
        "BouncyCastle's provider",
        "data/DecryptingRecipient.java",
    ),
    LibraryRemedy(
        ("org.springframework.security.crypto.encrypt.Aes",),
        NO_BYTES,
        "Give Spring's encryptor a data key in software, and use `DataKeys` to store that key encrypted by the HSM",
        "data/DataKeys.java",
    ),
    LibraryRemedy(
        ("org.springframework.security.crypto.encrypt.Rsa",),
        ("fips-pkcs1-encryption", "short-names"),
        "Use `OaepEncryptors`, which gives Spring's encryptor `RsaAlgorithm.OAEP` and GCM, also wherever the data are "
        "encrypted. Encrypt stored data again before the key moves into the HSM",
        "data/OaepEncryptors.java",
    ),
    LibraryRemedy(
        ("com.amazonaws.encryptionsdk.",),
        ("gcm-iv-not-read",),
        "The AWS Encryption SDK stores its own IV. Use `HsmMasterKey` in place of `JceMasterKey`: it stores the HSM's",
        "data/HsmMasterKey.java",
    ),
    LibraryRemedy(
        ("software.amazon.encryption.s3.",),
        ("gcm-iv-not-read",),
        "The S3 Encryption Client stores its own IV. Give it the keyring `HsmAesKeyring`, which stores the HSM's",
        "data/HsmAesKeyring.java",
    ),
    LibraryRemedy(
        ("software.amazon.encryption.s3.materials.RsaKeyring",),
        ("unsupported-key",),
        "The S3 Encryption Client unwraps a value that is no AES key. Give it the keyring `HsmRsaKeyring`, which "
        "decrypts that value",
        "data/HsmRsaKeyring.java",
    ),
)
