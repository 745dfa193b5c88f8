"""All rules, by door and by name."""

from collections.abc import Mapping

from bridge.engine.errors import HsmError
from bridge.engine.findings.rules import (
    aws,
    clients,
    cluster,
    command_line,
    habits,
    jce,
    keystore,
    pkcs11,
    refusals,
    verdict,
)
from bridge.engine.findings.rules.rule import FindingRule

RULES_BY_INTERFACE: Mapping[str, tuple[FindingRule, ...]] = {
    "JCE": (*jce.RULES, *keystore.RULES),
    "PKCS#11": pkcs11.RULES,
    "command line": command_line.RULES,
    "every client": (*refusals.RULES, *clients.RULES),
    "cluster": cluster.RULES,
    "AWS's API": aws.RULES,
    "habits": habits.RULES,
    "the whole run": verdict.RULES,
}

FORBIDDEN = "this HSM's type or mode has refused it"
"""The detail of a need that the test's HSM did not meet."""

FINDINGS: Mapping[str, FindingRule] = {rule.name: rule for rules in RULES_BY_INTERFACE.values() for rule in rules}

RETIRED = frozenset({"older-client", "older-daemon", "refused-request", "session-key-reference"})
"""Findings that no longer exist. Users' files and stored counts still have these names, which are no errors."""

DEPRECATED: Mapping[str, str] = {
    "hsm1": "hsm1.medium: support ended on 31 March 2026",
    "hsm1-new": "hsm1.medium: AWS makes no new clusters of it",
    "sdk3": "Client SDK 3: support has ended",
    "sdk3-tools": "Client SDK 3: support has ended",
    "fips-triple-des": "Triple DES: FIPS mode only decrypts with it, since 2024",
    "fips-pkcs1-encryption": "RSA PKCS#1 v1.5 encryption: FIPS mode refuses it, since 2024",
}
"""The rules for features that AWS has deprecated (user guide, "compliance-dep-notif")."""

ABOUT_THE_MACHINE = frozenset({"other-system", "other-jdk", "no-configuration", "wrong-address", "key-on-one-hsm"})
"""The rules that describe where a test runs. The report's text has them only on request."""

ABOUT_THE_SET_UP = frozenset({"own-commands", "own-options", "import-private-keys", "test-login", "clock"})
"""The rules that describe how a test was prepared. The report's text only names them, unless it is asked for more."""

ABOUT_PRIVATE_KEYS = frozenset({"certificate-storage-off", "key-without-certificate"})
"""The notes that come from listing a keystore, and mean nothing to a program that works only with secret keys."""

ABOUT_FAILED_CALLS = frozenset(
    {"login-beside-credentials", "missing-service", "oaep-of-the-jdk", "provider-rule", "unregistered-provider"}
)
"""The notes about calls that fail. The report has those calls with the note, and in no list of failures."""

MAY_EXPLAIN_FAILURES = ABOUT_FAILED_CALLS | {
    "certificate-storage-off",
    "data-under-session-key",
    "key-without-certificate",
    "key-without-chain",
    "null-encoding",
}
"""The notes about what goes wrong here as it does with AWS. A test that fails shows them."""

ALWAYS_REFUSED_IF_STRICT = frozenset({"secret-usage", "unsupported-read"})
"""The rules that no test can accept in the strict mode: there, the PKCS#11 module lacks what they describe."""


def needs_non_fips(name: str) -> bool:
    """Return whether a rule is refused in FIPS mode."""
    return name.startswith("fips-")


def needs_hsm2m(name: str) -> bool:
    """Return whether a rule is refused by an hsm1.medium, which is always in FIPS mode."""
    return name == "hsm2m-only" or needs_non_fips(name)


def depends_on_cluster(name: str) -> bool:
    """Return whether an HSM refuses a finding only because of its type or mode."""
    return needs_hsm2m(name) or name == "ecdsa-weak-hash"


def detail_of(error: HsmError) -> str:
    """Return the detail with which an error's finding is recorded."""
    if depends_on_cluster(refusals.finding_of(error)):
        return FORBIDDEN
    return error.code.name if error.detail is None else error.detail
