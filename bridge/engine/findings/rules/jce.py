"""The findings of the JCE provider's algorithms and keys."""

from bridge.engine.errors import ReturnCode
from bridge.engine.findings.rules.keystore import ML_DSA_IN_TOOLS
from bridge.engine.findings.rules.rule import Effect, Evidence, FindingRule
from bridge.engine.findings.rules.sources import guide
from bridge.engine.findings.rules.ways import Way

_NO_ALGORITHM = "NoSuchAlgorithmException"
_NO_CLASS = "the class does not exist"
_WITHOUT_PROVIDER_NAME = "Leave out `-providerName`"
_LISTED = guide("java-lib-supported_5")
_MIGRATION = guide("java-lib-migrate_to_sdk5")

PARAMETERS = "algorithm-parameters"
REPLACEABLE = "only an IV or a cipher's defaults, in a library"
"""The detail of that finding if a library has given the parameters to a cipher that can do without them."""

RULES = (
    FindingRule(
        name="ecdsa-p1363",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="signs or verifies with `…withECDSAinP1363Format`",
        at_aws=_NO_ALGORITHM,
        remedy="Use `…withECDSA`, and convert its DER signature to P1363",
        unless_refused="If your program falls back to that, test it in the strict mode",
        source=_LISTED,
        fact="java/NoP1363Format.java",
        text="no such algorithm: {} for provider CloudHSM",
    ),
    FindingRule(
        name="tested-algorithm",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="calls `Signature.getInstance` only to test for an algorithm that AWS lacks, such as "
        "`SHA256withECDSAinP1363Format`, and then uses that algorithm or another",
        at_aws="that `getInstance` fails, and this run has not shown what the program does then",
        remedy="Run it in the strict mode, which refuses algorithms that AWS is known to lack. The report then "
        "shows whether the program falls back",
        source=_LISTED,
    ),
    FindingRule(
        name="ml-dsa-set-names",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="asks for the key pair generator or key factory `ML-DSA-44`, -65 or -87",
        at_aws=_NO_ALGORITHM,
        remedy="Use `ML-DSA`, and name the parameter set in the attributes",
        source=_LISTED,
        fact="java/MlDsaSetNames.java",
        by_way={Way.JDK_TOOL: ML_DSA_IN_TOOLS},
    ),
    FindingRule(
        name="ml-dsa-import",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="imports or unwraps ML-DSA keys",
        at_aws="refused: they can only be generated",
        remedy="Generate them in the HSM, and verify others' signatures in software",
        source=_LISTED,
        fact="java/MlDsaImport.java",
        by_way={Way.JDK_TOOL: ML_DSA_IN_TOOLS},
    ),
    FindingRule(
        name="ml-dsa-in-clear",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="reads a private ML-DSA key in clear",
        at_aws="`getEncoded()` has no format for it",
        remedy="Use the key in the HSM",
        source=guide("get-encoded-take-out-private-keys"),
        fact="java/MlDsaInClear.java",
    ),
    FindingRule(
        name="names-by-oid",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="names an algorithm by its object identifier",
        at_aws=_NO_ALGORITHM,
        remedy="Use its name",
        source=_LISTED,
        fact="java/NamesByOid.java",
        by_way={Way.JDK_TOOL: "Give `-sigalg` or `-keyalg` a name, such as `SHA256withRSA` or `RSA`"},
    ),
    FindingRule(
        name="short-names",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="uses a short name, such as the cipher `AES` or `SHA1`",
        at_aws=_NO_ALGORITHM,
        remedy="Use the full name",
        source=_LISTED,
        fact="java/ShortNames.java",
    ),
    FindingRule(
        name="algorithm-parameters",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        brief="A library asks CloudHSM for `AlgorithmParameters`, and must do without them if AWS refuses",
        use="asks CloudHSM for `AlgorithmParameters`",
        at_aws=_NO_ALGORITHM,
        remedy="Do not name a provider for them. If a library asks, register CloudHSM, "
        "and give the library no provider",
        source=_LISTED,
        fact="java/ParametersOfAlgorithms.java",
        remedies={
            REPLACEABLE: "This run has not shown whether the library does without them. To be sure, register CloudHSM, "
            "and give the library no provider"
        },
        by_way={Way.JDK_TOOL: _WITHOUT_PROVIDER_NAME},
    ),
    FindingRule(
        name="missing-service",
        effect=Effect.TELL,
        evidence=Evidence.SEEN,
        brief="`getInstance` failed, because CloudHSM lacks the service",
        use="asks CloudHSM for a service that it lacks, such as a `CertificateFactory`",
        at_aws="`getInstance` fails, as here",
        remedy="Name no provider for it, unless the code falls back to the JDK by itself",
        source="https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/54",
        by_way={Way.JDK_TOOL: _WITHOUT_PROVIDER_NAME},
    ),
    FindingRule(
        name="provider-rule",
        effect=Effect.TELL,
        evidence=Evidence.UNKNOWN,
        brief="hsmbridge refused a call that other providers may take, and AWS may refuse it too",
        use="makes a call that hsmbridge refuses, though other providers may take it, such as serialising a key",
        at_aws="may be refused too",
        remedy="Unless the program or its library falls back, do what the exception's message says",
    ),
    FindingRule(
        name="ecdh-plain-key",
        effect=Effect.REFUSE,
        evidence=Evidence.SEEN,
        use="uses ECDH without a KDF while that is disabled",
        at_aws="refused",
        remedy="Use a KDF, or pass `--enable-ecdh-without-kdf` to `configure-jce`",
        by_way={Way.PKCS11: "Use a KDF, or pass `--enable-ecdh-without-kdf` to `configure-pkcs11`"},
        source="https://github.com/aws-samples/aws-cloudhsm-jce-examples/issues/84",
        fact="java/EcdhWithoutKdf.java",
        code=ReturnCode.ATTRIBUTE_VALUE_INVALID,
    ),
    FindingRule(
        name="ecdh-bouncycastle-spec",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="passes `KeyAgreement` a `UserKeyingMaterialSpec`",
        at_aws="InvalidAlgorithmParameterException",
        remedy="Use `EcdhWithX963KdfParamSpec`",
        fact="java/EcdhWithBouncyCastleSpec.java",
    ),
    FindingRule(
        name="hkdf",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="uses `HkdfParameterSpec`",
        at_aws=_NO_CLASS,
        remedy="Use `AesCmacKdfParameterSpec`",
        source=_LISTED,
        fact="java/Hkdf.java",
    ),
    FindingRule(
        name="hmac-kdf",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="uses `HmacKdfParameterSpec`",
        at_aws=_NO_CLASS,
        remedy="Use `AesCmacKdfParameterSpec`, or the KDF of PKCS#11",
        source=_LISTED,
        fact="java/HmacKdf.java",
    ),
    FindingRule(
        name="unwrap-spec",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="uses `UnwrapParameterSpec`",
        at_aws=_NO_CLASS,
        remedy="Use `GCMUnwrapKeySpec`, `IvUnwrapKeySpec` or `OAEPUnwrapKeySpec`",
        source=_MIGRATION,
        fact="java/UnwrapParameterSpec.java",
    ),
    FindingRule(
        name="cbc-unwrap-zero-iv",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="unwraps with AES/CBC and an IV of zeros",
        at_aws="refused by an hsm2m.medium",
        remedy="Have the key wrapped with a random IV, or with `AESWrap`",
        by_way={Way.PKCS11: "Have the key wrapped with a random IV, or with `CKM_CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD`"},
        source=guide("ki-hsm2m-medium"),
        fact="java/CbcUnwrapWithZeroIv.java",
        code=ReturnCode.MECHANISM_PARAM_INVALID,
    ),
    FindingRule(
        name="unwrap-without-trust",
        effect=Effect.TELL,
        evidence=Evidence.INFERRED,
        brief="AWS may refuse to unwrap a key with `WRAP_WITH_TRUSTED` by a key that is not trusted",
        use="unwraps a key with `WRAP_WITH_TRUSTED` by a key that is not trusted",
        at_aws="may be refused: the JCE's page asks for a trusted key to unwrap too",
        remedy="Have an admin mark the unwrapping key as trusted",
        source=guide("java-lib-attributes_5"),
        fact="java/UnwrapWithoutTrust.java",
    ),
    FindingRule(
        name="approvals-in-java",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="signs with a quorum's approvals",
        at_aws="only `cloudhsm-cli` takes approvals",
        remedy="Sign with `cloudhsm-cli crypto sign`",
        source=guide("key-quorum-auth-chsm-cli"),
        text="Quorum approval is required for this operation",
        code=ReturnCode.QUORUM_REQUIRED,
    ),
    FindingRule(
        name="extra-members",
        effect=Effect.TELL,
        evidence=Evidence.INFERRED,
        brief="AWS's jar may lack a class or member that the program uses",
        use="uses something that AWS does not document, such as a getter of `CloudHsmCluster`, "
        "`new KeyAttributesMap(map)`, `KeyType.EC_EDWARDS`, `UserType.ADMIN`, `EcParams.EC_CURVE_PRIME224` or "
        "`provider.attributes.MldsaAlgorithm`",
        at_aws="NoSuchMethodError, NoSuchFieldError, NoClassDefFoundError",
        remedy="Compile once with AWS's jar: the compiler names all that this jar lacks. Import `MldsaAlgorithm` from "
        "`com.amazonaws.cloudhsm.jce.jni`",
        fact="java/EdwardsKeyType.java",
    ),
    FindingRule(
        name="software-key-in-init",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="uses a private or secret key that is not in the HSM",
        at_aws="SDK 5 refuses to wrap it, and may refuse other uses; SDK 3 imported such keys, which filled the HSM",
        remedy="Import the key once, with a `KeyFactory` or `SecretKeyFactory`",
        source=guide("ki-jce-sdk"),
        fact="java/SoftwareKeyInInit.java",
        by_way={
            Way.JDK_TOOL: "Import the key with `keytool -importkeystore`, or do not make CloudHSM the first provider"
        },
    ),
    FindingRule(
        name="clear-keys",
        effect=Effect.NEED,
        evidence=Evidence.DOCUMENTED,
        brief="Reading keys in clear needs `configure-jce --enable-clear-key-extraction-in-software`",
        use="reads the bytes of an extractable private or secret key",
        at_aws="`getEncoded()` is null, unless clear key extraction is enabled",
        remedy="Run `configure-jce --enable-clear-key-extraction-in-software`",
        source=guide("java-lib-configs-getencoded"),
    ),
    FindingRule(
        name="null-encoding",
        effect=Effect.TELL,
        evidence=Evidence.DOCUMENTED,
        brief="The program asked for the bytes or secret numbers of a key that stays in the HSM, and got null",
        use="asks for the bytes or secret numbers of a key that stays in the HSM",
        at_aws="they are null, as here",
        remedy="Pass the `Key` object itself, instead of its bytes. If a library takes only bytes, give it your own "
        "signer or cipher",
        manual="docs/java/libraries.md#a-library-needs-the-keys-bytes",
        source=guide("java-lib-configs-getencoded"),
    ),
    FindingRule(
        name="key-in-other-provider",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="gives another provider a key that stays in the HSM",
        at_aws="that provider gets no bytes of the key, and cannot use it, as here",
        remedy="Pass the provider CloudHSM to `getInstance`, as in `Signature.getInstance(algorithm, provider)`",
        source=guide("java-lib-configs-getencoded"),
        by_way={
            Way.JDK_TOOL: (
                "To copy an extractable key to a file, first run `configure-jce "
                "--enable-clear-key-extraction-in-software`. Any other key stays in the HSM"
            )
        },
    ),
    FindingRule(
        name="rsa-without-exponent",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="generates RSA keys from a map without an exponent",
        at_aws="refused",
        remedy="Add `PUBLIC_EXPONENT`",
        fact="java/RsaWithoutExponent.java",
    ),
    FindingRule(
        name="oaep-two-hashes",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="uses OAEP with a different MGF1 hash",
        at_aws="refused",
        remedy="Use the same hash twice",
        source=guide("pkcs11-mechanisms"),
        fact="java/OaepWithTwoHashes.java",
    ),
    FindingRule(
        name="oaep-label",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="uses OAEP with a label",
        at_aws="refused",
        remedy="Leave it out",
        source=guide("pkcs11-mechanisms"),
        fact="java/OaepLabel.java",
    ),
    FindingRule(
        name="more-key-specs",
        effect=Effect.REFUSE,
        evidence=Evidence.INFERRED,
        use="uses a `KeySpec` that AWS does not list, compressed EC points, or `getKeySpec` of a private or secret key",
        at_aws="InvalidKeySpecException",
        remedy="Import with a `KeyAttributesMap`, X.509 or PKCS#8, and uncompressed points; export with `getEncoded()`",
        source=_LISTED,
        fact="java/MoreKeySpecs.java",
    ),
    FindingRule(
        name="open-operations",
        effect=Effect.LIMIT,
        evidence=Evidence.DOCUMENTED,
        use="leaves more than 1,000 operations unfinished",
        at_aws="InternalException",
        remedy="Finish each operation",
        source=guide("ki-jce-sdk"),
        text="There are too many operations happening at the same time: "
        "Reached max number of sessions in session pool: 1000",
        code=ReturnCode.FUNCTION_FAILED,
    ),
)
