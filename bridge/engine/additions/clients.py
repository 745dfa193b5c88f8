"""The additions of what all clients share: the engine notices them."""

from bridge.engine import limits
from bridge.engine.additions.rows import Addition, Effect, Evidence
from bridge.engine.additions.sources import guide
from bridge.engine.errors import ReturnCode

_NON_FIPS = "Run the cluster in NON_FIPS mode"

_MEASURED_IN_FIPS = (
    "https://github.com/Princemachiavelli/cakeys/blob/6d4beab9b02335f3f88e026e462f37a9a113251c"
    "/profiles/modules/aws-cloudhsm/5.18+hsm2m-fips.toml"
)

ROWS = (
    Addition(
        name="no-configuration",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        use="finds the HSM without a configuration",
        at_aws="the client does not start",
        remedy="Pass `configure-jce` or `configure-pkcs11` the cluster (`-a` or `--cluster-id`) and customerCA.crt",
        source="https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/97",
    ),
    Addition(
        name="other-system",
        effect=Effect.NEED,
        evidence=Evidence.DOCUMENTED,
        use="runs on a system that AWS has no client for",
        at_aws="not supported, though its client may work there",
        remedy="Run it on Amazon Linux, RHEL, Ubuntu or Windows Server",
        source=guide("sdk8-linux"),
    ),
    Addition(
        name="key-on-one-hsm",
        effect=Effect.NEED,
        evidence=Evidence.DOCUMENTED,
        use="creates, finds or uses persistent keys on one HSM",
        at_aws="the key does not meet the availability requirements",
        remedy="Run two HSMs, or pass `--disable-key-availability-check` to `configure-…`",
        source=guide("working-client-sync"),
    ),
    Addition(
        name="key-lost-its-copy",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="goes on using a persistent key while only one of its HSMs runs",
        at_aws="one page says that each use fails; another, only searches, new keys and new clients",
        remedy="Run three HSMs, or pass `--disable-key-availability-check` to `configure-…`",
        source=guide("troubleshoot-key-availability-check"),
    ),
    Addition(
        name="new-key-at-once",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        use="uses a key that another program just created",
        at_aws="an HSM may not have it yet",
        remedy="Retry",
        source=guide("understand-key-sync"),
    ),
    Addition(
        name="full-hsm",
        effect=Effect.LIMIT,
        evidence=Evidence.DOCUMENTED,
        use="has more session keys and persistent keys than an HSM holds",
        at_aws="no new keys, for any program",
        remedy="Destroy each session key after its use",
        source=guide("bp-hsm-key-management"),
        code=ReturnCode.DEVICE_MEMORY,
    ),
    Addition(
        name="ecdh-plain-bytes",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        use="uses ECDH without a KDF",
        at_aws="off by default",
        remedy="Pass `--enable-ecdh-without-kdf` to `configure-…`",
        source="https://github.com/besu-eth/besu-hsm-plugin/blob/HEAD/docs/aws-CloudHSM/1GettingStarted.md",
        fact="java/EcdhWithoutKdf.java",
    ),
    Addition(
        name="many-shares",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="shares a key with more than seven users",
        at_aws="refused",
        remedy="Let programs use the same crypto user",
        source=guide("cloudhsm_cli-key-share"),
    ),
    Addition(
        name="ecdsa-weak-hash",
        effect=Effect.NEED,
        evidence=Evidence.DOCUMENTED,
        use="signs with ECDSA and a hash that is shorter than the key",
        at_aws="off by default in FIPS mode",
        remedy="Use a longer hash, or in FIPS mode pass `--enable-ecdsa-with-weak-hash-function` to `configure-…`",
        source=guide("ki-all"),
        fact="pkcs11/ecdsa_with_sha1.c",
    ),
    Addition(
        name="odd-passwords",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="logs in with a byte-order mark, a line break or Latin-1",
        at_aws="incorrect credentials",
        remedy="Pass only the password, in UTF-8",
    ),
    Addition(
        name="fips-triple-des",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        use="generates triple DES keys, or encrypts with them",
        at_aws="refused in FIPS mode",
        remedy=f"{_NON_FIPS}, or use AES",
        source=_MEASURED_IN_FIPS,
        fact="pkcs11/triple_des_key.c",
    ),
    Addition(
        name="fips-pkcs1-encryption",
        effect=Effect.NEED,
        evidence=Evidence.DOCUMENTED,
        use="encrypts, decrypts, wraps or unwraps with RSA PKCS#1 v1.5",
        at_aws="refused in FIPS mode",
        remedy=f"{_NON_FIPS}, or use OAEP",
        source=guide("compliance-dep-notif"),
        fact="pkcs11/decrypt_pkcs1.c",
    ),
    Addition(
        name="fips-ed25519",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        use="uses Ed25519",
        at_aws="refused in FIPS mode",
        remedy=_NON_FIPS,
        source=_MEASURED_IN_FIPS,
        fact="pkcs11/ed25519_key.c",
    ),
    Addition(
        name="fips-short-secret",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        use=f"generates secrets below {8 * limits.MIN_GENERIC_SECRET_BYTES_FIPS} bits",
        at_aws="refused in FIPS mode",
        remedy=f"{_NON_FIPS}, or use longer ones",
        source=_MEASURED_IN_FIPS,
        fact="pkcs11/generic_secret_of_1_byte.c",
    ),
    Addition(
        name="fips-small-rsa",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        use=f"uses RSA keys below {limits.MIN_RSA_BITS} bits",
        at_aws="refused in FIPS mode",
        remedy=f"{_NON_FIPS}, or use longer ones",
        source=_MEASURED_IN_FIPS,
        fact="java/ImportOfRsa1024.java",
    ),
    Addition(
        name="hsm2m-only",
        effect=Effect.NEED,
        evidence=Evidence.DOCUMENTED,
        use=f"uses ML-DSA, certificates, `cluster mtls`, more than {limits.MAX_KEYS_HSM1:,} keys or "
        f"{limits.MAX_USERS_HSM1} users",
        at_aws="not on an hsm1.medium",
        remedy="Run HSMs of the type hsm2m.medium",
        source=guide("limits"),
    ),
)
