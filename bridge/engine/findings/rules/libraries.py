"""Remedies for findings in libraries and tools, where a team cannot change the call that the usual one is about."""

from collections.abc import Mapping, Sequence

from bridge.engine.findings.rules.rule import JDK_TOOLS, FindingRule

_REMEDIES: Mapping[str, Mapping[str, str]] = {
    "algorithm-parameters": {
        "org.bouncycastle.jcajce.util.": (
            "BouncyCastle asks the provider that you give it. In its CMS, leave out `setProvider` and "
            "`setContentProvider`, and call `Security.addProvider`: the JDK then chooses CloudHSM by the key"
        ),
    },
    "session-keys-never-destroyed": {
        "org.bouncycastle.cms.jcajce.JceCMSContentEncryptorBuilder": (
            "In BouncyCastle's CMS, encrypt without `setProvider`: a sender needs only the public key"
        ),
        "org.bouncycastle.operator.jcajce.JceAsymmetricKeyUnwrapper": (
            "In BouncyCastle's CMS, override the recipient's `extractSecretKey`: "
            "keep the key that it returns, and call `destroy` on it after you have read the content"
        ),
    },
    "gcm-iv-not-read": {
        "com.amazonaws.encryptionsdk.": (
            "The AWS Encryption SDK stores its own IV, so it cannot use an AES key of the HSM. "
            "Give `JceMasterKey` an RSA pair, and `RSA/ECB/OAEPWithSHA-256AndMGF1Padding`"
        ),
    },
}
"""For a finding, the remedy for each beginning of a place."""


def remedy_at(rule: FindingRule, places: Sequence[str], usual: str) -> str:
    """Return the remedies that work at the places of a finding, each once; ``usual`` is for all other places."""
    remedies = [_special_remedy(rule, place) or usual for place in places]
    return ". ".join(dict.fromkeys(remedies)) or usual


def _special_remedy(rule: FindingRule, place: str) -> str:
    program, _, _ = place.partition(" from ")
    if program in JDK_TOOLS:
        return rule.in_tools

    of_libraries = _REMEDIES.get(rule.name, {}).items()
    return next((remedy for library, remedy in of_libraries if place.startswith(library)), "")
