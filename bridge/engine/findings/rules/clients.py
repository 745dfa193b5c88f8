"""The findings of what all clients share: the engine notices them."""

from bridge.engine import limits
from bridge.engine.errors import ReturnCode
from bridge.engine.findings.rules.refusals import PAGES_OF_ATTRIBUTES
from bridge.engine.findings.rules.rule import Effect, Evidence, FindingRule
from bridge.engine.findings.rules.sources import COSMIAN, guide
from bridge.engine.findings.rules.ways import Way

_NON_FIPS = "a cluster that was created in NON_FIPS mode"

_MEASURED_IN_FIPS = (
    "https://github.com/Princemachiavelli/cakeys/blob/6d4beab9b02335f3f88e026e462f37a9a113251c"
    "/profiles/modules/aws-cloudhsm/5.18+hsm2m-fips.toml"
)

_WITHOUT_CHECK = "Run three HSMs, or pass `--disable-key-availability-check` to `{}`"
_WITH_PLAIN_ECDH = "Pass `--enable-ecdh-without-kdf` to `{}`"
_WITH_WEAK_HASH = "Use a longer hash, or in FIPS mode pass `--enable-ecdsa-with-weak-hash-function` to `{}`"
_WITH_CLUSTER = "Pass `{}` the cluster (`-a` or `--cluster-id`) and customerCA.crt"

RULES = (
    FindingRule(
        name="no-configuration",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        brief="AWS's client must first be given the cluster, with `configure-jce` or `configure-pkcs11`",
        use="connects without a client configuration that names the cluster",
        at_aws="the client does not start",
        remedy="Pass `configure-jce` or `configure-pkcs11` the cluster (`-a` or `--cluster-id`) and customerCA.crt",
        remedies={"": _WITH_CLUSTER.format("configure-jce"), "PKCS#11": _WITH_CLUSTER.format("configure-pkcs11")},
        source="https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/97",
    ),
    FindingRule(
        name="other-system",
        effect=Effect.NEED,
        evidence=Evidence.DOCUMENTED,
        brief="AWS's client needs Amazon Linux, RHEL, Ubuntu or Windows Server",
        use="runs on a system that AWS has no client for",
        at_aws="not supported, though its client may work there",
        remedy="Run it on Amazon Linux, RHEL, Ubuntu or Windows Server",
        source=guide("sdk8-linux"),
    ),
    FindingRule(
        name="key-on-one-hsm",
        effect=Effect.NEED,
        evidence=Evidence.DOCUMENTED,
        brief="Persistent keys need two HSMs, or `--disable-key-availability-check`",
        use="creates, finds or uses persistent keys on one HSM",
        at_aws="the key does not meet the availability requirements",
        remedy="Run three HSMs, so that one may fail, or pass `--disable-key-availability-check` to your client's "
        "tool: `configure-jce`, `configure-pkcs11` or `configure-cli`",
        source=guide("working-client-sync"),
        switch="--disable-key-availability-check",
    ),
    FindingRule(
        name="key-lost-its-copy",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="goes on using a persistent key while only one of its HSMs runs",
        at_aws="AWS's guide says both that each use fails, and that only searches, new keys and new clients fail",
        remedy=_WITHOUT_CHECK.format("configure-jce"),
        by_way={
            Way.PKCS11: _WITHOUT_CHECK.format("configure-pkcs11"),
            Way.COMMAND: _WITHOUT_CHECK.format("configure-cli"),
        },
        source=guide("troubleshoot-key-availability-check"),
        switch="--disable-key-availability-check",
    ),
    FindingRule(
        name="new-key-at-once",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        brief="With AWS, a key that another program has just created may not be on every HSM yet",
        use="uses a key that another program just created",
        at_aws="an HSM may not have it yet",
        remedy="Retry",
        source=guide("understand-key-sync"),
    ),
    FindingRule(
        name="full-hsm",
        effect=Effect.LIMIT,
        evidence=Evidence.DOCUMENTED,
        use="has more session keys and persistent keys than an HSM holds",
        at_aws="no new keys, for any program",
        remedy="Destroy each session key after its use",
        by_way={
            Way.COMMAND: "Delete the keys that nobody needs, with `key delete`",
            Way.SDK3: "Delete the keys that nobody needs, with `deleteKey`",
        },
        source=guide("bp-hsm-key-management"),
        code=ReturnCode.DEVICE_MEMORY,
    ),
    FindingRule(
        name="ecdh-plain-bytes",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        brief="ECDH without a KDF needs the client's option `--enable-ecdh-without-kdf`",
        use="uses ECDH without a KDF",
        at_aws="off by default",
        remedy=_WITH_PLAIN_ECDH.format("configure-jce"),
        by_way={Way.PKCS11: _WITH_PLAIN_ECDH.format("configure-pkcs11")},
        source="https://github.com/besu-eth/besu-hsm-plugin/blob/HEAD/docs/aws-CloudHSM/1GettingStarted.md",
        fact="java/EcdhWithoutKdf.java",
        switch="--enable-ecdh-without-kdf",
    ),
    FindingRule(
        name="id-in-use",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="gives a persistent key the ID of another key or pair",
        at_aws="CKR_ATTRIBUTE_VALUE_INVALID was seen on hsm1.medium; for hsm2m.medium nothing is known",
        remedy="Give each key or pair its own ID, or delete the old key first",
        source="https://github.com/aws-samples/aws-cloudhsm-pkcs11-examples/issues/65",
        fact="java/TwoKeysWithOneId.java",
    ),
    FindingRule(
        name="not-sensitive",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="makes a private or secret key with `SENSITIVE` false",
        at_aws="AWS's guide allows it for most keys, but two open-source projects avoid it, and one reports "
        "CKR_ATTRIBUTE_VALUE_INVALID",
        remedy="Leave it out, and wrap a key that must leave the HSM",
        source=COSMIAN,
        fact="pkcs11/aes_key_not_sensitive.c",
        code=ReturnCode.ATTRIBUTE_VALUE_INVALID,
    ),
    FindingRule(
        name="fixed-attribute",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="gives a new key `PRIVATE` false, or a public key `DERIVE` true or `EXTRACTABLE`; hsmbridge ignores that",
        at_aws="AWS's guide allows some of these for the JCE and `cloudhsm-cli`, and none for PKCS#11",
        remedy="Leave it out",
        source=guide("cloudhsm_cli-key-attributes-table"),
        fact="java/KeyThatIsNotPrivate.java",
        code=ReturnCode.ATTRIBUTE_VALUE_INVALID,
    ),
    FindingRule(
        name="many-shares",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="shares a key with more than seven users",
        at_aws="refused",
        remedy="Let programs use the same crypto user",
        source=guide("cloudhsm_cli-key-share"),
    ),
    FindingRule(
        name="ecdsa-weak-hash",
        effect=Effect.NEED,
        evidence=Evidence.DOCUMENTED,
        brief="In FIPS mode, a hash shorter than the EC key needs `--enable-ecdsa-with-weak-hash-function`",
        use="signs with ECDSA and a hash that is shorter than the key",
        at_aws="off by default in FIPS mode",
        remedy=_WITH_WEAK_HASH.format("configure-jce"),
        by_way={
            Way.PKCS11: _WITH_WEAK_HASH.format("configure-pkcs11"),
            Way.COMMAND: "Give `--hash-function` a hash that is at least as long as the key",
        },
        source=guide("ki-all"),
        fact="pkcs11/ecdsa_with_sha1.c",
        switch="--enable-ecdsa-with-weak-hash-function",
    ),
    FindingRule(
        name="odd-passwords",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="logs in with a password that has a byte-order mark or a line break",
        at_aws="incorrect credentials",
        remedy="Pass only the password",
    ),
    FindingRule(
        name="fips-triple-des",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        brief="Triple DES needs NON_FIPS mode, and AWS has deprecated it",
        use="generates triple DES keys, or encrypts with them",
        at_aws="refused in FIPS mode",
        remedy=f"Use AES, or {_NON_FIPS}",
        source=_MEASURED_IN_FIPS,
        fact="pkcs11/triple_des_key.c",
    ),
    FindingRule(
        name="fips-pkcs1-encryption",
        effect=Effect.NEED,
        evidence=Evidence.DOCUMENTED,
        brief="RSA PKCS#1 v1.5 encryption needs NON_FIPS mode, and AWS has deprecated it",
        use="encrypts, decrypts, wraps or unwraps with RSA PKCS#1 v1.5",
        at_aws="refused in FIPS mode",
        remedy=f"Use OAEP, as in `RSA/ECB/OAEPWithSHA-256ANDMGF1Padding`, or {_NON_FIPS}",
        by_way={
            Way.PKCS11: f"Use `CKM_RSA_PKCS_OAEP`, or {_NON_FIPS}",
            Way.SUNPKCS11: f"SunPKCS11 has no OAEP. Use that of CloudHSM's JCE provider, or {_NON_FIPS}",
            Way.COMMAND: f"Use `rsa-oaep` in place of `rsa-pkcs`, or {_NON_FIPS}",
            Way.SDK3: f"Use OAEP, with `-m 8`, or {_NON_FIPS}",
        },
        source=guide("compliance-dep-notif"),
        fact="pkcs11/decrypt_pkcs1.c",
    ),
    FindingRule(
        name="fips-ed25519",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        brief="Ed25519 needs NON_FIPS mode",
        use="uses Ed25519",
        at_aws="refused in FIPS mode",
        remedy=f"Use {_NON_FIPS}",
        source=_MEASURED_IN_FIPS,
        fact="pkcs11/ed25519_key.c",
    ),
    FindingRule(
        name="fips-short-secret",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        brief="Secrets below 112 bits need NON_FIPS mode",
        use=f"generates secrets below {8 * limits.MIN_GENERIC_SECRET_BYTES_FIPS} bits",
        at_aws="refused in FIPS mode",
        remedy=f"Use longer ones, or {_NON_FIPS}",
        source=_MEASURED_IN_FIPS,
        fact="pkcs11/generic_secret_of_1_byte.c",
    ),
    FindingRule(
        name="fips-small-rsa",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        brief="RSA keys below 2048 bits need NON_FIPS mode",
        use=f"uses RSA keys below {limits.MIN_RSA_BITS} bits",
        at_aws="refused in FIPS mode",
        remedy=f"Use longer ones, or {_NON_FIPS}",
        source=_MEASURED_IN_FIPS,
        fact="java/ImportOfRsa1024.java",
    ),
    FindingRule(
        name="hsm2m-only",
        effect=Effect.NEED,
        evidence=Evidence.DOCUMENTED,
        brief="The program needs HSMs of the type hsm2m.medium",
        use=f"uses ML-DSA, certificates, `cluster mtls`, more than {limits.MAX_KEYS_HSM1:,} keys or "
        f"{limits.MAX_USERS_HSM1} users",
        at_aws="not on an hsm1.medium",
        remedy="Run HSMs of the type hsm2m.medium",
        source=guide("limits"),
    ),
    FindingRule(
        name="data-under-session-key",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        brief="Data is encrypted with a session key, so nobody can decrypt it after a restart",
        use="finds no key with a label, generates a session key with that label, and encrypts or decrypts with it",
        at_aws="the key ends with the program, so nobody can decrypt the data after a restart",
        remedy="If the data must last, generate the key with `TOKEN` true, and test that with the drill `RESTART`",
        by_way={
            Way.PKCS11: "If the data must last, generate the key with `CKA_TOKEN` true",
            Way.SUNPKCS11: "If the data must last, add `CKA_TOKEN = true` to `attributes(…)` in SunPKCS11's "
            "configuration",
            Way.COMMAND: "If the data must last, generate the key without `--session`",
            Way.SDK3: "If the data must last, generate the key without `-sess`",
        },
        source=guide("java-lib-attributes_5"),
        pages=PAGES_OF_ATTRIBUTES,
    ),
    FindingRule(
        name="label-in-use",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        brief="A second persistent key got a label that exists, so Java's keystore throws at each lookup of it",
        use="gives a persistent key the label of another key, which is not the other half of its pair",
        at_aws="the JCE's keystore throws at each lookup of that label, and `cloudhsm-cli` cannot select a key by it",
        remedy="Look for the key first, and make it only if it is missing; or give each key its own label",
        by_way={
            Way.COMMAND: "Look for the key first, with `key list --filter attr.label=LABEL`, and make it only if it is "
            "missing; or give each key its own label"
        },
        source=guide("java-lib-migrate_to_sdk5"),
    ),
    FindingRule(
        name="oaep-of-the-jdk",
        effect=Effect.TELL,
        evidence=Evidence.INFERRED,
        brief="A decryption failed because the sender used the JDK's default for OAEP, SHA-1 for MGF1",
        use="fails to decrypt a ciphertext of OAEP that was made with SHA-1 for MGF1, which is the JDK's default",
        at_aws="it fails too, because MGF1 has the same hash as OAEP",
        remedy="Have the sender pass an `OAEPParameterSpec` that names the same hash for OAEP and MGF1",
        source=guide("pkcs11-mechanisms"),
    ),
)
