"""Remedies for any library that the other tables do not know."""

from bridge.engine.findings.rules.libraries.remedy import (
    ANY_LIBRARY,
    LEAKED_KEYS,
    NO_BYTES,
    NO_PROVIDER,
    SEARCHES,
    LibraryRemedy,
)
from bridge.engine.findings.rules.refusals import UNWRAPPED_LENGTH

_REFUSED_CALLS = (
    "ecdsa-p1363",
    "missing-service",
    "more-key-specs",
    "names-by-oid",
    "provider-rule",
    "short-names",
    "unsupported-algorithm",
)
_KEEP_THE_KEYSTORE = (
    "The library copies or changes the keystore. Give it a `KeyManagerFactory` or an `SSLContext` that you have made "
    "from CloudHSM's keystore, or the key itself"
)
_DECRYPT_THE_KEY = (
    "Make the library decrypt the data key instead of unwrapping it: look for such an option, or give it your own "
    "cipher in `DECRYPT_MODE`. AES key wrap cannot decrypt, so its sender must change to RSA-OAEP or AES-GCM"
)

REMEDIES = (
    LibraryRemedy(
        ANY_LIBRARY, ("key-in-other-provider",), _KEEP_THE_KEYSTORE, "#a-library-copies-the-keystore", "KeyStore"
    ),
    LibraryRemedy(ANY_LIBRARY, ("refused-entry",), _KEEP_THE_KEYSTORE, "#a-library-copies-the-keystore"),
    LibraryRemedy(
        ANY_LIBRARY,
        NO_PROVIDER,
        "Give the library the provider CloudHSM, or turn off its choice of another, such as BouncyCastle. If it has no "
        "such option, give it your own signer or cipher",
        "#a-library-chooses-another-provider",
    ),
    LibraryRemedy(
        ANY_LIBRARY,
        NO_BYTES,
        "Some libraries go on without them. If this one fails, use a part of its API that keeps the key as an object, "
        "or give it your own signer or cipher",
        "#a-library-needs-the-keys-bytes",
    ),
    LibraryRemedy(
        ANY_LIBRARY, ("unsupported-key",), _DECRYPT_THE_KEY, "#a-library-unwraps-a-data-key", UNWRAPPED_LENGTH
    ),
    LibraryRemedy(
        ANY_LIBRARY,
        LEAKED_KEYS,
        f"{_DECRYPT_THE_KEY}. If the library generates its data keys in the HSM, give it another provider for them",
        "#a-library-unwraps-a-data-key",
    ),
    LibraryRemedy(
        ANY_LIBRARY,
        ("gcm-iv-not-read",),
        "The library stores an IV of its own, which the HSM has not used. Give it your own keyring or cipher, which "
        "stores what `getIV()` returns after `doFinal`",
        "#a-library-stores-its-own-iv",
    ),
    LibraryRemedy(
        ANY_LIBRARY,
        ("too-much-data",),
        "Keep the library's work on data out of the HSM: give it a data key in software, and let the HSM only encrypt "
        "and decrypt that key",
        "#a-library-needs-the-keys-bytes",
        "AES-GCM",
    ),
    LibraryRemedy(
        ANY_LIBRARY,
        SEARCHES,
        "Find the key once, and give the library that key, or for TLS a `TlsKeyStore`, in place of the keystore",
        "#a-library-searches-for-each-operation",
    ),
    LibraryRemedy(
        ANY_LIBRARY,
        _REFUSED_CALLS,
        "Unless the library falls back by itself, look for its option that avoids this call, such as another "
        "algorithm. Or give it your own signer or cipher",
        "#another-library",
    ),
)
