"""Rules of CloudHSM that a software provider lacks. hsmbridge refuses these calls in every mode."""

from collections.abc import Mapping
from typing import Any

from bridge.engine.errors import NO_FINDING, HsmError, ReturnCode
from bridge.engine.findings.rules.rule import Effect, Evidence, FindingRule
from bridge.engine.findings.rules.sources import guide
from bridge.engine.findings.rules.ways import Way

CALLERS_IV = "the caller's IV for AES-GCM"
"""The detail of ``unsupported-algorithm`` if PKCS#11 gets no room for the IV that the HSM generates."""

CLEAR_EXTRACTION_OFF = "the setting for clear key extraction is off"
"""The detail of ``key-not-extractable`` if the key's attributes would let it leave."""

UNWRAPPED_LENGTH = "the length of an unwrapped key"
"""The detail of ``unsupported-key`` for a value that providers in software unwrap, whatever its length."""

_IN_THE_REPORT = "PKCS#11 returns only a code, so read the HSM's message in the report"

PAGES_OF_ATTRIBUTES = {
    Way.PKCS11: guide("pkcs11-attributes-interpreting"),
    Way.COMMAND: guide("cloudhsm_cli-key-attributes"),
    Way.SDK3: guide("key-attribute-table"),
}
_PAGES_OF_COMMANDS = {Way.COMMAND: guide("cloudhsm_cli-reference"), Way.SDK3: guide("key_mgmt_util")}


def _refusal(name: str, use: str, remedy: str, page: str, **others: Any) -> FindingRule:
    return FindingRule(name, Effect.REFUSE, Evidence.DOCUMENTED, use, "refused", remedy, guide(page), **others)


RULES = (
    _refusal(
        name="unsupported-algorithm",
        use="asks for an algorithm, parameter or function that CloudHSM lacks",
        remedy="Use one that AWS lists for your client",
        page="java-lib-supported_5",
        remedies={
            CALLERS_IV: "The HSM generates the IV: pass 12 zero bytes in `pIv`, and read the IV from there. SunPKCS11 "
            "cannot read it, and would lose your data: encrypt with CloudHSM's JCE provider, and call `getIV` after "
            "`doFinal`",
            "C_CopyObject": "Create the key with the attributes that it needs. SunPKCS11's `setKeyEntry` copies a key, "
            "so create persistent keys with `cloudhsm-cli`",
        },
        by_way={
            Way.JDK_TOOL: "Leave out `-sigalg`, or give it one that AWS lists, such as `SHA256withRSA`",
            Way.COMMAND: "Use one that the command's `--help` lists",
        },
        sources={CALLERS_IV: guide("pkcs11-mechanisms")},
        pages={Way.PKCS11: guide("pkcs11-mechanisms"), **_PAGES_OF_COMMANDS},
    ),
    _refusal(
        name="unsupported-key",
        use="asks for a type, size or curve of key that CloudHSM lacks, or does not allow for that use",
        remedy="Use one that AWS lists for your client",
        page="java-lib-keys_5",
        remedies={
            UNWRAPPED_LENGTH: "If the program needs the value itself, decrypt it instead of unwrapping it, with RSA or "
            "AES-GCM. If the HSM should keep it, unwrap it as a generic secret"
        },
        by_way={
            Way.JDK_TOOL: "Use `-keyalg RSA -keysize 2048`, 3072 or 4096, or `-keyalg AES -keysize 256`. Keep other "
            "keys, and passwords, in a file with `-storetype PKCS12`",
            Way.COMMAND: "Use one that the command's error or its `--help` names",
        },
        pages={Way.PKCS11: guide("pkcs11-key-types"), **_PAGES_OF_COMMANDS},
    ),
    _refusal(
        name="too-much-data",
        use="gives AES-GCM, HMAC or Ed25519 more than about 16 KB, or another algorithm more than about 1 MB at once",
        remedy="Split the data, or for a signature or MAC, hash the data first",
        page="pkcs11-mechanisms",  # only this page has the limits of all algorithms
        remedies={
            "AES-GCM": "Encrypt pieces, each with its own IV",
            "HMAC": "Compute the HMAC of a hash of the data, also where you verify it",
            "Ed25519": "Sign and verify a hash of the data, or use Ed25519ph",
        },
        by_way={Way.JDK_TOOL: "Use a key that was made with `-keyalg RSA`"},
        sources={"AES-GCM": guide("ki-jce-sdk")},
        pages={Way.PKCS11: guide("pkcs11-mechanisms")},
    ),
    _refusal(
        name="key-usage",
        use="uses a key for something that its attributes do not allow",
        remedy="Create the key with that `KeyAttribute` set to true, or set it with `cloudhsm-cli key set-attribute`",
        page="java-lib-attributes_5",
        by_way={
            Way.JDK_TOOL: "Let the key sign: `cloudhsm-cli key set-attribute --filter attr.label=ALIAS "
            "attr.class=private-key --name sign --value true`",
            Way.PKCS11: "Create the key with that attribute (`CKA_…`) set to true, or set it with "
            "`cloudhsm-cli key set-attribute`",
            Way.SUNPKCS11: "If SunPKCS11 creates the key, add that attribute (`CKA_… = true`) to `attributes(…)` "
            "in its configuration. Otherwise set it with `cloudhsm-cli key set-attribute`",
            Way.COMMAND: "Create the key with that attribute (`name=true`), or set it with `key set-attribute`",
            Way.SDK3: "Set that attribute (`OBJ_ATTR_…`) with `setAttribute` of `cloudhsm_mgmt_util`",
        },
        pages=PAGES_OF_ATTRIBUTES,
    ),
    _refusal(
        name="key-not-extractable",
        use="wraps or exports a key that may not leave the HSM that way",
        remedy="Use the key in the HSM, or check its `EXTRACTABLE` and `WRAP_WITH_TRUSTED`",
        page="java-lib-attributes_5",
        remedies={
            CLEAR_EXTRACTION_OFF: "Use the key in the HSM, or run "
            "`configure-jce --enable-clear-key-extraction-in-software`"
        },
        by_way={
            Way.PKCS11: "Use the key in the HSM, or create it with `CKA_EXTRACTABLE` true. With "
            "`CKA_WRAP_WITH_TRUSTED`, wrap it with a trusted key",
            Way.COMMAND: "Use the key in the HSM, or create it with `extractable=true`, and export it with `key wrap`. "
            "With `wrap-with-trusted`, that takes a trusted key",
            Way.SDK3: "Use the key in the HSM, or create it without `-nex`. With `OBJ_ATTR_WRAP_WITH_TRUSTED`, wrap it "
            "with a trusted key",
        },
        sources={CLEAR_EXTRACTION_OFF: guide("java-lib-configs-getencoded")},
        pages=PAGES_OF_ATTRIBUTES,
        switch="--enable-clear-key-extraction-in-software",
        switch_only_for=CLEAR_EXTRACTION_OFF,
    ),
    _refusal(
        name="refused-attribute",
        use="leaves out an attribute of a key or certificate, or gives one or a value that CloudHSM does not allow",
        remedy="Change the attribute that the error names",
        page="java-lib-attributes_5",
        by_way={
            Way.PKCS11: f"{_IN_THE_REPORT}. Change the attribute that it names",
            Way.SUNPKCS11: "Change the attribute that the HSM's message in the report names, with `attributes(…)` in "
            "SunPKCS11's configuration",
        },
        pages=PAGES_OF_ATTRIBUTES,
    ),
    _refusal(
        name="not-permitted",
        use="does what only a key's owner, another role or a quorum may do, or what nobody may do",
        remedy="Follow the error, which names the user, the approval or the rule",
        page="manage-hsm-users",
        by_way={Way.PKCS11: f"{_IN_THE_REPORT}. It names the user, the approval or the rule"},
    ),
    _refusal(
        name="refused-credentials",
        use="sets a user name or password that CloudHSM does not allow, or logs in to a locked account",
        remedy="Follow the rule that the error names, and do not retry a wrong password",
        page="manage-hsm-users",
    ),
    _refusal(
        name="quota",
        use="exceeds CloudHSM's limit on users, sessions, certificates, tokens, or trust anchors and their size",
        remedy="Delete or close those that nobody needs, or shorten the anchor's chain",
        page="limits",
    ),
    _refusal(
        name="refused-entry",
        use="deletes or replaces a key through the KeyStore, or stores it under another alias than its label",
        remedy="Use the label as the alias, and delete a key with its `destroy()`",
        page="alternative-keystore_5",
        remedies={
            "deleteEntry": "Delete a key with its `destroy()`",
            "setKeyEntry": "Use the key's label as the alias",
            "an alias in use": "Look for the entry first, and add it only if it is missing; or choose another alias",
        },
        by_way={
            Way.JDK_TOOL: (
                "Delete a key with `cloudhsm-cli key delete`. Give a new key a free alias. To rename one, `hsmbridge "
                "keytool -changealias` prints the steps"
            )
        },
    ),
)

_BY_CODE: Mapping[ReturnCode, str] = {
    ReturnCode.MECHANISM_INVALID: "unsupported-algorithm",
    ReturnCode.KEY_SIZE_RANGE: "unsupported-key",
    ReturnCode.CURVE_NOT_SUPPORTED: "unsupported-key",
    ReturnCode.KEY_FUNCTION_NOT_PERMITTED: "key-usage",
    ReturnCode.KEY_UNEXTRACTABLE: "key-not-extractable",
    ReturnCode.KEY_NOT_WRAPPABLE: "key-not-extractable",
    ReturnCode.ATTRIBUTE_READ_ONLY: "refused-attribute",
    ReturnCode.ATTRIBUTE_TYPE_INVALID: "refused-attribute",
    ReturnCode.ATTRIBUTE_VALUE_INVALID: "refused-attribute",
    ReturnCode.TEMPLATE_INCOMPLETE: "refused-attribute",
    ReturnCode.TEMPLATE_INCONSISTENT: "refused-attribute",
    ReturnCode.ACTION_PROHIBITED: "not-permitted",
    ReturnCode.USER_TYPE_INVALID: "not-permitted",
    ReturnCode.QUORUM_REQUIRED: "not-permitted",
    ReturnCode.QUORUM_FAILED: "not-permitted",
    ReturnCode.PIN_INVALID: "refused-credentials",
    ReturnCode.PIN_LEN_RANGE: "refused-credentials",
    ReturnCode.PIN_LOCKED: "refused-credentials",
    # Wrong data, or a wrong password.
    ReturnCode.DATA_INVALID: NO_FINDING,
    ReturnCode.ENCRYPTED_DATA_INVALID: NO_FINDING,
    ReturnCode.ENCRYPTED_DATA_LEN_RANGE: NO_FINDING,
    ReturnCode.AEAD_DECRYPT_FAILED: NO_FINDING,
    ReturnCode.PIN_INCORRECT: NO_FINDING,
    ReturnCode.SIGNATURE_INVALID: NO_FINDING,
    ReturnCode.SIGNATURE_LEN_RANGE: NO_FINDING,
    ReturnCode.UNWRAPPING_KEY_HANDLE_INVALID: NO_FINDING,
    ReturnCode.WRAPPED_KEY_INVALID: NO_FINDING,
    ReturnCode.WRAPPED_KEY_LEN_RANGE: NO_FINDING,
    ReturnCode.WRAPPING_KEY_HANDLE_INVALID: NO_FINDING,
    # Calls that PKCS#11 itself forbids.
    ReturnCode.ATTRIBUTE_SENSITIVE: NO_FINDING,
    ReturnCode.KEY_HANDLE_INVALID: NO_FINDING,
    ReturnCode.OBJECT_HANDLE_INVALID: NO_FINDING,
    ReturnCode.OPERATION_ACTIVE: NO_FINDING,
    ReturnCode.OPERATION_NOT_INITIALIZED: NO_FINDING,
    ReturnCode.SESSION_CLOSED: NO_FINDING,
    ReturnCode.SESSION_HANDLE_INVALID: NO_FINDING,
    ReturnCode.SESSION_READ_ONLY: NO_FINDING,
    ReturnCode.USER_ALREADY_LOGGED_IN: NO_FINDING,
    ReturnCode.USER_NOT_LOGGED_IN: NO_FINDING,
    ReturnCode.USER_ANOTHER_ALREADY_LOGGED_IN: NO_FINDING,
    # Outages.
    ReturnCode.GENERAL_ERROR: NO_FINDING,
    ReturnCode.DEVICE_ERROR: NO_FINDING,
    ReturnCode.DEVICE_REMOVED: NO_FINDING,
    ReturnCode.TOKEN_NOT_PRESENT: NO_FINDING,
    ReturnCode.TOKEN_WRITE_PROTECTED: NO_FINDING,
    ReturnCode.DEVICE_BUSY: NO_FINDING,
}
"""The decision for an error that brings none."""

AMBIGUOUS_CODES = frozenset(
    {
        ReturnCode.ARGUMENTS_BAD,
        ReturnCode.DATA_LEN_RANGE,
        ReturnCode.DEVICE_MEMORY,
        ReturnCode.FUNCTION_FAILED,
        ReturnCode.FUNCTION_NOT_SUPPORTED,
        ReturnCode.KEY_TYPE_INCONSISTENT,
        ReturnCode.MECHANISM_PARAM_INVALID,
        ReturnCode.PUBLIC_KEY_INVALID,
        ReturnCode.SESSION_COUNT,
        ReturnCode.UNWRAPPING_KEY_TYPE_INCONSISTENT,
        ReturnCode.WRAPPING_KEY_TYPE_INCONSISTENT,
    }
)
"""All other codes. Code that plays CloudHSM must give these a ``finding``; tests/engine/test_decisions.py checks it."""


def finding_of(error: HsmError) -> str:
    """Return the finding of an error, recorded or not, or :data:`NO_FINDING`."""
    if error.finding is not None:
        return error.finding
    if error.code in AMBIGUOUS_CODES:
        return NO_FINDING  # one of hsmbridge's own errors, such as a full disk
    return _BY_CODE[error.code]


def restated(error: HsmError, *, code: ReturnCode | None = None, message: str = "") -> HsmError:
    """Return an error with another code or message, and with the same meaning for the report."""
    return HsmError(
        code or error.code,
        message or error.message,
        finding=finding_of(error),
        detail=error.detail,
        is_recorded=error.is_recorded,
    )
