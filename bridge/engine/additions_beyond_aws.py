"""The table of additions: features that work with hsmbridge and may fail with AWS (client SDK 5.18, hsm2m.medium).

Doors report their use and decide nothing. The report and docs/additions.md are generated from the table.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import StrEnum
from typing import NamedTuple

from bridge.engine import limits
from bridge.engine.errors import ReturnCode


class Effect(StrEnum):
    """The effect of an addition in production."""

    REFUSE = "refuse"
    LIMIT = "limit"
    NEED = "need"  # production needs a type, a mode or a setting
    TELL = "tell"  # it can only be reported


class Evidence(StrEnum):
    """The evidence for AWS's behaviour."""

    SEEN = "seen"
    DOCUMENTED = "documented"
    INFERRED = "inferred"
    UNKNOWN = "unknown"


class Addition(NamedTuple):
    """A row of the table.

    Attributes:
        source: a program in tests/facts, or the name of a page of AWS's guides; empty if there is none.
        use: the program's action.
        text: AWS's error message, with ``{}`` for the detail; empty if it is not known.
    """

    name: str
    effect: Effect
    evidence: Evidence
    source: str
    use: str
    at_aws: str
    remedy: str
    text: str = ""
    code: ReturnCode = ReturnCode.FUNCTION_NOT_SUPPORTED


REFUSE, LIMIT, NEED, TELL = Effect
SEEN, DOCUMENTED, INFERRED, UNKNOWN = Evidence

_NO_ALGORITHM = "NoSuchAlgorithmException"
_NO_CLASS = "the class does not exist"
_THROTTLED = "You have exceeded the rate at which you may call KMS. Reduce the frequency of your calls"
_LISTED = "java-lib-supported_5"
_NON_FIPS = "Run the cluster in NON_FIPS mode"
_NOT_STANDARD = "Test without `HSMBRIDGE_PKCS11=standard`"

# fmt: off
DOORS: Mapping[str, tuple[Addition, ...]] = {
"JCE": (
    Addition("ecdsa-p1363", REFUSE, SEEN, "tests/facts/java/NoP1363Format.java",
        "signs or verifies with `…withECDSAinP1363Format`", _NO_ALGORITHM,
        "Use `…withECDSA`, and convert its DER", "no such algorithm: {} for provider CloudHSM"),
    Addition("ml-dsa-set-names", REFUSE, INFERRED, _LISTED, "asks for the key pair generator `ML-DSA-44`, -65 or -87",
        _NO_ALGORITHM, "Use `ML-DSA`, and name the set in the attributes"),
    Addition("ml-dsa-import", REFUSE, INFERRED, _LISTED, "imports ML-DSA keys", _NO_ALGORITHM,
        "Generate them in the HSM"),
    Addition("names-by-oid", REFUSE, INFERRED, _LISTED, "names an algorithm by its object identifier", _NO_ALGORITHM,
        "Use its name"),
    Addition("short-names", REFUSE, INFERRED, _LISTED, "uses a short name, such as the cipher `AES` or `SHA1`",
        _NO_ALGORITHM, "Use the full name"),
    Addition("algorithm-parameters", REFUSE, INFERRED, _LISTED, "asks CloudHSM for `AlgorithmParameters`",
        _NO_ALGORITHM, "Do not name a provider for them"),
    Addition("ecdh-plain-key", REFUSE, SEEN, "tests/facts/java/EcdhWithoutKdf.java",
        "uses ECDH without a KDF while that is disabled", "refused",
        "Use a KDF, or `--enable-ecdh-without-kdf` with `hsmbridge configure` and `configure-jce`",
        code=ReturnCode.ATTRIBUTE_VALUE_INVALID),
    Addition("ecdh-bouncycastle-spec", REFUSE, INFERRED, "", "passes `KeyAgreement` a `UserKeyingMaterialSpec`",
        "InvalidAlgorithmParameterException", "Use `EcdhWithX963KdfParamSpec`"),
    Addition("hkdf", REFUSE, INFERRED, "", "uses `HkdfParameterSpec`", _NO_CLASS, "Use `AesCmacKdfParameterSpec`"),
    Addition("hmac-kdf", REFUSE, INFERRED, "", "uses `HmacKdfParameterSpec`", _NO_CLASS,
        "Use `AesCmacKdfParameterSpec`, or the KDF of PKCS#11"),
    Addition("unwrap-spec", REFUSE, INFERRED, "", "uses `UnwrapParameterSpec`", _NO_CLASS,
        "Use `OAEPUnwrapKeySpec` for OAEP; otherwise give an IV or attributes, not both"),
    Addition("approvals-in-java", REFUSE, DOCUMENTED, "key-quorum-auth-chsm-cli", "signs with approvals",
        "only `cloudhsm-cli` takes approvals", "Sign with `cloudhsm-cli crypto sign`",
        "Quorum approval is required for this operation", ReturnCode.QUORUM_REQUIRED),
    Addition("extra-members", TELL, INFERRED, "", "uses getters, constants or constructors that AWS does not document",
        "NoSuchMethodError, NoSuchFieldError", "Compile once with AWS's jar"),
    Addition("software-key-in-init", REFUSE, UNKNOWN, "tests/facts/java/WrapOfSoftwareKey.java",
        "uses a private or secret key that is not in the HSM", "`wrap` refuses such keys; others may",
        "Import the key first, with a `KeyFactory` or `SecretKeyFactory`",
        "Non CloudHsm key is not supported for this cipher operation", ReturnCode.ACTION_PROHIBITED),
    Addition("provider-by-key-ec", TELL, INFERRED, "", "signs with an EC key of the HSM, and names no provider",
        "SunEC is chosen, and fails", "Name the provider; where you cannot, as in TLS, try it with a cluster"),
    Addition("cloudhsm-first", TELL, DOCUMENTED, "java-library-install_5", "has CloudHSM as its first provider",
        "TLS, certificates and keystores then use the HSM", "Register it last"),
    Addition("found-as-service", TELL, UNKNOWN, "", "lets the JDK find the provider by its name",
        "the jar may not declare it", "Name its class"),
    Addition("wrong-address", TELL, INFERRED, "", "configures servers that hsmbridge's own JVM ignores",
        "no connection if they are wrong", "Check them against the cluster"),
    Addition("clear-keys", NEED, DOCUMENTED, "java-lib-configs-getencoded", "reads private or secret keys in clear",
        "`getEncoded()` is null", "Run `configure-jce --enable-clear-key-extraction-in-software`"),
    Addition("rsa-without-exponent", REFUSE, INFERRED, "tests/facts/pkcs11/rsa_key_without_exponent.c",
        "generates RSA keys from a map without an exponent", "refused", "Add `PUBLIC_EXPONENT`"),
    Addition("oaep-two-hashes", REFUSE, INFERRED, "pkcs11-mechanisms", "uses OAEP with a different MGF1 hash",
        "refused", "Use the same hash twice"),
    Addition("oaep-label", REFUSE, INFERRED, "pkcs11-mechanisms", "uses OAEP with a label", "refused", "Leave it out"),
    Addition("more-key-specs", REFUSE, INFERRED, _LISTED, "uses `DESedeKeySpec`, `getKeySpec` or compressed EC points",
        "InvalidKeySpecException", "Use a `KeyAttributesMap`"),
    Addition("one-label-for-a-pair", REFUSE, INFERRED, "tests/facts/java/TwoKeysWithOneLabel.java",
        "calls `getKey` with a label that both halves of a pair share", "UnrecoverableKeyException",
        "Give each half its own label"),
    Addition("key-without-label", REFUSE, SEEN, "tests/facts/java/KeyWithoutLabel.java",
        "calls `setKeyEntry` with a key of the HSM that has no label", "KeyStoreException",
        "Generate the key with the alias as its label", 'The given alias "{}" does not match label ""'),
    Addition("entry-twice", REFUSE, DOCUMENTED, "alternative-keystore_5", "calls `setKeyEntry` for an alias in use",
        "KeyStoreException", "Replace the chain with `keytool -importcert`"),
    Addition("keytool-ec", REFUSE, DOCUMENTED, "known-issues-keytool-jarsigner_5",
        "runs keytool or jarsigner with an EC key", "not supported", "Use an RSA key"),
    Addition("keytool-inside", TELL, DOCUMENTED, "keystore-third-party-tools_5",
        "lets `hsmbridge keytool` generate a key in the HSM", "keytool generates it in software; it stays extractable",
        "Generate it with `cloudhsm-cli` or in code"),
    Addition("open-operations", LIMIT, DOCUMENTED, "ki-jce-sdk", "leaves more than 1,000 operations unfinished",
        "InternalException", "Finish each operation", "There are too many operations happening at the same time: "
        "Reached max number of sessions in session pool: 1000", ReturnCode.FUNCTION_FAILED),
    Addition("large-cipher", TELL, UNKNOWN, "",
        f"passes a cipher more than {limits.MAX_AES_BYTES_PKCS11:,} bytes in one call",
        "PKCS#11 refuses that; the JCE may", "Try it with a cluster, or split the data"),
    Addition("other-jdk", NEED, DOCUMENTED, "latest-releases", "runs on a JDK other than 17, 21 or 25",
        "not supported", "Run it with JDK 17, 21 or 25"),
),
"PKCS#11": (
    Addition("pkcs11-oaep-two-hashes", REFUSE, DOCUMENTED, "pkcs11-mechanisms", "uses OAEP with a different MGF1 hash",
        "refused", "Use the same hash twice", code=ReturnCode.MECHANISM_PARAM_INVALID),
    Addition("pkcs11-oaep-label", REFUSE, DOCUMENTED, "pkcs11-mechanisms", "uses OAEP with a label", "refused",
        "Leave it out", code=ReturnCode.MECHANISM_PARAM_INVALID),
    Addition("secret-value", REFUSE, DOCUMENTED, "pkcs11-attributes", "reads `CKA_VALUE` of a secret key",
        "ATTRIBUTE_SENSITIVE", "Wrap the key", code=ReturnCode.ATTRIBUTE_SENSITIVE),
    Addition("own-header", TELL, INFERRED, "", "uses numbers of hsmbridge's header for ML-DSA or a KDF",
        "different numbers", "Compile again with AWS's header"),
    Addition("certificates", NEED, DOCUMENTED, "pkcs11-certificate-storage", "keeps certificates in the HSM",
        "off by default", "Run `configure-pkcs11 --enable-certificate-storage`"),
    Addition("key-wrap-mapping", NEED, INFERRED, "", "uses `CKM_AES_KEY_WRAP` with a mapping", "MECHANISM_INVALID",
        "Run `configure-pkcs11 --aes-key-wrap-mapping`"),
    Addition("certificate-rate", LIMIT, DOCUMENTED, "pkcs11-certificate-storage-limits",
        f"reads more than {limits.CERTIFICATE_RATES['read']} certificates a second on an HSM, or writes more than one",
        "FUNCTION_FAILED", "Read each once, and cache it", code=ReturnCode.FUNCTION_FAILED),
    Addition("standard-usage", REFUSE, SEEN, "tests/facts/pkcs11/key_without_sign.c",
        "leaves out `CKA_SIGN` or similar, or has a template that AWS refuses", "the key is unusable or refused",
        "Set each usage, and test without `standard`", code=ReturnCode.ATTRIBUTE_VALUE_INVALID),
    Addition("standard-change", REFUSE, DOCUMENTED, "tests/facts/pkcs11/set_attribute_value.c",
        "calls `C_SetAttributeValue` on a key", "FUNCTION_NOT_SUPPORTED", "Use `cloudhsm-cli key set-attribute`"),
    Addition("standard-key-wrap", REFUSE, SEEN, "tests/facts/pkcs11/wrap_with_aes_key_wrap.c",
        "uses `CKM_AES_KEY_WRAP` or `CKM_AES_KEY_WRAP_PAD`", "MECHANISM_INVALID", "Use `CKM_CLOUDHSM_AES_KEY_WRAP_…`",
        code=ReturnCode.MECHANISM_INVALID),
    Addition("standard-numbers", REFUSE, SEEN, "tests/facts/pkcs11/standard_eddsa.c",
        "uses the standard's numbers for Ed25519 or ML-DSA", "MECHANISM_INVALID", "Use AWS's numbers",
        code=ReturnCode.MECHANISM_INVALID),
    Addition("standard-exponent", REFUSE, DOCUMENTED, "tests/facts/pkcs11/rsa_key_without_exponent.c",
        "generates RSA keys without an exponent", "TEMPLATE_INCOMPLETE", "Add `CKA_PUBLIC_EXPONENT`",
        code=ReturnCode.TEMPLATE_INCOMPLETE),
    Addition("standard-sessions", REFUSE, SEEN, "tests/facts/pkcs11/read_only_session_makes_no_key.c",
        "opens a session with a callback, or makes keys in a read-only one", "ARGUMENTS_BAD, SESSION_READ_ONLY",
        _NOT_STANDARD, code=ReturnCode.SESSION_READ_ONLY),
    Addition("standard-size", REFUSE, DOCUMENTED, "ki-all", "passes a cipher more than 16 KB in one call",
        "DATA_LEN_RANGE", "Split the data", code=ReturnCode.DATA_LEN_RANGE),
),
"command line": (
    Addition("own-commands", TELL, DOCUMENTED, "cloudhsm_cli-reference", "runs an hsmbridge-only command",
        "`cloudhsm-cli` does not have it", "Keep it out of production scripts"),
    Addition("own-options", TELL, DOCUMENTED, "cloudhsm_cli-reference", "uses an hsmbridge-only option or login",
        "unknown to `cloudhsm-cli`", "Leave it out, and log in with `CLOUDHSM_ROLE` and `CLOUDHSM_PIN`"),
    Addition("key-files", REFUSE, DOCUMENTED, "cloudhsm_cli-reference",
        "writes or reads a `masked-object` or `pkcs11-provider-pem`", "no such encoding",
        "Use `key replicate`, or a `reference-pem`"),
    Addition("import-private-keys", TELL, DOCUMENTED, "cloudhsm_cli-reference", "runs `hsmbridge import`",
        "`cloudhsm-cli` imports public keys only", "Use `key unwrap`, or an SDK"),
    Addition("sdk3-tools", REFUSE, DOCUMENTED, "sdk3-hsm-types", "runs a tool of client SDK 3 on an hsm2m.medium",
        "not supported", "Use `cloudhsm-cli`", "Client SDK 3 does not support hsm2m.medium"),
    Addition("sdk3", TELL, DOCUMENTED, "sdk3-hsm-types", "runs a tool of client SDK 3", "support has ended",
        "Use `cloudhsm-cli`"),
    Addition("backup-by-order", REFUSE, DOCUMENTED, "backups", "requests a backup or a clone",
        "only AWS makes backups", "Create a cluster from the newest backup"),
),
"every client": (
    Addition("no-configuration", NEED, SEEN, "", "finds the HSM without a configuration", "the client does not start",
        "Pass `configure-jce` or `configure-pkcs11` the cluster (`-a` or `--cluster-id`) and customerCA.crt"),
    Addition("other-system", NEED, DOCUMENTED, "sdk8-linux", "runs on a system that AWS has no client for",
        "UnsatisfiedLinkError", "Run it on Amazon Linux, RHEL, Ubuntu or Windows Server"),
    Addition("key-on-one-hsm", NEED, SEEN, "manage-key-sync", "creates or finds persistent keys on one HSM",
        "the key does not meet the availability requirements",
        "Run two HSMs, or pass `--disable-key-availability-check` to `configure-…`"),
    Addition("new-key-at-once", TELL, DOCUMENTED, "manage-key-sync", "uses a key that another program just created",
        "an HSM may not have it yet", "Retry"),
    Addition("ecdh-plain-bytes", NEED, SEEN, "tests/facts/java/EcdhWithoutKdf.java", "uses ECDH without a KDF",
        "off by default", "Pass `--enable-ecdh-without-kdf` to `configure-…`"),
    Addition("many-shares", REFUSE, DOCUMENTED, "cloudhsm_cli-key-share", "shares a key with more than seven users",
        "refused", "Let programs use the same crypto user"),
    Addition("ecdsa-weak-hash", NEED, DOCUMENTED, "ki-all", "signs with ECDSA and a short hash in FIPS mode",
        "off by default", "Pass `--enable-ecdsa-with-weak-hash-function` to `configure-…`"),
    Addition("odd-passwords", REFUSE, INFERRED, "", "logs in with a byte-order mark, a line break or Latin-1",
        "incorrect credentials", "Pass only the password, in UTF-8"),
    Addition("fips-triple-des", NEED, SEEN, "tests/facts/pkcs11/triple_des_key.c",
        "generates triple DES keys, or encrypts with them", "refused in FIPS mode", f"{_NON_FIPS}, or use AES"),
    Addition("fips-pkcs1-encryption", NEED, SEEN, "tests/facts/pkcs11/decrypt_pkcs1.c",
        "encrypts or wraps with RSA PKCS#1 v1.5", "refused in FIPS mode", f"{_NON_FIPS}, or use OAEP"),
    Addition("fips-ed25519", NEED, SEEN, "tests/facts/pkcs11/ed25519_key.c", "uses Ed25519", "refused in FIPS mode",
        _NON_FIPS),
    Addition("fips-weak-hash", NEED, SEEN, "tests/facts/pkcs11/ecdsa_with_sha1.c",
        "signs with ECDSA and a hash that is shorter than the key", "refused in FIPS mode",
        f"{_NON_FIPS}, or use a longer hash"),
    Addition("fips-short-secret", NEED, SEEN, "tests/facts/pkcs11/generic_secret_of_1_byte.c",
        f"generates secrets below {8 * limits.MIN_GENERIC_SECRET_BYTES_FIPS} bits", "refused in FIPS mode",
        f"{_NON_FIPS}, or use longer ones"),
    Addition("fips-small-rsa", NEED, SEEN, "tests/facts/java/ImportOfRsa1024.java",
        f"uses RSA keys below {limits.MIN_RSA_BITS} bits", "refused in FIPS mode", f"{_NON_FIPS}, or use longer ones"),
    Addition("hsm2m-only", NEED, DOCUMENTED, "cluster-hsm-types",
        f"uses ML-DSA, certificates, `cluster mtls`, more than {limits.MAX_KEYS_HSM1:,} keys or "
        f"{limits.MAX_USERS_HSM1} users", "not on an hsm1.medium", "Run HSMs of the type hsm2m.medium"),
),
"cluster": (
    Addition("hsm1", TELL, DOCUMENTED, "compliance-dep-notif", "uses an hsm1.medium", "support has ended",
        "Migrate to hsm2m.medium"),
    Addition("hsm1-new", REFUSE, SEEN, "tests/facts/aws/hsm1_clusters.py", "creates a new cluster of hsm1.medium",
        "CloudHsmInvalidRequestException", "Use hsm2m.medium", "Provided HsmType is not supported"),
    Addition("rollback", TELL, DOCUMENTED, "hsm1-to-hsm2-migration", "rolls back a migration that has ended",
        "keys and users made since then are lost", "Replicate the keys, and create the users again"),
    Addition("rate", LIMIT, DOCUMENTED, "performance", "uses private keys faster than the HSMs allow",
        "InternalException", "Add HSMs: `hsmbridge report --rate N` reports how many",
        "The HSM could not queue the request for processing", ReturnCode.DEVICE_BUSY),
    Addition("latency", TELL, SEEN, "", "expects a signature within 1 ms", "about 2 ms; a command takes 0.5 s",
        "Test with `hsmbridge fault --slow 2`"),
    Addition("clients", LIMIT, DOCUMENTED, "limits", f"has more than {limits.MAX_CLIENTS} clients at once",
        "no connection", "Share providers", code=ReturnCode.SESSION_COUNT),
    Addition("hsm-at-once", LIMIT, SEEN, "", "uses a new HSM immediately", "it takes 5 to 6 minutes",
        "Wait until it is ACTIVE"),
    Addition("users-while-hsm-starts", TELL, SEEN, "", "creates a user while an HSM is being added",
        "the new HSM may never get the user", "Wait until it is ACTIVE"),
    Addition("no-network", NEED, DOCUMENTED, "configure-sg", "reaches HSMs without a VPC", "no connection",
        "Put clients into the cluster's security group, for port 2223"),
),
"AWS's API": (
    Addition("clock", TELL, DOCUMENTED, "", "moves the clock", "waiting periods take days", "Use it in tests only"),
    Addition("any-subnet", REFUSE, INFERRED, "", "names a nonexistent subnet", "CloudHsmInvalidRequestException",
        "Create the subnet first"),
    Addition("test-login", TELL, INFERRED, "", "signs with the access key `test`", "UnrecognizedClientException",
        "Test with a user and the policies of production"),
    Addition("connect-action", TELL, DOCUMENTED, "", "allows `cloudhsm:Connect`", "no such action", "Leave it out"),
    Addition("policy-at-once", TELL, DOCUMENTED, "", "uses a new user, role or policy immediately", "IAM needs seconds",
        "Retry"),
    Addition("any-principal", REFUSE, SEEN, "tests/facts/aws/principal_that_is_not_there.py",
        "names a user or role that does not exist, with `--any-principal`",
        "MalformedPolicyDocumentException, InvalidArnException", "Create the user or role first"),
    Addition("big-policy", REFUSE, DOCUMENTED, "iam:reference_iam-quotas",
        "has a policy of over 6,144 characters for a user, 10,240 for a role or 2,048 for its trust", "LimitExceeded",
        "Split the policy, or ask for a higher quota of trust policies"),
    Addition("grant-at-once", REFUSE, DOCUMENTED, "kms:using-grant-token", "uses a new grant without its token",
        "AccessDeniedException for seconds, at times minutes", "Send the grant's token"),
    Addition("replica-at-once", REFUSE, DOCUMENTED, "kms:key-state", "uses a new replica or primary key immediately",
        "KMSInvalidStateException for seconds", "Wait until DescribeKey reports neither Creating nor Updating"),
    Addition("rsa-aes-for-secrets", REFUSE, DOCUMENTED, "kms:importing-keys-get-public-key-and-token",
        "imports an AES or HMAC key with `RSA_AES_KEY_WRAP_…`", "for key pairs only", "Use `RSAES_OAEP_SHA_256`"),
    Addition("kms-rate", LIMIT, DOCUMENTED, "kms:requests-per-second", "calls an operation of KMS above its quota",
        "ThrottlingException", "Back off and retry", _THROTTLED),
    Addition("key-store-rate", LIMIT, DOCUMENTED, "kms:requests-per-second",
        "sends a key store more than 1,800 requests a second", "ThrottlingException", "Cache data keys", _THROTTLED),
    Addition("connect-at-once", LIMIT, DOCUMENTED, "kms:connect-keystore", "uses a key store right after connecting it",
        "it takes up to 20 minutes", "Wait until it is CONNECTED"),
    Addition("key-pairs-in-key-store", REFUSE, DOCUMENTED, "kms:keystore-cloudhsm", "creates key pairs in a key store",
        "UnsupportedOperationException", "Create them in KMS itself, or in the cluster"),
    Addition("slow-xks-proxy", LIMIT, DOCUMENTED, "", "has a proxy that takes more than 250 ms",
        "KMSInvalidStateException", "Make the proxy faster"),
    Addition("own-ciphertexts", TELL, DOCUMENTED, "", "parses KMS's ciphertexts, or sends them to AWS",
        "InvalidCiphertextException", "Use them in tests only"),
),
}
# fmt: on

FORBIDDEN = "this HSM's type or mode has refused it"
"""The detail of a need that the test's HSM did not meet."""

ADDITIONS: Mapping[str, Addition] = {row.name: row for rows in DOORS.values() for row in rows}

DEPRECATED: Mapping[str, str] = {
    "hsm1": "hsm1.medium: support ended on 31 March 2026",
    "hsm1-new": "hsm1.medium: AWS makes no new clusters of it",
    "sdk3": "Client SDK 3: support has ended",
    "sdk3-tools": "Client SDK 3: support has ended",
    "fips-triple-des": "Triple DES: FIPS mode only decrypts with it, since 2024",
    "fips-pkcs1-encryption": "RSA PKCS#1 v1.5 encryption: FIPS mode refuses it, since 2024",
}
"""The rows for features that AWS has deprecated (user guide, "compliance-dep-notif")."""
