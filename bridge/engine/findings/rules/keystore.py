"""The findings of the JCE provider's keystore, its place in the JVM, keytool and jarsigner."""

from bridge.engine.findings.rules.rule import Effect, Evidence, FindingRule
from bridge.engine.findings.rules.sources import guide
from bridge.engine.findings.rules.ways import Way

ML_DSA_IN_TOOLS = (
    "Use `-keyalg RSA`, or generate the key with `cloudhsm-cli`. "
    "`hsmbridge certificate`, which AWS lacks, then makes its first certificate"
)

IN_TLS = "TLS"
"""The detail of ``provider-by-key-ec`` if the JDK's TLS has made the call."""

PREFER_FOR_TLS = (
    "For TLS, use an RSA key. Or put `jdk.security.provider.preferred=Group.SHA2ECDSA:CloudHSM` into a file, and start "
    "Java with `-Djava.security.properties=FILE`, in production too"
)

RULES = (
    FindingRule(
        name="provider-by-key-ec",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="names no provider for an EC key of the HSM, so that the JDK offers the key to SunEC before CloudHSM",
        at_aws="SunEC takes the key, and then fails. The JDK's TLS makes the same call, although AWS's guide "
        "mentions TLS with EC keys",
        remedy="Pass the provider to `getInstance`",
        remedies={IN_TLS: PREFER_FOR_TLS},
        fact="java/EcdsaWithoutProvider.java",
        by_way={Way.JDK_TOOL: "Use a key that was made with `-keyalg RSA`"},
    ),
    FindingRule(
        name="cloudhsm-first",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        brief="CloudHSM is the first provider, so all calls that name none may go to the HSM, which is slower",
        use="has CloudHSM as its first provider",
        at_aws="operations that name no provider then use the HSM, which is slower",
        remedy="Register it last, and name it in `getInstance`",
        source=guide("keystore-prerequisites_5"),
        by_way={Way.JDK_TOOL: "Make it the last provider in `java.security`, or name it only with `-providerClass`"},
    ),
    FindingRule(
        name="found-as-service",
        effect=Effect.TELL,
        evidence=Evidence.UNKNOWN,
        brief="AWS's jar may not let the JDK find the provider by its name, or as a module",
        use="lets the JDK find the provider by its name, or loads its jar as a module",
        at_aws="the JDK may not find the provider or the module, because AWS's jar may not declare them",
        remedy="Put the jar on the class path, and name the provider's class",
        by_way={
            Way.JDK_TOOL: (
                "Pass the jar with `-J-cp -JFILE`, and use `-providerClass "
                "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider`, not the provider's name"
            )
        },
    ),
    FindingRule(
        name="unregistered-provider",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        brief="The JDK looked for a provider for a key of the HSM, and CloudHSM is not registered",
        use="names no provider for a key of the HSM, and has not registered CloudHSM",
        at_aws="the JDK asks only other providers, which get no bytes of the key, as with hsmbridge",
        remedy="Register the provider with `Security.addProvider`, or pass it to `getInstance`",
        source=guide("java-lib-configs-getencoded"),
    ),
    FindingRule(
        name="lent-provider",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        brief="`hsmbridge java` has registered the provider, and in production the program must do that",
        use="uses the provider that `hsmbridge java` has registered, and not one of its own",
        at_aws="the JDK finds no provider CloudHSM, unless the program or `java.security` registers it",
        remedy="Call `Security.addProvider(new CloudHsmProvider())` first, or name the provider in `java.security`. If "
        "the program registers it only when it is missing, test that with plain `java`",
        source=guide("keystore-prerequisites_5"),
    ),
    FindingRule(
        name="second-provider",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="calls `new CloudHsmProvider()` a second time",
        at_aws="the call probably fails with `HSM connection is already initialized`. It failed in 2022, and other "
        "open-source projects still catch that message",
        remedy='Create it once, and get it with `Security.getProvider("CloudHSM")` afterwards',
        source="https://github.com/mc1arke/aws-hsmv5-testpack",
        fact="java/SecondProvider.java",
    ),
    FindingRule(
        name="temporary-folder",
        effect=Effect.NEED,
        evidence=Evidence.SEEN,
        brief="AWS's jar needs a `java.io.tmpdir` in which it can write and run a library",
        use="has a `java.io.tmpdir` that is missing, read-only or mounted noexec",
        at_aws="the jar unpacks its native library there; with noexec, SDK 5.6 did not start",
        remedy="Set `-Djava.io.tmpdir` to a writable folder that is not mounted noexec",
        source="https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/63",
        by_way={Way.JDK_TOOL: "Pass `-J-Djava.io.tmpdir=FOLDER`, with a writable folder that is not mounted noexec"},
    ),
    FindingRule(
        name="credentials-not-latin1",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="has its login in a `HsmCredentials.properties` that is not in Latin-1, such as UTF-16",
        at_aws="Java reads such files as Latin-1, and then finds no login or a wrong one",
        remedy="Save it in ASCII, without a byte-order mark, and write other characters as Unicode escapes",
    ),
    FindingRule(
        name="login-beside-credentials",
        effect=Effect.TELL,
        evidence=Evidence.SEEN,
        brief="`login` and `logout` fail while `HSM_USER` and `HSM_PASSWORD` are set",
        use="calls `login` or `logout` while `HSM_USER` and `HSM_PASSWORD` are set",
        at_aws="IllegalStateException, as with hsmbridge; the user of `HSM_USER` stays logged in",
        remedy="Leave out the call, or do not set the two",
        source="https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/26",
    ),
    FindingRule(
        name="kept-login",
        effect=Effect.TELL,
        evidence=Evidence.INFERRED,
        brief="The program uses the HSM without a login, so production needs `HSM_USER` and `HSM_PASSWORD`",
        use="has not logged in, and works only because `hsmbridge java` has lent it the kept login",
        at_aws="nobody is logged in, so its calls fail",
        remedy="Set `HSM_USER` and `HSM_PASSWORD` in production, or call `login` before the first use",
    ),
    FindingRule(
        name="default-callback-handler",
        effect=Effect.TELL,
        evidence=Evidence.UNKNOWN,
        brief="AWS's provider may ignore the security property `auth.login.defaultCallbackHandler`",
        use="logs in with the handler of the security property `auth.login.defaultCallbackHandler`",
        at_aws="the provider may ignore that property",
        remedy="Pass the handler to `login`",
    ),
    FindingRule(
        name="wrong-address",
        effect=Effect.TELL,
        evidence=Evidence.INFERRED,
        brief="The addresses of the configured servers were not tested",
        use="configures server addresses, which hsmbridge ignores if it starts the JVM, as `hsmbridge java` does",
        at_aws="no connection if they are wrong",
        remedy="Check the addresses against your real cluster",
    ),
    FindingRule(
        name="one-label-for-a-pair",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="calls `getKey`, `getEntry` or `getCertificate` with a label of several keys, such as a pair's halves",
        at_aws="an exception; from `getKey`, UnrecoverableKeyException",
        remedy="Give each key its own label",
        source=guide("java-lib-migrate_to_sdk5"),
        fact="java/PairWithOneLabel.java",
        by_way={
            Way.JDK_TOOL: (
                "Give each key its own label. For a pair: `cloudhsm-cli key set-attribute --filter attr.label=ALIAS "
                "attr.class=public-key --name label --value ALIAS-public`"
            )
        },
    ),
    FindingRule(
        name="alias-of-public-key",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="adds a keystore entry under the label of a public key",
        at_aws="KeyStoreException",
        remedy="Choose an alias that no key has as its label",
        source=guide("alternative-keystore_5"),
    ),
    FindingRule(
        name="certificate-of-other-alias",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="asks for a key's certificate, which the file has under another alias than the key's label",
        at_aws="a certificate belongs to the key with its alias, so this key has none",
        remedy="Add the chain under the key's label with `setKeyEntry`, or give the key the alias as its label",
        source=guide("keystore-third-party-tools_5"),
        fact="java/CertificateOfOtherAlias.java",
        by_way={
            Way.JDK_TOOL: (
                "Give the key the certificate's alias as its label: `cloudhsm-cli key set-attribute --filter "
                "attr.label=LABEL attr.class=private-key --name label --value ALIAS`"
            )
        },
    ),
    FindingRule(
        name="key-without-label",
        effect=Effect.REFUSE,
        evidence=Evidence.SEEN,
        use="calls `setKeyEntry` with a key of the HSM that has no label",
        at_aws="KeyStoreException",
        remedy="Generate the key with the alias as its label",
        source=(
            "https://github.com/RadiumGu/pix-proxy-samples/blob/7c33dce2931251bce42467a697a38cf7105b9c32/"
            "CLOUDHSM_BCB_V2_HANDOFF.zh-CN.md"
        ),
        fact="java/KeyWithoutLabel.java",
        text='The given alias "{}" does not match label ""',
        by_way={
            Way.JDK_TOOL: (
                "Leave out `-providerName`, and do not make CloudHSM the first provider: keytool then generates in "
                "software. Or generate the key with `cloudhsm-cli`"
            )
        },
    ),
    FindingRule(
        name="entry-twice",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="calls `setKeyEntry` twice for one secret key",
        at_aws="KeyStoreException",
        remedy="Set it once",
        source=guide("alternative-keystore_5"),
        fact="java/EntryTwice.java",
    ),
    FindingRule(
        name="key-without-chain",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        brief="TLS cannot use the keystore's private keys, because none has a certificate",
        use="offers TLS only private keys without a certificate, which the key manager leaves out",
        at_aws="they are left out too, because certificates are in the keystore's file, and not in the HSM",
        remedy="Load the keystore's file that has the key's certificate; `load(null, null)` gives none",
        source=guide("alternative-keystore_5"),
    ),
    FindingRule(
        name="keystore-never-stored",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        brief="A key ends with the program, because its keystore is never stored",
        use="puts a key into a keystore that is never stored",
        at_aws="it stays a session key, and is gone when the program ends",
        remedy="Call `store` after `setKeyEntry`, if the key is needed after a restart",
        source=guide("alternative-keystore_5"),
        by_way={Way.JDK_TOOL: "The command failed before it saved the keystore: correct that error, and repeat it"},
    ),
    FindingRule(
        name="keytool-ec",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="runs keytool or jarsigner with an EC key other than Ed25519",
        at_aws="not supported",
        remedy="Use an RSA key, such as one that was made with `-keyalg RSA`",
        source=guide("known-issues-keytool-jarsigner_5"),
    ),
    FindingRule(
        name="keytool-ml-dsa",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="lets keytool generate or import an ML-DSA key",
        at_aws="not supported",
        remedy=ML_DSA_IN_TOOLS,
        source=guide("using_keystore_with_keytool_5"),
    ),
    FindingRule(
        name="keytool-other-secret",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="lets keytool generate or import a secret key other than AES or DESede",
        at_aws="not among the types that AWS lists for keytool",
        remedy=(
            "Use `-keyalg AES`, or generate the key with `cloudhsm-cli key generate-symmetric`. "
            "Keep passwords in a file with `-storetype PKCS12`"
        ),
        source=guide("create_key_keytool_5"),
        fact="java/StoreImportsHmacKey.java",
    ),
    FindingRule(
        name="keytool-inside",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        brief="With AWS, keytool generates this key in software, and it stays extractable",
        use="lets `hsmbridge keytool` generate a key in the HSM",
        at_aws="keytool generates it in software; it stays extractable",
        remedy="For production, generate it with `cloudhsm-cli`",
        source=guide("create_key_keytool_5"),
    ),
    FindingRule(
        name="other-jdk",
        effect=Effect.NEED,
        evidence=Evidence.INFERRED,
        brief="AWS supports only JDK 17, 21 and 25",
        use="runs on a JDK other than 17, 21 or 25",
        at_aws="that JDK is not listed as compatible",
        remedy="Use JDK 17, 21 or 25. With ML-DSA keys, use JDK 25 for keytool; jarsigner needs JDK 26, although AWS "
        "does not list it",
        source=guide("java-library-install_5"),
    ),
)
