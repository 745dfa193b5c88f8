"""Findings about a whole run: production is too small for it, or hsmbridge could not record all of it."""

from bridge.engine import limits
from bridge.engine.findings.rules.rule import Effect, Evidence, FindingRule
from bridge.engine.findings.rules.sources import guide

RULES = (
    FindingRule(
        name="too-few-hsms",
        effect=Effect.LIMIT,
        evidence=Evidence.DOCUMENTED,
        use="needs more HSMs for its rate than production has",
        at_aws=f"requests are throttled, and a cluster has at most {limits.MAX_HSMS} HSMs",
        remedy="Add HSMs or clusters, or do fewer operations for each request",
        source=guide("performance"),
    ),
    FindingRule(
        name="unlike-the-twin",
        effect=Effect.REFUSE,
        evidence=Evidence.DOCUMENTED,
        use="needs another type or mode of HSM than the twin's files describe",
        at_aws="refused",
        remedy="Test the twin without `--hsm-type` and `--mode`, to see where it fails",
        source=guide("cluster-hsm-types"),
    ),
    FindingRule(
        name="lost-observations",
        effect=Effect.HIDE,
        evidence=Evidence.UNKNOWN,
        use="may have done more than hsmbridge could record in the home",
        at_aws="it may refuse what was not recorded",
        remedy="Make the home writable, with room on its disk; then run `hsmbridge report --clear`, and test again",
    ),
)
