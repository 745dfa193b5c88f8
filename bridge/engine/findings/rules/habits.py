"""The habits of programs: each call is right, and production suffers from their number or their order."""

from bridge.engine.errors import ReturnCode
from bridge.engine.findings.rules.rule import Effect, Evidence, FindingRule
from bridge.engine.findings.rules.sources import guide
from bridge.engine.findings.rules.ways import Way

_BEST_PRACTICES = guide("bp-application-integration")

RULES = (
    FindingRule(
        name="search-for-each-operation",
        effect=Effect.HABIT,
        evidence=Evidence.DOCUMENTED,
        use="searches for the same key again for each operation",
        at_aws="each search asks every HSM, so it is slow, and more HSMs do not help",
        remedy="Find the key once, and keep the `Key` or its handle",
        source=_BEST_PRACTICES,
    ),
    FindingRule(
        name="attributes-for-each-operation",
        effect=Effect.HABIT,
        evidence=Evidence.DOCUMENTED,
        brief="A library reads a key's attributes for each operation, and each read asks the cluster",
        use="reads the same attributes of a key again for each operation",
        at_aws="each read is a request to the cluster",
        remedy="Read them once, and keep them",
        by_way={
            Way.LIBRARY: "Only the library can avoid these reads. Allow for their time when you measure production's "
            "speed"
        },
        source=_BEST_PRACTICES,
    ),
    FindingRule(
        name="login-for-each-operation",
        effect=Effect.HABIT,
        evidence=Evidence.DOCUMENTED,
        use="logs in again for each operation",
        at_aws="a login is slow, and one is enough for all threads and sessions",
        remedy="Log in once, when the program starts",
        source=_BEST_PRACTICES,
    ),
    FindingRule(
        name="connection-for-each-operation",
        effect=Effect.HABIT,
        evidence=Evidence.DOCUMENTED,
        use="creates a provider, or calls `C_Initialize`, for each operation",
        at_aws="each connects to every HSM, and a program should do that once",
        remedy="Do it when the program starts, and share the provider or the library",
        source=_BEST_PRACTICES,
    ),
    FindingRule(
        name="session-keys-never-destroyed",
        effect=Effect.HABIT,
        evidence=Evidence.DOCUMENTED,
        use="makes many session keys at one place, and does not destroy them",
        at_aws="they fill the HSM, which then refuses all new keys",
        remedy="Call `destroy` after the last use, for both halves of a pair",
        by_way={
            Way.PKCS11: "Call `C_DestroyObject` after the last use, for both halves of a pair",
            Way.SUNPKCS11: "SunPKCS11 destroys a key only after a garbage collection. Make it once and keep it, or use "
            "CloudHSM's JCE provider, and call `destroy`",
        },
        source=guide("bp-hsm-key-management"),
    ),
    FindingRule(
        name="gcm-iv-not-read",
        effect=Effect.LOSS,
        loses_data=True,
        evidence=Evidence.DOCUMENTED,
        brief="Nobody can decrypt this result of AES-GCM, because the program does not read the IV",
        use="encrypts with AES-GCM, and does not read the IV afterwards",
        at_aws="the HSM uses an IV of its own, so nobody can decrypt the data",
        remedy="Store what `getIV()` returns after each `doFinal` or `wrap`",
        source=guide("java-lib-supported_5"),
        by_way={
            Way.PKCS11: "SunPKCS11 drops the HSM's IV. Encrypt with CloudHSM's JCE provider, and store what `getIV()` "
            "returns after each `doFinal`"
        },
        pages={Way.PKCS11: guide("pkcs11-mechanisms")},
    ),
    FindingRule(
        name="library-deletes-key",
        effect=Effect.HABIT,
        loses_data=True,
        evidence=Evidence.DOCUMENTED,
        use="lets a library call `destroy` on a persistent key",
        at_aws="that deletes the key from the cluster, although in software it only wipes a copy",
        remedy="Do not give the key to that part of the library",
        manual="docs/java/libraries.md#a-library-deletes-the-key",
        source=guide("alternative-keystore_5"),
    ),
    FindingRule(
        name="shared-by-threads",
        effect=Effect.HABIT,
        evidence=Evidence.DOCUMENTED,
        use="uses one JCA object in several threads",
        at_aws="each must stay in its own thread",
        remedy="Call `getInstance` in each thread; they can share the provider and the key",
        source=_BEST_PRACTICES,
    ),
    FindingRule(
        name="swallowed-refusal",
        effect=Effect.REFUSE,
        loses_data=True,
        evidence=Evidence.DOCUMENTED,
        use="loses data, because the JDK's `CipherOutputStream.close` hides that the HSM refused it",
        at_aws="AES-GCM takes at most 16,000 bytes; RSA, and modes without padding, have the limits of any provider",
        remedy="Encrypt pieces with `doFinal`, each with its own IV, or use `AES/CBC/PKCS5Padding`",
        source=guide("ki-jce-sdk"),
        code=ReturnCode.FUNCTION_FAILED,
    ),
)
