"""Rules of CloudHSM that a software provider lacks. hsmbridge refuses these calls in every mode."""

from collections.abc import Mapping

from bridge.engine.errors import HsmError, ReturnCode
from bridge.engine.findings.rules.rule import Effect, Evidence, FindingRule
from bridge.engine.findings.rules.sources import guide


def _refusal(name: str, use: str, remedy: str, page: str) -> FindingRule:
    return FindingRule(name, Effect.REFUSE, Evidence.DOCUMENTED, use, "refused", remedy, guide(page))


RULES = (
    _refusal(
        name="unsupported-algorithm",
        use="asks for an algorithm, parameter or function that CloudHSM lacks",
        remedy="Use one that AWS lists for your client",
        page="java-lib-supported_5",
    ),
    _refusal(
        name="unsupported-key",
        use="asks for a type, size or curve of key that CloudHSM lacks",
        remedy="Use one that AWS lists for your client",
        page="pkcs11-key-types",
    ),
    _refusal(
        name="too-much-data",
        use="gives AES-GCM, HMAC or Ed25519 more than about 16 KB",
        remedy="Encrypt pieces, each with its own IV, or sign a hash",
        page="pkcs11-mechanisms",
    ),
    _refusal(
        name="key-usage",
        use="uses a key for something that its attributes do not allow",
        remedy="Create the key with that attribute, such as `SIGN` or `DERIVE`; for SunPKCS11, in `attributes(…)`",
        page="cloudhsm_cli-key-attributes",
    ),
    _refusal(
        name="key-not-extractable",
        use="wraps or exports a key that may not leave the HSM that way",
        remedy="Use the key in the HSM, or check its `EXTRACTABLE` and `WRAP_WITH_TRUSTED`",
        page="cloudhsm_cli-key-attributes",
    ),
    _refusal(
        name="refused-attribute",
        use="leaves out an attribute of a key, or gives it a value that CloudHSM does not allow",
        remedy="Change the attribute that the error names",
        page="cloudhsm_cli-key-attributes",
    ),
    _refusal(
        name="not-permitted",
        use="does what only a key's owner, another role or a quorum may do, or nobody",
        remedy="Do it as the user, or with the approval, that the error names",
        page="manage-hsm-users",
    ),
    _refusal(
        name="refused-credentials",
        use="sets a user name or password that CloudHSM does not allow, or logs in to a locked account",
        remedy="Follow the rule that the error names, and do not retry a wrong password",
        page="manage-hsm-users",
    ),
    _refusal(
        name="quota",
        use="creates more users, sessions, certificates, tokens or trust anchors than CloudHSM allows",
        remedy="Delete those that nobody needs",
        page="limits",
    ),
    _refusal(
        name="refused-entry",
        use="deletes or replaces a key through the KeyStore, or stores it under another alias than its label",
        remedy="Use the label as the alias, and delete a key with its `destroy()`",
        page="alternative-keystore_5",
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
}


def finding_of(error: HsmError) -> str:
    """Return the finding that an error still has to be recorded as; empty for an error that any provider has."""
    if error.finding is None:
        return _BY_CODE.get(error.code, "")
    return error.finding
