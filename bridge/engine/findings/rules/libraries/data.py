"""Remedies for the libraries of CMS, certificates and encrypted data."""

from bridge.engine.findings.rules.libraries.remedy import LEAKED_KEYS, NO_BYTES, NO_PROVIDER, LibraryRemedy

PAGE = "docs/java/remedies/data.md"

REMEDIES = (
    LibraryRemedy(
        ("org.bouncycastle.operator.jcajce.JcaContentSignerBuilder",),
        NO_PROVIDER,
        'Call `setProvider("CloudHSM")` on BouncyCastle\'s `JcaContentSignerBuilder`',
        "bouncycastle-signers",
    ),
    LibraryRemedy(
        ("org.bouncycastle.cms.jcajce.JceCMSContentEncryptorBuilder",),
        LEAKED_KEYS,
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
        LEAKED_KEYS,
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
        NO_BYTES,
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
)
